package io.raftoral.compatibility;

import io.raftoral.benchmarks.load.ChildJvm;
import io.raftoral.benchmarks.load.ChildProcess;
import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Builds command lines for child JVMs that use a release's classes or the current ones. Both use
 * the current libraries.
 */
final class Jvm {

  private static final List<String> CURRENT_ENTRIES =
      List.of(ChildJvm.CLASS_PATH.split(File.pathSeparator));

  private Jvm() {}

  /** Returns a release's jars and the current libraries. */
  static String classPath(Release release) {
    Stream<String> libraries =
        CURRENT_ENTRIES.stream()
            .filter(entry -> entry.endsWith(".jar") && !isRaftoralJar(Path.of(entry)));
    return Stream.concat(release.jars().stream().map(Path::toString), libraries)
        .collect(Collectors.joining(File.pathSeparator));
  }

  /** The directory of the compiled tests, for main classes that run on a release's jars. */
  static Path testClasses() {
    return Path.of(
        URI.create(Jvm.class.getProtectionDomain().getCodeSource().getLocation().toString()));
  }

  /** Returns the command that runs a main class of a program. */
  static List<String> command(String classPath, Path program, String main, String... args) {
    String path = classPath + File.pathSeparator + program;
    return ChildJvm.command(ChildJvm.quickStartFlags(256), path, main, List.of(args));
  }

  /** Runs a command and returns its output. The timeout allows for building a release. */
  static String run(Path directory, List<String> command) throws IOException, InterruptedException {
    return ChildProcess.run(directory, Duration.ofHours(1), command);
  }

  private static boolean isRaftoralJar(Path jar) {
    return jar.getFileName().toString().startsWith("raftoral-");
  }
}
