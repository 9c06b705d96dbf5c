package io.raftoral.spring.boot;

import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.ConsoleOptions;
import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.Tls;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.util.StringUtils;

/**
 * Access control settings below {@code raftoral}.
 *
 * @param accessFile path of the file that grants roles on the node port and the console; needs TLS
 * @param consoleTls directory with the console's console.pem, console.key and ca.pem
 * @param consoleHosts additional host names of the console, such as a proxy's
 */
@ConfigurationProperties("raftoral")
record AccessProperties(
    @Nullable String accessFile,
    @Nullable Path consoleTls,
    @DefaultValue List<String> consoleHosts) {
  void applyTo(NodeBuilder builder, @Nullable String console) {
    if (accessFile != null) {
      // The property is a String because Spring would bind an empty value to a null Path, which
      // would turn access control off.
      if (accessFile.isBlank()) {
        throw new ConfigurationException(
            "raftoral.access-file is empty: give a path, or remove the property");
      }
      builder.accessFile(Path.of(accessFile));
    }
    if (StringUtils.hasText(console)) {
      ConsoleOptions options =
          consoleTls == null
              ? ConsoleOptions.on(console)
              : ConsoleOptions.on(console, Tls.in(consoleTls, "console"));
      builder.console(options.withHosts(consoleHosts));
    }
  }
}
