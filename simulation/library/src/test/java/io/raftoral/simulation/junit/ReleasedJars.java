package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.WorkflowType;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Runs test classes on the jars of a release, in another JVM. */
public record ReleasedJars(String version) {
  private static final String CLASSES = "released-classes";
  private static final String LIBRARIES = "released-libraries";

  /** Fetches a library, which {@link #run} then prefers to today's version in that directory. */
  static void useLibrary(String coordinates, Path directory)
      throws IOException, InterruptedException {
    execute(
        directory,
        Path.of("../../mvnw").toAbsolutePath().toString(),
        "--non-recursive",
        "dependency:copy",
        "-Dartifact=" + coordinates,
        "-DoutputDirectory=" + directory.resolve(LIBRARIES));
  }

  /** Compiles a class that needs the release's internals, so that {@link #run} finds it. */
  public void compile(Path source, Path directory) throws IOException, InterruptedException {
    execute(
        directory,
        Path.of(System.getProperty("java.home"), "bin", "javac").toString(),
        "-proc:none",
        "-cp",
        classPath(directory),
        "-d",
        directory.resolve(CLASSES).toString(),
        source.toString());
  }

  /**
   * Calls the main method of a class in this package with the argument and the directory, and
   * requires it to succeed.
   */
  public void run(String main, String argument, Path directory)
      throws IOException, InterruptedException {
    execute(
        directory,
        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
        "--add-opens=java.base/java.lang=ALL-UNNAMED",
        "-Djdk.trackAllThreads=false",
        "-XX:TieredStopAtLevel=1",
        "-XX:+UseSerialGC",
        "-cp",
        classPath(directory),
        ReleasedJars.class.getName(),
        version,
        ReleasedJars.class.getPackageName() + "." + main,
        argument,
        directory.toString());
  }

  public static void main(String[] args) throws ReflectiveOperationException {
    assertThat(WorkflowType.class.getProtectionDomain().getCodeSource().getLocation().getPath())
        .endsWith(args[0] + ".jar");
    var main = Class.forName(args[1]).getMethod("main", String[].class);
    main.setAccessible(true);
    main.invoke(null, (Object) new String[] {args[2], args[3]});
  }

  private String classPath(Path directory) throws IOException, InterruptedException {
    return String.join(
        File.pathSeparator,
        jars(directory) + "/*",
        directory.resolve(LIBRARIES) + "/*",
        directory.resolve(CLASSES).toString(),
        System.getProperty("java.class.path"));
  }

  private Path jars(Path directory) throws IOException, InterruptedException {
    Path root = Path.of("../..").toAbsolutePath();
    String provided = System.getProperty("raftoral.releases", System.getenv("RAFTORAL_RELEASES"));
    if (provided != null && Files.isDirectory(Path.of(provided, version))) {
      return Path.of(provided, version);
    }
    execute(directory, "bash", root.resolve(".ci/build-release").toString(), version);
    return root.resolve("target/releases").resolve(version);
  }

  private static void execute(Path directory, String... command)
      throws IOException, InterruptedException {
    Path log = directory.resolve("process.log");
    Process process =
        new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(log.toFile()).start();
    try {
      assertThat(process.waitFor()).as("%s", Files.readString(log)).isZero();
    } finally {
      process.destroyForcibly();
    }
  }
}
