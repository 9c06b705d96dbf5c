package io.raftoral.workflow.internal.engine.state.apply;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.raftoral.raft.driver.StateMachine.Committed;
import io.raftoral.storage.memory.MemoryDisk;
import io.raftoral.storage.memory.MemoryStateStore;
import io.raftoral.workflow.IdReuse;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.internal.engine.state.codec.CommandCodec;
import io.raftoral.workflow.internal.engine.state.codec.KeyLayout;
import io.raftoral.workflow.internal.engine.state.codec.OutcomeCodec;
import io.raftoral.workflow.internal.engine.state.model.Applied;
import io.raftoral.workflow.internal.engine.state.model.Applied.RequestStatus;
import io.raftoral.workflow.internal.engine.state.model.BranchPath;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.engine.state.model.Epoch;
import io.raftoral.workflow.internal.engine.state.model.ExpiryPartition;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.engine.state.model.Outcome.Author;
import io.raftoral.workflow.internal.engine.state.model.Outcome.InboxEntry;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.engine.state.store.EarlierRequests;
import io.raftoral.workflow.internal.engine.state.store.StateReader;
import io.raftoral.workflow.internal.payload.Envelopes;
import io.raftoral.workflow.internal.wire.Format;
import io.raftoral.workflow.internal.wire.Result;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A retried request takes effect once, even if its run has since finished or continued as new. */
class RequestsTest {
  private static final String ID = "w";

  private final MemoryStateStore store = new MemoryStateStore(new MemoryDisk());
  private final KeyLayout keys = new KeyLayout(1);
  private final Applier applier = new Applier(keys, store);
  private final StateReader reader = new StateReader(keys, store);
  private long index;
  private long nowMs = 1_000;

  private List<Applied> apply(Command... commands) {
    List<byte[]> encoded = Stream.of(commands).map(CommandCodec::encode).toList();
    return applier.apply(List.of(new Committed.Commands(++index, 1, encoded)));
  }

