package io.raftoral.compatibility;

import io.raftoral.server.RaftServerBuilder.LogStorageType;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.lang.module.ModuleDescriptor.Version;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.spi.ToolProvider;
import java.util.stream.Stream;

/**
 * Locates the fixtures and jars of a published release. Fixtures are the data that {@link Fixtures}
 * recorded with it.
 *
 * @param name its version
 */
record Release(String name) {
  private static final Path ROOT =
      Path.of(System.getProperty("raftoral.root", ".")).toAbsolutePath();
  private static final Path FIXTURES = ROOT.resolve("tools/src/test/resources/compatibility");

  /** The directory of release jars, with one subdirectory per version. */
  private static final Path JARS =
      Path.of(
          System.getProperty(
              "raftoral.releases",
              System.getenv()
                  .getOrDefault("RAFTORAL_RELEASES", ROOT.resolve("target/releases").toString())));

  /** Returns all releases that have fixtures, oldest first. */
  static List<Release> all() {
    return oldestFirst(names(FIXTURES));
  }

  /** Orders versions by their numbers, so that 0.10.0 follows 0.9.0. */
  static List<Release> oldestFirst(Stream<String> versions) {
    return versions.sorted(Comparator.comparing(Version::parse)).map(Release::new).toList();
  }

  /** Returns the latest release, with which the current code must be able to form a cluster. */
  static Release previous() {
    return all().getLast();
  }

  /** Returns the sorted file names in a directory. */
  private static Stream<String> names(Path folder) {
    try (Stream<Path> files = Files.list(folder)) {
      return files.map(file -> file.getFileName().toString()).sorted().toList().stream();
    } catch (IOException e) {
      throw new UncheckedIOException("cannot list " + folder, e);
    }
  }

  /** Returns the path of one of this release's fixtures. */
  Path fixture(String file) {
    return FIXTURES.resolve(name).resolve(file);
  }

  /** Returns the names of the archived data directories: one per log store, with the same runs. */
  List<String> directories() {
    return names(FIXTURES.resolve(name))
        .filter(file -> file.startsWith("data") && file.endsWith(".zip"))
        .toList();
  }

  /** Whether the release has the standalone Raft server, which release 0.4.0 introduced. */
  boolean hasRaftServer() {
    return isAtLeast("0.4.0");
  }

  /** Returns the editions that the release can give its runs, newest first. */
  List<Integer> editions() {
    if (isAtLeast("0.11.0")) {
      return List.of(3);
    }
    return isAtLeast("0.9.0") ? List.of(3, 2, 1) : isAtLeast("0.6.0") ? List.of(2, 1) : List.of(1);
  }

  boolean isAtLeast(String version) {
    return Version.parse(name).compareTo(Version.parse(version)) >= 0;
  }

  /**
   * Compiles the release's version of the package {@code shop} against its jars. Only the {@link
   * #previous} release has that source.
   *
   * @return the directory of the classes
   */
  Path compileProgram(Path directory) throws IOException {
    Path classes = Files.createDirectories(directory.resolve("program-" + name));
    List<String> arguments =
        new ArrayList<>(
            List.of(
                "-parameters", "-proc:none", "-d", classes.toString(), "-cp", Jvm.classPath(this)));
    try (Stream<Path> files = Files.walk(fixture("program"))) {
      files.map(Path::toString).filter(file -> file.endsWith(".java")).forEach(arguments::add);
    }
    StringWriter errors = new StringWriter();
    PrintWriter out = new PrintWriter(errors);
    if (ToolProvider.findFirst("javac")
            .orElseThrow()
            .run(out, out, arguments.toArray(String[]::new))
        != 0) {
      throw new IllegalStateException(
          "the program of release " + name + " does not compile: " + errors);
    }
    return classes;
  }

  /** The archive of a standalone Raft server's data directory. */
  Path serverDirectory(LogStorageType store) {
    return fixture("server-" + store.name().toLowerCase(Locale.ROOT) + ".zip");
  }

  /** Returns the release's jars, and builds them from the git history if they were not provided. */
  List<Path> jars() {
    Path folder = Files.isDirectory(JARS.resolve(name)) ? JARS.resolve(name) : buildFromGit(name);
    return names(folder).filter(file -> file.endsWith(".jar")).map(folder::resolve).toList();
  }

  /** Returns the folder with the jars. The script does nothing if it has built them before. */
  private static synchronized Path buildFromGit(String version) {
    try {
      Path target = Files.createDirectories(ROOT.resolve("target"));
      Jvm.run(target, List.of("bash", ROOT.resolve(".ci/build-release").toString(), version));
      return target.resolve("releases").resolve(version);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot build release " + version, e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted while building release " + version, e);
    }
  }

  @Override
  public String toString() {
    return name;
  }
}
