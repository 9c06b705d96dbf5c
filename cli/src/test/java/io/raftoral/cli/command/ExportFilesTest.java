package io.raftoral.cli.command;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ExportFilesTest {
  @TempDir private Path directory;

  private static String line(String id, long run, String endedSeconds, String history) {
    return "{\"run\":%s,\"workflow_id\":\"%s\",\"ended_at\":\"2026-01-01T00:00:%sZ\",\"history\":\"%s\"}"
        .formatted(
            run, id, endedSeconds, Base64.getEncoder().encodeToString(history.getBytes(UTF_8)));
  }

  private String history(List<String> lines, String id, long run) throws IOException {
    Path to = Files.createTempFile(directory, "history", "");
    ExportFiles.extractHistory(Files.write(directory.resolve("runs.jsonl"), lines), id, run, to);
    return Files.readString(to);
  }

  /** {@code grep -rh} collects the lines of several files in the order of their directory. */
  @Test
  void theLatestRunIsSelectedInAnyOrderOfLines() throws IOException {
    List<String> lines =
        new ArrayList<>(
            List.of(
                line("restarted", 1, "01", "failed"),
                line("restarted", 2, "01.500", "completed"),
                line("continued", 9, "02", "first"),
                line("continued", 10, "02", "second"),
                line("restored", 11, "03", "original"),
                line("restored", 12, "04", "lost"),
                line("restored", 11, "05", "again")));
    Random random = new Random(1);
    for (int i = 0; i < 20; i++) {
      Collections.shuffle(lines, random);
      assertThat(history(lines, "restarted", 0)).isEqualTo("completed");
      assertThat(history(lines, "restarted", 1)).isEqualTo("failed");
      assertThat(history(lines, "continued", 0)).isEqualTo("second");
      assertThat(history(lines, "restored", 0)).isEqualTo("again");
      assertThat(history(lines, "restored", 11)).isEqualTo("again");
      assertThat(history(lines, "restored", 1)).isEmpty();
    }
  }
}
