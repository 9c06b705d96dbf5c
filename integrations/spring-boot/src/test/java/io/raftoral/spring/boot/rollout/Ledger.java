package io.raftoral.spring.boot.rollout;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/** Appends every side effect to a file that all processes share, as {@code BUILD STEP ORDER}. */
public record Ledger(Path file, String build) {
  /** Records one execution of a side effect. */
  public void record(String step, String order) {
    try {
      Files.writeString(
          file,
          build + " " + step + " " + order + "\n",
          StandardOpenOption.CREATE,
          StandardOpenOption.APPEND);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
