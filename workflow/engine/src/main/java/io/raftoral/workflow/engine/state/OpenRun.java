package io.raftoral.workflow.engine.state;

import io.raftoral.storage.StateStore;
import io.raftoral.workflow.RunActivity;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.engine.state.Outcome.Author;
import io.raftoral.workflow.engine.state.RunHead.BranchHead;
import io.raftoral.workflow.wire.Result;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** What the applier knows of a run that has not ended: all of it can be read from the store again. */
final class OpenRun {
  private static final long NOWHERE = -2;
  private static final long BASE_BYTES = 512;
  private static final long BRANCH_BYTES = 160;
  private static final long HEADER_BYTES = 256;
  private static final long VARIABLE_BYTES = 128;

  /** Lacks a large input once the run is stored. Replaced if it has waited in a queue and begins. */
  RunInfo info;

  /** Whether {@link StateWriter} has it among those that it is to write, and to tell of. */
  boolean isUnwritten;

  boolean isRevised;

  private BranchHead main;

  /** All branches but the main one. Few runs have any: there is no map before the first, here and below. */
  private Map<BranchPath, BranchHead> branches;

  private RunStatus status;
  private long endedMs;
  private String release = "";
  private long checkpoints;
  private long revision;
  private long wakeMs = RunHead.AWAKE;

  /** The same as of when the store's indexes have heard of it last, {@link #NOWHERE} if they have not. */
  private long indexedMs = NOWHERE;

  private RunHead.Asks asks = RunHead.Asks.NONE;

  /** What a run waits for that sleeps. */
  private List<RunActivity> activities = List.of();

  private List<Long> turns = List.of();

  /** Whether the head that the store has, or will have, is not what steps have begun with. */
  private boolean headChanged;

  /** What the head was when steps began that the present batch has after a change; null if there are none. */
  private @Nullable RunHead beforeSteps;

  /** Whether the store may know children of this run. Looking for them costs more than most runs do altogether. */
  private boolean mayHaveChildren;

  /** When each variable was assigned first, see {@link #order}. */
  private Map<String, Long> firstAssigned;

  /** Variables assigned since the last {@link #write}, with the place of their last assignment. */
  private Map<String, Place> dirtyVariables = Map.of();

  /** Branches changed since then. */
  private Map<BranchPath, BranchHead> dirtyBranches = Map.of();

  private long bytes;

  /** A position of a branch. */
  private record Place(BranchPath branch, long position) {}

  /** A new run. */
  OpenRun(RunInfo info) {
    this.info = info;
    main = BranchHead.EMPTY;
    branches = Map.of();
    status = RunStatus.RUNNING;
    headChanged = true;
    firstAssigned = Map.of();
  }

  /** A run as it is stored. */
  OpenRun(RunInfo info, RunHead head, Map<BranchPath, BranchHead> branches, Map<String, Long> firstAssigned) {
    this.info = info;
    this.firstAssigned = firstAssigned.isEmpty() ? Map.of() : new HashMap<>(firstAssigned);
    main = head.main();
    this.branches = branches.isEmpty() ? Map.of() : new TreeMap<>(branches);
    status = head.status();
    endedMs = head.endedMs();
    release = head.release();
    checkpoints = head.checkpoints();
    revision = head.revision();
    wakeMs = head.wakeMs();
    indexedMs = wakeMs;
    asks = head.asks();
    activities = head.activities();
    turns = head.turns();
    mayHaveChildren = checkpoints > 0;
  }

  boolean ended() {
    return status.ended();
  }

  BranchHead branch(BranchPath branch) {
    return branch.equals(BranchPath.MAIN) ? main : branches.getOrDefault(branch, BranchHead.EMPTY);
  }

  /** Whether the branch is there: the main one always is, others since they were forked. */
  boolean knows(BranchPath branch) {
    return branch.equals(BranchPath.MAIN) || branches.containsKey(branch);
  }

  void branch(BranchPath branch, BranchHead head) {
    if (branch.equals(BranchPath.MAIN)) {
      main = head;
    } else {
      if (branches.isEmpty()) {
        branches = new TreeMap<>();
      }
      if (dirtyBranches.isEmpty()) {
        dirtyBranches = new TreeMap<>();
      }
      branches.put(branch, head);
      dirtyBranches.put(branch, head);
    }
  }

  /** How often something was applied to the run. */
  long revision() {
    return revision;
  }

  /** Something is applied to the run. */
  void touched() {
    revision++;
    headChanges();
  }

  /** A step is applied to the run: its journal tells what that changes of the head, see {@link Stored#after}. */
  void stepped() {
    if (headChanged && beforeSteps == null) {
      beforeSteps = head();
    }
    revision++;
  }

  /** The head changes otherwise than by steps. */
  private void headChanges() {
    headChanged = true;
    beforeSteps = null;
  }

