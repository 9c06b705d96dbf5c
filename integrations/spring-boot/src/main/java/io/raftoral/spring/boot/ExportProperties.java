package io.raftoral.spring.boot;

import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.NestedConfigurationProperty;
import org.springframework.boot.context.properties.bind.DefaultValue;

/** Settings below {@code raftoral.export}. */
@ConfigurationProperties("raftoral.export")
record ExportProperties(
    @DefaultValue Jdbc jdbc,
    @NestedConfigurationProperty @DefaultValue ObjectStoreProperties jsonLines) {
  /**
   * The export to PostgreSQL.
   *
   * @param enabled whether finished runs are exported to the application's PostgreSQL DataSource
   * @param createTable whether the table raftoral_runs is created if it is missing
   */
  record Jdbc(@DefaultValue("false") boolean enabled, @DefaultValue("false") boolean createTable) {}
}
