package io.raftoral.cli.development;

import io.micrometer.core.instrument.binder.jvm.JvmMemoryMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmThreadMetrics;
import io.micrometer.core.instrument.binder.system.ProcessorMetrics;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.raftoral.cli.command.UsageException;
import io.raftoral.transport.TransportException;
import io.raftoral.transport.http.HttpAnswer;
import io.raftoral.transport.http.HttpRequest;
import io.raftoral.transport.http.HttpServer;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.internal.spi.HostPort;
import io.raftoral.workflow.metrics.RaftoralMetrics;
import java.nio.charset.StandardCharsets;
import java.util.Map;

/**
 * Serves a node's Prometheus metrics at {@code /metrics}. It has no authentication, so it is only
 * for loopback or a trusted network.
 */
final class MetricsServer implements AutoCloseable {
  private static final String PATH = "/metrics";
  private static final String CONTENT_TYPE = "text/plain; version=0.0.4; charset=utf-8";

  private final PrometheusMeterRegistry registry =
      new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
  private final HttpServer server;
  private volatile boolean hasNode;

  private MetricsServer(HostPort address) {
    server = new HttpServer("raftoral-metrics", address.host(), address.port(), null, this::answer);
  }

  /** Opens the port; there are no metrics before {@link #serve}. */
  static MetricsServer open(String address) {
    HostPort parsed = HostPort.parse("--metrics", address);
    try {
      return new MetricsServer(parsed);
    } catch (TransportException e) {
      throw new UsageException("--metrics: " + e.getMessage());
    }
  }

  /** Returns the bound port. */
  int port() {
    return server.port();
  }

  void serve(RaftoralNode node) {
    new RaftoralMetrics(node).bindTo(registry);
    new JvmMemoryMetrics().bindTo(registry);
    new JvmThreadMetrics().bindTo(registry);
    new ProcessorMetrics().bindTo(registry);
    hasNode = true;
  }

  private HttpAnswer answer(HttpRequest request) {
    if (!request.path().startsWith(PATH)) {
      return text(404, "The metrics are at " + PATH + "\n");
    }
    return hasNode ? text(200, registry.scrape()) : text(503, "The node is starting\n");
  }

  private static HttpAnswer text(int status, String body) {
    return new HttpAnswer(
        status,
        Map.of("Content-Type", CONTENT_TYPE),
        new HttpAnswer.Whole(body.getBytes(StandardCharsets.UTF_8)));
  }

  @Override
  public void close() {
    server.close();
    registry.close();
  }
}
