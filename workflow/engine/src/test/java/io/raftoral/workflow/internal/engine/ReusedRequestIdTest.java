package io.raftoral.workflow.internal.engine;

import static io.raftoral.workflow.internal.engine.DeployedCluster.json;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.AesGcm;
import io.raftoral.workflow.EncryptionKeys;
import io.raftoral.workflow.IdReuse;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.ValueCodec;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.base.OldRules;
import io.raftoral.workflow.internal.engine.state.store.EarlierRequests;
import io.raftoral.workflow.internal.payload.Envelopes;
import io.raftoral.workflow.internal.wire.Request;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.json.JsonMapper;

/** A message is dropped only if it repeats the earlier one that had its request ID. */
@SuppressWarnings("NullAway.Init")
class ReusedRequestIdTest {
  enum Fate {
    DELIVERED,
    DROPPED,
    REFUSED
  }

  private RacingCluster cluster;
  private Envelopes envelopes = Envelopes.NONE;
  private int requests;

  /** Counts its messages, and continues as new after each that is a number. */
  private static Integer count(WorkflowContext context, Integer before) {
    for (int count = before; ; count++) {
      Object message = context.receive("message", Object.class);
      if (message.equals("end")) {
        return count;
      } else if (message instanceof Number) {
        return context.continueAsNew(count + 1);
      }
    }
  }

  private void open() {
    open(OldRules.NONE);
  }

  private void open(OldRules rules) {
    cluster =
        new RacingCluster(
            WorkflowType.of("w", 1, Integer.class, Integer.class, ReusedRequestIdTest::count)
                .withOldRules(rules));
  }

  private void restartNodes() {
    for (int node = 1; node <= 3; node++) {
      cluster.nodes.crash(node);

      cluster.nodes.restart(node);
    }
    cluster.nodes.elect(1);
    cluster.nodes.settle();
    cluster.nodes.announceAll();
  }

  /** Returns false if the request ID is in use. */
  private boolean send(Request.Command request) {
    var response = cluster.propose(request);
    cluster.nodes.settle();
    if (response.isCompletedExceptionally()) {
      assertThat(((RefusedException) response.exceptionNow()).code())
          .isEqualTo(RefusedException.Code.ID_IN_USE);
    }
    return !response.isCompletedExceptionally();
  }

  private boolean signal(String requestId, String value) {
    return send(new Request.Signal("w", requestId, "message", json(value), false));
  }

  private void start() {
    Request.Start start = new Request.Start("w", 1, "w", json("0"));
    send(
        new Request.StartAgain(
            start, "s" + requests++, IdReuse.IF_ENDED, "", new byte[0], false, null));
  }

  /** Lets the request IDs so far become too old for {@link EarlierRequests}. */
  private void pause() {
    pass(EarlierRequests.RETENTION_MS + 900_000);
  }

  private void pass(long ms) {
    cluster.nodes.runtime.pass(ms);
    cluster.nodes.settle();
  }

  private int finish() {
    signal("e" + requests++, "'end'");
    assertThat(cluster.nodes.digests()).containsOnly(cluster.nodes.digests().getFirst());
    return Integer.parseInt(envelopes.show(String.valueOf(cluster.run().result())));
  }

  private Fate sendToNextRun(String value) {
    finish();
    pause();
    start();
    boolean accepted = signal("1", value);
    return !accepted ? Fate.REFUSED : finish() == 1 ? Fate.DELIVERED : Fate.DROPPED;
  }

  static Stream<Arguments> values() {
    String padding = "x".repeat(70_000);
    List<Arguments> all = new ArrayList<>();
    for (boolean encrypted : List.of(false, true)) {
      for (List<?> row :
          List.of(
              List.of("{'from':'a','to':'b'}", "{'from':'b','to':'a'}", Fate.DELIVERED),
              List.of("{'from':'a','to':'b'}", "{'to':'b', 'from':'a'}", Fate.DROPPED),
              List.of("'a to b'", "'b to a'", Fate.DELIVERED),
              List.of("'a" + padding + "'", "'b" + padding + "'", Fate.DELIVERED),
              // Either a set that is sent again, or another list.
              List.of("['a','b']", "['b','a']", Fate.REFUSED))) {
        all.add(Arguments.of(encrypted, row.get(0), row.get(1), row.get(2)));
      }
    }
    return all.stream();
  }

  @ParameterizedTest(name = "{index}: {3}")
  @MethodSource("values")
  void aValueIsComparedByItsContent(boolean encrypted, String first, String second, Fate fate) {
    open();
    if (encrypted) {
      encrypt(key());
    }
    start();
    signal("1", first);

    assertThat(signal("1", second)).as("in the same run").isEqualTo(fate != Fate.DELIVERED);
    assertThat(sendToNextRun(second)).isEqualTo(fate);
  }

