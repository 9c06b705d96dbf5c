package io.raftoral.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Checks that docs/tutorial.md shows the exact files of the tutorial project, which the build
 * compiles and tests against the packaged artifacts.
 */
class TutorialTest {
  private static final Path ROOT = Path.of(System.getProperty("raftoral.root"));

  @ParameterizedTest
  @ValueSource(
      strings = {
        "pom.xml",
        "settings.gradle.kts",
        "build.gradle.kts",
        "src/main/java/com/example/tutorial/Checkout.java",
        "src/main/java/com/example/tutorial/Main.java",
        "src/test/java/com/example/tutorial/CheckoutTest.java"
      })
  void thePageShowsEachFileInFull(String file) throws IOException {
    String source = Files.readString(ROOT.resolve("examples/services/tutorial").resolve(file));

    assertThat(Files.readString(ROOT.resolve("docs/tutorial.md")))
        .contains("`" + file + "`", source);
  }

  @Test
  void thePageStartsWithASimpleWorkflow() throws IOException {
    List<String> lines = Files.readAllLines(ROOT.resolve("docs/tutorial.md"));

    assertThat(lines.subList(0, 30)).contains("@DistributedWorkflow");
    assertThat(lines).noneMatch(line -> line.contains("Workflow.saga("));
  }
}
