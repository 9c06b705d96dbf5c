package io.raftoral.benchmarks.cluster;

import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.FinishedRun;
import io.raftoral.workflow.HistoryExporter;
import io.raftoral.workflow.ObjectStore;
import io.raftoral.workflow.export.JdbcExporter;
import io.raftoral.workflow.export.JsonLinesExporter;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import javax.sql.DataSource;

/**
 * Exports finished runs during a benchmark and counts them, to show whether the export kept up with
 * the load.
 */
public final class CountedExporter implements HistoryExporter {
  private final HistoryExporter exporter;
  private final LongAdder exported = new LongAdder();

  /**
   * Creates the exporter.
   *
   * @param destination {@code jsonl} for files in {@code directory}, or a PostgreSQL JDBC URL
   */
  public CountedExporter(String destination, Path directory) {
    exporter =
        destination.equals("jsonl")
            ? JsonLinesExporter.of(ObjectStore.directory(directory))
            : JdbcExporter.of(postgres(destination)).withCreateTable(true);
  }

  /** Uses reflection, because the command does not ship a JDBC driver. */
  private static DataSource postgres(String url) {
    try {
      Class<? extends DataSource> type =
          Class.forName("org.postgresql.ds.PGSimpleDataSource").asSubclass(DataSource.class);
      DataSource source = type.getConstructor().newInstance();
      type.getMethod("setUrl", String.class).invoke(source, url);
      return source;
    } catch (ReflectiveOperationException failed) {
      throw new ConfigurationException(
          "--export must be jsonl, or a PostgreSQL JDBC URL with the driver on the class path",
          failed);
    }
  }

  @Override
  public void export(List<FinishedRun> runs) throws Exception {
    exporter.export(runs);
    exported.add(runs.size());
  }

  /** Returns the number of exported runs. */
  public long exported() {
    return exported.sum();
  }
}
