package io.raftoral.workflow.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.AesGcm;
import io.raftoral.workflow.EncryptionKeys;
import io.raftoral.workflow.IdReuse;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.payload.Envelopes;
import io.raftoral.workflow.wire.Format;
import io.raftoral.workflow.wire.Request;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Values that a run takes over from another run are encrypted with the current key, so that the old
 * key can be removed.
 */
class ReencryptionTest extends QueueScenarios {
  private static final EncryptionKeys OLD = EncryptionKeys.NONE.withEncrypting("k1", new byte[32]);
  private static final EncryptionKeys BOTH = OLD.withEncrypting("k2", new byte[16]);
  private static final EncryptionKeys NEW = EncryptionKeys.NONE.withEncrypting("k2", new byte[16]);

  /**
   * Continues as new on each signal "next", until its value is "last". Then returns the value of
   * the signal "note".
   */
  private static final WorkflowCode<String, String> LOOP =
      (context, input) ->
          input.equals("last")
              ? context.receive("go", String.class) + context.receive("note", String.class)
              : context.continueAsNew(context.receive("next", String.class));

  private final AtomicReference<EncryptionKeys> keys = new AtomicReference<>(OLD);
  private final Envelopes envelopes = Envelopes.of(AesGcm.of(keys::get));

  private TestCluster start(int format, WorkflowCode<String, String> code, String input) {
    TestCluster three =
        TestCluster.unopened(3, config -> config.withEnvelopes(envelopes), type(code), CHILD);
    three.node(3).format = format;
    cluster.set(three.open());
    three.elect(1);
    three.settle();
    three.announceAll();
    accepted(three, start("w", input, null));
    return three;
  }

  private void signal(TestCluster three, String name, String value) {
    send(three, name, requestId(), value, false);
  }

  private static String history(TestCluster three) {
    return Objects.requireNonNull(three.engine(three.leader()).views().history("w", ""))
        .entries()
        .toString();
  }

  private void assertResult(TestCluster three, String expected) {
    assertThat(status(three, "w")).isEqualTo(RunStatus.COMPLETED);
    assertThat(envelopes.show(String.valueOf(three.describe(three.leader(), "w").result())))
        .isEqualTo("\"" + expected + "\"");
    assertReplicasAgree(three);
  }

  @ParameterizedTest
  @EnumSource
  void continuingAsNewReleasesTheKeyOfTheFirstInputAndOfPendingSignals(Trouble trouble) {
    TestCluster three = start(Format.NEWEST, LOOP, "first");
    signal(three, "note", "kept");
    signal(three, "next", "second");
    keys.set(BOTH);
    signal(three, "next", "last");
    keys.set(NEW);
    make(trouble, three);

    accepted(three, start("w", "first", null));
    assertThat(send(three, start("w", "other", null)).exceptionNow())
        .hasMessageContaining("with another input");
    signal(three, "go", "was ");
    assertResult(three, "was kept");
  }

  @Test
  void aLargeInboxIsReencryptedOverSeveralContinuations() {
    String large = "x".repeat(900_000);
    TestCluster three =
        start(
            Format.NEWEST,
            (context, input) -> {
              if (!input.equals("last")) {
                return context.continueAsNew(context.receive("next", String.class));
              }
              int length = context.receive("go", String.class).length();
              for (int i = 0; i < 4; i++) {
                length += context.receive("note", String.class).length();
              }
              return String.valueOf(length);
            },
            "first");
    for (int i = 0; i < 4; i++) {
      signal(three, "note", large);
    }
    keys.set(BOTH);
    signal(three, "next", "second");
    signal(three, "next", "last");
    keys.set(NEW);
    signal(three, "go", "!");
    assertResult(three, "3600001");
  }

  @Test
  void aFirstInputWhoseKeyIsLostDoesNotBlockTheContinuation() {
    TestCluster three = start(Format.NEWEST, LOOP, "first");
    keys.set(NEW);
    signal(three, "next", "last");
    signal(three, "go", "a");
    signal(three, "note", "b");
    assertThat(envelopes.show(String.valueOf(three.describe(1, "w").result()))).isEqualTo("\"ab\"");
  }

  @Test
  void aMixedClusterKeepsTheOldKeyUntilItIsUpgraded() {
    TestCluster three = start(Format.THIRD, LOOP, "first");
    signal(three, "note", "kept");
    keys.set(BOTH);
    signal(three, "next", "second");
    accepted(three, new Request.Restart("w", 0, 0, requestId()));
    assertReplicasAgree(three);
    keys.set(NEW);
    assertThat(send(three, start("w", "first", null)).exceptionNow()).hasMessageContaining("k1");

    keys.set(BOTH);
    upgrade(three);
    signal(three, "next", "last");
    keys.set(NEW);
    accepted(three, start("w", "first", null));
    signal(three, "go", "was ");
    assertResult(three, "was kept");
  }

