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
import io.raftoral.workflow.internal.engine.state.model.BranchPath;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.engine.state.model.Epoch;
import io.raftoral.workflow.internal.engine.state.model.ExpiryPartition;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.engine.state.model.Outcome.Author;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.engine.state.store.ExpiryReader;
import io.raftoral.workflow.internal.engine.state.store.StateImage;
import io.raftoral.workflow.internal.engine.state.store.StateReader;
import io.raftoral.workflow.internal.wire.Result;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * Tests that all store keys of a run, and no others, are deleted when its retention period ends.
 * Every command is applied by a new applier, as after a restart.
 */
class ExpiryIndexTest {
  private static final byte[] JSON = {'1'};
  private static final ExpiryPartition COMPLETED = new ExpiryPartition("type", RunStatus.COMPLETED);

  private final KeyLayout keys = new KeyLayout(1);
  private final MemoryStateStore store = new MemoryStateStore(new MemoryDisk());
  private final StateReader reader = new StateReader(keys, store);
  private final List<Committed> log = new ArrayList<>();

  @AfterEach
  void stateIsTheSameWhereverTheLogIsSplit() {
    for (int split = 0; split < log.size(); split++) {
      MemoryStateStore other = new MemoryStateStore(new MemoryDisk());
      Applier applier = new Applier(keys, other);
      applier.apply(log.subList(0, split));
      applier.apply(log.subList(split, log.size()));
      assertThat(StateImage.digest(keys, other))
          .as("split at %d", split)
          .isEqualTo(StateImage.digest(keys, store));
    }
  }

  @Test
  void batchLimitSkipsNoRunThatEndedInTheSameMillisecond() {
    raiseFormat(5);
    List.of(start("a"), start("b"), start("c")).reversed().forEach(this::complete);
    apply(new Command.ExpireFinished(100, COMPLETED, 100, 2, 2));
    assertThat(reader.storedRunCount()).isEqualTo(3);
    apply(new Command.ExpireFinished(101, COMPLETED, 101, 2, 2));
    assertThat(Stream.of("a", "b", "c").filter(reader::hasWorkflow)).containsExactly("c");
    assertExpiryLeavesNothing();
  }

  @Test
  void newerRunKeepsItsId() {
    raiseFormat(5);
    complete(start("a"));
    apply(
        new Command.StartWithOptions(
            new Command.Start(100, "a", "type", 1, JSON),
            "request",
            IdReuse.IF_ENDED,
            "",
            JSON,
            false,
            null,
            false,
            false));
    RunInfo newer = Objects.requireNonNull(reader.info("a"));
    apply(new Command.ExpireFinished(200, COMPLETED, 200, 10, 10));
    assertThat(reader.storedRunCount()).isEqualTo(1);
    assertThat(reader.isNewest(newer)).isTrue();
    complete(newer);
    assertExpiryLeavesNothing();
  }

  @Test
  void requestRecordsAreDeletedWithTheirRun() {
    raiseFormat(5);
    RunInfo run = start("a");
    apply(new Command.Cancel(100, "a", "request", "reason", false));
    complete(run);
    assertExpiryLeavesNothing();
  }

  @Test
  void runThatSpansTheUpgradeLosesItsEarlierRecordsToo() {
    raiseFormat(4);
    RunInfo run = start("a");
    apply(new Command.Cancel(100, "a", "request", "reason", false));
    raiseFormat(5);
    complete(run);
    assertExpiryLeavesNothing();
  }

  @Test
  void runsCanBeDeletedAndReplacedDuringTheMigration() {
    raiseFormat(4);
    List<RunInfo> old = List.of(start("a"), start("b"), start("c"));
    old.forEach(this::complete);
    raiseFormat(5);
    apply(new Command.Delete(200, "a", old.getFirst().run(), "before"));
    complete(start("a"));
    while (new ExpiryReader(reader).needsMigration()) {
      apply(new Command.MigrateFinished(200, 1));
    }
    apply(new Command.Delete(200, "c", old.getLast().run(), "after"));
    assertThat(reader.storedRunCount()).isEqualTo(2);
    assertExpiryLeavesNothing();
  }

  private void apply(Command command) {
    log.add(new Committed.Commands(log.size() + 1, 1, List.of(CommandCodec.encode(command))));
    new Applier(keys, store).apply(List.of(log.getLast()));
  }

  private void raiseFormat(int format) {
    apply(new Command.RaiseFormat(100, format, "cluster"));
  }

  private RunInfo start(String id) {
    apply(new Command.Start(100, id, "type", 1, JSON));
    return Objects.requireNonNull(reader.info(id));
  }

  private void complete(RunInfo run) {
    Result value = new Result.Value(JSON);
    checkpoint(run, 1, new Outcome.Assigned("y", value), new Outcome.Assigned("x", value));
    checkpoint(run, 3, new Outcome.Ended(RunStatus.COMPLETED, value));
  }

  private void checkpoint(RunInfo run, long first, Outcome... outcomes) {
    List<ByteString> encoded =
        Stream.of(outcomes)
            .map(outcome -> ByteString.copyFrom(OutcomeCodec.encode(outcome)))
            .toList();
    apply(
        new Command.Checkpoint(
            100,
            run.run(),
            run.slot(),
            BranchPath.MAIN,
            new Author(Epoch.of(1), 1),
            first - 1,
            first,
            encoded));
  }

  private void assertExpiryLeavesNothing() {
    apply(new Command.ExpireFinished(1_000, COMPLETED, 1_000, 10, 10));
    List<String> remainingKeys = new ArrayList<>();
    reader.forEach(keys.group(), (key, _) -> remainingKeys.add(HexFormat.of().formatHex(key)));
    assertThat(remainingKeys).containsExactly(HexFormat.of().formatHex(keys.meta()));
    assertThat(reader.storedRunCount()).isZero();
  }
}
