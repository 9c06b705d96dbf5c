package io.raftoral.cli.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.raftoral.transactions.StartMetrics;
import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.engine.cluster.LatencyRecorder;
import io.raftoral.workflow.internal.metrics.Measurements;
import io.raftoral.workflow.metrics.RaftoralMetrics;
import java.io.IOException;
import java.net.SocketException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/** Checks the manual's alerts and dashboard against the metrics of a real node. */
@Timeout(120)
class MonitoringTest {
  private static final Path FILES =
      Path.of(System.getProperty("raftoral.root"), "docs", "monitoring");
  private static final Pattern RULE =
      Pattern.compile("(?s)\n *expr:(?: >-)?\\s+(.+?)\n *(?:for|labels):");
  private static final Pattern SERIES = Pattern.compile("\\b(raftoral_\\w+)(?:\\{([^}]*)})?");
  private static final Pattern MATCHER = Pattern.compile("(\\w+) *(?:=~|!~|!=|=) *\"([^\"]*)\"");
  private static final Pattern GROUPING = Pattern.compile("\\bby *\\(([^)]*)\\)");

  /** The Grafana variable that stands for a label value. */
  private static final String VARIABLE = "$cluster";

  private static final WorkflowType<String, String> ORDER =
      WorkflowType.of(
          "order",
          1,
          String.class,
          String.class,
          (run, input) ->
              run.sideEffect("charge", String.class, call -> "receipt".substring(input.length()))
                  .withTimeout(Duration.ofMinutes(1))
                  .withRetry(RetryPolicy.NONE)
                  .thenWait()
                  .call());

  private static final WorkflowType<String, String> INVOICE =
      WorkflowType.of(
          "invoice",
          1,
          String.class,
          String.class,
          (run, input) ->
              run.task(
                      TaskType.of("render", String.class, String.class)
                          .withTimeout(Duration.ofDays(1))
                          .withRetry(RetryPolicy.NONE),
                      input)
                  .call());

  private static final WorkflowType<String, String> LOST_REPLY =
      WorkflowType.of(
          "lost-reply",
          1,
          String.class,
          String.class,
          (run, _) ->
              run.<String>sideEffect(
                      "charge",
                      String.class,
                      _ -> {
                        throw new SocketException("Connection reset");
                      })
                  .withTimeout(Duration.ofMinutes(1))
                  .withDelivery(Delivery.AT_MOST_ONCE)
                  .call());

  @TempDir private Path directory;

  /** Parses a scrape into a map from metric name to label name to label values. */
  private static Map<String, Map<String, Set<String>>> series(String scrape) {
    Map<String, Map<String, Set<String>>> series = new HashMap<>();
    for (MatchResult line :
        Pattern.compile("(?m)^(\\w+)\\{?(.*?)}? \\S+$").matcher(scrape).results().toList()) {
      Map<String, Set<String>> labels = series.computeIfAbsent(line.group(1), _ -> new HashMap<>());
      for (MatchResult label : MATCHER.matcher(line.group(2)).results().toList()) {
        labels.computeIfAbsent(label.group(1), _ -> new HashSet<>()).add(label.group(2));
      }
    }
    return series;
  }

  /** Returns valid label values for events that this test does not trigger. */
  private static Set<String> otherValidLabelValues() {
    return Stream.concat(
            Stream.concat(
                Measurements.refusalCauses().stream(),
                Stream.of(RunWarning.COMPENSATION_INCOMPLETE, RunWarning.CLEANUP_OVERDUE)),
            Stream.concat(
                    Arrays.stream(RunStatus.values()),
                    Arrays.stream(LatencyRecorder.EffectEnd.values()))
                .map(constant -> constant.name().toLowerCase(Locale.ROOT)))
        .collect(Collectors.toSet());
  }

