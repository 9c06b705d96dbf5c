package io.raftoral.compatibility;

import io.raftoral.benchmarks.load.ChildJvm;
import io.raftoral.server.RaftServerBuilder.LogStorageType;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.function.Function;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import java.util.stream.Stream;

/**
 * Generates a release's fixtures, the stored files against which compatibility is tested. They are
 * built from the release's own jars: {@code api.jar}, {@code spring.jar}, {@code integrations.jar},
 * text listings of its other interfaces, {@code program.jar}, and the data that {@code
 * shop.Fixture} writes.
 */
final class Fixtures {
  private final Release release;
  private final Path directory;

  /** Creates a generator that uses an empty scratch directory. */
  Fixtures(Release release, Path directory) {
    this.release = release;
    this.directory = directory;
  }

  /** Writes the fixtures of the release's Java API, commands, meters, HTTP API and properties. */
  void writeApi() throws IOException, InterruptedException {
    Files.write(release.fixture("api.jar"), Api.of(release.jars()));
    Path testClasses = Jvm.testClasses();
    String synopses =
        Jvm.run(
            directory,
            Jvm.command(Jvm.classPath(release), testClasses, CommandSynopses.class.getName()));
    Files.write(release.fixture("commands.txt"), synopses.lines().toList());
    String meters =
        Jvm.run(
            directory, Jvm.command(Jvm.classPath(release), testClasses, Meters.class.getName()));
    Files.write(
        release.fixture("meters.txt"),
        meters.lines().filter(line -> line.startsWith(Meters.NAME)).toList());
    writeStubs(Api.forSpring(release.jars()), "spring.jar");
    writeStubs(Api.forIntegrations(release.jars()), "integrations.jar");
    writeLines(HttpInterface.FILE, HttpInterface::lines, "http.txt");
    writeLines(SpringTest.PROPERTIES, SpringTest::properties, "properties.txt");
  }

  private void writeStubs(byte[] stubs, String fixture) throws IOException {
    if (!StubJar.names(stubs).isEmpty()) {
      Files.write(release.fixture(fixture), stubs);
    }
  }

  /**
   * Converts a resource to lines in every release jar that contains it, and writes them to a
   * fixture.
   */
  private void writeLines(
      String resource, Function<byte[], Collection<String>> lines, String fixture)
      throws IOException {
    List<String> all = new ArrayList<>();
    for (Path jar : release.jars()) {
      try (JarFile file = new JarFile(jar.toFile())) {
        JarEntry entry = file.getJarEntry(resource);
        if (entry != null) {
          all.addAll(lines.apply(file.getInputStream(entry).readAllBytes()));
        }
      }
    }
    if (!all.isEmpty()) {
      Files.write(release.fixture(fixture), all);
    }
  }

  /**
   * Compiles the {@link FixtureProgram}, and weaves one of its packages to cover build-time
   * weaving.
   */
  void writeProgram() throws IOException, InterruptedException {
    Path classes = Files.createDirectories(directory.resolve("classes"));
    Path woven = Files.createDirectories(directory.resolve("woven"));
    String jars = Jvm.classPath(release);
    List<String> compile =
        new ArrayList<>(
            List.of(
                ChildJvm.tool("javac"),
                "-parameters",
                "-proc:none",
                "-d",
                classes.toString(),
                "-cp",
                jars));
    try (Stream<Path> sources = Files.walk(release.fixture("program"))) {
      sources
          .map(Path::toString)
          .filter(name -> name.endsWith(".java"))
          .sorted()
          .forEach(compile::add);
    }
    Jvm.run(directory, compile);
    Path toWeave = Files.createDirectories(woven.resolve("shop")).resolve("woven");
    Files.move(classes.resolve("shop/woven"), toWeave);
    Jvm.run(
        directory,
        Jvm.command(jars, classes, "io.raftoral.workflow.weave.WeaveMain", woven.toString()));
    Files.move(toWeave, classes.resolve("shop/woven"));
    Zip.pack(classes, FixtureProgram.jar(release));
  }

  /** Archives the directory of a crashed Raft server, for each log store. */
  void writeServerData() throws IOException, InterruptedException {
    for (LogStorageType store : LogStorageType.values()) {
      Path data = directory.resolve("server-" + store);
      Jvm.run(
          directory,
          Jvm.command(
              Jvm.classPath(release),
              FixtureProgram.jar(release),
              FixtureProgram.SERVER_MAIN,
              data.toString(),
              store.name()));
      Zip.pack(data, release.serverDirectory(store));
    }
  }

  /** Archives data with open runs, and records the outcomes that the release produces for them. */
  void writeData() throws IOException, InterruptedException {
    Path output = Files.createDirectory(directory.resolve("left"));
    String jars = Jvm.classPath(release);
    Jvm.run(
        directory,
        Jvm.command(jars, FixtureProgram.jar(release), "shop.Fixture", "leave", output.toString()));
    try (Stream<Path> found = Files.list(output)) {
      for (Path data : found.filter(Files::isDirectory).toList()) {
        Zip.pack(data, release.fixture(data.getFileName() + ".zip"));
      }
    }
    for (String file : List.of("picture.txt", "state.backup")) {
      Files.copy(output.resolve(file), release.fixture(file), StandardCopyOption.REPLACE_EXISTING);
    }
    Jvm.run(
        directory,
        Jvm.command(jars, FixtureProgram.jar(release), "shop.Fixture", "end", output.toString()));
    Files.copy(
        output.resolve("ends.txt"),
        release.fixture("ends.txt"),
        StandardCopyOption.REPLACE_EXISTING);
  }
}
