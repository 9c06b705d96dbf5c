package io.raftoral.workflow.internal.engine.state.apply;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.raftoral.proto.v1.WorkflowProto;
import io.raftoral.raft.driver.StateMachine.Committed;
import io.raftoral.raft.driver.StateMachine.SnapshotView;
import io.raftoral.raft.membership.ConfState;
import io.raftoral.raft.message.SnapshotMetadata;
import io.raftoral.storage.StateStore;
import io.raftoral.storage.memory.MemoryDisk;
import io.raftoral.storage.memory.MemoryStateStore;
import io.raftoral.storage.table.ForwardingTable;
import io.raftoral.storage.table.RawBatch;
import io.raftoral.storage.table.Table;
import io.raftoral.storage.table.TableStateStore;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.internal.engine.state.codec.CommandCodec;
import io.raftoral.workflow.internal.engine.state.codec.KeyLayout;
import io.raftoral.workflow.internal.engine.state.codec.OutcomeCodec;
import io.raftoral.workflow.internal.engine.state.model.Applied;
import io.raftoral.workflow.internal.engine.state.model.BranchPath;
import io.raftoral.workflow.internal.engine.state.model.ChildPolicy;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.engine.state.model.Epoch;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.engine.state.model.Outcome.Author;
import io.raftoral.workflow.internal.engine.state.model.Outcome.JournalEntry;
import io.raftoral.workflow.internal.engine.state.model.RunHead;
import io.raftoral.workflow.internal.engine.state.model.RunHead.BranchHead;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.engine.state.store.StateImage;
import io.raftoral.workflow.internal.engine.state.store.StateReader;
import io.raftoral.workflow.internal.wire.Format;
import io.raftoral.workflow.internal.wire.Result;
import io.raftoral.workflow.internal.wire.UnknownCommandException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests how the {@link Applier} validates committed commands and applies them to the replicated
 * state.
 */
@Tag("quick")
class ApplierTest {
  private static final Author FIRST = new Author(Epoch.of(1), 1);
  private static final Author OTHER = new Author(Epoch.of(1), 2);

  private final MemoryDisk disk = new MemoryDisk();
  private final MemoryStateStore store = new MemoryStateStore(disk);
  private final KeyLayout keys = new KeyLayout(1);
  private final Applier applier = new Applier(keys, store);
  private final StateReader reader = new StateReader(keys, store);
  private long index;

  private List<Applied> apply(long term, Command... commands) {
    List<byte[]> encoded = Stream.of(commands).map(CommandCodec::encode).toList();
    return applier.apply(List.of(new Committed.Commands(++index, term, encoded)));
  }

