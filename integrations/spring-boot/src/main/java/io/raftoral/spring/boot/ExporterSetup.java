package io.raftoral.spring.boot;

import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.HistoryExporter;
import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.ObjectStore;
import io.raftoral.workflow.export.JdbcExporter;
import io.raftoral.workflow.export.JsonLinesExporter;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.ListableBeanFactory;

/**
 * Adds the exporters of {@link ExportProperties} to the node, and every {@link HistoryExporter}
 * bean under its bean name.
 */
final class ExporterSetup implements NodeBuilderCustomizer, DisposableBean {
  /** The test starter's bean, which may supply a store to use instead of the configured one. */
  private static final String TEST_STORE = "raftoralTestExportStore";

  private final ExportProperties.Jdbc jdbc;
  private final ListableBeanFactory beans;
  private final @Nullable ObjectStore jsonLinesStore;

  ExporterSetup(ExportProperties properties, ListableBeanFactory beans) {
    this.beans = beans;
    jdbc = properties.jdbc();
    jsonLinesStore =
        beans.containsBean(TEST_STORE)
                && beans.getBean(TEST_STORE, Supplier.class).get()
                    instanceof ObjectStore replacement
            ? replacement
            : properties.jsonLines().open("raftoral.export.json-lines");
  }

  @Override
  public void customize(NodeBuilder node) {
    if (jdbc.enabled()
        && beans.containsBean(TEST_STORE)
        && beans.getBeanProvider(DataSource.class).stream().findAny().isEmpty()) {
      LoggerFactory.getLogger(ExporterSetup.class)
          .info("The JDBC export is disabled, because this test has no DataSource");
    } else if (jdbc.enabled()) {
      DataSource database = beans.getBeanProvider(DataSource.class).getIfUnique();
      if (database == null) {
        throw new ConfigurationException(
            "raftoral.export.jdbc.enabled needs a single or primary DataSource; define one, or define a JdbcExporter bean instead");
      }
      node.exporter("jdbc", JdbcExporter.of(database).withCreateTable(jdbc.createTable()));
    }
    if (jsonLinesStore != null) {
      node.exporter("json-lines", JsonLinesExporter.of(jsonLinesStore));
    }
    beans.getBeansOfType(HistoryExporter.class).forEach(node::exporter);
  }

  @Override
  public void destroy() throws Exception {
    if (jsonLinesStore instanceof AutoCloseable client) {
      client.close();
    }
  }
}
