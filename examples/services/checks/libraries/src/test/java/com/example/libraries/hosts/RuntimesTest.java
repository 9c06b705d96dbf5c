package com.example.libraries.hosts;

import static org.junit.jupiter.api.Assertions.assertTrue;

import com.example.libraries.Service;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs {@link Service} as a process, with another version of one library or on a minimal JDK. */
class RuntimesTest {
  private static final Path JDK = Path.of(System.getProperty("java.home"));

  @TempDir private Path directory;

  @Test
  void anUnsupportedRocksDbIsNamedAtStartup() throws Exception {
    String jar = "rocksdbjni-9.8.4";
    assertContains(
        run(JDK, jar, "server", "x"), "RaftServerException", "is required", jar + ".jar");
    assertContains(
        run(JDK, jar, "SEGMENTS", "x"), "ConfigurationException", "is required", jar + ".jar");
  }

  @Test
  void theOldestSupportedProtobuf4Works() throws Exception {
    assertContains(run(JDK, "protobuf-java-4.28.2", "server", "x"), "snapshot of x");
  }

  /**
   * The RocksDB version changes like this when a service adds Kafka Streams, and later removes it.
   */
  @ParameterizedTest
  @ValueSource(strings = {"SEGMENTS", "ROCKSDB"})
  void dataSurvivesARocksDbDowngradeAndUpgrade(String logStore) throws Exception {
    String first = "a: \"code 51 in 11.";
    String second = "b: \"code 51 in 10.1.";
    assertContains(run(JDK, null, logStore, "a"), first);
    try (var files = Files.walk(directory)) {
      assertTrue(files.anyMatch(file -> file.toString().endsWith(".sst")));
    }
    assertContains(run(JDK, "rocksdbjni-10.1.3", logStore, "a", "b"), first, second);
    assertContains(run(JDK, null, logStore, "a", "b"), first, second);
  }

  /** RocksDB 11 has its own encoding for the index of evenly spaced keys. */
  @Test
  void largeTablesSurviveARocksDbDowngradeAndUpgrade() throws Exception {
    Class<?> main = SequentialKeys.class;
    String store = directory.resolve("state").toString();
    assertContains(runMain(JDK, null, main, List.of(store, "1")), "keys: 40000.");
    assertContains(runMain(JDK, "rocksdbjni-10.1.3", main, List.of(store, "3")), "keys: 80000.");
    assertContains(runMain(JDK, null, main, List.of(store, "5")), "keys: 120000.");
  }

  @Test
  void aMinimalImageKeepsExceptionFieldsOrBlocksTheRun() throws Exception {
    Path image = directory.resolve("image");
    String jlinkOutput =
        output(
            List.of(
                JDK.resolve("bin/jlink").toString(),
                "-J-XX:TieredStopAtLevel=1",
                "--add-modules",
                "java.logging,java.xml,jdk.management",
                "--output",
                image.toString()));
    assertTrue(Files.isDirectory(image), jlinkOutput);

    assertContains(
        run(image, null, "SEGMENTS", "a", "custom"),
        "a: \"code 51",
        "has not failed",
        "jdk.unsupported");
    assertContains(run(JDK, null, "SEGMENTS", "custom"), "custom: \"code 52");
  }

  private String run(Path jdk, String replacement, String kind, String... ids) throws Exception {
    List<String> args = new ArrayList<>(List.of(directory.resolve(kind).toString(), kind));
    args.addAll(List.of(ids));
    return runMain(jdk, replacement, Service.class, args);
  }

  private String runMain(Path jdk, String replacement, Class<?> main, List<String> args)
      throws Exception {
    List<String> classPath =
        new ArrayList<>(List.of(System.getProperty("java.class.path").split(File.pathSeparator)));
    if (replacement != null) {
      String artifact = replacement.substring(0, replacement.lastIndexOf('-'));
      assertTrue(classPath.removeIf(jar -> new File(jar).getName().startsWith(artifact)));
      classPath.add("target/dependency/" + replacement + ".jar");
    }
    List<String> command =
        new ArrayList<>(
            List.of(
                jdk.resolve("bin/java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-Dio.raftoral.bootstrapWaitMs=0",
                "-cp",
                String.join(File.pathSeparator, classPath),
                main.getName()));
    command.addAll(args);
    return output(command);
  }

  private String output(List<String> command) throws Exception {
    Path log = directory.resolve("output.txt");
    Process process =
        new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(log.toFile()).start();
    try {
      assertTrue(process.waitFor(Duration.ofMinutes(3)), "did not exit: " + Files.readString(log));
      return Files.readString(log);
    } finally {
      process.destroyForcibly();
    }
  }

  private static void assertContains(String output, String... parts) {
    for (String part : parts) {
      assertTrue(output.contains(part), () -> "expected " + part + " in:\n" + output);
    }
  }
}
