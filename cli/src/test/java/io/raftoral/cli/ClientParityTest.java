package io.raftoral.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.cli.text.Screen;
import io.raftoral.console.ConsoleStarter;
import io.raftoral.workflow.RaftoralClient;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.Writer;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.nio.charset.StandardCharsets;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import tools.jackson.databind.JsonNode;
import tools.jackson.dataformat.yaml.YAMLMapper;

/**
 * Checks {@code client-operations.txt}, which gives each client operation its CLI command and HTTP
 * route. {@code HttpApiTest} checks that the OpenAPI document matches the routes.
 */
class ClientParityTest {
  private record Row(String operations, String command, String route) {}

  private static List<Row> rows() throws IOException {
    try (InputStream in = ClientParityTest.class.getResourceAsStream("/client-operations.txt")) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8)
          .lines()
          .filter(line -> !line.isBlank() && !line.startsWith("#"))
          .map(line -> line.split(" +\\| ", 3))
          .map(cells -> new Row(cells[0], cells[1], cells[cells.length - 1]))
          .toList();
    }
  }

  private static boolean isReason(String cell) {
    return cell.matches("none: \\S.+");
  }

  /** Collects the methods of an interface, and of the API interfaces that they return. */
  private static void collect(Class<?> type, Set<Class<?>> visited, Set<String> operations) {
    if (!type.isInterface()
        || type.isMemberClass()
        || !type.getPackageName().equals(RaftoralClient.class.getPackageName())
        || !visited.add(type)) {
      return;
    }
    for (Method method : type.getMethods()) {
      if (!Modifier.isStatic(method.getModifiers())) {
        Class<?> owner = method.getDeclaringClass();
        operations.add(
            (owner.isAssignableFrom(RaftoralClient.class) ? "" : owner.getSimpleName() + ".")
                + method.getName().replaceFirst("Async$", ""));
        collect(method.getReturnType(), visited, operations);
      }
    }
  }

  @Test
  void everyOperationIsListedOnce() throws IOException {
    Set<String> operations = new TreeSet<>();
    collect(RaftoralClient.class, new HashSet<>(), operations);
    List<String> listed =
        rows().stream().flatMap(row -> Stream.of(row.operations().split(" "))).toList();
    assertThat(operations)
        .filteredOn(operation -> !listed.contains(operation))
        .as("operations that need a row in client-operations.txt")
        .isEmpty();
    assertThat(listed)
        .doesNotHaveDuplicates()
        .filteredOn(name -> !operations.contains(name))
        .as("listed operations that do not exist")
        .isEmpty();
  }

  @Test
  void everyListedCommandAndOptionExists() throws IOException {
    PrintWriter nowhere = new PrintWriter(Writer.nullWriter());
    CommandLine root =
        new RaftoralCli(Screen.plain(nowhere, nowhere), Map.of(), List.of()).commandLine();
    assertThat(rows())
        .filteredOn(row -> !isReason(row.command()))
        .allSatisfy(row -> {
          CommandLine command = root;
          for (String word : row.command().split(" ", -1)) {
            if (word.startsWith("--")) {
              assertThat(command.getCommandSpec().optionsMap().keySet()).contains(word);
            } else {
              assertThat(command.getSubcommands().keySet()).contains(word);
              command = Objects.requireNonNull(command.getSubcommands().get(word));
            }
          }
          assertThat(command.getSubcommands()).isEmpty();
        });
  }

  @Test
  void everyListedRouteParameterAndFieldExists() throws IOException {
    JsonNode api;
    try (InputStream in = ConsoleStarter.class.getResourceAsStream("openapi.yaml")) {
      api = new YAMLMapper().readTree(in);
    }
    assertThat(rows())
        .filteredOn(row -> !isReason(row.route()))
        .allSatisfy(row -> {
          List<String> words = List.of(row.route().split(" "));
          JsonNode route =
              api.path("paths").path(words.get(1)).path(words.getFirst().toLowerCase(Locale.ROOT));
          assertThat(route.isObject()).isTrue();
          JsonNode body =
              resolve(api, route.path("requestBody")).at("/content/application~1json/schema");
          Set<String> inputs = new HashSet<>(resolve(api, body).path("properties").propertyNames());
          route
              .path("parameters")
              .forEach(each -> inputs.add(resolve(api, each).path("name").asString()));
          assertThat(words.subList(2, words.size())).isSubsetOf(inputs);
        });
  }

  private static JsonNode resolve(JsonNode api, JsonNode node) {
    return node.has("$ref") ? api.at(node.get("$ref").asString().substring(1)) : node;
  }
}
