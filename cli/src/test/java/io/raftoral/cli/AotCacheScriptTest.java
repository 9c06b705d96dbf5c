package io.raftoral.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the launchers' cache script with a stand-in for Java that counts its training runs. */
@EnabledOnOs({OS.LINUX, OS.MAC})
class AotCacheScriptTest {
  @TempDir private Path temporary;
  private Path lib;
  private Path java;
  private Path jar;

  @BeforeEach
  void install() throws Exception {
    lib = Files.createDirectory(temporary.resolve("a lib"));
    jar = Files.writeString(lib.resolve("cli.jar"), "classes");
    java = lib.resolve("java");
    installJava("echo cache > new.aot");
  }

  /** A shell writes the file, which could not be executed while a forking thread holds it open. */
  private void installJava(String training) throws Exception {
    String script = "#!/bin/sh\necho run >> \"$0.runs\"; echo noise; echo noise >&2; " + training;
    String install = "printf '%s\\n' \"$1\" > \"$2\" && chmod +x \"$2\"";
    assertThat(
            new ProcessBuilder("sh", "-c", install, "sh", script, java.toString())
                .start()
                .waitFor())
        .isZero();
  }

  @Test
  void concurrentFirstUsesTrainOnceAndLaterOnesGetTheCache() throws Exception {
    List<Process> first = new ArrayList<>();
    for (int i = 0; i < 8; i++) {
      first.add(start(Map.of(), "cluster", "status"));
    }
    List<String> printed = new ArrayList<>();
    for (Process each : first) {
      printed.add(output(each));
    }

    String cache = cache();
    assertThat(Path.of(cache)).hasContent("cache");
    assertThat(printed).contains(cache).isSubsetOf(cache, "");
    assertThat(trainingRuns()).isOne();
  }

  @Test
  void anotherJarOrJdkReplacesTheCache() throws Exception {
    for (Path changed : List.of(jar, java)) {
      String old = cache();
      Files.setLastModifiedTime(changed, FileTime.fromMillis(0));

      assertThat(Path.of(cache())).isRegularFile();
      assertThat(Path.of(old)).doesNotExist();
    }
    assertThat(trainingRuns()).isEqualTo(3);
  }

  @Test
  void aFailedTrainingRunIsRepeatedOnlyAfterADay() throws Exception {
    installJava("echo half > new.aot; exit 1");
    assertThat(cache()).isEmpty();
    assertThat(cache()).isEmpty();
    assertThat(trainingRuns()).isOne();

    try (Stream<Path> entries = Files.list(lib.resolve("aot"))) {
      Files.setLastModifiedTime(
          entries.toList().getFirst(), FileTime.from(Instant.now().minus(Duration.ofDays(2))));
    }
    assertThat(cache()).isEmpty();
    assertThat(trainingRuns()).isEqualTo(2);
  }

  @ParameterizedTest
  @ValueSource(strings = {"rwxrwxr-x", "rwxr-xrwx"})
  void aCacheThatOthersCanChangeIsNotUsed(String permissions) throws Exception {
    for (Path each = Path.of(cache());
        !each.equals(lib);
        each = Objects.requireNonNull(each.getParent())) {
      var before = Files.getPosixFilePermissions(each);
      Files.setPosixFilePermissions(each, PosixFilePermissions.fromString(permissions));
      assertThat(cache()).as(each.toString()).isEmpty();

      Files.setPosixFilePermissions(each, before);
      assertThat(cache()).isNotEmpty();
    }
  }

  @Test
  void aDirectoryThatCannotBeCreatedMeansNoCache() throws Exception {
    Files.createFile(lib.resolve("aot"));

    assertThat(cache()).isEmpty();
    assertThat(trainingRuns()).isZero();
  }

  @Test
  void longCommandsAndConflictingOptionsGetNoCache() throws Exception {
    assertThat(output(start(Map.of(), "node", "--id"))).isEmpty();
    assertThat(output(start(Map.of(), "workflow", "load"))).isEmpty();
    assertThat(output(start(Map.of("RAFTORAL_JAVA_OPTS", "-XX:+UseZGC"), "--version"))).isEmpty();
    assertThat(output(start(Map.of("JAVA_TOOL_OPTIONS", "-Xshare:off"), "--version"))).isEmpty();
    assertThat(trainingRuns()).isZero();

    assertThat(output(start(Map.of("RAFTORAL_JAVA_OPTS", "-Xmx1g"), "--version"))).isNotEmpty();
  }

  private String cache() throws Exception {
    return output(start(Map.of(), "--version"));
  }

  private Process start(Map<String, String> variables, String... arguments) throws IOException {
    Path script =
        Path.of(System.getProperty("raftoral.root"), "cli/src/main/distribution/aot-cache.sh");
    List<String> command = new ArrayList<>(List.of("sh"));
    Stream.of(script, lib.resolve("aot"), java, jar).map(Path::toString).forEach(command::add);
    command.addAll(List.of(arguments));
    ProcessBuilder shell = new ProcessBuilder(command).redirectErrorStream(true);
    shell.environment().keySet().removeIf(name -> !name.equals("PATH"));
    shell.environment().putAll(variables);
    return shell.start();
  }

  /** Returns all that the script prints, which is nothing exactly if it fails. */
  private static String output(Process script) throws Exception {
    String output = new String(script.getInputStream().readAllBytes(), UTF_8).strip();
    assertThat(script.waitFor() == 0).as(output).isEqualTo(!output.isEmpty());
    return output;
  }

  private int trainingRuns() throws IOException {
    Path runs = lib.resolve("java.runs");
    return Files.exists(runs) ? Files.readAllLines(runs).size() : 0;
  }
}
