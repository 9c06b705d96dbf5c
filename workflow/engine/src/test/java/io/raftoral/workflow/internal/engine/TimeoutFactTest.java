package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.proto.v1.ClientProto.RestartFacts;
import io.raftoral.workflow.AesGcm;
import io.raftoral.workflow.EncryptionKeys;
import io.raftoral.workflow.internal.payload.Envelopes;
import io.raftoral.workflow.internal.support.HistoryFacts;
import java.net.SocketTimeoutException;
import java.util.Objects;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** The node tells the client whether a failed attempt has timed out, and so may have succeeded. */
class TimeoutFactTest {
  private final OutageCluster cluster = new OutageCluster();

  private static Exception namedInMessage() {
    return new IllegalStateException("failed: ReadTimeoutException");
  }

  static Stream<Arguments> failures() {
    Exception suppressing = new IllegalStateException("closed");
    suppressing.addSuppressed(new TimeoutException());
    return Stream.of(
        Arguments.of(new SocketTimeoutException("read"), true),
        Arguments.of(new IllegalStateException("call", new TimeoutException()), true),
        Arguments.of(suppressing, true),
        Arguments.of(namedInMessage(), true),
        Arguments.of(new IllegalStateException("declined"), false));
  }

  private RestartFacts factsAfter(Exception failure, Envelopes envelopes) {
    cluster.racing =
        new RacingCluster(
            RacingCluster.type((context, _) ->
                context
                    .sideEffect(
                        "charge",
                        String.class,
                        _ -> {
                          throw failure;
                        })
                    .call()));
    TestCluster nodes = cluster.racing.nodes;
    nodes.reconfigure(config -> config.withEnvelopes(envelopes));
    nodes.crash(1);
    nodes.restart(1);
    nodes.elect(1);
    nodes.settle();
    cluster.racing.start();
    return Objects.requireNonNull(
        ((HistoryFacts) cluster.client.historyDetails("w", "", 10)).restartFacts().get("1"));
  }

  @ParameterizedTest
  @MethodSource("failures")
  void aTimeoutAnywhereInTheFailureMakesTheRestartDoubtful(Exception failure, boolean timedOut) {
    RestartFacts facts = factsAfter(failure, Envelopes.NONE);

    assertThat(facts.hasTimedOut()).isTrue();
    assertThat(facts.getTimedOut()).isEqualTo(timedOut);
    assertThat(
            cluster.client.restartPlan("w", 0).warning().contains("although it may have succeeded"))
        .isEqualTo(timedOut);
  }

  @Test
  void anEncryptedMessageIsLeftToTheClient() {
    var codec = AesGcm.of(EncryptionKeys.NONE.withEncrypting("k1", new byte[32]));
    assertThat(factsAfter(namedInMessage(), Envelopes.of(codec)).hasTimedOut()).isFalse();
  }
}
