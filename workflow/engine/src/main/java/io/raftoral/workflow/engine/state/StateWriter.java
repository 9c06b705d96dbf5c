package io.raftoral.workflow.engine.state;

import io.raftoral.storage.StateStore;
import io.raftoral.workflow.RunActivity;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.engine.state.Applier.Meta;
import io.raftoral.workflow.engine.state.RunHead.BranchHead;
import io.raftoral.workflow.engine.state.WrittenKeys.Written;
import io.raftoral.workflow.wire.Format;
import io.raftoral.workflow.wire.Result;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The state in the midst of a batch of entries: what the store holds, and on top of it what the batch has done so far. The
 * log is cut into batches differently on every node, so reads have to see both. Runs begin, wake and end here.
 *
 * <p>What changes with every step of a run is gathered in its {@link OpenRun} and written once, at the end of the batch.
 * Everything else that the applier reads again is written by {@link #put} and {@link #delete}, which reads see at once; and
 * what only others read, such as journals and indexes, goes right into the {@link #batch}.
 *
 * <p>The open runs that were used lately stay in memory, out of as many as the store holds: a million runs that sleep take
 * none, and opening a state does not look at them. Confined, with all that writes through it, to whoever has the {@link Applier}.
 */
final class StateWriter extends StateReader {
  /** About how much open runs may take in memory between batches, in bytes. */
  private static final long MAX_BYTES = 32 << 20;

  /** So many changed keys, runs and pages are much for one batch. */
  private static final int MUCH = 1_024;

  /** The same in bytes of values. A small command may write large ones: a schedule's run has the schedule's input. */
  private static final long MUCH_BYTES = 1 << 20;

  final StateStore.Batch batch;

  private final IdFilter ids;

  /** What the batch has put and deleted. Written at its end, once for each key: some change with each of many commands. */
  private final WrittenKeys written = new WrittenKeys();

  /** The same for records that share keys of the store. */
  private final OpenPages pages;

  /** Records that the pages have yet to get. */
  private final List<Unsettled> young = new ArrayList<>();

  /** Ranges that the batch has deleted: their ends by their beginnings. They do not overlap, and stay empty. */
  private final NavigableMap<byte[], byte[]> deleted = new TreeMap<>(Arrays::compareUnsigned);

  /** A run with more keys is deleted with a range tombstone. */
  private static final int MAX_POINT_DELETES = 128;

  /** Open runs by number, least recently used first. Those that the batch has changed are among them until it is written. */
  private final Map<Long, OpenRun> cached = new LinkedHashMap<>(16, 0.75f, true);

  private long cachedBytes;

  /** Runs that the batch has changed, by number. */
  private final Map<Long, OpenRun> changed = new LinkedHashMap<>();

  /** Those of them that were changed since somebody has {@linkplain #takeRevised asked}. */
  private List<OpenRun> revised = new ArrayList<>();

  /** Runs that the present command has ended, and that schedules have started. */
  private List<RunInfo> endedOfSchedules = new ArrayList<>();

  /** Runs that the present command has ended, and that were started into queues. */
  private List<EndOfQueued> endedOfQueues = new ArrayList<>();

  /** The {@link KeptTurns} of runs that the present command has ended or cancelled. */
  final Deque<Long> turnsGivenUp = new ArrayDeque<>();

  /**
   * A run has ended that was started into a queue.
   *
   * @param waited whether it still waited there
   * @param goesOn whether another one continues it
   */
  record EndOfQueued(RunInfo run, boolean waited, boolean goesOn) {}

  /** What follows from the batch so far, in the order of the log. */
  List<Applied> events = new ArrayList<>();

  /** Of the entry that is applied at present. */
  long entryTerm;

  Meta meta = Meta.EMPTY;

  /** Who acts for which workflows. */
  OwnerTable owners = OwnerTable.NONE;

  StateWriter(KeyLayout keys, StateStore store, IdFilter ids) {
    super(keys, store, ids);
    this.ids = ids;
    batch = store.newBatch();
    pages = new OpenPages(store);
  }

  /** Reads everything again that is kept in memory. */
  void load() {
    byte[] stored = store.get(keys.meta());
    meta = stored == null ? Meta.EMPTY : Stored.meta(stored);
    owners = owners();
    if (meta.nextRun() == Meta.EMPTY.nextRun()) {
      ids.empty();
    }
    written.forget();
    young.clear();
    pages.forget();
    cached.clear();
    cachedBytes = 0;
  }

  // ----------------------------------------------------------------------------------- reads and writes

  @Override
  byte @Nullable [] get(byte[] key) {
    if (KeyLayout.isPaged(key)) {
      return pages.get(key);
    }
    Written last = written.getOrKept(key);
    return last != null ? last.value() : isDeleted(key) ? null : super.get(key);
  }

  private boolean isDeleted(byte[] key) {
    Map.Entry<byte[], byte[]> range = deleted.floorEntry(key);
    return range != null && Arrays.compareUnsigned(key, range.getValue()) < 0;
  }

  /** What the batch has put comes last. The visitor may not write. */
  @Override
  void scan(KeyLayout.Range range, StateStore.Visitor visitor) {
    if (KeyLayout.isPaged(range.from())) {
      settle();
      pages.scan(range, visitor);
      return;
    }
    boolean[] more = {true};
    super.scan(
        range,
        (key, value) -> more[0] = written.get(key) != null || isDeleted(key) || visitor.visit(key, value));
    for (Map.Entry<byte[], Written> put : written.in(range).entrySet()) {
      byte[] value = put.getValue().value();
      if (more[0] && value != null) {
        more[0] = visitor.visit(put.getKey(), value);
      }
    }
  }

  void put(byte[] key, byte[] value) {
    if (KeyLayout.isPaged(key)) {
      pages.set(key, value);
    } else {
      written.put(key, new Written(value, false));
    }
  }

  /**
   * The same for a key that is not there. If it goes with the same batch, nothing is written, unless the batch has deleted it before: a
   * queue that is made anew has the keys of the one before.
   */
  void putNew(byte[] key, byte[] value) {
    if (KeyLayout.isPaged(key) || written.put(key, new Written(value, true)) != null) {
      put(key, value);
    }
  }

  /** Nothing was put on the {@link RecordPage} of this key yet, or all of it was deleted. That spares looking for it. */
  void beginsPage(byte[] key) {
    pages.begins(key);
  }

  /** Records that stay objects for as long as they can. */
  interface Unsettled {
    /** Puts them on their pages. */
    void settle(StateWriter writer);
  }

  /** Has these records settled once, before pages are walked over or written. */
  void pagesLack(Unsettled records) {
    young.add(records);
  }

  private void settle() {
    young.forEach(records -> records.settle(this));
    young.clear();
  }

  /** What was just put is likely to be read again soon, by a later batch. Not for keys of runs, which go by ranges, or of pages. */
  void keep(byte[] key) {
    written.keep(key);
  }

  void delete(byte[] key) {
    if (KeyLayout.isPaged(key)) {
      pages.set(key, null);
      return;
    }
    Written last = written.get(key);
    if (last != null && last.isNew()) {
      written.remove(key);
    } else {
      written.put(key, new Written(null, false));
    }
  }

  /**
   * Deletes the keys of a run. A few are deleted one by one: every range tombstone makes RocksDB sort all others in its write buffer again at
   * the next read, which is quadratic under a steady load of deletions.
   *
   * @param unwritten whether the open batch may hold keys of the range that a scan does not see
   */
  private void deleteRange(KeyLayout.Range range, boolean unwritten) {
    if (!unwritten) {
      List<byte[]> found = new ArrayList<>();
      scan(range, (key, _) -> found.add(key) && found.size() <= MAX_POINT_DELETES);
      if (found.size() <= MAX_POINT_DELETES) {
        found.forEach(this::delete);
        return;
      }
    }
    written.removeAll(range);
    deleted.put(range.from(), range.to());
    batch.deleteRange(range.from(), range.to());
  }

  /** Whether the batch is to end, lest it take much memory, or long to write. */
  boolean hasMuch() {
    return written.size() + changed.size() + pages.changed() >= MUCH || written.bytes() >= MUCH_BYTES || cachedBytes > MAX_BYTES;
  }

  /** Writes the batch. */
  void write() {
    settle();
    written.each(
        (key, last) -> {
          byte[] value = last.value();
          if (value == null) {
            batch.delete(key);
          } else {
            batch.put(key, value);
          }
        });
    pages.write(batch);
    for (OpenRun run : changed.values()) {
      run.write(keys, batch);
      run.isUnwritten = false;
      if (!run.ended()) {
        run.info = run.info.withoutLargeInput();
        cachedBytes += run.growth();
      }
    }
    batch.put(keys.meta(), Stored.meta(meta));
    store.write(batch);
    ids.written(keys, store);
    changed.clear();
    written.clear();
    deleted.clear();
    while (cachedBytes > MAX_BYTES && cached.size() > 1) {
      uncache(cached.values().iterator().next());
    }
  }

  // ------------------------------------------------------------------------------------------ the group

  /** The group's clock. */
  long clockMs() {
    return meta.clockMs();
  }

  /** A deadline so many milliseconds from now. */
  long deadlineMs(long timeoutMs, long delayMs) {
    long beginsMs = clockMs() + delayMs;
    return timeoutMs > RunInfo.Origin.NO_DEADLINE - beginsMs ? RunInfo.Origin.NO_DEADLINE : beginsMs + timeoutMs;
  }

  /**
   * The group's format from now on; runs that begin have it.
   *
   * @param id the cluster's, unless it has one
   */
  void raise(int higher, String id) {
    if (meta.format() == Format.FIRST) {
      for (int slot = 0; slot < KeyLayout.SLOTS; slot++) {
        KeyLayout.Range timers = keys.timers(slot);
        boolean[] any = {false};
        scan(
            timers,
            (key, value) -> {
              any[0] = true;
              return false;
            });
        // A range that was deleted costs every later read of the store something, until its files are merged.
        if (any[0]) {
          deleteRange(timers, true);
        }
      }
    }
    meta = meta.raised(higher, id);
  }

  /**
   * When the timer is over that an outcome sets. Release 0.1.0 has an index of pending timers, which is not read, and where
   * those of runs stay that were ended while they waited: it is kept in the first format alone.
   */
  long timer(RunInfo info, BranchPath branch, BranchHead before, long position, Outcome outcome) {
    boolean indexed = meta.format() == Format.FIRST;
    if (indexed && before.timerDeadlineMs() != BranchHead.NO_TIMER) {
      delete(keys.timer(info.slot(), before.timerDeadlineMs(), info.run(), branch, before.next() - 1));
    }
    if (!(outcome instanceof Outcome.TimerSet set)) {
      return BranchHead.NO_TIMER;
    }
    if (indexed) {
      put(keys.timer(info.slot(), set.deadlineMs(), info.run(), branch, position), new byte[0]);
    }
    return set.deadlineMs();
  }

  // ------------------------------------------------------------------------------------------- the runs

  /** May lack a large input; see {@link #withInput}. */
  @Override
  public @Nullable RunInfo info(int slot, long run) {
    OpenRun known = cached.get(run);
    return known != null && known.info.slot() == slot ? known.info : super.info(slot, run);
  }

  /** Returns the run with its input. */
  RunInfo withInput(RunInfo info) {
    return info.hasInput() ? info : Stored.info(info.run(), present(keys.info(info.slot(), info.run())));
  }

  /** A run that has not ended, null if it has or never was. */
  @Nullable OpenRun open(int slot, long run) {
    OpenRun known = cached.get(run);
    if (known != null) {
      return known.info.slot() == slot ? known : null;
    }
    RunHead head = headOrNull(slot, run);
    if (head == null || head.status().ended()) {
      return null;
    }
    // A batch of small commands may open thousands of runs.
    RunInfo info = Stored.info(run, present(keys.info(slot, run))).withoutLargeInput();
    if (head.checkpoints() == 0) {
      // Nothing has come of it yet. Looking for what is not there costs more than all the rest, and many wait in queues.
      return cache(new OpenRun(info, head, Map.of(), Map.of()));
    }
    Map<String, Long> firstAssigned = new HashMap<>();
    each(
        keys.variables(slot, run),
        (key, value) -> firstAssigned.put(KeyLayout.name(key), Stored.variable(value).getFirst()));
    Map<BranchPath, BranchHead> branches = new TreeMap<>();
    each(keys.branches(slot, run), (key, value) -> branches.put(KeyLayout.branch(key), Stored.branchHead(value)));
    return cache(new OpenRun(info, head, branches, firstAssigned));
  }

  @Nullable OpenRun open(RunInfo info) {
    return open(info.slot(), info.run());
  }

  private OpenRun cache(OpenRun run) {
    cached.put(run.info.run(), run);
    cachedBytes += run.growth();
    return run;
  }

  private void uncache(OpenRun run) {
    cached.remove(run.info.run());
    cachedBytes -= run.bytes();
  }

  /** Begins a run; the id means this one from now on. */
  OpenRun begin(String workflowId, String type, int version, byte[] input, RunInfo.Origin origin) {
    OpenRun run = create(workflowId, type, version, input, origin);
    events.add(new Applied.Started(run.info, true, entryTerm));
    return run;
  }

  /** Makes a run, without an event for it yet. */
  OpenRun create(String workflowId, String type, int version, byte[] input, RunInfo.Origin origin) {
    int slot = KeyLayout.slot(workflowId);
    RunInfo info =
        new RunInfo(
            meta.nextRun(), slot, workflowId, type, version, input, clockMs(), origin, meta.format(),
            owners.slot(workflowId, type, version));
    meta = meta.begun();
    OpenRun run = cache(new OpenRun(info));
    changed(run);
    byte[] id = keys.id(workflowId);
    put(id, numbers(info));
    ids.add(id, meta.openRuns() + meta.endedRuns());
    put(keys.info(slot, info.run()), Stored.info(info));
    if (origin.parent() != RunInfo.Origin.NOBODY) {
      put(keys.child(origin.parentSlot(), origin.parent(), info), new byte[0]);
      OpenRun parent = cached.get(origin.parent());
      if (parent != null) {
        parent.childStarted();
      }
    }
    return run;
  }

  /** What an id stands for from now on: its newest run, and the first of those that have continued one another up to that. */
  private byte[] numbers(RunInfo newest) {
    if (meta.format() < Format.THIRD) {
      return ByteBuffer.allocate(Long.BYTES).putLong(newest.run()).array();
    }
    RunInfo.Origin origin = newest.origin();
    boolean continued = origin.previous() != RunInfo.Origin.NOBODY && origin.previous() != origin.restartOf();
    long first = continued ? first(newest.workflowId()) : newest.run();
    return ByteBuffer.allocate(2 * Long.BYTES).putLong(newest.run()).putLong(first).array();
  }

  private void changed(OpenRun run) {
    if (!run.isRevised) {
      run.isRevised = true;
      revised.add(run);
    }
    if (!run.isUnwritten) {
      run.isUnwritten = true;
      changed.put(run.info.run(), run);
    }
  }

  /** The runs that were changed since this was asked last. */
  List<OpenRun> takeRevised() {
    List<OpenRun> taken = revised;
    revised = new ArrayList<>();
    taken.forEach(run -> run.isRevised = false);
    return taken;
  }

  /** Something is applied to the run: what was thought of it before no longer holds. */
  void change(OpenRun run) {
    run.touched();
    changed(run);
  }

  /** The same, and the run has to look at it: that wakes it. */
  void touch(OpenRun run) {
    change(run);
    if (run.asleep() && !waits(run)) {
      wake(run);
    }
  }

  private void wake(OpenRun run) {
    run.wake();
    meta = meta.more(0, 0, -1);
    events.add(new Applied.Woken(run.info, run.head()));
  }

  /** Whether a run waits in a queue: it sleeps, and nothing but its turn wakes it. */
  boolean waits(OpenRun run) {
    return run.asleep() && waits(run.info);
  }

  /** It has its turn. */
  void begins(OpenRun run, long deadlineMs) {
    if (deadlineMs != run.info.origin().deadlineMs()) {
      run.info = run.info.withDeadlineMs(deadlineMs);
      put(keys.info(run.info.slot(), run.info.run()), Stored.info(withInput(run.info).withDeadlineMs(deadlineMs)));
    }
    change(run);
    wake(run);
  }

  /** A step is applied to the run, which is awake. */
  void step(OpenRun run) {
    run.stepped();
    changed(run);
  }

  /** The run sleeps from now on. */
  void rest(OpenRun run, long wakeMs, List<RunActivity> activities) {
    RunInfo info = run.info;
    if (!run.asleep()) {
      meta = meta.more(0, 0, 1);
    }
    run.rest(wakeMs, activities);
    changed(run);
    events.add(new Applied.Rested(info, wakeMs));
  }

  /** The run, which was changed, does not come back to the effects whose turns it has kept. */
  void giveUpTurns(OpenRun run) {
    turnsGivenUp.addAll(run.turns());
    run.turns(List.of());
  }

  /**
   * The run, which was changed, is over. One that sleeps need not hear of it.
   *
   * @param release of the service whose code has ended it, empty if none has
   */
  void end(OpenRun run, RunStatus status, Result result, String release) {
    RunInfo info = run.info;
    boolean waited = waits(run);
    if (run.asleep()) {
      run.wake();
      meta = meta.more(0, 0, -1);
    }
    giveUpTurns(run);
    put(keys.head(info.slot(), info.run()), Stored.head(run.end(status, clockMs(), release)));
    uncache(run);
    meta = meta.more(-1, 1, 0);
    run.leaveIndex(keys, batch);
    batch.put(keys.ended(info.slot(), clockMs(), info.run()), new byte[0]);
    RunInfo.Origin origin = info.origin();
    events.add(new Applied.Ended(info, status, result, entryTerm, Math.max(0, clockMs() - info.startedMs()), release));
    if (!origin.schedule().isEmpty() && status != RunStatus.CONTINUED_AS_NEW) {
      endedOfSchedules.add(info);
    }
    if (origin.queued() != null) {
      endedOfQueues.add(new EndOfQueued(info, waited, status == RunStatus.CONTINUED_AS_NEW));
    }
    if (origin.parent() != RunInfo.Origin.NOBODY) {
      delete(keys.child(origin.parentSlot(), origin.parent(), info));
      OpenRun parent = parent(origin);
      if (parent != null) {
        touch(parent);
        events.add(new Applied.ChildOver(parent.info, info.workflowId()));
      }
    }
  }

  /** The runs of schedules that have ended since this was asked last. */
  List<RunInfo> takeEndedOfSchedules() {
    List<RunInfo> taken = endedOfSchedules;
    if (!taken.isEmpty()) {
      endedOfSchedules = new ArrayList<>();
    }
    return taken;
  }

  /** The runs that were started into queues, and have ended since this was asked last. */
  List<EndOfQueued> takeEndedOfQueues() {
    List<EndOfQueued> taken = endedOfQueues;
    if (!taken.isEmpty()) {
      endedOfQueues = new ArrayList<>();
    }
    return taken;
  }

  /**
   * Removes runs that are over for long enough. What was removed before, or is not over for so long, is left out; so is
   * a child whose parent is open, which may still ask for its result.
   *
   * @return the numbers of those that were removed
   */
  List<Long> forget(Command.Forget f) {
    List<Long> removed = new ArrayList<>();
    for (Command.Ref ref : f.runs()) {
      RunHead head = headOrNull(ref.slot(), ref.run());
      if (head == null || !head.status().ended() || head.endedMs() >= f.endedBeforeMs()) {
        continue;
      }
      RunInfo info = Stored.info(ref.run(), present(keys.info(ref.slot(), ref.run())));
      if (f.keepAwaited() && head.status() != RunStatus.CONTINUED_AS_NEW && mayBeAwaited(info) || hasFamily(info)) {
        continue;
      }
      if (isNewest(info)) {
        byte[] id = keys.id(info.workflowId());
        delete(id);
        ids.remove(id);
      }
      removed.add(ref.run());
      // Its variables and branches, if it was changed by this very batch.
      boolean unwritten = changed.remove(ref.run()) != null;
      batch.delete(keys.ended(ref.slot(), head.endedMs(), ref.run()));
      deleteRange(keys.runs(ref.slot(), ref.run(), ref.run() + 1), unwritten);
      meta = meta.more(0, -1, 0);
    }
    return removed;
  }

  /** Whether the newest run of the id has the children of this one, by whose number they find it. If it is over, it may be restarted. */
  boolean hasFamily(RunInfo info) {
    RunInfo newest = info(info.workflowId());
    return newest != null && newest.origin().family() == info.run();
  }

  /** Whether the run is a child whose parent is open. */
  boolean mayBeAwaited(RunInfo info) {
    return parent(info.origin()) != null;
  }

  /** The open run to which a child belongs: the one that has started it, or has taken it over; null if none is. */
  private @Nullable OpenRun parent(RunInfo.Origin child) {
    if (child.parent() == RunInfo.Origin.NOBODY) {
      return null;
    }
    OpenRun parent = open(child.parentSlot(), child.parent());
    RunInfo known = parent == null ? info(child.parentSlot(), child.parent()) : null;
    RunInfo newest = known == null ? null : info(known.workflowId());
    if (newest == null || newest.family() != child.parent() && newest.origin().restartOf() == RunInfo.Origin.NOBODY) {
      return parent;
    }
    return open(newest);
  }
}
