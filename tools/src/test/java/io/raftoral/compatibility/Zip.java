package io.raftoral.compatibility;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDateTime;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.Deflater;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import java.util.zip.ZipOutputStream;

/** Packs and unpacks directories as ZIP files. */
final class Zip {
  /** Makes an archive depend only on the content of its files. */
  private static final LocalDateTime FIXED_TIME = LocalDateTime.of(1980, 1, 1, 0, 0);

  private Zip() {}

  /** Archives a directory tree, except RocksDB's diagnostic logs. */
  static void pack(Path directory, Path archive) throws IOException {
    try (OutputStream file = Files.newOutputStream(archive);
        ZipOutputStream out = new ZipOutputStream(file);
        Stream<Path> found = Files.walk(directory)) {
      out.setLevel(Deflater.BEST_COMPRESSION);
      List<Path> files =
          found
              .filter(Files::isRegularFile)
              .filter(each -> !isRocksDbInfoLog(each))
              .sorted()
              .toList();
      for (Path each : files) {
        ZipEntry entry = new ZipEntry(directory.relativize(each).toString().replace('\\', '/'));
        entry.setTimeLocal(FIXED_TIME);
        out.putNextEntry(entry);
        Files.copy(each, out);
        out.closeEntry();
      }
    }
  }

  private static boolean isRocksDbInfoLog(Path file) {
    return file.getFileName().toString().matches("LOG(\\.old.*)?");
  }

  /** Extracts an archive into a directory. */
  static void extract(Path archive, Path directory) throws IOException {
    try (InputStream file = Files.newInputStream(archive);
        ZipInputStream in = new ZipInputStream(file)) {
      for (ZipEntry entry = in.getNextEntry(); entry != null; entry = in.getNextEntry()) {
        Path target = directory.resolve(entry.getName());
        Files.createDirectories(target.getParent());
        Files.copy(in, target);
      }
    }
  }
}
