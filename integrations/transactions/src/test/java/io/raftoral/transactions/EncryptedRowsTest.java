package io.raftoral.transactions;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftoral.simulation.junit.VirtualCluster;
import io.raftoral.workflow.AesGcm;
import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.EncryptionKeys;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.ValueCodec;
import io.raftoral.workflow.WorkflowType;
import java.nio.file.Path;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests that the tables store values encrypted when encryption is enabled. */
@Timeout(60)
class EncryptedRowsTest {
  private static final ValueCodec CODEC =
      AesGcm.of(EncryptionKeys.NONE.withEncrypting("k1", new byte[32]));

  @TempDir private Path directory;

  @Test
  @Tag("long")
  void outcomesInputsAndSignalsAreEncryptedUntilTheClusterHasThem() {
    Database database = new Database(H2OnceTest.database("encrypted-" + directory.getFileName()));
    Transactions transactions = Transactions.of(database.source()).withValueCodec(CODEC);
    transactions.createTables();
    WorkflowType<String, String> type =
        WorkflowType.of(
            "greeting",
            1,
            String.class,
            String.class,
            (context, name) -> {
              String signalValue = context.receive("word", String.class);
              String stepResult =
                  context
                      .sideEffect(
                          "step",
                          String.class,
                          effect -> transactions.once(String.class, connection -> "one " + name))
                      .withTimeout(Duration.ofMinutes(1))
                      .call();
              return signalValue + stepResult;
            });
    transactions.<@Nullable Void, RuntimeException>inTransaction(connection -> {
      transactions
          .with(StartOptions.DEFAULT.withSignal("word", "Ada says "))
          .start(type, "g", "Ada");
      return null;
    });
    assertThat(
            database.number(
                "SELECT count(*) FROM raftoral_starts WHERE input LIKE 'encrypted(%' AND options LIKE '%encrypted(%'"))
        .isEqualTo(1);
    assertThat(
            database.number(
                "SELECT count(*) FROM raftoral_starts WHERE input LIKE '%Ada%' OR options LIKE '%Ada%'"))
        .isZero();
    try (RaftoralNode node =
            Raftoral.node("n1")
                .listen("127.0.0.1:0")
                .peers("n1=127.0.0.1:0")
                .dataDir(directory)
                .register(type)
                .valueCodec(CODEC)
                .start();
        StartDispatcher dispatcher = transactions.dispatch(node.client())) {
      await()
          .atMost(Duration.ofSeconds(60))
          .until(() -> database.number("SELECT count(*) FROM raftoral_starts") == 0);
      assertThat(dispatcher.counts().failed()).isZero();
      assertThat(node.client().handle("g", String.class).result()).isEqualTo("Ada says one Ada");
    }
    assertThat(
            database.number("SELECT count(*) FROM raftoral_steps WHERE outcome LIKE 'encrypted(%'"))
        .isEqualTo(1);
  }

  @Test
  void withoutTheNodesCodecAStepIsEncryptedAndTheDispatcherDoesNotStart() {
    Database database = new Database(H2OnceTest.database("plain-" + directory.getFileName()));
    Transactions plain = Transactions.of(database.source());
    plain.createTables();
    WorkflowType<String, String> type =
        WorkflowType.of(
            "secret",
            1,
            String.class,
            String.class,
            (context, name) ->
                context
                    .sideEffect("step", String.class, _ -> plain.once(String.class, _ -> name))
                    .withTimeout(Duration.ofMinutes(1))
                    .call());
    VirtualCluster.of(1)
        .register(type)
        .valueCodec(CODEC)
        .run(cluster -> {
          assertThat(cluster.start(type, "s", "Ada").result()).isEqualTo("Ada");
          assertThatThrownBy(() -> plain.dispatch(cluster.client()))
              .isInstanceOf(ConfigurationException.class)
              .hasMessageContaining("withValueCodec");
        });
    assertThat(
            database.number("SELECT count(*) FROM raftoral_steps WHERE outcome LIKE 'encrypted(%'"))
        .isOne();
  }
}
