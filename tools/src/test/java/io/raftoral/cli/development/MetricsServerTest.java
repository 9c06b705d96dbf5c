package io.raftoral.cli.development;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftoral.examples.samples.SampleWorkflows;
import io.raftoral.examples.service.MemoryLedger;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.RefusedException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests a node's metrics endpoint. */
@Timeout(60)
class MetricsServerTest {

  private static String scrape(MetricsServer metrics) throws Exception {
    try (HttpClient http = HttpClient.newHttpClient()) {
      URI uri = URI.create("http://127.0.0.1:" + metrics.port() + "/metrics");
      HttpResponse<String> answer =
          http.send(HttpRequest.newBuilder(uri).build(), HttpResponse.BodyHandlers.ofString());
      assertThat(answer.statusCode()).isEqualTo(200);
      return answer.body();
    }
  }

  /** Returns the value of the first series with this name and these tags. */
  private static double value(String scrape, String name, String... tags) {
    return scrape
        .lines()
        .filter(line -> line.startsWith(name + "{"))
        .filter(line -> Arrays.stream(tags).allMatch(line::contains))
        .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' ') + 1)))
        .findFirst()
        .orElseThrow(() -> new AssertionError(name + " is missing in\n" + scrape));
  }

  private static RaftoralNode start(Path directory) {
    var builder =
        Raftoral.node("n1")
            .listen("127.0.0.1:0")
            .peers("n1=127.0.0.1:0")
            .dataDir(directory)
            .cluster("metered");
    SampleWorkflows.all(new MemoryLedger(), Duration.ZERO).forEach(builder::register);
    return builder.start();
  }

  @Test
  void anUnfinishedRequestDoesNotBlockOtherClients(@TempDir Path directory) throws Exception {
    List<Socket> slow = new ArrayList<>();
    try (RaftoralNode node = start(directory);
        MetricsServer metrics = MetricsServer.open("127.0.0.1:0")) {
      metrics.serve(node);
      for (int i = 0; i < 40; i++) {
        Socket socket = new Socket(InetAddress.getLoopbackAddress(), metrics.port());
        slow.add(socket);
        socket
            .getOutputStream()
            .write("GET /metrics HTTP/1.1\r\nHost:".getBytes(StandardCharsets.US_ASCII));
      }
      assertThat(scrape(metrics)).contains("raftoral_raft_term");
    } finally {
      for (Socket socket : slow) {
        socket.close();
      }
    }
  }

  @Test
  void aScrapeReflectsTheNodesActivity(@TempDir Path directory) throws Exception {
    try (RaftoralNode node = start(directory);
        MetricsServer metrics = MetricsServer.open("127.0.0.1:0")) {
      metrics.serve(node);
      for (int i = 0; i < 5; i++) {
        var _ =
            node.client()
                .start("sleeper", "s" + i, "{\"millis\": 1}")
                .result(Duration.ofSeconds(20));
      }
      assertThatThrownBy(() -> node.client().start("nonsense", "n", "{}"))
          .isInstanceOf(RefusedException.class);
      var _ = node.client().start("sleeper", "long", "{\"millis\": 600000}");

      // Values are cached for half a second, and can be refreshed during a scrape. So the
      // first scrape that shows the last event may have stale lines, but the next one cannot.
      var _ =
          await()
              .until(
                  () -> scrape(metrics),
                  text ->
                      value(text, "raftoral_engine_runs_open") == 1
                          && value(text, "raftoral_engine_runs_ended") == 5);
      String scrape = scrape(metrics);
      String[] common = {"cluster=\"metered\"", "node=\"n1\""};
      assertThat(value(scrape, "raftoral_raft_role", "role=\"leader\"")).isEqualTo(1);
      assertThat(value(scrape, "raftoral_raft_role", "role=\"follower\"")).isZero();
      assertThat(value(scrape, "raftoral_raft_term", common)).isPositive();
      assertThat(value(scrape, "raftoral_raft_commit_index")).isGreaterThanOrEqualTo(10);
      assertThat(value(scrape, "raftoral_raft_commands_total")).isGreaterThanOrEqualTo(10);
      assertThat(value(scrape, "raftoral_log_syncs_total")).isPositive();
      assertThat(value(scrape, "raftoral_log_written_bytes_total")).isPositive();
      assertThat(value(scrape, "raftoral_log_sync_seconds", "quantile=\"0.99\"")).isPositive();
      assertThat(value(scrape, "raftoral_engine_runs_open")).isEqualTo(1);
      assertThat(value(scrape, "raftoral_engine_runs_ended")).isEqualTo(5);
      assertThat(
              value(
                  scrape, "raftoral_transport_connections_refused_total", "cause=\"certificate\""))
          .isZero();
      assertThat(value(scrape, "raftoral_raft_proposal_seconds", "quantile=\"0.5\""))
          .isBetween(1e-5, 10.0);
      assertThat(value(scrape, "raftoral_raft_leader_changes_total")).isEqualTo(1);
      assertThat(value(scrape, "raftoral_engine_starts_refused_total", "cause=\"unknown_type\""))
          .isEqualTo(1);
      assertThat(value(scrape, "raftoral_engine_starts_refused_total", "cause=\"overloaded\""))
          .isZero();
      assertThat(scrape).contains("jvm_memory_used_bytes");
    }
  }
}