  boolean asleep() {
    return wakeMs != RunHead.AWAKE;
  }

  /** When a run that sleeps is to be woken. */
  long wakeMs() {
    return wakeMs;
  }

  void rest(long untilMs, List<RunActivity> waitsFor) {
    wakeMs = untilMs;
    activities = waitsFor;
    headChanges();
  }

  void wake() {
    wakeMs = RunHead.AWAKE;
    activities = List.of();
  }

  /** The numbers of its {@link KeptTurns}. */
  List<Long> turns() {
    return turns;
  }

  /** Has others, by a command that changes its head anyway. */
  void turns(List<Long> changed) {
    turns = changed;
  }

  /** About how much memory it took when {@link #growth} was asked for last. */
  long bytes() {
    return bytes;
  }

  /** How much more memory it takes by now. */
  long growth() {
    long before = bytes;
    bytes =
        BASE_BYTES
            + info.retainedInputBytes()
            + HEADER_BYTES * info.origin().headers().size()
            + BRANCH_BYTES * branches.size()
            + VARIABLE_BYTES * firstAssigned.size();
    return bytes - before;
  }

  boolean mayHaveChildren() {
    return mayHaveChildren;
  }

  void childStarted() {
    mayHaveChildren = true;
  }

  long checkpoints() {
    return checkpoints;
  }

  void advanced(int positions) {
    checkpoints += positions;
  }

  /** A variable was assigned, unless its value was refused. */
  void assigned(Outcome.Assigned outcome, BranchPath branch, long position) {
    if (!(outcome.result() instanceof Result.Value)) {
      return;
    }
    Place place = new Place(branch, position);
    if (firstAssigned.isEmpty()) {
      firstAssigned = new HashMap<>();
    }
    if (dirtyVariables.isEmpty()) {
      dirtyVariables = new LinkedHashMap<>();
    }
    firstAssigned.putIfAbsent(outcome.variable(), order(place));
    dirtyVariables.put(outcome.variable(), place);
  }

  /** Branches were forked: the first outcome of each continues what its forker knows. */
  void forked(Outcome.Forked outcome, BranchPath branch, long position, Author author) {
    for (int child = 0; child < outcome.children(); child++) {
      branch(branch.child(position, child), new BranchHead(1, author, null, BranchHead.NO_TIMER));
    }
  }

  /** Ends the run. Returns its last head, which is written at once: the same batch may ask for it. */
  RunHead end(RunStatus how, long atMs, String by) {
    status = how;
    endedMs = atMs;
    release = by;
    headChanged = false;
    beforeSteps = null;
    return head();
  }

  RunHead head() {
    return new RunHead(status, endedMs, checkpoints, main, revision, wakeMs, asks, activities, release, turns);
  }

  /** Orders places by the positions of the main branch at which, or below which, they are. */
  private static long order(Place place) {
    return place.branch().path().isEmpty() ? place.position() : place.branch().path().getFirst().position();
  }

  RunHead.Asks asks() {
    return asks;
  }

  void asks(RunHead.Asks changed) {
    asks = changed;
  }

  /** The index of runs that are awake has it no more, nor has that of those that sleep. */
  void leaveIndex(KeyLayout keys, StateStore.Batch batch) {
    if (indexedMs != NOWHERE) {
      batch.delete(indexKey(keys, indexedMs));
      indexedMs = NOWHERE;
    }
  }

  private byte[] indexKey(KeyLayout keys, long ms) {
    return ms == RunHead.AWAKE ? keys.open(info.slot(), info.run()) : keys.asleep(info.slot(), ms, info.run());
  }

  /** Writes what has changed since this was called last. */
  void write(KeyLayout keys, StateStore.Batch batch) {
    if (!ended() && indexedMs != wakeMs) {
      leaveIndex(keys, batch);
      batch.put(indexKey(keys, wakeMs), new byte[0]);
      indexedMs = wakeMs;
    }
    // Steps at the end of a batch are not in the head: what the store has may not depend on how the log was cut into batches.
    RunHead changed = beforeSteps != null ? beforeSteps : headChanged ? head() : null;
    if (changed != null) {
      batch.put(keys.head(info.slot(), info.run()), Stored.head(changed));
    }
    dirtyVariables.forEach(
        (name, last) ->
            batch.put(
                keys.variable(info.slot(), info.run(), name),
                Stored.variable(last.branch(), firstAssigned.getOrDefault(name, 0L), last.position())));
    dirtyBranches.forEach(
        (branch, head) -> batch.put(keys.branch(info.slot(), info.run(), branch), Stored.branchHead(branch, head)));
    headChanged = false;
    beforeSteps = null;
    dirtyVariables = Map.of();
    dirtyBranches = Map.of();
  }
}
