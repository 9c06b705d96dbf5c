package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.AesGcm;
import io.raftoral.workflow.EncryptionKeys;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.ValueCodec;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.engine.read.QueryTask;
import io.raftoral.workflow.internal.payload.Envelopes;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a cluster with a codec encrypts. */
class EncryptionFormatTest {
  private static final Envelopes ENVELOPES =
      Envelopes.of(AesGcm.of(EncryptionKeys.NONE.withEncrypting("k1", new byte[32])));

  private static final WorkflowType<String, String> TYPE =
      WorkflowType.of(
          "w",
          1,
          String.class,
          String.class,
          (context, name) -> {
            context.replicated("name", String.class, "").set(name);
            return context.receive("go", String.class);
          });

  @Test
  void theOutcomeOfAnAbandonedEffectIsEncrypted() {
    AtomicReference<TestCluster> currentCluster = new AtomicReference<>();
    WorkflowType<String, String> uninterruptibleType =
        WorkflowType.of(
            "w",
            1,
            String.class,
            String.class,
            (context, name) ->
                context
                    .sideEffect(
                        "deaf",
                        String.class,
                        _ -> {
                          while (true) {
                            currentCluster.get().runtime.park();
                          }
                        })
                    .withRecordedInput(name)
                    .withTimeout(Duration.ofSeconds(1))
                    .call());
    TestCluster cluster =
        TestCluster.of(3, config -> config.withEnvelopes(ENVELOPES), uninterruptibleType);
    currentCluster.set(cluster);
    cluster.elect(1);
    cluster.settle();
    cluster.announceAll();
    cluster.submit("w", "a", "\"Customer 001\"");
    cluster.advance(1_500);
    assertThat(cluster.engine(1).status().leftEffects()).isEqualTo(1);
    assertThat(
            Objects.requireNonNull(cluster.engine(2).views().history("a", ""))
                .entries()
                .getFirst()
                .toString())
        .contains("deaf", "encrypted(k1:")
        .doesNotContain("Customer 001");
  }

  @Test
  void aRunsValuesAreStoredEncrypted() {
    TestCluster cluster = TestCluster.of(3, config -> config.withEnvelopes(ENVELOPES), TYPE);
    cluster.elect(1);
    cluster.settle();

    CompletableFuture<Answer> started = cluster.start("w", "a", "\"Ada\"");
    cluster.settle();
    assertThat(started).isCompleted();
    assertThat(cluster.describe(1, "a").toString()).contains("encrypted(k1:").doesNotContain("Ada");
    assertThat(cluster.digests()).containsOnly(cluster.digests().getFirst());
  }

  private static TestCluster withAFailingQuery(Envelopes envelopes) {
    var type =
        TYPE.withQuery(
            "fail",
            String.class,
            (_, _) -> {
              throw new IllegalStateException("no such item");
            });
    TestCluster cluster = TestCluster.of(3, config -> config.withEnvelopes(envelopes), type);
    cluster.elect(1);
    cluster.settle();
    cluster.announceAll();
    cluster.submit("w", "a", "\"Ada\"");
    cluster.settle();
    return cluster;
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aQueryFailureIsEncryptedEvenIfTheArgumentIs(boolean encrypts) {
    TestCluster cluster = withAFailingQuery(ENVELOPES);
    byte[] argument = (encrypts ? ENVELOPES : Envelopes.NONE).seal(DeployedCluster.json("null"));
    var received = new Request.Query("a", "fail", argument);

    try (QueryTask query = cluster.engine(1).views().beginQuery(received)) {
      assertThat(query.advance()).isEqualTo(QueryTask.Step.READY);
      assertThatThrownBy(query::execute)
          .hasMessageContaining("encrypted(k1:")
          .hasMessageNotContaining("no such item");
    }
  }

  @Test
  void aQueryFailureThatCannotBeEncryptedIsRetryable() {
    AtomicBoolean isDown = new AtomicBoolean();
    ValueCodec working = AesGcm.of(EncryptionKeys.NONE.withEncrypting("k1", new byte[32]));
    TestCluster cluster =
        withAFailingQuery(
            Envelopes.of(
                new ValueCodec() {
                  @Override
                  public Encoded encode(byte[] value) {
                    if (isDown.get()) {
                      throw new IllegalStateException("the vault is down");
                    }
                    return working.encode(value);
                  }

                  @Override
                  public byte[] decode(Encoded value) {
                    return working.decode(value);
                  }
                }));
    isDown.set(true);

    assertThatThrownBy(
            () -> cluster.engine(1).views().query("a", "fail", DeployedCluster.json("null")))
        .isInstanceOfSatisfying(
            RefusedException.class, refused -> assertThat(refused.retryable()).isTrue())
        .hasMessageContaining("the vault is down")
        .hasMessageNotContaining("no such item");
  }
}
