package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonKey;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.ReplicatedMap;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Query;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.internal.base.OldRules;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import tools.jackson.core.JsonParser;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.annotation.JsonDeserialize;

/** Values as other systems send them, and as libraries define them. */
class OutsideValuesTest {
  private static final String BODY = "{\"any\":{\"n\":1.000000000000000011}}";
  private static final String BYTE = "{\"flags\":200}";

  record Body(@Nullable Map<String, Object> any, byte flags) {
    String shown() {
      return any + " " + flags;
    }
  }

  private static WorkflowType<Body, String> type(OldRules rules) {
    return WorkflowType.<Body, String>of(
            "w",
            1,
            Body.class,
            String.class,
            (context, input) -> input.shown() + ", " + context.receive("go", Body.class).shown())
        .withQuery("show", Body.class, String.class, (_, argument) -> argument.shown())
        .withOldRules(rules);
  }

  @Test
  void aStoredEdition2RunKeepsItsRoundedNumbers() {
    try (SimulatedCluster cluster =
        SimulatedCluster.of(3).register(type(OldRules.EDITION_2)).build().open()) {
      RaftoralClient client = cluster.client();
      client.start("w", "old", BODY);
      client.start("w", "bytes", BYTE);
      cluster.deployTo(cluster.nodes().subList(0, 2), type(OldRules.NONE));
      client.start("w", "during", BODY);
      cluster.deploy(type(OldRules.NONE));
      client.start("w", "new", BODY);
      cluster.advance(Duration.ofSeconds(1));

      // A repeated start still finds its run.
      client.start("w", "old", BODY);
      client.start("w", "bytes", BYTE);
      client.start("w", "new", BODY);
      assertThat(client.query("old", "show", BODY)).isEqualTo("\"{n=1.0} 0\"");
      assertThat(client.query("old", "show", BYTE)).isEqualTo("\"null -56\"");
      assertThatThrownBy(() -> client.start("w", "new", BODY.replace("011", "012")))
          .hasMessageContaining("input");
      assertThatThrownBy(() -> client.start("w", "refused", BYTE))
          .isInstanceOf(RefusedException.class)
          .hasMessageContaining("200 does not fit a byte");
      assertThatThrownBy(() -> client.query("new", "show", BYTE)).hasMessageContaining("not fit");
      assertThatThrownBy(() -> client.signal("new", "go", "r", BYTE))
          .hasMessageContaining("not fit");
      client.signal("bytes", "go", "r", BYTE);
      client.signal("old", "go", "r", BODY);
      client.signal("during", "go", "r", BODY);
      client.signal("new", "go", "r", BODY);
      client.start("w", "both", BODY, StartOptions.DEFAULT.withSignalJson("go", BODY));

      assertThat(client.handle("bytes", String.class).result()).isEqualTo("null -56, null -56");
      assertThat(client.handle("old", String.class).result())
          .isEqualTo(client.handle("during", String.class).result())
          .isEqualTo("{n=1.0} 0, {n=1.0} 0");
      assertThat(client.handle("new", String.class).result())
          .isEqualTo(client.handle("both", String.class).result())
          .isEqualTo("{n=1.000000000000000011} 0, {n=1.000000000000000011} 0");
    }
  }

  public record Sku(@JsonKey String code) implements Comparable<Sku> {
    @Override
    public int compareTo(Sku other) {
      return code.compareTo(other.code);
    }
  }

  record Err(Exception e) {}

  public static class Declined extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public Declined(String message) {
      super(message);
    }

    @JsonIgnore
    public boolean isFinal() {
      return true;
    }
  }

  @DistributedWorkflow
  public static class Webhook {
    private final ReplicatedMap<Sku, Integer> stock = new ReplicatedMap<>("stock");
    @Replicated private @Nullable Err error;

    public JsonNode run(JsonNode body) {
      stock.put(new Sku(body.path("sku").asString()), 1);
      error = new Err(new IllegalStateException(new Declined("no")));
      Workflow.sleep(Duration.ofHours(1));
      return body.path("price");
    }

    @Query
    public String state() {
      return stock + " " + Objects.requireNonNull(error).e().getCause();
    }
  }

  @Test
  void aWorkflowStoresTreesOwnKeysAndAnnotatedExceptions() {
    try (SimulatedCluster cluster = SimulatedCluster.of(3).register(Webhook.class).build().open()) {
      String body = "{\"sku\":\"a\",\"price\":19.90}";
      var run = cluster.client().start("Webhook", "w", body);
      cluster.advance(Duration.ofMinutes(1));
      cluster.restartAll();

      assertThat(run.query("state", String.class))
          .isEqualTo("{Sku[code=a]=1} " + Declined.class.getName() + ": no");
      cluster.advance(Duration.ofHours(1));
      assertThat(run.result()).isEqualTo("19.90");
    }
  }

  static final class Line {
    public final int quantity;
    public final int cents;
    private final int total;

    @JsonCreator
    Line(int quantity, int cents) {
      this.quantity = quantity;
      this.cents = cents;
      total = quantity * cents;
    }

    public int getTotal() {
      return total;
    }
  }

  @Test
  void aRequestCannotSetAFieldThatTheConstructorComputed() {
    var type = WorkflowType.of("w", 1, Line.class, Integer.class, (_, line) -> line.getTotal());
    try (VirtualCluster cluster = VirtualCluster.of(1).register(type).open()) {
      RaftoralClient client = cluster.client();
      String line = "{\"quantity\":3,\"cents\":500,\"total\":%s}";

      assertThat(client.start("w", "w", line.formatted("1500")).result()).isEqualTo("1500");
      assertThatThrownBy(() -> client.start("w", "forged", line.formatted("1")))
          .isInstanceOf(RefusedException.class)
          .hasMessageContaining("contradicts the value that the constructor computes");
      assertThatThrownBy(() -> client.start("w", "unreadable", line.formatted("\"$15\"")))
          .isInstanceOf(RefusedException.class)
          .hasMessageContaining("total");
    }
  }

  sealed interface Event {}

  record Seen(@JsonDeserialize(using = WholeSeconds.class) long at) implements Event {}

  static final class WholeSeconds extends ValueDeserializer<Long> {
    @Override
    public Long deserialize(JsonParser parser, DeserializationContext context) {
      return parser.getLongValue();
    }
  }

  @Test
  void anApplicationsDeserializerCannotDropAFraction() {
    var type = WorkflowType.of("w", 1, Event.class, String.class, (_, event) -> event.toString());
    try (VirtualCluster cluster = VirtualCluster.of(1).register(type).open()) {
      assertThatThrownBy(
              () -> cluster.client().start("w", "x", "{\"at\":19.99,\"@type\":\"Seen\"}"))
          .hasMessageContaining("has a number that does not fit");
      assertThat(cluster.client().start("w", "w", "{\"at\":19.0,\"@type\":\"Seen\"}").result())
          .isEqualTo("\"Seen[at=19]\"");
    }
  }
}
