package io.raftoral.workflow.engine.state.apply;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.raftoral.raft.driver.StateMachine.Committed;
import io.raftoral.storage.memory.MemoryDisk;
import io.raftoral.storage.memory.MemoryStateStore;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.engine.state.codec.CommandCodec;
import io.raftoral.workflow.engine.state.codec.KeyLayout;
import io.raftoral.workflow.engine.state.model.Applied;
import io.raftoral.workflow.engine.state.model.Applied.Reception;
import io.raftoral.workflow.engine.state.model.BranchPath;
import io.raftoral.workflow.engine.state.model.Command;
import io.raftoral.workflow.engine.state.model.Outcome;
import io.raftoral.workflow.engine.state.model.Outcome.Author;
import io.raftoral.workflow.engine.state.model.Outcome.InboxEntry;
import io.raftoral.workflow.engine.state.model.RunInfo;
import io.raftoral.workflow.engine.state.store.StateReader;
import io.raftoral.workflow.payload.Envelopes;
import io.raftoral.workflow.wire.Format;
import io.raftoral.workflow.wire.Result;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** A request takes effect once, whatever became of its run before it was repeated. */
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
    ByteString encoded = ByteString.copyFrom(outcome.encode());
    return new Command.Checkpoint(
        nowMs, run.run(), run.slot(), BranchPath.MAIN, new Author(1, 1), next - 1, next, List.of(encoded));
  }

  private Command.Checkpoint continuing(RunInfo run, String input) {
    return outcome(run, new Outcome.Ended(RunStatus.CONTINUED_AS_NEW, new Result.Value(json(input))));
  }

  private static Reception reception(List<Applied> events) {
    return ((Applied.Requested) events.getLast()).reception();
  }

  @Test
  void aRequestToEndThatEndedTheRunIsKnownWhenItIsRepeated() {
    apply(start("1"));

    assertThat(reception(apply(cancel("a", true)))).isEqualTo(Reception.ACCEPTED);
    assertThat(reception(apply(cancel("a", true)))).isEqualTo(Reception.KNOWN);
    assertThat(reception(apply(cancel("b", true)))).isEqualTo(Reception.ENDED);
  }

  @Test
  void anIdThatWasUsedForSomethingElseIsRefused() {
    apply(start("1"));
    apply(signal("old"));
    apply(new Command.Raise(nowMs, Format.THIRD, "id"));
    assertThat(reception(apply(cancel("old", false)))).as("nothing is known of it").isEqualTo(Reception.KNOWN);

    apply(new Command.Signal(nowMs, ID, "a", "s", json("{\"cents\": 12, \"tags\": [\"x\", \"y\"]}"), false));
    assertThat(reception(apply(new Command.Signal(nowMs, ID, "a", "s", json("{\"tags\":[\"y\",\"x\"],\"cents\":12}"), false))))
        .as("written in another order")
        .isEqualTo(Reception.KNOWN);
    for (int i = 0; i < 2; i++) {
      assertThat(reception(apply(new Command.Signal(nowMs, ID, "a", "s", json("{\"cents\": 21, \"tags\": [\"x\", \"y\"]}"), false))))
          .isEqualTo(Reception.REUSED);
      assertThat(reception(apply(new Command.Signal(nowMs, ID, "a", "t", json("{\"cents\": 12, \"tags\": [\"x\", \"y\"]}"), false))))
          .isEqualTo(Reception.REUSED);
      assertThat(reception(apply(new Command.Signal(nowMs, ID, "a", "s", json("{\"cents\": 12, \"tags\": [\"x\", \"y\"]}"), true))))
          .isEqualTo(Reception.REUSED);
      assertThat(reception(apply(cancel("a", true)))).isEqualTo(Reception.REUSED);
      apply(continuing(run(), "1"));
    }
    assertThat(reception(apply(cancel("b", false)))).isEqualTo(Reception.ACCEPTED);
    assertThat(reception(apply(cancel("b", false)))).isEqualTo(Reception.KNOWN);
    assertThat(reception(apply(cancel("b", true)))).isEqualTo(Reception.REUSED);
  }

  @Test
  void aRequestIsKnownThoughOnlyOneOfTheNodesThatGotItEncrypts() {
    apply(new Command.Raise(nowMs, Format.THIRD, "id"), start("1"));
    byte[] sealed = json("encrypted(k:AAAA)");
    apply(new Command.Signal(nowMs, ID, "a", "s", sealed, false), signal("b"));

    assertThat(reception(apply(signal("a")))).isEqualTo(Reception.KNOWN);
    assertThat(reception(apply(new Command.Signal(nowMs, ID, "b", "s", sealed, false)))).isEqualTo(Reception.KNOWN);
    assertThat(reception(apply(new Command.Signal(nowMs, ID, "b", "t", sealed, false)))).isEqualTo(Reception.REUSED);
  }

  @Test
  void aRequestIsKnownHoweverOftenItsRunHasContinued() {
    apply(start("1"));
    apply(signal("a"));
    apply(outcome(run(), new Outcome.Received(new InboxEntry(1, "a", "s", json("1"), false))));
    for (int i = 0; i < 5; i++) {
      apply(continuing(run(), "1"));
      assertThat(reception(apply(signal("a")))).as("after run " + i).isEqualTo(Reception.KNOWN);
    }
    assertThat(reader.head(run()).asks().pending()).isZero();
  }

  @Test
  void aRequestIsKnownIfItsRunContinuesInTheSameBatch() {
    apply(start("1"));
    RunInfo first = run();

    apply(signal("a"), continuing(first, "1"));
    RunInfo second = run();
    apply(outcome(second, new Outcome.Received(new InboxEntry(1, "a", "s", json("1"), false))));
    apply(continuing(second, "1"));

    assertThat(reception(apply(signal("a")))).isEqualTo(Reception.KNOWN);
  }

  @Test
  void requestsAreHandedOnForALimitedTimeAndInALimitedNumber() {
    apply(start("1"));
    apply(cancel("old", false));
    nowMs += Signals.CARRIED_MS + 1;
    Command[] many = new Command[Signals.MAX_CARRIED + 1];
    for (int i = 0; i < many.length; i++) {
      nowMs++;
      many[i] = cancel("r" + i, false);
    }
    apply(many);
    apply(continuing(run(), "1"));
    assertThat(reader.request(run(), "old").known()).as("the next run looks back at all").isTrue();
    apply(continuing(run(), "1"));

    assertThat(reader.request(run(), "old").known()).isFalse();
    assertThat(reader.request(run(), "r" + Signals.MAX_CARRIED).known()).isTrue();
    assertThat(reader.request(run(), "r1").known()).isTrue();
    assertThat(reader.request(run(), "r0").known()).as("one more than the limit").isFalse();
  }

  @Test
  void aRunThatIsRemovedAnswersForItsRequestsNoMoreNotEvenInTheSameBatch() {
    apply(start("1"));
    apply(cancel("old", false));
    RunInfo first = run();
    nowMs += Signals.CARRIED_MS + 1;
    apply(continuing(first, "1"));
    assertThat(reader.request(run(), "old").known()).isTrue();

    nowMs++;
    Command removal =
        new Command.Forget(nowMs, nowMs, true, List.of(new Command.Ref(first.run(), first.slot())), List.of());
    assertThat(reception(apply(removal, cancel("old", false)))).isEqualTo(Reception.ACCEPTED);
  }

  @Test
  void theAnswerOfAnUpdateIsFoundAfterItsRunHasContinued() {
    apply(start("1"));
    apply(new Command.Signal(nowMs, ID, "u", "add", json("1"), true));
    apply(outcome(run(), new Outcome.Received(new InboxEntry(1, "u", "add", json("1"), true))));
    apply(outcome(run(), new Outcome.Answered("u", new Result.Value(json("42")))));
    for (int i = 0; i < 3; i++) {
      apply(continuing(run(), "1"));
      assertThat(reader.request(run(), "u").answer()).isEqualTo(new Result.Value(json("42")));
    }
  }

  @Test
  void aStartThatIsRepeatedAfterItsRunHasContinuedMeansThatRun() {
    apply(start("1"));
    apply(continuing(run(), "2"));
    apply(continuing(run(), "3"));

    assertThat(run().compareStart("type", json("1"))).isEqualTo(Envelopes.Comparison.SAME);
    assertThat(run().compareStart("type", json("3"))).isEqualTo(Envelopes.Comparison.DIFFERENT);
    assertThat(run().input()).isEqualTo(json("3"));
  }

  @Test
  void aWishToEndThatTheCodeDidNotHearOfIsTheNextRuns() {
    apply(start("1"));
    apply(cancel("a", false), continuing(run(), "1"));
    assertThat(reader.head(run()).asks().cancelReason()).isEqualTo("why");

    apply(outcome(run(), new Outcome.Cancelled("why")));
    apply(continuing(run(), "1"));
    assertThat(reader.head(run()).asks().cancelReason()).as("its code knew, and went on").isNull();
  }
}