  @ParameterizedTest(name = "{index}: {3}")
  @MethodSource("values")
  void aStoredEdition2RunWarnsOfWhatMayBeARedelivery(
      boolean encrypted, String first, String second, Fate fate) {
    open(OldRules.EDITION_2);
    if (encrypted) {
      encrypt(key());
    }
    start();
    signal("1", first);

    // Release 0.8.0 promised not to compare encrypted values, or the content of long ones.
    boolean warns = fate == Fate.DELIVERED && (encrypted || first.length() > 65_536);
    assertThat(signal("1", second)).isEqualTo(fate != Fate.DELIVERED || warns);
    assertWarned(warns);
    assertThat(sendToNextRun(second))
        .isEqualTo(fate == Fate.REFUSED || warns ? Fate.DROPPED : fate);
    assertWarned(fate == Fate.REFUSED || warns);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aDifferentValueIsRefusedForSevenDaysAfterAnIdReuse(boolean encrypted) {
    open();
    if (encrypted) {
      encrypt(key());
    }
    start();
    signal("1", "{'from':'a','to':'b'}");
    finish();
    start();
    assertThat(signal("1", "{'from':'b','to':'a'}")).isFalse();
    pass(EarlierRequests.RETENTION_MS - 900_000);
    assertThat(signal("1", "{'from':'b','to':'a'}")).isFalse();
  }

  @Test
  void aCodecWhoseDigestParsesJsonStillAcceptsMessages() {
    ValueCodec key = key();
    open();
    encrypt(
        new ValueCodec() {
          @Override
          public Encoded encode(byte[] value) {
            return key.encode(value);
          }

          @Override
          public byte[] decode(Encoded value) {
            return key.decode(value);
          }

          @Override
          public byte[] digest(byte[] value) {
            return key.digest(
                JsonMapper.shared().writeValueAsBytes(JsonMapper.shared().readTree(value)));
          }
        });
    start();

    assertThat(signal("1", "'a'")).isTrue();
    assertThat(signal("1", "'a'")).isTrue();
    assertThat(finish()).isEqualTo(1);
  }

  private static ValueCodec key() {
    return AesGcm.of(EncryptionKeys.NONE.withEncrypting("k1", new byte[32]));
  }

  private void encrypt(ValueCodec codec) {
    envelopes = Envelopes.of(codec);
    cluster.nodes.reconfigure(config -> config.withEnvelopes(envelopes));
    restartNodes();
  }

  private void assertWarned(boolean expected) {
    assertThat(cluster.warningKinds())
        .isEqualTo(expected ? List.of(RunWarning.UNHANDLED_MESSAGE) : List.of());
  }

  /** Sends weekly signals, whose request ID and value repeat after {@code period} weeks. */
  private void sendWeeks(int from, int to, int period) {
    for (int week = from; week < to; week++) {
      signal("week" + week % period, String.valueOf(week % period));
      pause();
    }
  }

  @ParameterizedTest
  @CsvSource({"7, 1", "7, 2", "3, 1", "3, 3"})
  void aLoopForgetsRequestIdsAsItDoesWithoutARestart(int period, int restarts) {
    open();
    start();
    sendWeeks(0, 4, period);
    for (int i = 0; i < restarts; i++) {
      send(new Request.Restart("w", 0, 0, "r" + i));
    }
    sendWeeks(3, 14, period);
    assertThat(finish()).isEqualTo(14);
  }

  @Test
  void theContinuationOfARestartKnowsTheRequestsOfItsSource() {
    open();
    start();
    sendWeeks(0, 1, 7);
    signal("old", "'a'");
    pause();
    send(new Request.Restart("w", 1, 0, "restart"));
    sendWeeks(1, 2, 7);
    signal("old", "'a'");
    assertThat(finish()).isEqualTo(3);
  }

  @Test
  void aLoopForgetsTheRequestsFromBeforeAnIdReuse() {
    open();
    reuseIdOfLoop();

    assertThat(cluster.warningKinds()).isEmpty();
    assertThat(finish()).isEqualTo(7);
  }

  @Test
  void aStoredEdition2LoopRemembersThoseRequestsAndWarns() {
    open(OldRules.EDITION_2);
    reuseIdOfLoop();

    assertThat(cluster.warningKinds()).containsOnly(RunWarning.UNHANDLED_MESSAGE);
    assertThat(finish()).as("only the last signal before the reuse is remembered").isEqualTo(6);
  }

  private void reuseIdOfLoop() {
    start();
    sendWeeks(0, 4, 7);
    finish();
    start();
    sendWeeks(4, 11, 7);
  }
}
