package io.raftoral.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the distributions' launcher with a main class that prints what it receives. */
@EnabledOnOs(OS.LINUX)
class ShippedLauncherTest {
  static final class Echo {
    private Echo() {}

    public static void main(String[] args) {
      System.out.print(String.join(" ", args));
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "LANG=C.UTF-8",
        "",
        "LC_ALL=POSIX",
        "LANG=xx_XX.UTF-8",
        "LANG=C.UTF-8 LC_TIME=xx_XX.UTF-8",
        "LANG=C.UTF-8 CDPATH=."
      })
  void theEnvironmentChangesNeitherArgumentsNorClassPath(String variables) throws Exception {
    Path home = Path.of(System.getProperty("raftoral.root"), "cli/src/main").toRealPath();
    // The shell writes the bytes, because this JVM's own locale may not be UTF-8.
    ProcessBuilder shell =
        new ProcessBuilder(
                "sh", "-c", variables + " sh distribution/raftoral $(printf 'M\\303\\274ller')")
            .directory(home.toFile());
    Map<String, String> environment = shell.environment();
    environment.keySet().removeIf(name -> !name.equals("PATH"));
    environment.put("JAVA_HOME", System.getProperty("java.home"));
    environment.put(
        "CLASSPATH",
        Path.of(Echo.class.getProtectionDomain().getCodeSource().getLocation().toURI()).toString());
    environment.put("RAFTORAL_JAVA_OPTS", Echo.class.getName());

    Process launcher = shell.start();

    assertThat(new String(launcher.getInputStream().readAllBytes(), UTF_8))
        .isEqualTo("-cp " + home + "/lib/* io.raftoral.cli.Main Müller");
    assertThat(launcher.waitFor()).isZero();
  }
}