  private static byte[] json(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  private RunInfo startRun(String id) {
    Applied event = apply(1, new Command.Start(100, id, "type", 1, json("1"))).getFirst();
    return ((Applied.Started) event).info();
  }

  /**
   * Returns a command that records outcomes from journal position {@code first} on. {@code base} is
   * the last position that its author has read from the journal.
   */
  private static Command.Checkpoint checkpoint(
      RunInfo run, Author by, long base, long first, Outcome... outcomes) {
    List<ByteString> encoded = new ArrayList<>();
    for (Outcome outcome : outcomes) {
      encoded.add(ByteString.copyFrom(OutcomeCodec.encode(outcome)));
    }
    return new Command.Checkpoint(
        200, run.run(), run.slot(), BranchPath.MAIN, by, base, first, encoded);
  }

  private static Command.Intent intent(RunInfo run, Author by, long base, long position) {
    return new Command.Intent(200, run.run(), run.slot(), BranchPath.MAIN, by, base, position);
  }

  private static Outcome assign(String variable, String json) {
    return new Outcome.Assigned(variable, new Result.Value(json(json)));
  }

  private static Applied.RejectionReason rejection(List<Applied> events) {
    return ((Applied.Rejected) events.getFirst()).reason();
  }

  @Test
  void fencingRejectsACommandFromADifferentTermThanItsEntry() {
    RunInfo run = startRun("w");

    // The same node was elected again, and an old command has found its way into a new entry.
    assertThat(rejection(apply(3, checkpoint(run, FIRST, 0, 1, assign("a", "1")))))
        .isEqualTo(Applied.RejectionReason.FENCE);
    assertThat(rejection(apply(3, intent(run, FIRST, 0, 1))))
        .isEqualTo(Applied.RejectionReason.FENCE);

    assertThat(reader.head(run).main()).isEqualTo(BranchHead.EMPTY);
    assertThat(
            apply(3, checkpoint(run, new Author(Epoch.of(3), 1), 0, 1, assign("a", "1")))
                .getFirst())
        .isInstanceOf(Applied.Advanced.class);
  }

  @Test
  void cancellationAndTerminationReachTheEndOfALongChainOfChildren() {
    apply(1, new Command.RaiseFormat(100, 5, "cluster"));
    RunInfo last = startRun("root");
    for (int depth = 0; depth < 10_000; depth++) {
      Outcome.ChildStart child =
          new Outcome.ChildStart(
              "c" + depth,
              "type",
              1,
              json("1"),
              RunInfo.Origin.NO_DEADLINE,
              ChildPolicy.CANCEL_WITH_PARENT,
              null);
      apply(1, checkpoint(last, FIRST, 0, 1, new Outcome.ChildStarted(child)));
      last = Objects.requireNonNull(reader.info(child.workflowId()));
    }
    apply(1, new Command.Cancel(300, "root", "cancel", "stop", false));
    assertThat(reader.head(last).requests().cancelReason()).isEqualTo("stop");
    apply(1, new Command.Cancel(300, "root", "terminate", "stop", true));
    assertThat(reader.status(last)).isEqualTo(RunStatus.TERMINATED);
  }

  @Test
  void aCheckpointIsRejectedUnlessItIsAtTheNextJournalPosition() {
    RunInfo run = startRun("w");
    apply(1, checkpoint(run, FIRST, 0, 1, assign("a", "1")));

    assertThat(rejection(apply(1, checkpoint(run, FIRST, 0, 1, assign("a", "9")))))
        .isEqualTo(Applied.RejectionReason.CHAIN);
    assertThat(rejection(apply(1, checkpoint(run, FIRST, 0, 3, assign("a", "9")))))
        .isEqualTo(Applied.RejectionReason.CHAIN);
    assertThat(reader.journal(run, BranchPath.MAIN, 1, 9, 9)).hasSize(1);
  }

  @Test
  void anOutcomeIsRejectedIfItsPredecessorsDifferFromTheJournal() {
    RunInfo run = startRun("w");
    apply(1, checkpoint(run, FIRST, 0, 1, assign("a", "1")));

    // The author computed its own position 1 instead of reading it, so its base is still 0.
    assertThat(rejection(apply(1, checkpoint(run, OTHER, 0, 2, assign("b", "9")))))
        .isEqualTo(Applied.RejectionReason.CHAIN);
    assertThat(rejection(apply(1, intent(run, OTHER, 0, 2))))
        .isEqualTo(Applied.RejectionReason.CHAIN);
    // This author has read position 1 from the journal.
    assertThat(apply(1, checkpoint(run, OTHER, 1, 2, assign("b", "2"))).getFirst())
        .isInstanceOf(Applied.Advanced.class);
    // An author may also build on an outcome that it recorded itself.
    assertThat(apply(1, checkpoint(run, OTHER, 1, 3, assign("b", "3"))).getFirst())
        .isInstanceOf(Applied.Advanced.class);
  }

  @Test
  void aPositionHasOneIntentAndItsHolderNeverChanges() {
    RunInfo run = startRun("w");
    assertThat(apply(1, intent(run, FIRST, 0, 1)).getFirst())
        .isInstanceOf(Applied.IntentHeld.class);

    assertThat(rejection(apply(1, intent(run, OTHER, 0, 1))))
        .isEqualTo(Applied.RejectionReason.INTENT_HELD);
    assertThat(rejection(apply(2, intent(run, new Author(Epoch.of(2), 1), 0, 1))))
        .isEqualTo(Applied.RejectionReason.INTENT_HELD);
    assertThat(reader.head(run).main().intent()).isEqualTo(FIRST);

    apply(
        2,
        checkpoint(
            run, new Author(Epoch.of(2), 1), 0, 1, new Outcome.EffectDone("e", 1, Result.UNKNOWN)));
    assertThat(reader.head(run).main().intent()).isNull();
  }

  @Test
  void aCheckpointIsAcceptedOrRejectedAsAWhole() {
    RunInfo run = startRun("w");
    Outcome end = Outcome.Ended.of(new Result.Value(json("1")));

    assertThat(
            rejection(
                apply(1, checkpoint(run, FIRST, 0, 1, assign("a", "1"), end, assign("a", "2")))))
        .isEqualTo(Applied.RejectionReason.MALFORMED);
    assertThat(rejection(apply(1, checkpoint(run, FIRST, 0, 1))))
        .isEqualTo(Applied.RejectionReason.MALFORMED);
    assertThat(reader.journal(run, BranchPath.MAIN, 1, 9, 9)).isEmpty();
  }

  @Test
  void aFinishedRunRejectsFurtherSteps() {
    RunInfo run = startRun("w");
    List<Applied> events =
        apply(1, checkpoint(run, FIRST, 0, 1, Outcome.Ended.of(new Result.Value(json("7")))));

    assertThat(events).hasSize(2).last().isInstanceOf(Applied.Ended.class);
    assertThat(rejection(apply(1, checkpoint(run, FIRST, 0, 2, assign("a", "1")))))
        .isEqualTo(Applied.RejectionReason.NOT_OPEN);
    assertThat(reader.head(run).status()).isEqualTo(RunStatus.COMPLETED);
    assertThat(reader.result(run, reader.head(run))).isEqualTo(new Result.Value(json("7")));
    assertThat(applier.meta().openRuns()).isZero();
    assertThat(applier.meta().endedRuns()).isEqualTo(1);
    assertThat(reader.awakeRuns()).isEmpty();
  }

  @Test
  void startingAnIdAgainFindsItsRunEvenWithinOneBatch() {
    Command.Start start = new Command.Start(100, "w", "type", 1, json("1"));
    List<Applied> events = apply(1, start, start);

    assertThat(events).hasSize(2);
    assertThat((Applied.Started) events.get(0)).matches(Applied.Started::created);
    assertThat((Applied.Started) events.get(1)).matches(found -> !found.created());
    assertThat((Applied.Started) apply(1, start).getFirst()).matches(found -> !found.created());
    assertThat(applier.meta().openRuns()).isEqualTo(1);
  }

  @Test
  void theGroupsClockNeverGoesBack() {
    startRun("w");
    RunInfo early =
        ((Applied.Started) apply(1, new Command.Start(50, "x", "type", 1, json("1"))).getFirst())
            .info();

    assertThat(early.startedMs()).isEqualTo(100);
    assertThat(applier.meta().clockMs()).isEqualTo(100);
  }

  @Test
  void aTimerStaysIndexedUntilItsBranchResumes() {
    RunInfo run = startRun("w");
    apply(1, checkpoint(run, FIRST, 0, 1, new Outcome.TimerSet(50, 250)));
    assertThat(store.get(keys.timer(run.slot(), 250, run.run(), BranchPath.MAIN, 1))).isNotNull();

    apply(1, checkpoint(run, FIRST, 0, 2, new Outcome.TimerFired(250)));
    assertThat(store.get(keys.timer(run.slot(), 250, run.run(), BranchPath.MAIN, 1))).isNull();
  }

  @Test
  void variablesAreListedInTheOrderOfTheirFirstAssignmentWithTheirLastValue() {
    RunInfo run = startRun("w");
    apply(1, checkpoint(run, FIRST, 0, 1, assign("z", "1"), assign("a", "2"), assign("z", "3")));
    apply(1, checkpoint(run, FIRST, 0, 4, assign("m", "4"), assign("a", "5")));

    assertThat(reader.variables(run).keySet()).containsExactly("z", "a", "m");
    assertThat(reader.variable(run, "z")).isEqualTo(json("3"));
    assertThat(reader.variable(run, "a")).isEqualTo(json("5"));
  }

  @Test
  void aRestartFindsWhatWasFlushedAndAppliesTheRestAgain() {
    RunInfo run = startRun("w");
    apply(1, checkpoint(run, FIRST, 0, 1, assign("a", "1")));
    apply(1, intent(run, FIRST, 0, 2));
    String before = StateImage.digest(keys, store).sha256();
    store.flush();
    apply(
        1,
        checkpoint(run, FIRST, 0, 2, new Outcome.EffectDone("e", 1, new Result.Value(json("1")))));
    String after = StateImage.digest(keys, store).sha256();
    store.abandon();
    disk.crash(0);

    MemoryStateStore recoveredStore = new MemoryStateStore(disk);
    Applier reopened = new Applier(keys, recoveredStore);
    assertThat(reopened.applied().index()).isEqualTo(3);
    assertThat(StateImage.digest(keys, recoveredStore).sha256())
        .isEqualTo(before)
        .isNotEqualTo(after);
    Map<RunInfo, RunHead> awake = new StateReader(keys, recoveredStore).awakeRuns();
    assertThat(awake).containsOnlyKeys(run);
    assertThat(new StateReader(keys, recoveredStore).head(run).main())
        .isEqualTo(new BranchHead(2, FIRST, FIRST, BranchHead.NO_TIMER));

    Command again =
        checkpoint(run, FIRST, 0, 2, new Outcome.EffectDone("e", 1, new Result.Value(json("1"))));
    reopened.apply(List.of(new Committed.Commands(4, 1, List.of(CommandCodec.encode(again)))));
    assertThat(StateImage.digest(keys, recoveredStore).sha256()).isEqualTo(after);
  }

  @Test
  void aSnapshotContainsTheWholeState() {
    RunInfo run = startRun("w");
    apply(1, checkpoint(run, FIRST, 0, 1, assign("a", "1"), new Outcome.TimerSet(5, 300)));
    applier.apply(
        List.of(new Committed.Configuration(++index, 1, ConfState.ofVoters(List.of(1L, 2L)))));
    List<byte[]> parts = parts(applier.applied());

    MemoryDisk other = new MemoryDisk();
    MemoryStateStore otherStore = new MemoryStateStore(other);
    Applier restored = new Applier(keys, otherStore);
    restored.apply(
        List.of(
            new Committed.Commands(
                1,
                1,
                List.of(CommandCodec.encode(new Command.Start(1, "gone", "type", 1, json("1")))))));
    StateImage.Staging staging = new StateImage.Staging(keys, otherStore, applier.applied());
    parts.forEach(staging::add);
    restored.restore(staging);
    otherStore.abandon();
    other.crash(0);

    MemoryStateStore recoveredStore = new MemoryStateStore(other);
    assertThat(StateImage.digest(keys, recoveredStore)).isEqualTo(StateImage.digest(keys, store));
    assertThat(new Applier(keys, recoveredStore).applied()).isEqualTo(applier.applied());
    assertThat(new StateReader(keys, recoveredStore).info("gone")).isNull();
  }

  @Test
  void anIdFromASnapshotIsFoundEvenIfItsSlotWasCached() {
    String neighbour =
        Stream.iterate(0, i -> i + 1)
            .map(i -> "n" + i)
            .filter(id -> KeyLayout.slot(id) == KeyLayout.slot("w"))
            .findFirst()
            .orElseThrow();
    RunInfo run = startRun("w");
    startRun("another");
    MemoryStateStore otherStore = new MemoryStateStore(new MemoryDisk());
    Applier restored = new Applier(keys, otherStore);
    Command start = new Command.Start(1, neighbour, "type", 1, json("1"));
    restored.apply(List.of(new Committed.Commands(1, 1, List.of(CommandCodec.encode(start)))));
    assertThat(restored.reader(otherStore).hasWorkflow("w")).isFalse();

    StateImage.Staging staging = new StateImage.Staging(keys, otherStore, applier.applied());
    parts(applier.applied()).forEach(staging::add);
    restored.restore(staging);

    assertThat(restored.reader(otherStore).hasWorkflow("w")).isTrue();
    assertThat(restored.reader(otherStore).isOpen("w", run.run())).isTrue();
    assertThat(restored.reader(otherStore).hasWorkflow(neighbour)).isFalse();
  }

  private List<byte[]> parts(SnapshotMetadata at) {
    List<byte[]> parts = new ArrayList<>();
    try (SnapshotView view = StateImage.view(keys, store, at)) {
      byte[] cursor = SnapshotView.START;
      do {
        SnapshotView.Part part = view.read(cursor, 50);
        assertThat(view.read(cursor, 50).data()).as("read again").isEqualTo(part.data());
        parts.add(part.data());
        cursor = part.next();
      } while (cursor.length > 0);
    }
    assertThat(parts).hasSizeGreaterThan(2);
    return parts;
  }

  @Test
  void corruptMissingOrForeignSnapshotPartsChangeNothing() {
    RunInfo run = startRun("w");
    apply(1, checkpoint(run, FIRST, 0, 1, assign("a", "1")));
    StateImage.Digest before = StateImage.digest(keys, store);
    SnapshotMetadata at = applier.applied();
    List<byte[]> parts = parts(at);
    byte[] truncatedPart = Arrays.copyOf(parts.getFirst(), parts.getFirst().length - 1);
    byte[] newer = parts.getFirst().clone();
    newer[0]++;

    StateImage.Staging staging = new StateImage.Staging(keys, store, at);
    assertThatThrownBy(() -> staging.add(truncatedPart))
        .hasMessageContaining("snapshot chunk is truncated");
    assertThatThrownBy(() -> staging.add(newer)).hasMessageContaining("version 2");
    StateImage.Staging incomplete = new StateImage.Staging(keys, store, at);
    parts.subList(0, parts.size() - 1).forEach(incomplete::add);
    assertThatThrownBy(() -> applier.restore(incomplete)).hasMessageContaining("claims to be at");
    StateImage.Staging another =
        new StateImage.Staging(keys, store, new SnapshotMetadata(99, 1, at.confState()));
    parts.forEach(another::add);
    assertThatThrownBy(() -> applier.restore(another)).hasMessageContaining("claims to be at");
    assertThat(StateImage.digest(keys, store)).isEqualTo(before);
  }

  @Test
  void aCommandOfAnUnknownVersionOrKindStopsTheNode() {
    byte[] newer = WorkflowProto.Command.newBuilder().setVersion(99).build().toByteArray();
    byte[] unknownKind = WorkflowProto.Command.newBuilder().setVersion(1).build().toByteArray();

    assertThatThrownBy(() -> applier.apply(List.of(new Committed.Commands(1, 1, List.of(newer)))))
        .isInstanceOf(UnknownCommandException.class)
        .hasMessageContaining("version 99")
        .hasMessageContaining("run a release at least as new");
    assertThatThrownBy(
            () -> applier.apply(List.of(new Committed.Commands(1, 1, List.of(unknownKind)))))
        .isInstanceOf(UnknownCommandException.class);
  }

  @Test
  void anOutcomeOfAnUnknownKindStopsTheNode() {
    RunInfo run = startRun("w");
    Command.Checkpoint command =
        new Command.Checkpoint(
            1, run.run(), run.slot(), BranchPath.MAIN, FIRST, 0, 1, List.of(ByteString.EMPTY));

    assertThatThrownBy(() -> apply(1, command)).isInstanceOf(UnknownCommandException.class);
  }

  @Test
  void entriesMustBeContiguous() {
    assertThatThrownBy(() -> applier.apply(List.of(new Committed.Commands(2, 1, List.of()))))
        .hasMessageContaining("entry 2")
        .hasMessageContaining("the last applied index is 0");
  }

  @Test
  void eachBranchHasItsOwnPositionSequence() {
    RunInfo run = startRun("w");
    BranchPath child = new BranchPath(List.of(new BranchPath.Fork(2, 1)));
    ByteString outcome = ByteString.copyFrom(OutcomeCodec.encode(assign("a", "1")));
    Command first =
        new Command.Checkpoint(1, run.run(), run.slot(), child, FIRST, -1, 1, List.of(outcome));
    apply(1, checkpoint(run, FIRST, 0, 1, assign("m", "1")));
    assertThat(apply(1, first).getFirst())
        .as("the branch has not been forked yet")
        .isInstanceOf(Applied.Rejected.class);
    apply(1, checkpoint(run, FIRST, 0, 2, new Outcome.Forked(Outcome.Join.ALL, 2)));

    List<Applied> events = apply(1, first);

    assertThat(events.getFirst()).isInstanceOf(Applied.Advanced.class);
    assertThat(reader.branch(run, child).next()).isEqualTo(2);
    assertThat(reader.head(run).main().next()).isEqualTo(3);
    assertThat(reader.head(run).checkpoints()).isEqualTo(3);
    assertThat(BranchPath.decode(child.encode())).isEqualTo(child);
    assertThat(reader.journal(run, BranchPath.MAIN, 1, 99, 99)).hasSize(2);
  }

  @Test
  void aJournalIsReadableFromAnyPositionRegardlessOfBatching() {
    RunInfo run = startRun("w");
    apply(1, checkpoint(run, FIRST, 0, 1, assign("a", "1"), assign("b", "2"), assign("a", "3")));
    apply(1, checkpoint(run, FIRST, 0, 4, assign("a", "4")));
    apply(1, checkpoint(run, FIRST, 0, 5, assign("c", "5"), assign("c", "6")));

    assertThat(positions(reader.journal(run, BranchPath.MAIN, 1, 7, 99)))
        .containsExactly(1L, 2L, 3L, 4L, 5L, 6L);
    assertThat(positions(reader.journal(run, BranchPath.MAIN, 2, 6, 99)))
        .containsExactly(2L, 3L, 4L, 5L);
    assertThat(positions(reader.journal(run, BranchPath.MAIN, 2, 99, 3)))
        .containsExactly(2L, 3L, 4L);
    assertThat(positions(reader.journal(run, BranchPath.MAIN, 3, 3, 99))).isEmpty();
    assertThat(positions(reader.newestEntries(run, 7, 4))).containsExactly(3L, 4L, 5L, 6L);
    assertThat(positions(reader.newestEntries(run, 6, 2))).containsExactly(4L, 5L);
    assertThat(reader.variables(run)).containsOnlyKeys("a", "b", "c");
    assertThat(reader.variable(run, "b")).isEqualTo(json("2"));
    List<Long> paged = new ArrayList<>();
    byte[] pageCursor = new byte[0];
    do {
      StateReader.JournalPage page = reader.journalPage(run, pageCursor, 2);
      assertThat(page.entries()).hasSize(2);
      page.entries().forEach(filled -> paged.add(filled.entry().position()));
      pageCursor = page.next();
    } while (pageCursor.length > 0);
    assertThat(paged).containsExactly(1L, 2L, 3L, 4L, 5L, 6L);
  }

  @Test
  void paginatingAGrowingJournalSkipsNothing() {
    RunInfo run = startRun("w");
    BranchPath child = new BranchPath(List.of(new BranchPath.Fork(1, 1)));
    ByteString outcome = ByteString.copyFrom(OutcomeCodec.encode(assign("a", "1")));
    apply(
        1, checkpoint(run, FIRST, 0, 1, new Outcome.Forked(Outcome.Join.ALL, 2), assign("m", "1")));
    apply(
        1,
        new Command.Checkpoint(
            1, run.run(), run.slot(), child, FIRST, -1, 1, List.of(outcome, outcome)));

    byte[] pageCursor = reader.journalPage(run, new byte[0], 2).cursorAfterLastEntry();
    assertThat(positionsAfter(run, pageCursor)).containsExactly("1.1.1", "1.1.2");
    apply(1, checkpoint(run, FIRST, 2, 3, assign("m", "2"), assign("m", "3")));
    assertThat(positionsAfter(run, pageCursor)).containsExactly("3", "4", "1.1.1", "1.1.2");
    assertThat(reader.journalPage(run, pageCursor, 4).cursorAfterLastEntry()).isEmpty();
  }

  private List<String> positionsAfter(RunInfo run, byte[] pageCursor) {
    return reader.journalPage(run, pageCursor, 99).entries().stream()
        .map(each -> each.branch().label() + each.entry().position())
        .toList();
  }

  private static List<Long> positions(List<JournalEntry> entries) {
    return entries.stream().map(JournalEntry::position).toList();
  }

  @Test
  void batchBoundariesDoNotAffectRunRemoval() {
    Command.Start start = new Command.Start(100, "w", "type", 1, json("1"));
    RunInfo run = new RunInfo(1, KeyLayout.slot("w"), "w", "type", 1, json("1"), 100);
    Outcome end = Outcome.Ended.of(new Result.Value(json("1")));
    List<Command> commands =
        List.of(
            start,
            checkpoint(run, FIRST, 0, 1, assign("a", "1"), end),
            new Command.RemoveFinished(
                9_000, 8_000, true, List.of(new Command.RunRef(1, run.slot())), List.of()),
            start);
    List<Committed> entries = new ArrayList<>();
    for (Command command : commands) {
      entries.add(
          new Committed.Commands(entries.size() + 1, 1, List.of(CommandCodec.encode(command))));
    }

    applier.apply(entries);
    MemoryStateStore other = new MemoryStateStore(new MemoryDisk());
    Applier unbatchedApplier = new Applier(keys, other);
    entries.forEach(entry -> unbatchedApplier.apply(List.of(entry)));

    assertThat(applier.meta().endedRuns()).isZero();
    assertThat(applier.meta().openRuns()).isEqualTo(1);
    assertThat(StateImage.digest(keys, store)).isEqualTo(StateImage.digest(keys, other));
  }

  @Test
  void deletingARunWithLargeValuesReadsFewOfThem() {
    long[] scannedBytes = {0};
    Table watched =
        new ForwardingTable(new MemoryDisk().attach()) {
          @Override
          public void scan(
              RawBatch.Family family, byte[] from, byte[] to, StateStore.Visitor visitor) {
            super.scan(
                family,
                from,
                to,
                (key, value) -> {
                  scannedBytes[0] += value.length;
                  return visitor.visit(key, value);
                });
          }
        };
    TableStateStore watchedStore = new TableStateStore(watched, "watched");
    Applier other = new Applier(keys, watchedStore);
    RunInfo run = new RunInfo(1, KeyLayout.slot("w"), "w", "type", 1, json("1"), 100);
    List<Command> commands = new ArrayList<>();
    commands.add(new Command.Start(100, "w", "type", 1, json("1")));
    for (int step = 0; step < 20; step++) {
      commands.add(checkpoint(run, FIRST, step, step + 1, assign("a", "1".repeat(50_000))));
    }
    commands.add(checkpoint(run, FIRST, 20, 21, Outcome.Ended.of(new Result.Value(json("1")))));
    commands.add(
        new Command.RemoveFinished(
            9_000, 8_000, true, List.of(new Command.RunRef(1, run.slot())), List.of()));

    for (Command command : commands) {
      scannedBytes[0] = 0;
      other.apply(
          List.of(new Committed.Commands(++index, 1, List.of(CommandCodec.encode(command)))));
    }

    assertThat(scannedBytes[0]).as("read by the deletion").isLessThan(150_000);
    assertThat(other.meta().openRuns() + other.meta().endedRuns()).isZero();
    assertThat(new StateReader(keys, watchedStore).info(run.slot(), 1)).isNull();
  }

  @Test
  void runsAboutToExpireAreAnnouncedButNotYetRemoved() {
    RunInfo run = new RunInfo(1, KeyLayout.slot("w"), "w", "type", 1, json("1"), 100);
    Command.RunRef ref = new Command.RunRef(1, run.slot());
    Outcome end = Outcome.Ended.of(new Result.Value(json("1")));
    apply(1, new Command.Start(100, "w", "type", 1, json("1")));
    apply(1, checkpoint(run, FIRST, 0, 1, end));

    assertThat(apply(1, new Command.RemoveFinished(9_000, 8_000, true, List.of(), List.of(ref))))
        .containsExactly(new Applied.Expiring(List.of(ref)));
    assertThat(applier.meta().endedRuns()).isEqualTo(1);

    assertThat(apply(1, new Command.RemoveFinished(9_000, 8_000, true, List.of(ref), List.of())))
        .containsExactly(new Applied.Removed(List.of(run.run())));
    assertThat(applier.meta().endedRuns()).isZero();
  }

  @Test
  void aRunEndedWhileWaitingOnATimerLeavesNoData() {
    RunInfo before = startRun("before");
    apply(1, checkpoint(before, FIRST, 0, 1, new Outcome.TimerSet(1_000, 5_000)));
    apply(1, new Command.RaiseFormat(300, Format.NEWEST, "c1"));
    RunInfo after = startRun("after");
    apply(1, checkpoint(after, FIRST, 0, 1, new Outcome.TimerSet(1_000, 5_000)));
    apply(
        1,
        new Command.Cancel(400, "before", "r1", "", true),
        new Command.Cancel(400, "after", "r2", "", true));
    List<Command.RunRef> runs =
        List.of(
            new Command.RunRef(before.run(), before.slot()),
            new Command.RunRef(after.run(), after.slot()));
    apply(1, new Command.RemoveFinished(9_000, 8_000, true, runs, List.of()));
    List<String> remainingKeys = new ArrayList<>();
    store.scan(
        keys.group().from(),
        keys.schedules().from(),
        (key, value) -> remainingKeys.add(Arrays.toString(key)));
    assertThat(remainingKeys).isEmpty();
  }

  @Test
  void aClusterKeepsTheFirstIdThatItIsGiven() {
    assertThat(applier.meta().clusterId()).isEmpty();
    apply(1, new Command.RaiseFormat(300, Format.NEWEST, "c1"));
    apply(2, new Command.RaiseFormat(400, Format.NEWEST, "c2"));
    assertThat(applier.meta().clusterId()).isEqualTo("c1");
    assertThat(new Applier(keys, store).meta().clusterId()).isEqualTo("c1");
  }

  /** Range tombstones slow down every RocksDB read. */
  @Test
  void aFormatUpgradeWithoutTimersWritesNoRangeTombstones() {
    List<byte[]> ranges = new ArrayList<>();
    Table watched =
        new ForwardingTable(new MemoryDisk().attach()) {
          @Override
          public void append(RawBatch batch) {
            for (RawBatch.Cursor at = batch.changes(); at.next(); ) {
              if (at.kind() == RawBatch.Kind.DELETE_RANGE) {
                ranges.add(at.key());
              }
            }
            super.append(batch);
          }
        };
    Applier other = new Applier(keys, new TableStateStore(watched, "watched"));

    other.apply(
        List.of(
            new Committed.Commands(
                1,
                1,
                List.of(CommandCodec.encode(new Command.RaiseFormat(300, Format.NEWEST, "c1"))))));

    assertThat(other.meta().format()).isEqualTo(Format.NEWEST);
    assertThat(ranges).isEmpty();
  }
}
