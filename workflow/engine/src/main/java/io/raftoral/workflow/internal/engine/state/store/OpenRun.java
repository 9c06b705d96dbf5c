package io.raftoral.workflow.internal.engine.state.store;

import io.raftoral.storage.StateStore;
import io.raftoral.workflow.RunActivity;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.internal.engine.state.codec.KeyLayout;
import io.raftoral.workflow.internal.engine.state.codec.RecordCodec;
import io.raftoral.workflow.internal.engine.state.codec.StepCodec;
import io.raftoral.workflow.internal.engine.state.model.BranchPath;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.engine.state.model.Outcome.Author;
import io.raftoral.workflow.internal.engine.state.model.RunHead;
import io.raftoral.workflow.internal.engine.state.model.RunHead.BranchHead;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.wire.Result;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The applier's cached, mutable state of an open run. All of it can be reloaded from the store.
 *
 * <p>A <em>step</em> here is a checkpoint that only appends to the main journal, such as an
 * assignment or an effect's result. Unlike other changes, it does not rewrite the stored {@link
 * RunHead}.
 */
public final class OpenRun implements StepCodec.RunCounters {
  private static final long NOT_INDEXED = -2;
  private static final long BASE_BYTES = 576;
  private static final long BRANCH_BYTES = 160;
  private static final long HEADER_BYTES = 256;
  private static final long VARIABLE_BYTES = 128;

  /**
   * Lacks a large input once the run is stored. Replaced when a queued run is dispatched and gets
   * its deadline.
   */
  public RunInfo info;

  /**
   * Whether {@link StateWriter} has listed the run to be written. The next flag does the same for
   * reporting its revision.
   */
  boolean isDirty;

  boolean isRevised;

  private BranchHead main;

  /**
   * All branches but the main one. Most runs have none, so this and the maps below are allocated
   * lazily.
   */
  private Map<BranchPath, BranchHead> branches;

  private RunStatus status;
  private long endedMs;
  private String release = "";
  private long checkpoints;
  private long revision;
  private long wakeMs = RunHead.AWAKE;

  /**
   * The wake time under which the run is currently indexed in the store, or {@link #NOT_INDEXED} if
   * it is not indexed.
   */
  private long indexedWakeMs = NOT_INDEXED;

  private RunHead.Requests requests = RunHead.Requests.NONE;

  /** What the run is waiting for while it sleeps. */
  private List<RunActivity> activities = List.of();

  private List<Long> parkedWaiters = List.of();

  private boolean needsLookup;

  /** Whether something other than a step has changed the head, so that it must be written. */
  private boolean headChanged;

  /**
   * The head just before the steps that follow its last change in this batch, or null if there are
   * no such steps.
   */
  private @Nullable RunHead headBeforeSteps;

  /**
   * False if the run certainly has no children. This avoids a scan that costs more than a typical
   * run does in total.
   */
  private boolean mayHaveChildren;

  /** When each variable was assigned first, see {@link #order}. */
  private Map<String, Long> firstAssigned;

  /**
   * Variables assigned since the last {@link #write}, with the location of their last assignment.
   */
  private Map<String, Location> dirtyVariables = Map.of();

  /** Branches changed since the last {@link #write}. */
  private Map<BranchPath, BranchHead> dirtyBranches = Map.of();

  private long estimatedBytes;

  /** A position in a branch's journal. */
  private record Location(BranchPath branch, long position) {}

  /** Creates the state of a new run. */
  OpenRun(RunInfo info) {
    this.info = info;
    main = BranchHead.EMPTY;
    branches = Map.of();
    status = RunStatus.RUNNING;
    headChanged = true;
    firstAssigned = Map.of();
  }

