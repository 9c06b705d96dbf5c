package com.example.shop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.io.Reader;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.yaml.snakeyaml.Yaml;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Runs the pods of the Helm chart as processes on loopback. The script {@code check-chart} keeps
 * {@code rendered-chart.yaml} equal to the chart's output.
 */
class ChartIT {
  private static final Path RENDERED = Path.of("src/test/resources/rendered-chart.yaml");
  private static final int NODES = 3;

  /** One process, as seen through its HTTP port and its management port. */
  private record Pod(JsonNode template, Instance service, Instance management) {}

  @TempDir private Path directory;
  private final HttpClient http = HttpClient.newHttpClient();
  private final Map<String, JsonNode> objectsByKind = new LinkedHashMap<>();
  private final List<Pod> pods = new ArrayList<>();
  private final List<Integer> nodePorts = new ArrayList<>();
  private final List<Integer> unusedPorts = new ArrayList<>();

  @BeforeEach
  void readChartAndChoosePorts() throws IOException {
    try (Reader yaml = Files.newBufferedReader(RENDERED)) {
      for (Object document : new Yaml().loadAll(yaml)) {
        JsonNode object = JsonMapper.shared().valueToTree(document);
        objectsByKind.put(object.path("kind").stringValue(), object);
      }
    }
    unusedPorts.addAll(Instance.freePorts(NODES + 2 * (NODES + 1)));
    for (int i = 0; i < NODES; i++) {
      nodePorts.add(unusedPorts.removeFirst());
    }
  }

  @AfterEach
  void killPods() throws InterruptedException {
    http.shutdownNow();
    for (Pod pod : pods) {
      pod.service().process().destroyForcibly().waitFor();
    }
  }

  @Test
  void anOrderCountsAsAutoscalerDemandUntilAWorkerCompletesIt() throws Exception {
    for (int i = 0; i < NODES; i++) {
      start("StatefulSet", "shop-" + i);
    }
    for (Pod node : pods) {
      assertProbesPass(node);
    }
    Instance shop = pods.getFirst().service();
    String order = "/orders/o-1?cents=4200";

    // The response needs a worker. The request is repeated below, which finds the same run.
    http.sendAsync(
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + shop.port() + order))
            .PUT(HttpRequest.BodyPublishers.noBody())
            .build(),
        HttpResponse.BodyHandlers.discarding());
    await().atMost(Instance.TIMEOUT).until(this::demand, tasks -> tasks == 1);
    assertThat(shop.send(http, "GET", "/orders/o-1").body()).isEqualTo("PAID");

    assertProbesPass(start("Deployment", "shop-workers-a"));
    assertThat(shop.send(http, "PUT", order).body()).endsWith(" L-o-1");
    await().atMost(Instance.TIMEOUT).until(this::demand, tasks -> tasks == 0);
    assertThat(directory.resolve("shop-0")).as("the volume").isNotEmptyDirectory();
  }

  private Pod start(String kind, String name) throws IOException {
    JsonNode template = objectsByKind.get(kind).at("/spec/template");
    int port = unusedPorts.removeFirst();
    int managementPort = unusedPorts.removeFirst();
    Instance service =
        Instance.start(
            PackagedIT.JAR,
            directory,
            port,
            environment(template.at("/spec/containers/0/env"), name),
            "--management.server.address=127.0.0.1",
            "--management.server.port=" + managementPort);
    pods.add(
        new Pod(template, service, new Instance(managementPort, service.process(), service.log())));
    return pods.getLast();
  }

  /** The variables that Kubernetes would set, with local addresses and a local data directory. */
  private Map<String, String> environment(JsonNode declared, String pod) {
    String domain = objectsByKind.get("StatefulSet").at("/spec/serviceName").stringValue();
    Map<String, String> environment = new LinkedHashMap<>();
    for (JsonNode variable : declared) {
      boolean isPodName =
          variable.at("/valueFrom/fieldRef/fieldPath").stringValue("").equals("metadata.name");
      String key = variable.at("/valueFrom/configMapKeyRef/key").stringValue("");
      JsonNode source =
          key.isEmpty()
              ? variable.path("value")
              : objectsByKind.get("ConfigMap").at("/data/" + key);
      String value = isPodName ? pod : source.stringValue();
      value = value.replace("shop-client.", "shop-0." + domain + ".");
      for (Map.Entry<String, String> earlier : environment.entrySet()) {
        value = value.replace("$(" + earlier.getKey() + ")", earlier.getValue());
      }
      value = value.replace("0.0.0.0:", pod + "." + domain + ".orders.svc:");
      for (int i = 0; i < NODES; i++) {
        value =
            value.replace(
                "shop-" + i + "." + domain + ".orders.svc:7101", "127.0.0.1:" + nodePorts.get(i));
      }
      assertThat(value).as("every node address is mapped to a local port").doesNotContain(":7101");
      environment.put(
          variable.path("name").stringValue(),
          value.equals("/data") ? directory.resolve(pod).toString() : value);
    }
    return environment;
  }

  private void assertProbesPass(Pod pod) throws Exception {
    pod.management().awaitReady(http);
    for (String probe : List.of("startupProbe", "livenessProbe", "readinessProbe")) {
      JsonNode request = pod.template().at("/spec/containers/0/" + probe + "/httpGet");
      assertThat(request.path("port").stringValue()).isEqualTo("management");
      String path = request.path("path").stringValue();
      assertThat(pod.management().send(http, "GET", path).statusCode()).as(path).isEqualTo(200);
    }
  }

  /** Sums the autoscaler's metric over all pods, scraped as their annotations specify. */
  private double demand() throws IOException, InterruptedException {
    JsonNode metric =
        objectsByKind.get("HorizontalPodAutoscaler").at("/spec/metrics/0/external/metric");
    String name = metric.path("name").stringValue();
    String label = "cluster=\"" + metric.at("/selector/matchLabels/cluster").stringValue() + "\"";
    double sum = 0;
    for (Pod pod : pods) {
      String path =
          pod.template().at("/metadata/annotations").path("prometheus.io/path").stringValue();
      HttpResponse<String> scrape = pod.management().send(http, "GET", path);
      assertThat(scrape.statusCode()).as(path).isEqualTo(200);
      sum +=
          scrape
              .body()
              .lines()
              .filter(line -> line.startsWith(name + "{") && line.contains(label))
              .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
              .sum();
    }
    return sum;
  }
}
