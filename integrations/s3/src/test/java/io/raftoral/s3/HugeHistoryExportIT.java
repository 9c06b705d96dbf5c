package io.raftoral.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.transport.testing.DatabaseServer;
import io.raftoral.workflow.FinishedRun;
import io.raftoral.workflow.RunStatus;
import java.io.RandomAccessFile;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(600)
class HugeHistoryExportIT {
  private static final long BYTES = (1L << 30) + 5;
  @TempDir private Path directory;

  @Test
  void aHistoryAboveTheLimitOfPostgresIsExportedInParts() throws Exception {
    try (DatabaseServer server = DatabaseServer.postgres()) {
      ExportDatabase database = new ExportDatabase(server.url());
      database.exporter().export(List.of(run(1, 10)));
      List<FinishedRun> batch = List.of(run(2, BYTES), run(3, 20));
      assertThatThrownBy(() -> database.exporter().withCreateTable(false).export(batch))
          .hasMessageContainingAll("above 1 GB", "postgresql-parts.sql");
      database.exporter().export(batch);

      assertThat(database.query("SELECT length(history) FROM raftoral_runs ORDER BY run"))
          .containsExactly("10", "0", "20");
      assertThat(database.query("SELECT sum(length(history)) FROM raftoral_run_parts"))
          .containsExactly("" + BYTES);
      assertThat(
              database.query(
                  "SELECT encode(history, 'hex') FROM raftoral_run_parts ORDER BY part DESC LIMIT 1"))
          .containsExactly("0000000007");
      database.query("DELETE FROM raftoral_runs WHERE run = 2");
      assertThat(database.query("SELECT part FROM raftoral_run_parts")).isEmpty();
    }
  }

  /** Returns a run whose history is a sparse file. */
  private FinishedRun run(long number, long bytes) throws Exception {
    Path history = directory.resolve("" + number);
    try (RandomAccessFile file = new RandomAccessFile(history.toFile(), "rw")) {
      file.seek(bytes - 1);
      file.write(7);
    }
    Map<Class<?>, Object> values =
        Map.of(
            String.class,
            "1",
            long.class,
            number,
            int.class,
            1,
            Instant.class,
            Instant.EPOCH,
            Map.class,
            Map.of(),
            RunStatus.class,
            RunStatus.COMPLETED);
    return (FinishedRun)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {FinishedRun.class},
            (_, method, _) ->
                method.getName().equals("openHistory")
                    ? Files.newInputStream(history)
                    : values.get(method.getReturnType()));
  }
}
