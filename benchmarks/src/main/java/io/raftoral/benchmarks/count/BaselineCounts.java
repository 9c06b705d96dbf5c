package io.raftoral.benchmarks.count;

import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** The baseline of per-step costs that is checked into the repository. */
public final class BaselineCounts {
  private static final String NAME = "step-counts.tsv";

  private BaselineCounts() {}

  public static Counts read() throws IOException {
    try (InputStream file = BaselineCounts.class.getResourceAsStream(NAME)) {
      if (file == null) {
        throw new FileNotFoundException(NAME + " is missing beside " + BaselineCounts.class);
      }
      return Counts.parse(new String(file.readAllBytes(), StandardCharsets.UTF_8).lines().toList());
    }
  }

  /** Replaces the baseline in the repository at {@code root}, and returns its file. */
  public static Path write(Path root, Counts counts) throws IOException {
    Path directory = root.resolve("benchmarks/src/main/resources/io/raftoral/benchmarks/count");
    List<String> lines = counts.reproducible().lines();
    return Files.write(directory.resolve(NAME), lines);
  }
}