  private static byte[] json(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  private Command.Start start(String input) {
    return new Command.Start(nowMs, ID, "type", 1, json(input));
  }

  private Command.Signal signal(String requestId) {
    return new Command.Signal(nowMs, ID, requestId, "s", json("1"), false);
  }

  private Command.Cancel cancel(String requestId, boolean terminate) {
    return new Command.Cancel(nowMs, ID, requestId, "why", terminate);
  }

  private RunInfo run() {
    return Objects.requireNonNull(reader.info(ID), ID);
  }

  private Command.Checkpoint outcome(RunInfo run, Outcome outcome) {
    long next = reader.head(run).main().next();
    ByteString encoded = ByteString.copyFrom(OutcomeCodec.encode(outcome));
    return new Command.Checkpoint(
        nowMs,
        run.run(),
        run.slot(),
        BranchPath.MAIN,
        new Author(Epoch.of(1), 1),
        next - 1,
        next,
        List.of(encoded));
  }

  private Command.Checkpoint continueAsNew(RunInfo run, String input) {
    return outcome(
        run, new Outcome.Ended(RunStatus.CONTINUED_AS_NEW, new Result.Value(json(input))));
  }

  private static RequestStatus requestStatus(List<Applied> events) {
    return ((Applied.RequestHandled) events.getLast()).status();
  }

  @Test
  void aCancellationThatEndedTheRunIsDeduplicated() {
    apply(start("1"));

    assertThat(requestStatus(apply(cancel("a", true)))).isEqualTo(RequestStatus.ACCEPTED);
    assertThat(requestStatus(apply(cancel("a", true)))).isEqualTo(RequestStatus.KNOWN);
    assertThat(requestStatus(apply(cancel("b", true)))).isEqualTo(RequestStatus.ENDED);
  }

  @Test
  void reusingARequestIdForADifferentRequestIsRejected() {
    apply(start("1"));
    apply(signal("old"));
    apply(new Command.RaiseFormat(nowMs, 3, "id"));
    assertThat(requestStatus(apply(cancel("old", false))))
        .as("the older format did not record the content of the request")
        .isEqualTo(RequestStatus.KNOWN);

    apply(
        new Command.Signal(
            nowMs, ID, "a", "s", json("{\"cents\": 12, \"tags\": [\"x\", \"y\"]}"), false));
    assertThat(
            requestStatus(
                apply(
                    new Command.Signal(
                        nowMs,
                        ID,
                        "a",
                        "s",
                        json("{\"tags\":[\"y\",\"x\"],\"cents\":12}"),
                        false))))
        .as("the same JSON in another order is the same request")
        .isEqualTo(RequestStatus.KNOWN);
    for (int i = 0; i < 2; i++) {
      assertThat(
              requestStatus(
                  apply(
                      new Command.Signal(
                          nowMs,
                          ID,
                          "a",
                          "s",
                          json("{\"cents\": 21, \"tags\": [\"x\", \"y\"]}"),
                          false))))
          .isEqualTo(RequestStatus.REUSED);
      assertThat(
              requestStatus(
                  apply(
                      new Command.Signal(
                          nowMs,
                          ID,
                          "a",
                          "t",
                          json("{\"cents\": 12, \"tags\": [\"x\", \"y\"]}"),
                          false))))
          .isEqualTo(RequestStatus.REUSED);
      assertThat(
              requestStatus(
                  apply(
                      new Command.Signal(
                          nowMs,
                          ID,
                          "a",
                          "s",
                          json("{\"cents\": 12, \"tags\": [\"x\", \"y\"]}"),
                          true))))
          .isEqualTo(RequestStatus.REUSED);
      assertThat(requestStatus(apply(cancel("a", true)))).isEqualTo(RequestStatus.REUSED);
      apply(continueAsNew(run(), "1"));
    }
    assertThat(requestStatus(apply(cancel("b", false)))).isEqualTo(RequestStatus.ACCEPTED);
    assertThat(requestStatus(apply(cancel("b", false)))).isEqualTo(RequestStatus.KNOWN);
    assertThat(requestStatus(apply(cancel("b", true)))).isEqualTo(RequestStatus.REUSED);
  }

  @Test
  void aRequestIsDeduplicatedEvenIfOnlyOneCopyIsEncrypted() {
    apply(new Command.RaiseFormat(nowMs, 3, "id"), start("1"));
    byte[] sealed = json("encrypted(k:AAAA)");
    apply(new Command.Signal(nowMs, ID, "a", "s", sealed, false), signal("b"));

    assertThat(requestStatus(apply(signal("a")))).isEqualTo(RequestStatus.KNOWN);
    assertThat(requestStatus(apply(new Command.Signal(nowMs, ID, "b", "s", sealed, false))))
        .isEqualTo(RequestStatus.KNOWN);
    assertThat(requestStatus(apply(new Command.Signal(nowMs, ID, "b", "t", sealed, false))))
        .isEqualTo(RequestStatus.REUSED);
  }

  @Test
  void aRequestIsDeduplicatedAcrossManyContinuations() {
    apply(start("1"));
    apply(signal("a"));
    apply(
        outcome(
            run(),
            new Outcome.Received(new InboxEntry(1, "a", "s", json("1"), false, false, false))));
    for (int i = 0; i < 5; i++) {
      apply(continueAsNew(run(), "1"));
      assertThat(requestStatus(apply(signal("a"))))
          .as("after run " + i)
          .isEqualTo(RequestStatus.KNOWN);
    }
    assertThat(reader.head(run()).requests().pending()).isZero();
  }

  @Test
  void aRequestIsDeduplicatedIfItsRunContinuesInTheSameBatch() {
    apply(start("1"));
    RunInfo first = run();

    apply(signal("a"), continueAsNew(first, "1"));
    RunInfo second = run();
    apply(
        outcome(
            second,
            new Outcome.Received(new InboxEntry(1, "a", "s", json("1"), false, false, false))));
    apply(continueAsNew(second, "1"));

    assertThat(requestStatus(apply(signal("a")))).isEqualTo(RequestStatus.KNOWN);
  }

  @Test
  void inheritedRequestIdsAreLimitedByAgeAndCount() {
    apply(start("1"));
    apply(cancel("old", false));
    nowMs += Signals.REQUEST_CARRY_OVER_MS + 1;
    Command[] many = new Command[Signals.MAX_CARRIED_REQUESTS + 1];
    for (int i = 0; i < many.length; i++) {
      nowMs++;
      many[i] = cancel("r" + i, false);
    }
    apply(many);
    apply(continueAsNew(run(), "1"));
    assertThat(reader.request(run(), "old").known())
        .as("a run knows all requests of its direct predecessor")
        .isTrue();
    apply(continueAsNew(run(), "1"));

    assertThat(reader.request(run(), "old").known()).isFalse();
    assertThat(reader.request(run(), "r" + Signals.MAX_CARRIED_REQUESTS).known()).isTrue();
    assertThat(reader.request(run(), "r1").known()).isTrue();
    assertThat(reader.request(run(), "r0").known()).as("one more than the limit").isFalse();
  }

  private void startInNewestFormat() {
    apply(new Command.RaiseFormat(nowMs, Format.NEWEST, "id"));
    apply(start("1"));
  }

  private void continueTimes(int count) {
    for (int i = 0; i < count; i++) {
      apply(continueAsNew(run(), "1"));
    }
  }

  private void remove(RunInfo run) {
    List<Command.RunRef> runs = List.of(new Command.RunRef(run.run(), run.slot()));
    apply(new Command.RemoveFinished(nowMs, Long.MAX_VALUE, true, runs, List.of()));
  }

  /** A start that finds its run leaves only its request ID there. */
  private Command repeatedStart(String requestId) {
    return new Command.StartWithOptions(
        start("1"), requestId, IdReuse.IF_ENDED, "", new byte[0], false, null, false, false);
  }

  private int earlierRequestKeys() {
    int[] count = {0};
    reader.forEach(keys.earlierRequests(ID), (_, _) -> count[0]++);
    return count[0];
  }

  @Test
  void aRequestIdOutlivesItsRunForSevenDays() {
    startInNewestFormat();
    RunInfo first = run();
    apply(repeatedStart("a"));
    continueTimes(3);
    remove(first);
    nowMs += EarlierRequests.RETENTION_MS;
    continueTimes(3);
    assertThat(requestStatus(apply(signal("a")))).isEqualTo(RequestStatus.REUSED);

    nowMs++;
    assertThat(requestStatus(apply(signal("a")))).isEqualTo(RequestStatus.ACCEPTED);
    continueTimes(1);
    assertThat(earlierRequestKeys()).as("the expired request is evicted").isEqualTo(3);
    assertThat(EarlierRequests.find(reader, run(), "a")).isNotNull();
  }

  @Test
  @Tag("long")
  void aWorkflowRemembersALimitedNumberOfRequestIds() {
    startInNewestFormat();
    apply(repeatedStart("oldest"));
    for (int sent = 0; sent < EarlierRequests.MAX_PER_WORKFLOW; ) {
      continueTimes(1);
      nowMs++;
      Command[] many = new Command[EarlierRequests.MAX_PER_RUN];
      for (int i = 0; i < many.length; i++) {
        many[i] = repeatedStart("r" + sent++);
      }
      apply(many);
    }
    assertThat(reader.request(run(), "oldest").known()).isTrue();
    continueTimes(2);
    assertThat(reader.request(run(), "oldest").known()).isFalse();
    assertThat(reader.request(run(), "r0").known()).isTrue();
    assertThat(earlierRequestKeys()).isEqualTo(2 * EarlierRequests.MAX_PER_WORKFLOW + 1);
  }

  @Test
  void theNewestRunExpiresWithTheRequestIdsOfEarlierOnes() {
    startInNewestFormat();
    apply(repeatedStart("a"));
    continueTimes(2);
    apply(outcome(run(), new Outcome.Ended(RunStatus.COMPLETED, new Result.Value(json("1")))));
    ExpiryPartition completed = new ExpiryPartition("type", RunStatus.COMPLETED);
    apply(new Command.ExpireFinished(nowMs, completed, Long.MAX_VALUE, 10, 10));
    assertThat(reader.info(ID)).isNull();
    assertThat(earlierRequestKeys()).isZero();
  }

  @Test
  void aRemovedRunStopsDeduplicatingEvenWithinTheSameBatch() {
    apply(start("1"));
    apply(cancel("old", false));
    RunInfo first = run();
    nowMs += Signals.REQUEST_CARRY_OVER_MS + 1;
    apply(continueAsNew(first, "1"));
    assertThat(reader.request(run(), "old").known()).isTrue();

    nowMs++;
    Command removal =
        new Command.RemoveFinished(
            nowMs, nowMs, true, List.of(new Command.RunRef(first.run(), first.slot())), List.of());
    assertThat(requestStatus(apply(removal, cancel("old", false))))
        .isEqualTo(RequestStatus.ACCEPTED);
  }

  @Test
  void theAnswerOfAnUpdateIsFoundAfterItsRunHasContinued() {
    apply(start("1"));
    apply(new Command.Signal(nowMs, ID, "u", "add", json("1"), true));
    apply(
        outcome(
            run(),
            new Outcome.Received(new InboxEntry(1, "u", "add", json("1"), true, false, false))));
    apply(outcome(run(), new Outcome.Answered("u", new Result.Value(json("42")))));
    for (int i = 0; i < 3; i++) {
      apply(continueAsNew(run(), "1"));
      assertThat(reader.request(run(), "u").result()).isEqualTo(new Result.Value(json("42")));
    }
  }

  @Test
  void aStartRepeatedAfterContinueAsNewIsDeduplicated() {
    apply(start("1"));
    apply(continueAsNew(run(), "2"));
    apply(continueAsNew(run(), "3"));

    assertThat(run().compareStart("type", json("1"))).isEqualTo(Envelopes.Comparison.SAME);
    assertThat(run().compareStart("type", json("3"))).isEqualTo(Envelopes.Comparison.DIFFERENT);
    assertThat(run().input()).isEqualTo(json("3"));
  }

  @Test
  void anUndeliveredCancellationCarriesOverToTheNextRun() {
    apply(start("1"));
    apply(cancel("a", false), continueAsNew(run(), "1"));
    assertThat(reader.head(run()).requests().cancelReason()).isEqualTo("why");

    apply(outcome(run(), new Outcome.Cancelled("why")));
    apply(continueAsNew(run(), "1"));
    assertThat(reader.head(run()).requests().cancelReason())
        .as("a cancellation that the code has received is not carried over")
        .isNull();
  }
}
