package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.AesGcm;
import io.raftoral.workflow.EncryptionKeys;
import io.raftoral.workflow.IdReuse;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.engine.state.codec.KeyLayout;
import io.raftoral.workflow.internal.engine.state.store.StateReader;
import io.raftoral.workflow.internal.payload.Envelopes;
import io.raftoral.workflow.internal.wire.Request;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Values that a run takes over from another run are encrypted with the current key, so that the old
 * key can be removed.
 *
 * <p>{@link Scenarios#make} injects a leader crash, a full restart or a snapshot installation.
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

  private TestCluster start(WorkflowCode<String, String> code, String input) {
    TestCluster testCluster =
        TestCluster.unopened(
            3, config -> config.withEnvelopes(envelopes), SingleAttempts.of(type(code)), CHILD);

    cluster.set(testCluster.open());
    testCluster.elect(1);
    testCluster.settle();
    testCluster.announceAll();
    accepted(testCluster, start("w", input, null));
    return testCluster;
  }

  @Test
  void anOperatorsResultIsEncryptedAndMovesToTheNewKeyInARestart() {
    TestCluster testCluster =
        start(
            (context, _) ->
                context
                        .sideEffect(
                            "charge",
                            String.class,
                            _ -> {
                              throw new IllegalStateException("504");
                            })
                        .thenWait()
                        .call()
                    + context.receive("go", String.class),
            "");
    long run = testCluster.describe(testCluster.leader(), "w").summary().run();
    byte[] secret = DeployedCluster.json("'secret'");
    accepted(testCluster, new Request.CompleteStep("w", "r", "charge", run, "1", secret, ""));
    assertThat(history(testCluster)).contains("supplied").doesNotContain("secret");

    keys.set(BOTH);
    // The new run's journal ends with the entry that holds the result.
    accepted(testCluster, new Request.Restart("w", 3, 0, requestId(), 0, "", false));
    keys.set(NEW);
    testCluster.crash(1);
    testCluster.elect(2);
    testCluster.restart(1);
    testCluster.settle();
    signal(testCluster, "go", "!");

    assertResult(testCluster, "secret!");
    testCluster.engine(2).makeDurable();
    testCluster.settle();
    StateReader reader =
        new StateReader(new KeyLayout(TestCluster.GROUP), testCluster.node(2).store);
    assertThat(
            reader
                .journalPage(Objects.requireNonNull(reader.info("w")), new byte[0], 100)
                .toString())
        .contains("request_id: \"r\"")
        .doesNotContain("secret");
  }

  private void signal(TestCluster testCluster, String name, String value) {
    send(testCluster, name, requestId(), value, false);
  }

  private static String history(TestCluster testCluster) {
    return Objects.requireNonNull(testCluster.engine(testCluster.leader()).views().history("w", ""))
        .entries()
        .toString();
  }

  private void assertResult(TestCluster testCluster, String expected) {
    assertThat(status(testCluster, "w")).isEqualTo(RunStatus.COMPLETED);
    assertThat(
            envelopes.show(
                String.valueOf(testCluster.describe(testCluster.leader(), "w").result())))
        .isEqualTo("\"" + expected + "\"");
    assertReplicasAgree(testCluster);
  }

  @ParameterizedTest
  @EnumSource
  void continuingAsNewReleasesTheKeyOfTheFirstInputAndOfPendingSignals(Trouble trouble) {
    TestCluster testCluster = start(LOOP, "first");
    signal(testCluster, "note", "kept");
    signal(testCluster, "next", "second");
    keys.set(BOTH);
    signal(testCluster, "next", "last");
    keys.set(NEW);
    make(trouble, testCluster);

    accepted(testCluster, start("w", "first", null));
    assertThat(send(testCluster, start("w", "other", null)).exceptionNow())
        .hasMessageContaining("with another input");
    signal(testCluster, "go", "was ");
    assertResult(testCluster, "was kept");
  }

  @Test
  @Tag("long")
  void aLargeInboxIsReencryptedOverSeveralContinuations() {
    String large = "x".repeat(900_000);
    TestCluster testCluster =
        start(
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
      signal(testCluster, "note", large);
    }
    keys.set(BOTH);
    signal(testCluster, "next", "second");
    signal(testCluster, "next", "last");
    keys.set(NEW);
    signal(testCluster, "go", "!");
    assertResult(testCluster, "3600001");
  }

  @Test
  void aFirstInputWhoseKeyIsLostDoesNotBlockTheContinuation() {
    TestCluster testCluster = start(LOOP, "first");
    keys.set(NEW);
    signal(testCluster, "next", "last");
    signal(testCluster, "go", "a");
    signal(testCluster, "note", "b");
    assertThat(envelopes.show(String.valueOf(testCluster.describe(1, "w").result())))
        .isEqualTo("\"ab\"");
  }

  @ParameterizedTest
  @EnumSource
  void aRestartReleasesTheKeyOfTheInputTheJournalAndTheSignals(Trouble trouble) {
    AtomicInteger calls = new AtomicInteger();
    TestCluster testCluster =
        start(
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
    signal(testCluster, "kept", "-kept");
    signal(testCluster, "again", "-again");
    signal(testCluster, "pending", "-pending");
    keys.set(BOTH);
    accepted(testCluster, new Request.Restart("w", 2, 0, requestId()));
    keys.set(NEW);
    make(trouble, testCluster);

    assertThat(history(testCluster)).contains("encrypted(k2:").doesNotContain("encrypted(k1:");
    accepted(testCluster, start("w", "first", null));
    signal(testCluster, "go", "-go");
    assertResult(testCluster, "in-effect1-kept-again-go-pending");
  }

  @Test
  void signalsAndResultsOfChildrenAreRecordedWithTheCurrentKey() {
    TestCluster testCluster =
        start(
            (context, input) -> {
              var child = context.startChild(CHILD, "child", "done");
              return context.receive("go", String.class)
                  + context.receive("note", String.class)
                  + child.result();
            },
            "in");
    signal(testCluster, "note", "b");
    keys.set(BOTH);
    signal(testCluster, "go", "a");
    assertResult(testCluster, "abdone");
    assertThat(Objects.requireNonNull(testCluster.engine(1).views().history("w", "")).entries())
        .filteredOn(entry -> entry.kind().equals("signal") || entry.kind().equals("child-end"))
        .hasSize(3)
        .allSatisfy(entry -> assertThat(entry.toString()).contains("encrypted(k2:"));
  }

  @Test
  void reusingTheIdOfAFinishedChildUsesTheCurrentKeyOnceItsParentHasFinished() {
    TestCluster testCluster =
        start(
            (context, input) ->
                context.startChild(CHILD, "child", "done").result()
                    + context.receive("go", String.class),
            "in");
    keys.set(BOTH);
    long awaited = testCluster.describe(1, "child").summary().run();
    accepted(testCluster, reuseChildId());
    assertThat(testCluster.describe(1, "child").summary().run())
        .as("while the parent is open")
        .isEqualTo(awaited);

    signal(testCluster, "go", "!");
    // An unrelated run under the parent's ID does not await the child.
    accepted(
        testCluster,
        new Request.StartAgain(
            new Request.Start(CHILD.name(), 0, "w", json("\"wait\"")),
            requestId(),
            IdReuse.IF_ENDED,
            "",
            new byte[0],
            false,
            null));
    accepted(testCluster, reuseChildId());
    assertThat(testCluster.describe(1, "child").summary().run()).isGreaterThan(awaited);
    assertThat(testCluster.describe(1, "child").input()).startsWith("encrypted(k2:");
  }

  private Request.StartAgain reuseChildId() {
    return new Request.StartAgain(
        new Request.Start(CHILD.name(), 0, "child", json("\"done\"")),
        requestId(),
        IdReuse.IF_ENDED,
        "",
        new byte[0],
        false,
        null);
  }

  record Batch(int number, int retries) {}

  /** Starts a run with this input, removes the input's key, and lets the run continue as new. */
  private TestCluster continueWithoutTheInputsKey(Class<?> firstBuild, String input) {
    TestCluster singleNode =
        TestCluster.unopened(1, config -> config.withEnvelopes(envelopes), batches(firstBuild));
    cluster.set(singleNode.open());
    singleNode.elect(1);
    singleNode.settle();
    singleNode.announceAll();
    accepted(singleNode, new Request.Start("w", 0, "w", json(input)));
    singleNode.crash(1);
    singleNode.node(1).registered = List.of(batches(Batch.class));
    singleNode.restart(1);
    singleNode.elect(1);
    singleNode.settle();
    singleNode.announceAll();
    keys.set(NEW);
    signal(singleNode, "next", "");
    return singleNode;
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
  void continueAsNewNeedsTheKeyOfAnInputWithUnknownProperties() {
    TestCluster singleNode =
        continueWithoutTheInputsKey(Batch.class, "{\"number\":1,\"tenant\":\"a\"}");
    assertThat(singleNode.describe(1, "w").summary().status()).isEqualTo(RunStatus.RUNNING);
    assertThat(singleNode.describe(1, "w").problem()).contains("k1");

    keys.set(BOTH);
    singleNode.advance(60_000);
    assertThat(singleNode.describe(1, "w").input()).startsWith("encrypted(k2:");
    assertThat(envelopes.show(singleNode.describe(1, "w").input()))
        .isEqualTo("{\"number\":2,\"retries\":0,\"tenant\":\"a\"}");
  }

  record FirstBatch(int number) {}

  @Test
  void anInputWhoseClassHasGainedAPropertyContinuesWithoutItsKey() {
    TestCluster singleNode = continueWithoutTheInputsKey(FirstBatch.class, "{\"number\":1}");
    assertThat(envelopes.show(singleNode.describe(1, "w").input()))
        .isEqualTo("{\"number\":2,\"retries\":0}");
  }
}
