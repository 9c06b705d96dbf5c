package io.raftoral.s3.manual;

import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.ObjectStore;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.export.JdbcExporter;
import io.raftoral.workflow.export.JsonLinesExporter;
import java.time.Duration;
import javax.sql.DataSource;

/** The examples of docs/large-values.md. */
interface ExportPage {
  default NodeBuilder configure(DataSource dataSource, ObjectStore bucket) {
    return Raftoral.node("n1")
        .retention(Duration.ofDays(1))
        .exporter("jdbc", JdbcExporter.of(dataSource).withCreateTable(true))
        .exporter("json-lines", JsonLinesExporter.of(bucket));
  }
}
