package io.raftoral.storage.rocksdb;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.rocksdb.RocksDB;
import org.rocksdb.util.Environment;

/**
 * Starts subprocesses for crash tests. RocksDB's native library is extracted once and shared,
 * because extracting it would dominate each process's running time.
 */
final class CrashProcesses {
  private final Path libraries;

  /** Keeps the library in {@code directory}. */
  CrashProcesses(Path directory) throws IOException {
    libraries = Files.createDirectories(directory.resolve("lib"));
    String name = Environment.getJniLibraryFileName("rocksdb");
    try (InputStream library = RocksDB.class.getClassLoader().getResourceAsStream(name)) {
      if (library != null) {
        // Use the name of an installed library, so that RocksDB does not extract its own copy.
        Files.copy(
            library,
            libraries.resolve(System.mapLibraryName(Environment.getSharedLibraryName("rocksdb"))));
      }
    }
  }

  Process start(Class<?> main, Object... arguments) throws IOException {
    return new ProcessBuilder(command(main, arguments))
        .redirectError(ProcessBuilder.Redirect.INHERIT)
        .start();
  }

  /** Returns the command line of a subprocess. */
  List<String> command(Class<?> main, Object... arguments) {
    List<String> command =
        new ArrayList<>(
            List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-Xshare:auto",
                "-Djava.library.path=" + libraries,
                "--enable-native-access=ALL-UNNAMED",
                "-cp",
                System.getProperty("java.class.path"),
                main.getName()));
    for (Object argument : arguments) {
      command.add(argument.toString());
    }
    return command;
  }
}