  /** Returns the metrics and labels that an expression uses but the node does not export. */
  private static List<String> unknownReferences(
      String expression, Map<String, Map<String, Set<String>>> series) {
    List<String> unknown = new ArrayList<>();
    for (MatchResult metric : SERIES.matcher(expression).results().toList()) {
      Map<String, Set<String>> labels = series.get(metric.group(1));
      if (labels == null) {
        unknown.add(metric.group(1));
        continue;
      }
      String matchers = metric.group(2) == null ? "" : metric.group(2);
      for (MatchResult matcher : MATCHER.matcher(matchers).results().toList()) {
        Set<String> values = labels.getOrDefault(matcher.group(1), Set.of());
        for (String value : matcher.group(2).split("\\|", -1)) {
          if (values.isEmpty()
              || !value.equals(VARIABLE)
                  && !values.contains(value)
                  && !otherValidLabelValues().contains(value)) {
            unknown.add(metric.group(1) + "{" + matcher.group(1) + "=" + value + "}");
          }
        }
      }
      for (MatchResult grouping : GROUPING.matcher(expression).results().toList()) {
        for (String label : grouping.group(1).split(" *, *", -1)) {
          if (!labels.containsKey(label)) {
            unknown.add(metric.group(1) + " by " + label);
          }
        }
      }
    }
    return unknown;
  }

  private static List<String> expressions() throws IOException {
    List<String> expressions = new ArrayList<>();
    RULE.matcher(Files.readString(FILES.resolve("alerts.yaml")))
        .results()
        .forEach(rule -> expressions.add(rule.group(1)));
    JsonNode dashboard =
        new ObjectMapper().readTree(Files.readString(FILES.resolve("dashboard.json")));
    dashboard.findValues("expr").forEach(expression -> expressions.add(expression.stringValue()));
    return expressions;
  }

  @Test
  void everyMeterAndLabelOfTheAlertsAndDashboardExists() throws IOException {
    List<String> expressions = expressions();
    assertThat(expressions).hasSizeGreaterThan(20);
    PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    try (RaftoralNode node =
        Raftoral.node("n1")
            .exporter("archive", _ -> {})
            .listen("127.0.0.1:0")
            .peers("n1=127.0.0.1:0")
            .dataDir(directory)
            .register(ORDER)
            .register(INVOICE)
            .register(LOST_REPLY)
            .start()) {
      new RaftoralMetrics(node).bindTo(registry);
      new StartMetrics(List.of()).bindTo(registry);
      // Bind twice, as happens when a node is reopened.
      new RaftoralMetrics(node).bindTo(registry);
      node.client().queues().put("mail", QueueLimits.NONE);
      // No worker takes this task, so it keeps waiting and the node exports its task meters.
      var _ = node.client().start(INVOICE, "i-1", "");
      var _ = node.client().start(ORDER, "waits", "an input that fails the charge");
      assertThat(node.client().start(ORDER, "o-1", "").result()).isEqualTo("receipt");
      var _ = node.client().start(LOST_REPLY, "warns", "");
      await()
          .atMost(Duration.ofSeconds(60))
          .untilAsserted(() -> {
            Map<String, Map<String, Set<String>>> series = series(registry.scrape());
            assertThat(expressions)
                .flatExtracting(expression -> unknownReferences(expression, series))
                .isEmpty();
          });
    }
  }

  /**
   * Runs the rule tests with promtool, from Debian's prometheus package. Skipped if it is missing.
   */
  @Test
  @Tag("long")
  void alertsFireOnlyInAnUnhealthyCluster() throws IOException, InterruptedException {
    Path output = directory.resolve("promtool");
    Process promtool;
    try {
      promtool =
          new ProcessBuilder("promtool", "test", "rules", "alerts_test.yaml")
              .directory(FILES.toFile())
              .redirectErrorStream(true)
              .redirectOutput(output.toFile())
              .start();
    } catch (IOException e) {
      Assumptions.abort("promtool is not installed");
      return;
    }
    assertThat(promtool.waitFor()).as(() -> read(output)).isZero();
  }

  private static String read(Path file) {
    try {
      return Files.readString(file);
    } catch (IOException e) {
      return e.toString();
    }
  }
}
