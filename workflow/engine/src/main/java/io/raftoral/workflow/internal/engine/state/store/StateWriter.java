package io.raftoral.workflow.internal.engine.state.store;

import io.raftoral.proto.v1.WorkflowProto.FinishedRun;
import io.raftoral.proto.v1.WorkflowProto.RecoveryState;
import io.raftoral.storage.StateStore;
import io.raftoral.workflow.RunActivity;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.internal.base.RecordedRule;
import io.raftoral.workflow.internal.engine.state.codec.KeyLayout;
import io.raftoral.workflow.internal.engine.state.codec.RecordCodec;
import io.raftoral.workflow.internal.engine.state.model.Applied;
import io.raftoral.workflow.internal.engine.state.model.BranchPath;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.engine.state.model.ExecutionRules;
import io.raftoral.workflow.internal.engine.state.model.GroupMetadata;
import io.raftoral.workflow.internal.engine.state.model.OldLogRule;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.engine.state.model.OwnerTable;
import io.raftoral.workflow.internal.engine.state.model.RunHead;
import io.raftoral.workflow.internal.engine.state.model.RunHead.BranchHead;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.engine.state.model.TypeTrait;
import io.raftoral.workflow.internal.engine.state.store.WriteBuffer.Write;
import io.raftoral.workflow.internal.support.RestartWarnings;
import io.raftoral.workflow.internal.wire.Result;
import io.raftoral.workflow.internal.wire.TypeVersion;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The applier's mutable view of the state: the store, overlaid with the changes of the current
 * batch. Every node splits the log into batches differently, so reads must see both. This class
 * also starts, wakes and finishes runs.
 *
 * <p>Fields that change with every step of a run accumulate in its {@link OpenRun} and are written
 * once per batch. Everything else that the applier reads back goes through {@link #put} and {@link
 * #delete}, which reads see immediately. Data that only other threads read, such as journals and
 * indexes, goes directly into the {@link #batch}.
 *
 * <p>Only recently used open runs are cached. A million sleeping runs therefore take no memory, and
 * are not read at startup. This class and all that write through it are confined to the thread that
 * holds the {@code Applier}.
 */
public final class StateWriter extends StateReader {
  /** The approximate memory limit for cached open runs between batches. */
  private static final long MAX_CACHED_BYTES = 32 << 20;

  /** A batch is full when it has changed this many keys, runs and pages. */
  private static final int MAX_BATCH_CHANGES = 1_024;

  /**
   * A batch is also full at this many value bytes. A small command can write large values: a
   * scheduled run copies its schedule's input.
   */
  private static final long MAX_BATCH_BYTES = 1 << 20;

  public final StateStore.Batch batch;

  public final ExpiryIndex expiry;

  public final ExporterTable exporters;
  public final WarningTable warnings = new WarningTable(this);
  public final DeferredWork deferred = new DeferredWork(this);
  public final EarlierRequests earlierRequests = new EarlierRequests(this);

  private final IdFilter ids;

  /**
   * The batch's puts and deletes. Each key is written once, at the end, because some keys change
   * with every command.
   */
  private final WriteBuffer written = new WriteBuffer();

  /** The batch's changes to records that are stored on shared pages. */
  private final RecordPageCache pages;

  /** Buffers with records that have not been put on their pages yet. */
  private final List<RecordBuffer> unflushed = new ArrayList<>();

  /**
   * The ranges that the batch has deleted, from start key to end key. Different ranges do not
   * overlap, and {@link #written} takes precedence over them.
   */
  private final NavigableMap<byte[], byte[]> deletedRanges = new TreeMap<>(Arrays::compareUnsigned);

  /** A run with more keys is deleted with a range tombstone. */
  private static final int MAX_POINT_DELETES = 128;

  /**
   * A run with more bytes is also deleted with a range tombstone, because listing its keys also
   * reads their values from disk.
   */
  private static final int MAX_POINT_DELETE_BYTES = 64 << 10;

  /**
   * Open runs by number, least recently used first. A changed run is not evicted before the batch
   * is written.
   */
  private final Map<Long, OpenRun> cachedRuns = new LinkedHashMap<>(16, 0.75f, true);

  private long cachedBytes;
  private long maxCachedBytes = MAX_CACHED_BYTES;

  /** Runs that the batch has changed, by number. */
  private final Map<Long, OpenRun> changedRuns = new LinkedHashMap<>();

  /** The runs that have changed since the last call of {@link #takeRevised}. */
  private List<OpenRun> revised = new ArrayList<>();

  /** Scheduled runs that the current command has finished. */
  private List<RunInfo> endedScheduledRuns = new ArrayList<>();

  /** Runs started through a queue that the current command has finished. */
  private List<EndedQueuedRun> endedQueuedRuns = new ArrayList<>();

  /**
   * The numbers of the {@code ParkedWaiters} entries of runs that the current command has finished
   * or cancelled.
   */
  public final Deque<Long> abandonedWaiters = new ArrayDeque<>();

  /**
   * A finished run that was started through a queue.
   *
   * @param wasQueued whether it was still waiting in the queue
   * @param continuedAsNew whether it continued as a new run
   */
  public record EndedQueuedRun(RunInfo run, boolean wasQueued, boolean continuedAsNew) {}

  /** The events that the batch has produced so far, in log order. */
  public List<Applied> events = new ArrayList<>();

  /** The Raft term of the entry being applied. */
  public long entryTerm;

  public GroupMetadata meta = GroupMetadata.EMPTY;

  public OwnerTable owners = OwnerTable.NONE;
  public RecoveryState recovery = RecoveryState.getDefaultInstance();

  /** The types for which every member that has them selects the cooperative scheduler. */
  public Set<TypeVersion> cooperativeTypes = Set.of();

  /** The oldest edition that the members declare for each type, unless that is 1. */
  public Map<TypeVersion, Integer> editions = Map.of();

  /** The formats that tests give to the runs of some types, through {@code OldRules}. */
  public Map<TypeVersion, Integer> oldFormats = Map.of();

  public StateWriter(KeyLayout keys, StateStore store, IdFilter ids) {
    super(keys, store, ids);
    this.ids = ids;
    batch = store.newBatch();
    pages = new RecordPageCache(store);
    expiry = new ExpiryIndex(this, keys.expiryKeys());
    exporters = new ExporterTable(this);
  }

  /** Lets tests overflow the cache of open runs with little data. */
  public void setMaxCachedBytes(long bytes) {
    maxCachedBytes = bytes;
  }

  /** Reloads the in-memory state from the store and clears the caches. */
  public void load() {
    byte[] stored = store.get(keys.meta());
    meta = stored == null ? GroupMetadata.EMPTY : RecordCodec.meta(stored);
    owners = owners();
    recovery = recovery();
    if (meta.nextRun() == GroupMetadata.EMPTY.nextRun()) {
      ids.markStoreEmpty();
    }
    written.clearCache();
    unflushed.clear();
    pages.clear();
    cachedRuns.clear();
    cachedBytes = 0;
    expiry.load();
    exporters.load();
    deferred.load();
  }

  @Override
  public byte @Nullable [] get(byte[] key) {
    if (KeyLayout.isPaged(key)) {
      return pages.get(key);
    }
    Write last = written.getOrCached(key);
    return last != null ? last.value() : isDeleted(key) ? null : super.get(key);
  }

  /** Skips nothing, because the store does not know the pending batch. */
  @Override
  int slotAfter(int slot) {
    return slot + 1;
  }

  private boolean isDeleted(byte[] key) {
    Map.Entry<byte[], byte[]> range = deletedRanges.floorEntry(key);
    return range != null && Arrays.compareUnsigned(key, range.getValue()) < 0;
  }

  /** Visits a range in key order, including the batch's changes. The visitor must not write. */
  @Override
  public void scan(KeyLayout.Range range, StateStore.Visitor visitor) {
    if (KeyLayout.isPaged(range.from())) {
      flushRecords();
      pages.scan(range, visitor);
      return;
    }
    Iterator<Map.Entry<byte[], Write>> writes = written.inRange(range).entrySet().iterator();
    MergingVisitor merged = new MergingVisitor(writes, visitor);
    super.scan(
        range,
        (key, value) ->
            merged.visit(key, written.get(key) != null || isDeleted(key) ? null : value));
    merged.visitWritesBefore(range.to());
  }

  /** Returns the first {@code limit} records of a range. The limit must be positive. */
  public NavigableMap<byte[], byte[]> firstInRange(KeyLayout.Range range, int limit) {
    NavigableMap<byte[], byte[]> first = new TreeMap<>(Arrays::compareUnsigned);
    scan(
        range,
        (key, value) -> {
          first.put(key, value);
          return first.size() < limit;
        });
    return first;
  }

  /**
   * Calls {@link #requireLookup} for a record that its run's {@linkplain ExpiryIndex manifest}
   * would not list. This runs on every put, so that no kind of record can outlive its run.
   */
  private void noteAuxiliaryRecord(byte[] key) {
    if (expiry.isTimeOrdered() && KeyLayout.isAuxiliaryRunRecord(key)) {
      requireLookup(KeyLayout.slotOf(key), KeyLayout.runNumber(key));
    }
  }

  /**
   * Called before a new run takes over a workflow ID. Ensures that the expiry of the previous run
   * does not delete the ID's record.
   */
  private void noteIdReused(int slot, String workflowId) {
    long replaced = expiry.isTimeOrdered() ? newestRun(workflowId) : RunInfo.Origin.NO_RUN;
    if (replaced != RunInfo.Origin.NO_RUN) {
      requireLookup(slot, replaced);
    }
  }

  /** Ensures that a run is read when it expires, instead of being deleted by its manifest. */
  void requireLookup(int slot, long number) {
    OpenRun run = openRun(slot, number);
    if (run == null) {
      expiry.dropManifest(slot, number);
    } else if (run.requireLookup()) {
      markDirty(run);
    }
  }

  public void put(byte[] key, byte[] value) {
    noteAuxiliaryRecord(key);
    if (KeyLayout.isPaged(key)) {
      pages.set(key, value);
    } else {
      written.put(key, new Write(value, false));
    }
  }

  /**
   * Puts a key that does not exist. If the same batch deletes it again, nothing is written. The
   * exception is a key that the batch had already deleted, which happens because a recreated queue
   * reuses its predecessor's keys.
   */
  public void putNew(byte[] key, byte[] value) {
    noteAuxiliaryRecord(key);
    if (KeyLayout.isPaged(key) || written.put(key, new Write(value, true)) != null) {
      put(key, value);
    }
  }

  /**
   * Declares that the {@code RecordPage} of this key is new or was deleted entirely, which saves
   * reading it from the store.
   */
  public void markPageEmpty(byte[] key) {
    pages.markPageEmpty(key);
  }

  /** A buffer that keeps records as objects and defers their serialization. */
  public interface RecordBuffer {
    /** Serializes the buffered records onto their pages. */
    void flush(StateWriter writer);
  }

  /** Registers a buffer to be flushed once, before pages are next scanned or written. */
  public void registerUnflushed(RecordBuffer records) {
    unflushed.add(records);
  }

  /** Puts all buffered records on their pages. */
  public void flushRecords() {
    unflushed.forEach(records -> records.flush(this));
    unflushed.clear();
  }

  /**
   * Caches the value just put, because a later batch is likely to read it. Must not be used for
   * paged keys, or for a run's keys, which are deleted by range.
   */
  public void retainInCache(byte[] key) {
    written.retainInCache(key);
  }

  public void delete(byte[] key) {
    if (KeyLayout.isPaged(key)) {
      pages.set(key, null);
      return;
    }
    Write last = written.get(key);
    if (last != null && last.isNew()) {
      written.remove(key);
    } else {
      written.put(key, new Write(null, false));
    }
  }

  /**
   * Deletes the keys of a run. A few are deleted one by one: every range tombstone makes RocksDB
   * sort all others in its write buffer again at the next read, which is quadratic under a steady
   * load of deletions.
   *
   * @param hasPendingWrites whether the open batch may hold keys of the range that a scan does not
   *     see
   */
  void deleteRange(KeyLayout.Range range, boolean hasPendingWrites) {
    List<byte[]> rangeKeys = hasPendingWrites ? null : keysIfSmall(range);
    if (rangeKeys != null) {
      rangeKeys.forEach(this::delete);
      return;
    }
    written.removeAll(range);
    deletedRanges.put(range.from(), range.to());
    batch.deleteRange(range.from(), range.to());
  }

  /** Returns the keys of a range, or null if it is too large to delete key by key. */
  private @Nullable List<byte[]> keysIfSmall(KeyLayout.Range range) {
    List<byte[]> found = new ArrayList<>();
    long[] bytes = {0};
    BooleanSupplier isSmall =
        () -> found.size() <= MAX_POINT_DELETES && bytes[0] <= MAX_POINT_DELETE_BYTES;
    scan(
        range,
        (key, value) -> {
          found.add(key);
          bytes[0] += value.length;
          return isSmall.getAsBoolean();
        });
    return isSmall.getAsBoolean() ? found : null;
  }

  /** Whether the batch should be written now, to bound its memory use and write latency. */
  public boolean isBatchFull() {
    return written.size() + changedRuns.size() + pages.changedCount() >= MAX_BATCH_CHANGES
        || written.bytes() >= MAX_BATCH_BYTES
        || cachedBytes > maxCachedBytes;
  }

  /** Writes the batch. */
  public void write() {
    flushRecords();
    written.forEach((key, last) -> {
      byte[] value = last.value();
      if (value == null) {
        batch.delete(key);
      } else {
        batch.put(key, value);
      }
    });
    pages.write(batch);
    for (OpenRun run : changedRuns.values()) {
      run.write(keys, batch);
      run.isDirty = false;
      if (!run.isEnded()) {
        run.info = run.info.withoutLargeInput();
        cachedBytes += run.updateSizeEstimate();
      }
    }
    batch.put(keys.meta(), RecordCodec.meta(meta));
    store.write(batch);
    ids.loadPendingSlots(keys, store);
    changedRuns.clear();
    written.clear();
    deletedRanges.clear();
    while (cachedBytes > maxCachedBytes && cachedRuns.size() > 1) {
      uncache(cachedRuns.values().iterator().next());
    }
  }

  @Override
  public long clockMs() {
    return meta.clockMs();
  }

  /**
   * Returns the deadline {@code delayMs + timeoutMs} from now on the group's clock, or no deadline
   * on overflow.
   */
  public long deadlineMs(long timeoutMs, long delayMs) {
    long beginsMs = clockMs() + delayMs;
    return timeoutMs > RunInfo.Origin.NO_DEADLINE - beginsMs
        ? RunInfo.Origin.NO_DEADLINE
        : beginsMs + timeoutMs;
  }

  /**
   * Raises the group's format. Runs that start from now on use the new format.
   *
   * @param clusterId the cluster ID to adopt if the cluster has none yet
   */
  public void raiseFormat(int format, String clusterId) {
    boolean hasHadRuns = meta.nextRun() != GroupMetadata.EMPTY.nextRun();
    if (hasHadRuns && !OldLogRule.UNINDEXED_TIMERS.isIn(meta.format())) {
      for (int slot = 0; slot < KeyLayout.SLOTS; slot++) {
        KeyLayout.Range timers = keys.timers(slot);
        boolean[] any = {false};
        scan(
            timers,
            (key, value) -> {
              any[0] = true;
              return false;
            });
        // Skip empty ranges: a range tombstone slows every later read until compaction removes it.
        if (any[0]) {
          deleteRange(timers, true);
        }
      }
    }
    if (!expiry.isTimeOrdered() && OldLogRule.EXPIRY_INDEX.isIn(format) && meta.endedRuns() > 0) {
      expiry.setMigrationCursor(0, 0);
    }
    meta = meta.withFormat(format, clusterId);
  }

  /**
   * Updates the timer index for an outcome, and returns the deadline of the timer that it sets, if
   * any.
   *
   * <p>The index is maintained only in the first format, to match release 0.1.0. It is never read,
   * and it retains the timers of runs that were terminated while waiting.
   */
  public long updateTimer(
      RunInfo info, BranchPath branch, BranchHead before, long position, Outcome outcome) {
    boolean indexed = !OldLogRule.UNINDEXED_TIMERS.isIn(meta.format());
    if (indexed && before.timerDeadlineMs() != BranchHead.NO_TIMER) {
      delete(
          keys.timer(info.slot(), before.timerDeadlineMs(), info.run(), branch, before.next() - 1));
    }
    if (!(outcome instanceof Outcome.TimerSet set)) {
      return BranchHead.NO_TIMER;
    }
    if (indexed) {
      put(keys.timer(info.slot(), set.deadlineMs(), info.run(), branch, position), new byte[0]);
    }
    return set.deadlineMs();
  }

  /** May lack a large input; see {@link #withInput}. */
  @Override
  public @Nullable RunInfo info(int slot, long run) {
    OpenRun cachedRun = cachedRuns.get(run);
    return cachedRun != null && cachedRun.info.slot() == slot
        ? cachedRun.info
        : super.info(slot, run);
  }

  /** Returns the run with its input. */
  public RunInfo withInput(RunInfo info) {
    return info.hasInput()
        ? info
        : RecordCodec.decodeInfo(info.run(), getRequired(keys.info(info.slot(), info.run())));
  }

  /**
   * Returns an open run, loading it into the cache, or null if it has finished or does not exist.
   */
  public @Nullable OpenRun openRun(int slot, long run) {
    OpenRun cachedRun = cachedRuns.get(run);
    if (cachedRun != null) {
      return cachedRun.info.slot() == slot ? cachedRun : null;
    }
    RunHead head = headOrNull(slot, run);
    if (head == null || head.status().ended()) {
      return null;
    }
    // Omit large inputs: a batch of small commands may load thousands of runs.
    RunInfo info =
        RecordCodec.decodeInfo(run, getRequired(keys.info(slot, run))).withoutLargeInput();
    if (head.checkpoints() == 0) {
      // The run has no variables or branches yet. Scanning for absent keys would cost more than the
      // rest of this
      // method, and this case is common because many runs wait in queues.
      return cache(new OpenRun(info, head, Map.of(), Map.of()));
    }
    Map<String, Long> firstAssigned = new HashMap<>();
    forEach(
        keys.variables(slot, run),
        (key, value) ->
            firstAssigned.put(KeyLayout.name(key), RecordCodec.decodeVariable(value).getFirst()));
    Map<BranchPath, BranchHead> branches = new TreeMap<>();
    forEach(
        keys.branches(slot, run),
        (key, value) -> branches.put(KeyLayout.branch(key), RecordCodec.decodeBranchHead(value)));
    return cache(new OpenRun(info, head, branches, firstAssigned));
  }

  public @Nullable OpenRun openRun(RunInfo info) {
    return openRun(info.slot(), info.run());
  }

  private OpenRun cache(OpenRun run) {
    cachedRuns.put(run.info.run(), run);
    cachedBytes += run.updateSizeEstimate();
    return run;
  }

  private void uncache(OpenRun run) {
    cachedRuns.remove(run.info.run());
    cachedBytes -= run.estimatedBytes();
  }

  /** Returns the rules of a run of this type that starts now. */
  public ExecutionRules rulesFor(String type, int version) {
    TypeVersion key = new TypeVersion(type, version);
    int format = runFormat(type, version);
    int edition = Math.min(editions.getOrDefault(key, 1), TypeTrait.newestEdition(format));
    return new ExecutionRules(
        OldLogRule.COOPERATIVE_RUNS.isIn(format) && cooperativeTypes.contains(key),
        OldLogRule.EDITIONS.isIn(format) ? edition : ExecutionRules.BEFORE_EDITIONS,
        RecordedRule.JOURNAL_FORMAT.isIn(format) ? format : 0);
  }

  private int runFormat(String type, int version) {
    return Math.min(
        meta.format(), oldFormats.getOrDefault(new TypeVersion(type, version), meta.format()));
  }

  /** Starts a run, which becomes the newest run of its workflow ID. */
  public OpenRun startRun(
      String workflowId, String type, int version, byte[] input, RunInfo.Origin origin) {
    OpenRun run = createRun(workflowId, type, version, input, origin);
    events.add(new Applied.Started(run.info, true, entryTerm));
    return run;
  }

  /** Creates a run without emitting its start event. */
  public OpenRun createRun(
      String workflowId, String type, int version, byte[] input, RunInfo.Origin origin) {
    return createRun(workflowId, type, version, input, origin, rulesFor(type, version), false);
  }

  /** Creates a run with the given rules, without emitting its start event. */
  public OpenRun createRun(
      String workflowId,
      String type,
      int version,
      byte[] input,
      RunInfo.Origin origin,
      ExecutionRules rules,
      boolean hasStartMessage) {
    int slot = KeyLayout.slot(workflowId);
    noteIdReused(slot, workflowId);
    int format = runFormat(type, version);
    RunInfo info =
        new RunInfo(
            meta.nextRun(),
            slot,
            workflowId,
            type,
            version,
            input,
            clockMs(),
            origin,
            format,
            owners.slot(workflowId, type, version),
            rules,
            hasStartMessage
                && rules.cooperative()
                && !rules.has(RecordedRule.EAGER_START_MESSAGES, format));
    meta = meta.withRunStarted();
    OpenRun run = cache(new OpenRun(info));
    markDirty(run);
    byte[] id = keys.id(workflowId);
    put(id, encodeIdRecord(info));
    ids.add(id, meta.openRuns() + meta.endedRuns());
    put(keys.info(slot, info.run()), RecordCodec.encodeInfo(info));
    if (origin.parent() != RunInfo.Origin.NO_RUN) {
      put(keys.child(origin.parentSlot(), origin.parent(), info), new byte[0]);
      OpenRun parent = cachedRuns.get(origin.parent());
      if (parent != null) {
        parent.recordChildStart();
      }
    }
    return run;
  }

  /**
   * Encodes the record of a workflow ID: its newest run and, from format 3, the first run of that
   * {@code continueAsNew} chain.
   */
  private byte[] encodeIdRecord(RunInfo newest) {
    if (!OldLogRule.RUN_CHAINS.isIn(meta.format())) {
      return ByteBuffer.allocate(Long.BYTES).putLong(newest.run()).array();
    }
    long first =
        newest.lineage().isContinuation() ? firstRunOfChain(newest.workflowId()) : newest.run();
    return ByteBuffer.allocate(2 * Long.BYTES).putLong(newest.run()).putLong(first).array();
  }

  private void markDirty(OpenRun run) {
    if (!run.isRevised) {
      run.isRevised = true;
      revised.add(run);
    }
    if (!run.isDirty) {
      run.isDirty = true;
      changedRuns.put(run.info.run(), run);
    }
  }

  /** Returns the runs that have changed since the previous call. */
  public List<OpenRun> takeRevised() {
    List<OpenRun> runs = revised;
    revised = new ArrayList<>();
    runs.forEach(run -> run.isRevised = false);
    return runs;
  }

  /**
   * Records a change to the run. The new revision invalidates decisions that were based on the old
   * one.
   */
  public void recordChange(OpenRun run) {
    run.recordChange();
    markDirty(run);
  }

  /** Records a change that the run must react to, and wakes it if it may start. */
  public void recordChangeAndWake(OpenRun run) {
    recordChange(run);
    if (run.isAsleep() && mayStart(run)) {
      wake(run);
    }
  }

  private void wake(OpenRun run) {
    boolean hasUnrecordedAttempt =
        run.head().activities().stream()
            .anyMatch(wait -> wait.kind().equals(RestartWarnings.UNRECORDED));
    run.wake();
    meta = meta.plusRuns(0, 0, -1);
    events.add(new Applied.Woken(run.info, run.head(), false, hasUnrecordedAttempt));
  }

  /** False while a run waits in a queue, or for the signals of its predecessor. */
  public boolean mayStart(OpenRun run) {
    return !isQueued(run) && !deferred.awaitsInbox(run.info);
  }

  /** Whether a run is waiting in a queue. It is then asleep, and only being dispatched wakes it. */
  public boolean isQueued(OpenRun run) {
    return run.isAsleep() && isQueued(run.info);
  }

  /** Wakes a queued run that has been granted its permit, and sets its deadline. */
  public void wakeDispatched(OpenRun run, long deadlineMs) {
    deferred.chargeRead(run.info.inputBytes());
    if (deadlineMs != run.info.origin().deadlineMs()) {
      run.info = run.info.withDeadlineMs(deadlineMs);
      byte[] record = RecordCodec.encodeInfo(withInput(run.info).withDeadlineMs(deadlineMs));
      deferred.charge(record.length);
      put(keys.info(run.info.slot(), run.info.run()), record);
    }
    recordChange(run);
    wake(run);
  }

  /** Records that a step was applied to a run, which must be awake. */
  public void recordStep(OpenRun run) {
    run.recordStep();
    markDirty(run);
  }

  /** Puts a run to sleep until {@code wakeMs}. */
  public void putToSleep(OpenRun run, long wakeMs, List<RunActivity> activities) {
    RunInfo info = run.info;
    if (!run.isAsleep()) {
      meta = meta.plusRuns(0, 0, 1);
    }
    run.sleep(wakeMs, activities);
    markDirty(run);
    events.add(new Applied.FellAsleep(info, wakeMs));
  }

  /**
   * Abandons the queue positions of the run's parked side effects. The run must already be marked
   * as changed.
   */
  public void abandonParkedWaiters(OpenRun run) {
    abandonedWaiters.addAll(run.parkedWaiters());
    run.parkedWaiters(List.of());
  }

  /**
   * Finishes a run, which must already be marked as changed. A sleeping run gets no wake event.
   *
   * @param release the release of the service whose code finished the run, or empty if workflow
   *     code did not finish it
   */
  public void endRun(OpenRun run, RunStatus status, Result result, String release) {
    RunInfo info = run.info;
    boolean wasQueued = isQueued(run);
    if (run.isAsleep()) {
      run.wake();
      meta = meta.plusRuns(0, 0, -1);
    }
    if (run.asks().pending() > 0 && status != RunStatus.CONTINUED_AS_NEW) {
      warnings.addPendingMessages(info, run.asks().pending());
    }
    if (run.asks().timedOut()) {
      warnings.remove(info, RunWarning.CLEANUP_OVERDUE);
    }
    if (run.mayHaveChildren() || info.lineage().inheritsChildren()) {
      warnings.revealPassed(info);
    }
    abandonParkedWaiters(run);
    WaitingStepTable.onRunEnded(this, run);
    RunHead head = run.end(status, clockMs(), release);
    put(keys.head(info.slot(), info.run()), RecordCodec.head(head));
    uncache(run);
    meta = meta.plusRuns(-1, 1, 0);
    run.removeFromIndex(keys, batch);
    expiry.add(run, head);
    RunInfo.Origin origin = info.origin();
    events.add(
        new Applied.Ended(
            info, status, result, entryTerm, Math.max(0, clockMs() - info.startedMs()), release));
    String schedule =
        OldLogRule.SCHEDULE_RERUNS.isIn(meta.format()) ? info.scheduleOfId() : origin.schedule();
    if (!schedule.isEmpty() && status != RunStatus.CONTINUED_AS_NEW) {
      endedScheduledRuns.add(info);
    }
    if (origin.queued() != null) {
      endedQueuedRuns.add(
          new EndedQueuedRun(info, wasQueued, status == RunStatus.CONTINUED_AS_NEW));
    }
    if (origin.parent() != RunInfo.Origin.NO_RUN) {
      delete(keys.child(origin.parentSlot(), origin.parent(), info));
      OpenRun parent = openParent(info);
      if (parent != null) {
        recordChangeAndWake(parent);
        events.add(new Applied.ChildEnded(parent.info, info.workflowId()));
      }
    }
  }

  /** Returns the scheduled runs that have finished since the previous call. */
  public List<RunInfo> takeEndedScheduledRuns() {
    List<RunInfo> runs = endedScheduledRuns;
    if (!runs.isEmpty()) {
      endedScheduledRuns = new ArrayList<>();
    }
    return runs;
  }

  /** Returns the runs started through a queue that have finished since the previous call. */
  public List<EndedQueuedRun> takeEndedQueuedRuns() {
    List<EndedQueuedRun> runs = endedQueuedRuns;
    if (!runs.isEmpty()) {
      endedQueuedRuns = new ArrayList<>();
    }
    return runs;
  }

  /**
   * Deletes finished runs whose retention period has passed. Skips runs that are already deleted,
   * not yet exported or finished too recently, and children whose parent is open and may still read
   * their result.
   *
   * @return the numbers of the deleted runs
   */
  public List<Long> deleteExpiredRuns(Command.RemoveFinished command) {
    List<Long> removed = new ArrayList<>();
    for (Command.RunRef ref : command.runs()) {
      RunHead head = headOrNull(ref.slot(), ref.run());
      if (head == null
          || !head.status().ended()
          || head.endedMs() >= command.endedBeforeMs()
          || exporters.isPending(head.endedMs(), ref.run())
          || deferred.needsRun(ref.run())) {
        continue;
      }
      RunInfo info =
          RecordCodec.decodeInfo(ref.run(), getRequired(keys.info(ref.slot(), ref.run())));
      boolean newest = isNewest(info);
      if (command.keepAwaited()
              && head.status() != RunStatus.CONTINUED_AS_NEW
              && hasOpenParent(info)
          || !newest && lineages().hasInheritedChildren(info)) {
        continue;
      }
      if (newest) {
        deleteId(info.workflowId());
        earlierRequests.clear(info.workflowId());
      }
      removed.add(ref.run());
      // If this batch changed the run, it may have pending writes that a scan does not see.
      boolean hasPendingWrites = changedRuns.remove(ref.run()) != null;
      expiry.remove(info, head);
      deleteRange(keys.runs(ref.slot(), ref.run(), ref.run() + 1), hasPendingWrites);
      meta = meta.plusRuns(0, -1, 0);
    }
    return removed;
  }

  /** Deletes a finished run without reading it. */
  void deleteByManifest(Command.RunRef ref, FinishedRun.Manifest manifest) {
    changedRuns.remove(ref.run());
    deleteId(manifest.getWorkflowId());
    delete(keys.info(ref.slot(), ref.run()));
    delete(keys.head(ref.slot(), ref.run()));
    // A record may span several positions, so some of these keys may not exist.
    for (long position = 1; position <= manifest.getPositions(); position++) {
      batch.delete(keys.journal(ref.slot(), ref.run(), BranchPath.MAIN, position));
    }
    for (String variable : manifest.getVariablesList()) {
      batch.delete(keys.variable(ref.slot(), ref.run(), variable));
    }
    meta = meta.plusRuns(0, -1, 0);
  }

  private void deleteId(String workflowId) {
    byte[] id = keys.id(workflowId);
    delete(id);
    ids.remove(id);
  }

  /** Whether the run is a child whose parent is open. */
  public boolean hasOpenParent(RunInfo info) {
    return openParent(info) != null;
  }

  /** Returns the open run that started or inherited a child, or null if there is none. */
  public @Nullable OpenRun openParent(RunInfo child) {
    RunInfo.Origin origin = child.origin();
    if (origin.parent() == RunInfo.Origin.NO_RUN) {
      return null;
    }
    OpenRun starter = openRun(origin.parentSlot(), origin.parent());
    RunInfo heir = starter == null ? lineages().currentParent(child) : null;
    return heir == null ? starter : openRun(heir);
  }
}