  @ParameterizedTest
  @EnumSource
  void aRestartReleasesTheKeyOfTheInputTheJournalAndTheSignals(Trouble trouble) {
    AtomicInteger calls = new AtomicInteger();
    TestCluster three =
        start(
            Format.NEWEST,
            (context, input) -> {
              if (input.equals("first")) {
                return context.continueAsNew("in");
              }
              String all =
                  input
                      + context
                          .sideEffect(
                              "call", String.class, _ -> "-effect" + calls.incrementAndGet())
                          .call();
              all += context.receive("kept", String.class) + context.receive("again", String.class);
              return all
                  + context.receive("go", String.class)
                  + context.receive("pending", String.class);
            },
            "first");
    signal(three, "kept", "-kept");
    signal(three, "again", "-again");
    signal(three, "pending", "-pending");
    keys.set(BOTH);
    accepted(three, new Request.Restart("w", 2, 0, requestId()));
    keys.set(NEW);
    make(trouble, three);

    assertThat(history(three)).contains("encrypted(k2:").doesNotContain("encrypted(k1:");
    accepted(three, start("w", "first", null));
    signal(three, "go", "-go");
    assertResult(three, "in-effect1-kept-again-go-pending");
  }

  @Test
  void signalsAndResultsOfChildrenAreRecordedWithTheCurrentKey() {
    TestCluster three =
        start(
            Format.NEWEST,
            (context, input) -> {
              var child = context.startChild(CHILD, "child", "done");
              return context.receive("go", String.class)
                  + context.receive("note", String.class)
                  + child.result();
            },
            "in");
    signal(three, "note", "b");
    keys.set(BOTH);
    signal(three, "go", "a");
    assertResult(three, "abdone");
    assertThat(Objects.requireNonNull(three.engine(1).views().history("w", "")).entries())
        .filteredOn(entry -> entry.kind().equals("signal") || entry.kind().equals("child-end"))
        .hasSize(3)
        .allSatisfy(entry -> assertThat(entry.toString()).contains("encrypted(k2:"));
  }

  @Test
  void reusingTheIdOfAFinishedChildUsesTheCurrentKeyOnceItsParentHasFinished() {
    TestCluster three =
        start(
            Format.NEWEST,
            (context, input) ->
                context.startChild(CHILD, "child", "done").result()
                    + context.receive("go", String.class),
            "in");
    keys.set(BOTH);
    long awaited = three.describe(1, "child").summary().run();
    accepted(three, reuseChildId());
    assertThat(three.describe(1, "child").summary().run())
        .as("while the parent is open")
        .isEqualTo(awaited);

    signal(three, "go", "!");
    // An unrelated run under the parent's ID does not await the child.
    accepted(
        three,
        new Request.StartAgain(
            new Request.Start(CHILD.name(), 0, "w", json("\"wait\"")),
            requestId(),
            IdReuse.IF_ENDED,
            "",
            new byte[0]));
    accepted(three, reuseChildId());
    assertThat(three.describe(1, "child").summary().run()).isGreaterThan(awaited);
    assertThat(three.describe(1, "child").input()).startsWith("encrypted(k2:");
  }

  private Request.StartAgain reuseChildId() {
    return new Request.StartAgain(
        new Request.Start(CHILD.name(), 0, "child", json("\"done\"")),
        requestId(),
        IdReuse.IF_ENDED,
        "",
        new byte[0]);
  }

  record Batch(int number, int retries) {}

  /** Starts a run with this input, removes the input's key, and lets the run continue as new. */
  private TestCluster continueWithoutTheInputsKey(Class<?> firstBuild, String input) {
    TestCluster one =
        TestCluster.unopened(1, config -> config.withEnvelopes(envelopes), batches(firstBuild));
    cluster.set(one.open());
    one.elect(1);
    one.settle();
    one.announceAll();
    accepted(one, new Request.Start("w", 0, "w", json(input)));
    one.crash(1);
    one.node(1).registered = List.of(batches(Batch.class));
    one.restart(1);
    one.elect(1);
    one.settle();
    one.announceAll();
    keys.set(NEW);
    signal(one, "next", "");
    return one;
  }

  private static <T> WorkflowType<T, String> batches(Class<T> inputType) {
    return WorkflowType.of(
        "w",
        1,
        inputType,
        String.class,
        (context, _) ->
            context.receive("next", String.class) + context.continueAsNew(new Batch(2, 0)));
  }

  @Test
  void anInputWithUnknownPropertiesNeedsItsKeyToContinueAsNew() {
    TestCluster one = continueWithoutTheInputsKey(Batch.class, "{\"number\":1,\"tenant\":\"a\"}");
    assertThat(one.describe(1, "w").summary().status()).isEqualTo(RunStatus.RUNNING);
    assertThat(one.describe(1, "w").problem()).contains("k1");

    keys.set(BOTH);
    one.advance(60_000);
    assertThat(one.describe(1, "w").input()).startsWith("encrypted(k2:");
    assertThat(envelopes.show(one.describe(1, "w").input()))
        .isEqualTo("{\"number\":2,\"retries\":0,\"tenant\":\"a\"}");
  }

  record FirstBatch(int number) {}

  @Test
  void anInputWhoseClassHasGainedAPropertyContinuesWithoutItsKey() {
    TestCluster one = continueWithoutTheInputsKey(FirstBatch.class, "{\"number\":1}");
    assertThat(envelopes.show(one.describe(1, "w").input()))
        .isEqualTo("{\"number\":2,\"retries\":0}");
  }
}
