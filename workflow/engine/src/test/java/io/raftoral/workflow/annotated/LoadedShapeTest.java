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
 * Reflection, which Java 21 clients use, and class-file parsing find the same workflow shape for
 * every test class in this module.
 */
class LoadedShapeTest {
  @Test
  void reflectionAgreesWithTheClassFile() throws Exception {
    List<Class<?>> classes = classes();

    assertThat(classes).hasSizeGreaterThan(30);
    for (Class<?> type : classes) {
      WorkflowShape read = Objects.requireNonNull(ShapeReader.ofLoaded(type));
      WorkflowShape loaded = LoadedShape.of(type);

      if (read.entry() == null) {
        assertThat(loaded.entry()).as("entry of %s", type).isNull();
        assertThat(loaded.problems()).as("problems of %s", type).isNotEmpty();
      } else if (read.problems().isEmpty()) {
        assertThat(loaded.problems()).as("problems of %s", type).isEmpty();
        assertThat(loaded.name()).isEqualTo(read.name());
        assertThat(loaded.version()).isEqualTo(read.version());
        assertThat(loaded.entry()).as("entry of %s", type).isEqualTo(read.entry());
        assertThat(loaded.handlers().stream().map(LoadedShapeTest::shown))
            .as("handlers of %s", type)
            .containsExactlyInAnyOrderElementsOf(
                read.handlers().stream().map(LoadedShapeTest::shown).toList());
      }
    }
  }

  private static String shown(HandlerMethod handler) {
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
