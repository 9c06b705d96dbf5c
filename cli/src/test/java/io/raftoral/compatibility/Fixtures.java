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
 * Generates a release's fixtures from its own jars: {@code api.jar}, {@code spring.jar}, {@code
 * integrations.jar}, text listings of its other interfaces, {@code program.jar}, and the data that
 * {@code shop.Fixture} writes.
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
    Files.write(release.kept("api.jar"), Api.of(release.jars()));
    Path here = Jvm.testClasses();
    String synopses =
        Jvm.run(
            directory, Jvm.command(Jvm.classPath(release), here, CommandSynopses.class.getName()));
    // bench and simulate are development tools without a compatibility guarantee.
    Files.write(
        release.kept("commands.txt"),
        synopses.lines().filter(line -> !line.matches("raftoral (bench|simulate).*")).toList());
    String meters =
        Jvm.run(directory, Jvm.command(Jvm.classPath(release), here, Meters.class.getName()));
    Files.write(
        release.kept("meters.txt"),
        meters.lines().filter(line -> line.startsWith(Meters.NAME)).toList());
    writeStubs(Api.forSpring(release.jars()), "spring.jar");
    writeStubs(Api.forIntegrations(release.jars()), "integrations.jar");
    writeLines(HttpInterface.FILE, HttpInterface::lines, "http.txt");
    writeLines(SpringTest.PROPERTIES, SpringTest::properties, "properties.txt");
  }

  private void writeStubs(byte[] stubs, String kept) throws IOException {
    if (!StubJar.names(stubs).isEmpty()) {
      Files.write(release.kept(kept), stubs);
    }
  }

  /** Keeps the lines of a resource from every jar that has it. */
  private void writeLines(String resource, Function<byte[], Collection<String>> lines, String kept)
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
      Files.write(release.kept(kept), all);
    }
  }

  /** Compiles the program, and weaves one of its packages to cover build-time weaving. */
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
    try (Stream<Path> sources = Files.walk(release.kept("program"))) {
      sources
          .map(Path::toString)
          .filter(name -> name.endsWith(".java"))
          .sorted()
          .forEach(compile::add);
    }
    Jvm.run(directory, compile);
    Path apart = Files.createDirectories(woven.resolve("shop")).resolve("woven");
    Files.move(classes.resolve("shop/woven"), apart);
    Jvm.run(
        directory,
        Jvm.command(jars, classes, "io.raftoral.workflow.weave.WeaveMain", woven.toString()));
    Files.move(apart, classes.resolve("shop/woven"));
    Zip.pack(classes, Program.jar(release));
  }

  /** Archives the directory of a crashed Raft server, for each log store. */
  void writeServerData() throws IOException, InterruptedException {
    for (LogStorageType store : LogStorageType.values()) {
      Path data = directory.resolve("server-" + store);
      Jvm.run(
          directory,
          Jvm.command(
              Jvm.classPath(release),
              Program.jar(release),
              Program.SERVER_MAIN,
              data.toString(),
              store.name()));
      Zip.pack(data, release.serverDirectory(store));
    }
  }

  /** Archives data with open runs, and records the outcomes that the release produces for them. */
  void writeData() throws IOException, InterruptedException {
    Path left = Files.createDirectory(directory.resolve("left"));
    String jars = Jvm.classPath(release);
    Jvm.run(
        directory,
        Jvm.command(jars, Program.jar(release), "shop.Fixture", "leave", left.toString()));
    try (Stream<Path> found = Files.list(left)) {
      for (Path data : found.filter(Files::isDirectory).toList()) {
        Zip.pack(data, release.kept(data.getFileName() + ".zip"));
      }
    }
    for (String file : List.of("picture.txt", "state.backup")) {
      Files.copy(left.resolve(file), release.kept(file), StandardCopyOption.REPLACE_EXISTING);
    }
    Jvm.run(
        directory, Jvm.command(jars, Program.jar(release), "shop.Fixture", "end", left.toString()));
    Files.copy(
        left.resolve("ends.txt"), release.kept("ends.txt"), StandardCopyOption.REPLACE_EXISTING);
  }
}