  /** Restores the state of a stored run. */
  OpenRun(
      RunInfo info,
      RunHead head,
      Map<BranchPath, BranchHead> branches,
      Map<String, Long> firstAssigned) {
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
    indexedWakeMs = wakeMs;
    requests = head.requests();
    activities = head.activities();
    parkedWaiters = head.parkedWaiters();
    needsLookup = head.needsLookup();
    mayHaveChildren = checkpoints > 0;
  }

  public boolean isEnded() {
    return status.ended();
  }

  public BranchHead branch(BranchPath branch) {
    return branch.equals(BranchPath.MAIN) ? main : branches.getOrDefault(branch, BranchHead.EMPTY);
  }

  /** Whether the branch exists. The main branch always does; others exist once they are forked. */
  public boolean hasBranch(BranchPath branch) {
    return branch.equals(BranchPath.MAIN) || branches.containsKey(branch);
  }

  public void setBranch(BranchPath branch, BranchHead head) {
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

  /** The number of changes that have been applied to the run. */
  @Override
  public long revision() {
    return revision;
  }

  /** Records a change other than a step. */
  void recordChange() {
    revision++;
    markHeadChanged();
  }

  /**
   * Records a step. The head is not rewritten: readers derive the change from the journal, see
   * {@link RecordCodec#advanceHead}.
   */
  void recordStep() {
    if (headChanged && headBeforeSteps == null) {
      headBeforeSteps = head();
    }
    revision++;
  }

  /** Marks the head as changed by something other than a step. */
  private void markHeadChanged() {
    headChanged = true;
    headBeforeSteps = null;
  }

  public boolean isAsleep() {
    return wakeMs != RunHead.AWAKE;
  }

  void sleep(long untilMs, List<RunActivity> waitsFor) {
    wakeMs = untilMs;
    activities = waitsFor;
    markHeadChanged();
  }

  void wake() {
    wakeMs = RunHead.AWAKE;
    activities = List.of();
  }

  /** The numbers of the run's {@code ParkedWaiters} entries. */
  public List<Long> parkedWaiters() {
    return parkedWaiters;
  }

  /**
   * Replaces the numbers of the run's parked waiters. Does not mark the head as changed; the
   * calling command must do so.
   */
  public void parkedWaiters(List<Long> changed) {
    parkedWaiters = changed;
  }

  /** The estimated memory use as of the last call of {@link #updateSizeEstimate}. */
  long estimatedBytes() {
    return estimatedBytes;
  }

  /** The length of all header names and values. */
  public long headerChars() {
    Map<String, String> headers = info.origin().headers();
    long chars = 0;
    if (!headers.isEmpty()) {
      for (Map.Entry<String, String> header : headers.entrySet()) {
        chars += (long) header.getKey().length() + header.getValue().length();
      }
    }
    return chars;
  }

  /** Re-estimates the memory use and returns the increase in bytes. */
  long updateSizeEstimate() {
    long before = estimatedBytes;
    estimatedBytes =
        BASE_BYTES
            + info.retainedInputBytes()
            + HEADER_BYTES * info.origin().headers().size()
            + headerChars()
            + BRANCH_BYTES * branches.size()
            + VARIABLE_BYTES * firstAssigned.size();
    return estimatedBytes - before;
  }

  /** Sets {@link RunHead#needsLookup}, and returns whether that changed the head. */
  boolean requireLookup() {
    if (needsLookup) {
      return false;
    }
    needsLookup = true;
    markHeadChanged();
    return true;
  }

  boolean hasForkedBranches() {
    return !branches.isEmpty();
  }

  List<String> sortedVariables() {
    return firstAssigned.isEmpty() ? List.of() : firstAssigned.keySet().stream().sorted().toList();
  }

  public boolean mayHaveChildren() {
    return mayHaveChildren;
  }

  public void recordChildStart() {
    mayHaveChildren = true;
  }

  @Override
  public long checkpoints() {
    return checkpoints;
  }

  public void addCheckpoints(int positions) {
    checkpoints += positions;
  }

  /** Records a variable assignment, unless its value was rejected. */
  public void recordAssignment(Outcome.Assigned outcome, BranchPath branch, long position) {
    if (!(outcome.result() instanceof Result.Value)) {
      return;
    }
    Location location = new Location(branch, position);
    if (firstAssigned.isEmpty()) {
      firstAssigned = new HashMap<>();
    }
    if (dirtyVariables.isEmpty()) {
      dirtyVariables = new LinkedHashMap<>();
    }
    firstAssigned.putIfAbsent(outcome.variable(), order(location));
    dirtyVariables.put(outcome.variable(), location);
  }

  /**
   * Records forked branches. The author of the fork becomes each new branch's last author, so that
   * the applier accepts the branch's first outcome from it.
   */
  public void recordFork(Outcome.Forked outcome, BranchPath branch, long position, Author author) {
    if (info.cooperative()) {
      // Its branches write to the main journal, and have no heads.
      return;
    }
    for (int child = 0; child < outcome.children(); child++) {
      setBranch(
          branch.child(position, child), new BranchHead(1, author, null, BranchHead.NO_TIMER));
    }
  }

  /**
   * Finishes the run and returns its final head. The caller puts it immediately, because the same
   * batch may read it.
   */
  RunHead end(RunStatus finalStatus, long atMs, String serviceRelease) {
    status = finalStatus;
    endedMs = atMs;
    release = serviceRelease;
    headChanged = false;
    headBeforeSteps = null;
    return head();
  }

  public RunHead head() {
    return new RunHead(
        status,
        endedMs,
        checkpoints,
        main,
        revision,
        wakeMs,
        requests,
        activities,
        release,
        parkedWaiters,
        needsLookup);
  }

  /**
   * Returns the sort key of a location: its position in the main branch, or that of the fork it
   * descends from.
   */
  private static long order(Location location) {
    return location.branch().path().isEmpty()
        ? location.position()
        : location.branch().path().getFirst().position();
  }

  /** Returns the run's signal counts and cancellation state. */
  public RunHead.Requests asks() {
    return requests;
  }

  public void asks(RunHead.Requests changed) {
    requests = changed;
  }

  /** Removes the run from the index of awake runs or of sleeping runs, whichever contains it. */
  void removeFromIndex(KeyLayout keys, StateStore.Batch batch) {
    if (indexedWakeMs != NOT_INDEXED) {
      batch.delete(indexKey(keys, indexedWakeMs));
      indexedWakeMs = NOT_INDEXED;
    }
  }

  private byte[] indexKey(KeyLayout keys, long ms) {
    return ms == RunHead.AWAKE
        ? keys.open(info.slot(), info.run())
        : keys.asleep(info.slot(), ms, info.run());
  }

  /** Adds the changes since the previous call to the batch. */
  void write(KeyLayout keys, StateStore.Batch batch) {
    if (!isEnded() && indexedWakeMs != wakeMs) {
      removeFromIndex(keys, batch);
      batch.put(indexKey(keys, wakeMs), new byte[0]);
      indexedWakeMs = wakeMs;
    }
    // Leave trailing steps out of the stored head: the store's contents must not depend on batch
    // boundaries.
    RunHead changed = headBeforeSteps != null ? headBeforeSteps : headChanged ? head() : null;
    if (changed != null) {
      batch.put(keys.head(info.slot(), info.run()), RecordCodec.head(changed));
    }
    dirtyVariables.forEach((name, last) ->
        batch.put(
            keys.variable(info.slot(), info.run(), name),
            RecordCodec.encodeVariable(
                last.branch(), firstAssigned.getOrDefault(name, 0L), last.position())));
    dirtyBranches.forEach((branch, head) ->
        batch.put(
            keys.branch(info.slot(), info.run(), branch),
            RecordCodec.encodeBranchHead(branch, head)));
    headChanged = false;
    headBeforeSteps = null;
    dirtyVariables = Map.of();
    dirtyBranches = Map.of();
  }
}
