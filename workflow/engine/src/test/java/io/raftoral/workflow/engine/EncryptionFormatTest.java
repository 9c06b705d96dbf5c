package io.raftoral.workflow.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.AesGcm;
import io.raftoral.workflow.EncryptionKeys;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.payload.Envelopes;
import io.raftoral.workflow.wire.Answer;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

/**
 * Encryption requires support from every member, because older releases would fail runs with
 * encrypted values.
 */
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
  void noRunStartsUntilAllMembersSupportEncryption() {
    TestCluster cluster = TestCluster.of(3, config -> config.withEnvelopes(ENVELOPES), TYPE);
    cluster.elect(1);
    cluster.settle();
    CompletableFuture<Answer> early = cluster.start("w", "a", "\"Ada\"");
    assertThat(early.exceptionNow())
        .isInstanceOf(RefusedException.class)
        .hasMessageContaining("storing values encrypted");
    cluster.announceAll();
    CompletableFuture<Answer> started = cluster.start("w", "a", "\"Ada\"");
    cluster.settle();
    assertThat(started).isCompleted();
    assertThat(cluster.describe(1, "a").toString()).contains("encrypted(k1:").doesNotContain("Ada");
    assertThat(cluster.digests()).containsOnly(cluster.digests().getFirst());
  }
}
