package io.raftoral.workflow.annotated;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.weave.HandlerMethod;
import io.raftoral.workflow.weave.ShapeReader;
import io.raftoral.workflow.weave.WorkflowShape;
import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Reflection, which Java 21 clients use, and class-file parsing find the same {@link WorkflowShape}
 * (name, version, entry method and handlers) for every workflow class of the tests in this module.
 */
class LoadedShapeTest {
  @Test
  void reflectionAgreesWithTheClassFile() throws Exception {
    List<Class<?>> classes = classes();

    assertThat(classes).hasSizeGreaterThan(30);
    for (Class<?> type : classes) {
      WorkflowShape fromClassFile = Objects.requireNonNull(ShapeReader.ofLoaded(type));
      WorkflowShape fromReflection = LoadedShape.of(type);

      if (fromClassFile.entry() == null) {
        assertThat(fromReflection.entry()).as("entry of %s", type).isNull();
        assertThat(fromReflection.problems()).as("problems of %s", type).isNotEmpty();
      } else if (fromClassFile.problems().isEmpty()) {
        assertThat(fromReflection.problems()).as("problems of %s", type).isEmpty();
        assertThat(fromReflection.name()).isEqualTo(fromClassFile.name());
        assertThat(fromReflection.version()).isEqualTo(fromClassFile.version());
        assertThat(fromReflection.entry()).as("entry of %s", type).isEqualTo(fromClassFile.entry());
        assertThat(fromReflection.handlers().stream().map(LoadedShapeTest::describe))
            .as("handlers of %s", type)
            .containsExactlyInAnyOrderElementsOf(
                fromClassFile.handlers().stream().map(LoadedShapeTest::describe).toList());
      }
    }
  }

  private static String describe(HandlerMethod handler) {
    return handler.kind() + " " + handler.name() + " " + handler.method();
  }

  private static List<Class<?>> classes() throws IOException, URISyntaxException {
    Path root =
        Path.of(LoadedShapeTest.class.getProtectionDomain().getCodeSource().getLocation().toURI());
    try (Stream<Path> files = Files.walk(root)) {
      return files
          .map(each -> root.relativize(each).toString())
          .filter(
              each ->
                  each.startsWith("io")
                      && each.endsWith(".class")
                      && !each.contains("package-info"))
          .map(each -> load(each.substring(0, each.length() - ".class".length()).replace('/', '.')))
          .filter(each -> Stream.of(each.getAnnotations()).anyMatch(LoadedShapeTest::isWorkflow))
          .<Class<?>>map(each -> each)
          .toList();
    }
  }

  private static boolean isWorkflow(java.lang.annotation.Annotation annotation) {
    return annotation.annotationType().getSimpleName().equals("DistributedWorkflow");
  }

  private static Class<?> load(String name) {
    try {
      return Class.forName(name, false, LoadedShapeTest.class.getClassLoader());
    } catch (ClassNotFoundException e) {
      throw new IllegalStateException(e);
    }
  }
}
