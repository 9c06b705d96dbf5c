package com.example.plain;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the packaged program, as a shaded jar and on the module path. */
class PackagedIT {
  @TempDir private Path directory;
  private String name = "world";

  @Test
  void oneShadedJarRuns() throws Exception {
    assertEquals("Hello, world (1)", greeting("-jar", "target/plain-all.jar"));
  }

  @Test
  void theModulePathRuns() throws Exception {
    assertEquals(
        "Hello, world (1)",
        greeting(
            "--enable-native-access=ALL-UNNAMED,rocksdbjni",
            "--module-path",
            "target/plain.jar:target/lib",
            "--module",
            "com.example.plain/com.example.plain.Main"));
  }

  @Test
  void anExceptionFromAPackageThatIsNotOpenIsCaughtWithItsFields() throws Exception {
    name = "x".repeat(30);
    assertEquals(
        "Hello, " + "x".repeat(20) + " (1)",
        greeting(
            "-p", "target/plain.jar:target/lib", "-m", "com.example.plain/com.example.plain.Main"));
  }

  private String greeting(String... launchOptions) throws Exception {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(List.of("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"));
    command.addAll(List.of(launchOptions));
    command.addAll(List.of(directory.resolve("data").toString(), name));
    Path stdout = directory.resolve("said.txt");
    Path stderr = directory.resolve("complained.txt");
    int code =
        new ProcessBuilder(command)
            .redirectOutput(stdout.toFile())
            .redirectError(stderr.toFile())
            .start()
            .waitFor();
    assertEquals(0, code, () -> read(stderr));
    return read(stdout).strip();
  }

  private static String read(Path file) {
    try {
      return Files.readString(file);
    } catch (java.io.IOException e) {
      throw new java.io.UncheckedIOException(e);
    }
  }
}
