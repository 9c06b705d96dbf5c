package com.example.shop;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.Reader;
import java.net.http.HttpClient;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.StreamSupport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.yaml.snakeyaml.Yaml;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Runs the pods of {@code kubernetes.yaml} as processes. The service must support the manifest's
 * settings and probes. Bootstrapping needs all pods, and a majority must suffice afterwards.
 */
class KubernetesIT {
  @TempDir private Path directory;

  @Test
  void referencesBetweenManifestObjectsResolve() throws IOException {
    List<JsonNode> objects = objects();
    Map<String, JsonNode> templates = new LinkedHashMap<>();
    for (String kind : List.of("StatefulSet", "Deployment")) {
      JsonNode pods = singleOfKind(objects, kind);
      JsonNode labels = pods.at("/spec/template/metadata/labels");
      assertThat(labels.properties())
          .as(kind)
          .containsAll(pods.at("/spec/selector/matchLabels").properties());
      templates.put(kind, labels);
    }
    for (JsonNode object : objects) {
      JsonNode selector =
          switch (object.path("kind").stringValue()) {
            case "Service" -> object.at("/spec/selector");
            case "PodDisruptionBudget" -> object.at("/spec/selector/matchLabels");
            default -> object.path("none");
          };
      if (!selector.isMissingNode()) {
        assertThat(templates.values())
            .as("pods of %s %s", object.path("kind"), object.at("/metadata/name"))
            .anyMatch(labels -> labels.properties().containsAll(selector.properties()));
      }
    }
    JsonNode nodes = singleOfKind(objects, "StatefulSet");
    JsonNode scaleTarget =
        singleOfKind(objects, "HorizontalPodAutoscaler").at("/spec/scaleTargetRef");
    assertThat(scaleTarget.path("kind").stringValue()).isEqualTo("Deployment");
    assertThat(scaleTarget.path("name"))
        .isEqualTo(singleOfKind(objects, "Deployment").at("/metadata/name"));
    assertThat(objects)
        .anyMatch(each -> each.at("/metadata/name").equals(nodes.at("/spec/serviceName")));
  }

  @Test
  void podsWithTheEnvironmentOfTheManifestFormAClusterAndAnswerItsProbes() throws Exception {
    List<JsonNode> objects = objects();
    JsonNode pods = singleOfKind(objects, "StatefulSet");
    JsonNode container = pods.at("/spec/template/spec/containers/0");
    int count = pods.at("/spec/replicas").intValue();
    List<Integer> ports = Instance.freePorts(2 * count + 1);
    List<Instance> instances = new ArrayList<>();
    try (HttpClient http = HttpClient.newHttpClient()) {
      for (int i = 0; i < count; i++) {
        Map<String, String> environment =
            environment(container.path("env"), "shop-" + i, ports.subList(count, 2 * count));
        instances.add(Instance.start(PackagedIT.JAR, directory, ports.get(i), environment));
      }
      for (Instance pod : instances) {
        assertProbes(http, pod, container);
      }
      instances.removeLast().stop();
      for (Instance pod : instances) {
        assertProbes(http, pod, container);
      }
      assertThat(instances.getLast().send(http, "PUT", "/orders/o-1?cents=4200").body())
          .endsWith(" L-o-1");

      JsonNode client = singleOfKind(objects, "Deployment").at("/spec/template/spec/containers/0");
      Map<String, String> environment =
          environment(client.path("env"), "shop-0", ports.subList(count, 2 * count));
      instances.add(Instance.start(PackagedIT.JAR, directory, ports.getLast(), environment));
      assertProbes(http, instances.getLast(), client);
      assertThat(instances.getLast().send(http, "GET", "/orders/o-1").body()).isEqualTo("SHIPPED");
      assertThat(directory.resolve("shop-0")).as("the volume").isNotEmptyDirectory();
    } finally {
      for (Instance pod : instances) {
        pod.stop();
      }
    }
  }

  private static void assertProbes(HttpClient http, Instance pod, JsonNode container)
      throws Exception {
    pod.awaitReady(http);
    for (String probe : List.of("startupProbe", "livenessProbe", "readinessProbe")) {
      String path = container.path(probe).at("/httpGet/path").stringValue();
      assertThat(pod.send(http, "GET", path).statusCode()).as(path).isEqualTo(200);
    }
  }

  private static JsonNode singleOfKind(List<JsonNode> objects, String kind) {
    List<JsonNode> found =
        objects.stream().filter(each -> each.path("kind").stringValue().equals(kind)).toList();
    assertThat(found).as(kind).hasSize(1);
    return found.getFirst();
  }

  private static List<JsonNode> objects() throws IOException {
    JsonMapper json = JsonMapper.shared();
    try (Reader manifest = Files.newBufferedReader(Path.of("kubernetes.yaml"))) {
      return StreamSupport.stream(new Yaml().loadAll(manifest).spliterator(), false)
          .<JsonNode>map(json::valueToTree)
          .toList();
    }
  }

  /**
   * Returns the variables that Kubernetes would set, with local addresses and a local data
   * directory.
   */
  private Map<String, String> environment(JsonNode declared, String pod, List<Integer> ports) {
    Map<String, String> environment = new LinkedHashMap<>();
    for (JsonNode variable : declared) {
      boolean isPodName =
          variable.at("/valueFrom/fieldRef/fieldPath").stringValue("").equals("metadata.name");
      String value = isPodName ? pod : variable.path("value").stringValue();
      for (int i = 0; i < ports.size(); i++) {
        value = value.replace("shop-" + i + ".shop-nodes:7101", "127.0.0.1:" + ports.get(i));
      }
      String listen = "127.0.0.1:" + ports.get(Integer.parseInt(pod.substring("shop-".length())));
      environment.put(
          variable.path("name").stringValue(),
          value
              .replace("0.0.0.0:7101", listen)
              .replace("/data", directory.resolve(pod).toString()));
    }
    return environment;
  }
}
