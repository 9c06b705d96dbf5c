package io.raftoral.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

/** Clients run on Java 21, which cannot load the classes in {@code src/main/java25}. */
@NullMarked
class Java25BoundaryTest {
  private static final Path SOURCES =
      Path.of(System.getProperty("raftoral.root"), "workflow/client/src/main");

  /** Each of these checks {@code JavaRelease} first, or is only reached on a node or in javac. */
  private static final List<String> CROSSING_CLASSES =
      List.of(
          "Workflow",
          "annotated.Calls",
          "annotated.WorkflowClass",
          "annotated.WorkflowObject",
          "base.InheritedVariables",
          "bytecode.CodeRelease",
          "lint.javac.SourceDiagnostics",
          "lint.javac.WorkflowProcessor",
          "payload.DeclaredChanges",
          "payload.LostState",
          "weave.AssignmentHook",
          "weave.Bootstraps",
          "weave.Effects",
          "weave.WeavingAgent");

  @Test
  void onlyTheListedClassesReferToJava25Code() {
    List<String> crossing =
        ProductionClasses.ALL.stream()
            .filter(each -> isIn("java", each))
            .filter(
                each ->
                    each.getDirectDependenciesFromSelf().stream()
                        .anyMatch(dependency -> isIn("java25", dependency.getTargetClass())))
            .map(each -> topLevelName(each).substring("io.raftoral.workflow.".length()))
            .distinct()
            .toList();

    assertThat(crossing).containsExactlyInAnyOrderElementsOf(CROSSING_CLASSES);
  }

  private static boolean isIn(String root, JavaClass type) {
    return Files.exists(
        SOURCES.resolve(root).resolve(topLevelName(type).replace('.', '/') + ".java"));
  }

  private static String topLevelName(JavaClass type) {
    return type.getBaseComponentType().getName().replaceFirst("\\$.*", "");
  }
}
