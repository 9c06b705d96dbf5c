package io.raftoral.workflow.internal.engine.state.apply;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.raftoral.raft.driver.StateMachine.Committed;
import io.raftoral.storage.memory.MemoryDisk;
import io.raftoral.storage.memory.MemoryStateStore;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.internal.engine.state.codec.CommandCodec;
import io.raftoral.workflow.internal.engine.state.codec.KeyLayout;
import io.raftoral.workflow.internal.engine.state.codec.OutcomeCodec;
import io.raftoral.workflow.internal.engine.state.model.Applied;
import io.raftoral.workflow.internal.engine.state.model.BranchPath;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.engine.state.model.Epoch;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.engine.state.model.Outcome.Author;
import io.raftoral.workflow.internal.engine.state.model.RunHead;
import io.raftoral.workflow.internal.engine.state.model.RunHead.BranchHead;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.engine.state.store.StateImage;
import io.raftoral.workflow.internal.engine.state.store.StateReader;
import io.raftoral.workflow.internal.wire.Holder;
import io.raftoral.workflow.internal.wire.Result;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Tests that assignments and side effects (steps) do not rewrite the stored {@link RunHead}, the
 * record of a run's status and position. Readers derive the current position from the journal
 * instead.
 */
class StepsTest {
  private static final Author AUTHOR = new Author(Epoch.of(1), 1);
  private static final RunInfo RUN =
      new RunInfo(
          1, KeyLayout.slot("w"), "w", "type", 1, "1".getBytes(StandardCharsets.UTF_8), 100);
  private static final Command START = new Command.Start(100, "w", "type", 1, RUN.input());

  private final KeyLayout keys = new KeyLayout(1);
  private final MemoryStateStore store = new MemoryStateStore(new MemoryDisk());
  private final Applier applier = new Applier(keys, store);
  private final StateReader reader = new StateReader(keys, store);
  private long index;

  private static Command checkpoint(long first, Outcome... outcomes) {
    List<ByteString> encoded =
        Stream.of(outcomes)
            .map(outcome -> ByteString.copyFrom(OutcomeCodec.encode(outcome)))
            .toList();
    return new Command.Checkpoint(
        200, RUN.run(), RUN.slot(), BranchPath.MAIN, AUTHOR, 0, first, encoded);
  }

  private static Outcome assigned() {
    return new Outcome.Assigned("a", value());
  }

  private static Outcome effect() {
    return new Outcome.EffectDone("e", 1, value());
  }

  private static Result value() {
    return new Result.Value("5".getBytes(StandardCharsets.UTF_8));
  }

  private static Command intent(long position) {
    return new Command.Intent(200, RUN.run(), RUN.slot(), BranchPath.MAIN, AUTHOR, 0, position);
  }

  private static Command sleepCommand(long revision) {
    return new Command.Sleep(
        300,
        RUN.run(),
        RUN.slot(),
        Epoch.of(1),
        revision,
        900,
        List.of(),
        Holder.NOBODY,
        List.of());
  }

  private void apply(Command... commands) {
    applier.apply(List.of(entry(++index, commands)));
  }

  private static Committed entry(long index, Command... commands) {
    return new Committed.Commands(index, 1, Stream.of(commands).map(CommandCodec::encode).toList());
  }

  @Test
  void readersSeeStepsWithoutTheStoredHeadBeingRewritten() {
    apply(START);
    byte[] stored = store.get(keys.head(RUN.slot(), RUN.run()));

    apply(checkpoint(1, assigned(), assigned()));
    apply(checkpoint(3, effect()));

    BranchHead main = new BranchHead(4, AUTHOR, null, BranchHead.NO_TIMER);
    RunHead expected =
        new RunHead(
            RunStatus.RUNNING,
            0,
            3,
            main,
            2,
            RunHead.AWAKE,
            RunHead.Requests.NONE,
            List.of(),
            "",
            List.of(),
            false);
    assertThat(store.get(keys.head(RUN.slot(), RUN.run()))).isEqualTo(stored);
    assertThat(reader.head(RUN)).isEqualTo(expected);
    assertThat(reader.awakeRuns()).containsEntry(RUN, expected);
    List<RunHead> listed = new ArrayList<>();
    reader.scanRuns(0, 0, (info, head) -> listed.add(head));
    assertThat(listed).containsExactly(expected);
  }

  @Test
  void otherHeadChangesIncludeEarlierSteps() {
    apply(START, checkpoint(1, effect()));
    apply(new Command.Signal(250, "w", "request", "name", RUN.input(), false));
    apply(checkpoint(2, effect()));

    RunHead head = reader.head(RUN);
    assertThat(head.requests().signals()).isEqualTo(1);
    assertThat(head.main().next()).isEqualTo(3);
    assertThat(head.revision()).isEqualTo(3);

    apply(sleepCommand(3));
    assertThat(reader.head(RUN).isAsleep()).isTrue();
    assertThat(reader.head(RUN).main()).isEqualTo(head.main());

    apply(checkpoint(3, effect()));
    assertThat(reader.head(RUN).isAsleep()).as("woken").isFalse();
    assertThat(reader.head(RUN).main().next()).isEqualTo(4);
  }

  @Test
  void aReloadedRunContinuesAfterItsLastStep() {
    apply(
        START,
        checkpoint(1, effect()),
        intent(2),
        checkpoint(2, effect()),
        checkpoint(3, assigned()));

    Applier reopened = new Applier(keys, store);
    List<Applied> events = reopened.apply(List.of(entry(++index, checkpoint(4, effect()))));

    assertThat(events).singleElement().isInstanceOf(Applied.Advanced.class);
    assertThat(reader.head(RUN).checkpoints()).isEqualTo(4);
  }

  @Test
  void batchBoundariesDoNotAffectTheState() {
    List<Command> commands =
        List.of(
            START,
            checkpoint(1, effect()),
            new Command.Signal(250, "w", "request", "name", RUN.input(), false),
            checkpoint(2, effect()),
            checkpoint(3, assigned()),
            sleepCommand(4),
            checkpoint(4, new Outcome.TimerSet(50, 300)),
            checkpoint(5, new Outcome.TimerFired(300)),
            intent(6),
            checkpoint(6, effect()));
    String expected = null;
    for (int boundaryMask = 0; boundaryMask < 1 << commands.size() - 1; boundaryMask++) {
      MemoryStateStore batchStore = new MemoryStateStore(new MemoryDisk());
      Applier batchApplier = new Applier(keys, batchStore);
      List<Committed> batch = new ArrayList<>();
      for (int i = 0; i < commands.size(); i++) {
        batch.add(entry(i + 1, commands.get(i)));
        if ((boundaryMask & 1 << i) != 0 || i == commands.size() - 1) {
          batchApplier.apply(batch);
          batch.clear();
        }
      }
      String digest = StateImage.digest(keys, batchStore).sha256();
      expected = expected == null ? digest : expected;
      assertThat(digest)
          .as("with batch boundaries %s", Integer.toBinaryString(boundaryMask))
          .isEqualTo(expected);
      assertThat(new StateReader(keys, batchStore).head(RUN).main().next()).isEqualTo(7);
    }
  }
}
