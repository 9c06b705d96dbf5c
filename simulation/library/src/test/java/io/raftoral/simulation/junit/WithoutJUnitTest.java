package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class WithoutJUnitTest {
  /** Returns this test's class path without JUnit and the test classes. */
  private static String classPath() {
    return Arrays.stream(System.getProperty("java.class.path").split(File.pathSeparator))
        .filter(entry ->
            !entry.contains("junit") && !entry.contains("jqwik") && !entry.contains("test-classes"))
        .collect(Collectors.joining(File.pathSeparator));
  }

  @Test
  void aVirtualClusterWorksWithoutJUnit()
      throws IOException, InterruptedException, URISyntaxException {
    Process program =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-cp",
                classPath(),
                Path.of(WithoutJUnitTest.class.getResource("/without-junit/Reminders.java").toURI())
                    .toString())
            .redirectErrorStream(true)
            .start();
    String output = new String(program.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(program.waitFor()).as(output).isZero();
    assertThat(output).contains("remember: milk");
  }
}
