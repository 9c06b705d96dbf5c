package io.raftoral.workflow.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftoral.workflow.AesGcm;
import io.raftoral.workflow.ClientOptions;
import io.raftoral.workflow.EncryptionKeys;
import io.raftoral.workflow.HistoryEntry;
import io.raftoral.workflow.IdReuse;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunSearch;
import io.raftoral.workflow.ScheduleOptions;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.VariableCondition.Comparison;
import io.raftoral.workflow.WorkflowHandle;
import io.raftoral.workflow.WorkflowType;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Valid and invalid requests to a node that encrypts values. */
@Timeout(60)
class EncryptedRequestsTest {
  private static final EncryptionKeys OLD = EncryptionKeys.NONE.withEncrypting("k1", new byte[32]);

  record Order(String name, int cents) {}

  private static final WorkflowType<Order, String> TYPE =
      WorkflowType.<Order, String>of(
              "order",
              1,
              Order.class,
              String.class,
              (context, order) -> {
                context.replicated("name", String.class, "").set(order.name());
                return context.receive("go", Order.class).name();
              })
          .withQuery(
              "length",
              String.class,
              String.class,
              (run, name) -> name + run.input(Order.class).name().length())
          .withSearchable("name", "tenant");

  @TempDir private Path directory;
  private final AtomicReference<EncryptionKeys> keys = new AtomicReference<>(OLD);
  private TestCluster cluster;
  private RaftoralClient client;

  @BeforeEach
  void open() {
    cluster = new TestCluster(directory, 1, TYPE);
    cluster.others =
        (node, builder) -> builder.valueCodec(AesGcm.of(keys::get)).maxPayloadBytes(2 << 20);
    client = cluster.startAll().leader().client();
  }

  @AfterEach
  void close() {
    cluster.close();
  }

  @Test
  @Tag("long")
  void theLongestValueFits() {
    String name = "x".repeat((2 << 20) - 100);
    WorkflowHandle<String> run = client.start(TYPE, "long", new Order(name, 1));
    run.signal("go", new Order(name, 2));
    assertThat(run.result()).isEqualTo(name);
    assertThatThrownBy(() -> client.start(TYPE, "longer", new Order(name + "x".repeat(100), 1)))
        .hasMessageContaining("exceeds the payload limit of 2097152");
  }

  @Test
  void aValueThatOnlyLooksEncryptedIsRejectedSafely() {
    try (RaftoralClient other =
        RaftoralClient.connect(
            ClientOptions.of(cluster.addresses()).withTimeout(Duration.ofSeconds(2)))) {
      client.start(TYPE, "o", new Order("encrypted(k9:AAAA)", 1));
      // The node knows the signal's type once the run waits for it.
      await()
          .atMost(TestCluster.MAX_WAIT)
          .until(() -> client.describe("o").summary().activity() != null);
      for (String forged :
          new String[] {
            "encrypted(k9:AAAA)", "encrypted(k1:AAAA)", "encrypted(", "encrypted(k1:AAAA:BBBB)"
          }) {
        assertThatThrownBy(() -> other.query("o", "length", forged))
            .as(forged)
            .isInstanceOf(RefusedException.class);
        assertThatThrownBy(() -> other.signal("o", "go", "r" + forged, forged))
            .as(forged)
            .isInstanceOf(RefusedException.class);
        assertThatThrownBy(() -> other.start("order", "p" + forged, forged))
            .as(forged)
            .isInstanceOf(RefusedException.class);
      }
      other.signal("o", "go", "good", "{\"name\": \"Ada\", \"cents\": 1}");
      assertThat(client.handle("o", String.class).result()).isEqualTo("Ada");
    }
  }

  @Test
  void aStartEncryptedWithAnotherKeyIsDeduplicatedEvenAfterTheRunEnds() {
    Order order = new Order("Ada", 1);
    client.start(TYPE, "o", order).signal("go", order);
    assertThat(client.handle("o", String.class).result()).isEqualTo("Ada");
    keys.set(OLD.withEncrypting("k2", new byte[16]));
    StartOptions signalled = StartOptions.DEFAULT.withSignal("go", order);
    assertThat(client.start(TYPE, "o", order).result()).isEqualTo("Ada");
    assertThat(client.start(TYPE, "o", order, StartOptions.DEFAULT.withHeader("a", "b")).result())
        .isEqualTo("Ada");
    assertThat(client.start(TYPE, "o", order, signalled.withIdReuse(IdReuse.IF_ENDED)).result())
        .isEqualTo("Ada");
    assertThatThrownBy(() ->
            client.start(TYPE, "o", new Order("Bob", 1), StartOptions.DEFAULT.withHeader("a", "b")))
        .hasMessageContaining("with another input");
  }

  @Test
  void aScheduleEncryptedWithAnotherKeyCountsAsIdentical() {
    ScheduleTiming daily = ScheduleTiming.every(Duration.ofDays(1));
    client.schedules().create("s", daily, TYPE, new Order("Ada", 1), ScheduleOptions.DEFAULT);
    keys.set(OLD.withEncrypting("k2", new byte[16]));
    client.schedules().create("s", daily, TYPE, new Order("Ada", 1), ScheduleOptions.DEFAULT);
    client.schedules().put("s", daily, TYPE, new Order("Ada", 1), ScheduleOptions.DEFAULT);
    assertThatThrownBy(() ->
            client
                .schedules()
                .create("s", daily, TYPE, new Order("Bob", 1), ScheduleOptions.DEFAULT))
        .hasMessageContaining("already exists");
  }

  @Test
  void headersAreSearchableButEncryptedValuesAreNot() {
    client.start(TYPE, "o", new Order("Ada", 1), StartOptions.DEFAULT.withHeader("tenant", "blue"));
    await().until(() -> client.describe("o").variables().containsValue("\"Ada\""));
    RunFilter all = RunFilter.ALL;
    assertThatThrownBy(() -> client.list(all.where("name", Comparison.EQUAL, "\"Ada\"")))
        .hasMessageContaining("is encrypted");
    assertThat(client.list(all.where("tenant", Comparison.EQUAL, "\"blue\"")).runs()).hasSize(1);
    assertThat(client.search(RunSearch.ALL).matches())
        .singleElement()
        .satisfies(match ->
            assertThat(match.values()).containsExactlyEntriesOf(Map.of("tenant", "\"blue\"")));
  }

  @Test
  void aSignalThatCannotBeReadIsIgnoredAndItsValueStaysSecret() {
    client.signal(client.start(TYPE, "o", new Order("Ada", 1)).id(), "early", "r", "\"x\"");
    // The signal's type is unknown until the run waits for it.
    client
        .start(TYPE, "p", new Order("Ada", 1), StartOptions.DEFAULT.withSignal("go", "Zaphod"))
        .signal("go", new Order("Bob", 1));
    assertThat(client.handle("p", String.class).result()).isEqualTo("Bob");
    assertThat(client.history("p", "").entries())
        .extracting(HistoryEntry::value)
        .anyMatch(value -> value.contains("Zaphod") && value.contains("ignored"));
    try (RaftoralClient other = RaftoralClient.connect(ClientOptions.of(cluster.addresses()))) {
      assertThat(other.history("p", "").toString())
          .contains("ignored")
          .doesNotContain("Zaphod")
          .doesNotContain("Bob");
    }
  }
}
