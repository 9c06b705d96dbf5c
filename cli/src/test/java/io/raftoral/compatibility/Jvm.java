package io.raftoral.compatibility;

import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Builds command lines for child JVMs that use a release's classes or the current ones. Both use
 * the current libraries.
 */
final class Jvm {
  private static final List<String> FLAGS =
      List.of(
          "-XX:TieredStopAtLevel=1",
          "-XX:+UseSerialGC",
          "-Xmx256m",
          "--enable-native-access=ALL-UNNAMED",
          "-Dio.raftoral.bootstrapWaitMs=0",
          "--sun-misc-unsafe-memory-access=allow");

  private static final List<String> TODAY =
      List.of(System.getProperty("java.class.path").split(File.pathSeparator));

  private Jvm() {}

  /** A release's own jars and today's libraries. */
  static String classPath(Release release) {
    Stream<String> libraries =
        TODAY.stream().filter(entry -> entry.endsWith(".jar") && !isOwn(Path.of(entry)));
    return Stream.concat(release.jars().stream().map(Path::toString), libraries)
        .collect(Collectors.joining(File.pathSeparator));
  }

  /** What this test runs on. */
  static String classPath() {
    return String.join(File.pathSeparator, TODAY);
  }

  /** The directory of the compiled tests, for main classes that run on a release's jars. */
  static Path testClasses() {
    return Path.of(
        URI.create(Jvm.class.getProtectionDomain().getCodeSource().getLocation().toString()));
  }

  /** Runs a class of a program. */
  static List<String> command(String classPath, Path program, String main, String... args) {
    List<String> command = new ArrayList<>();
    command.add(tool("java"));
    command.addAll(FLAGS);
    command.addAll(List.of("-cp", classPath + File.pathSeparator + program, main));
    command.addAll(Arrays.asList(args));
    return command;
  }

  /** A command of this JDK. */
  static String tool(String name) {
    return Path.of(System.getProperty("java.home"), "bin", name).toString();
  }

  /**
   * Runs a command to its end; returns what it said.
   *
   * @param directory where that is written down meanwhile
   * @throws IllegalStateException if it failed
   */
  static String run(Path directory, List<String> command) throws IOException, InterruptedException {
    Path said = Files.createTempFile(directory, "said", ".log");
    Process process =
        new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(said.toFile()).start();
    if (process.waitFor() != 0) {
      throw new IllegalStateException(
          String.join(" ", command) + " failed and said: " + Files.readString(said));
    }
    return Files.readString(said);
  }

  private static boolean isOwn(Path jar) {
    return jar.getFileName().toString().startsWith("raftoral-");
  }
}
