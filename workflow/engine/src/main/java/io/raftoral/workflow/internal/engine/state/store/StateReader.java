package io.raftoral.workflow.internal.engine.state.store;

import io.raftoral.proto.Roster;
import io.raftoral.proto.v1.WorkflowProto;
import io.raftoral.proto.v1.WorkflowProto.RecoveryState;
import io.raftoral.storage.StateStore;
import io.raftoral.workflow.QueueDescription;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueuePlace;
import io.raftoral.workflow.QueueWait;
import io.raftoral.workflow.RunAction;
import io.raftoral.workflow.RunDivergence;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.internal.base.RecordedRule;
import io.raftoral.workflow.internal.engine.state.codec.ExecutionCodec;
import io.raftoral.workflow.internal.engine.state.codec.KeyLayout;
import io.raftoral.workflow.internal.engine.state.codec.QueueKeys;
import io.raftoral.workflow.internal.engine.state.codec.RecordCodec;
import io.raftoral.workflow.internal.engine.state.codec.RecordPage;
import io.raftoral.workflow.internal.engine.state.model.Applied;
import io.raftoral.workflow.internal.engine.state.model.BranchPath;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.engine.state.model.ExecutionRecord;
import io.raftoral.workflow.internal.engine.state.model.GroupMetadata;
import io.raftoral.workflow.internal.engine.state.model.Lineage;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.engine.state.model.Outcome.InboxEntry;
import io.raftoral.workflow.internal.engine.state.model.Outcome.JournalEntry;
import io.raftoral.workflow.internal.engine.state.model.OwnerTable;
import io.raftoral.workflow.internal.engine.state.model.PermitReuse;
import io.raftoral.workflow.internal.engine.state.model.RecentStarts;
import io.raftoral.workflow.internal.engine.state.model.RequestFingerprint;
import io.raftoral.workflow.internal.engine.state.model.RunHead;
import io.raftoral.workflow.internal.engine.state.model.RunHead.BranchHead;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.wire.Holder;
import io.raftoral.workflow.internal.wire.PauseQueues;
import io.raftoral.workflow.internal.wire.QueueCodec;
import io.raftoral.workflow.internal.wire.Result;
import io.raftoral.workflow.internal.wire.Schedule;
import io.raftoral.workflow.internal.wire.UnknownCommandException;
import io.raftoral.workflow.internal.wire.WarningCodec;
import io.raftoral.workflow.internal.wire.WireCodec;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Reads the applied state of one group from the state store. Thread-safe. */
public sealed class StateReader permits StateWriter {
  /**
   * The approximate byte limit of one journal read. A count is not enough: each entry can be as
   * large as a payload.
   */
  private static final int MAX_READ_BYTES = 1 << 20;

  /**
   * A range scan must seek in every table of the store, which costs about as much as this many
   * point reads.
   */
  private static final int POINT_READS_PER_SCAN = 4;

  public final KeyLayout keys;
  final StateStore store;

  /** Null if this reader is not notified of writes. */
  private final @Nullable IdFilter ids;

  /** Creates a reader for one group's state. */
  public StateReader(KeyLayout keys, StateStore store) {
    this(keys, store, null);
  }

  public StateReader(KeyLayout keys, StateStore store, @Nullable IdFilter ids) {
    this.keys = keys;
    this.store = store;
    this.ids = ids;
  }

  byte @Nullable [] get(byte[] key) {
    if (!KeyLayout.isPaged(key)) {
      return store.get(key);
    }
    byte[] page = RecordPage.keyOf(key);
    return new RecordPage(page, store.get(page)).get(key);
  }

  void scan(KeyLayout.Range range, StateStore.Visitor visitor) {
    if (KeyLayout.isPaged(range.from())) {
      store.scan(
          RecordPage.keyOf(range.from()),
          range.to(),
          (key, stored) -> new RecordPage(key, stored).visit(range, visitor));
    } else {
      store.scan(range.from(), range.to(), visitor);
    }
  }

  /** Returns the group's metadata and counters as of the last written batch. */
  final GroupMetadata storedMeta() {
    byte[] stored = get(keys.meta());
    return stored == null ? GroupMetadata.EMPTY : RecordCodec.meta(stored);
  }

  /** The group's clock, as of the last applied command. */
  public long clockMs() {
    return storedMeta().clockMs();
  }

  /** Returns what the last restore has recorded; the default instance if there was none. */
  public RecoveryState recovery() {
    byte[] stored = get(keys.recovery());
    return stored == null
        ? RecoveryState.getDefaultInstance()
        : RecordCodec.parse(RecoveryState.parser(), stored);
  }

  /** Whether a workflow ID is held. Reads nothing unless {@code recovery} has individual IDs. */
  public boolean isHeld(RecoveryState recovery, String workflowId) {
    return recovery.getAllHeld() || recovery.getHeldIds() > 0 && get(keys.held(workflowId)) != null;
  }

  /** Returns a page of the individually held IDs. */
  public List<String> heldIds(String afterId, int limit) {
    List<String> held = new ArrayList<>();
    scan(
        keys.heldAfter(afterId),
        (key, _) -> held.add(KeyLayout.heldId(key)) && held.size() < limit);
    return held;
  }

  /** The number that the next run will get. */
  public long nextRun() {
    return storedMeta().nextRun();
  }

  /** How many runs the state holds, open and finished. */
  public long storedRunCount() {
    GroupMetadata meta = storedMeta();
    return meta.openRuns() + meta.endedRuns();
  }

  public final void forEach(KeyLayout.Range range, BiConsumer<byte[], byte[]> visitor) {
    scan(
        range,
        (key, value) -> {
          visitor.accept(key, value);
          return true;
        });
  }

  /** Returns the next slot that may have keys; {@link KeyLayout#SLOTS} if there is none. */
  int slotAfter(int slot) {
    return keys.slotOrEnd(store.skipGap(keys.slotStart(slot + 1)));
  }

  final byte[] getRequired(byte[] key) {
    byte[] value = get(key);
    if (value == null) {
      throw new IllegalStateException(
          "the state store is missing a key that another record refers to: "
              + HexFormat.of().formatHex(key));
    }
    return value;
  }

  /** Returns the newest run of a workflow ID, or null if there is none. */
  public @Nullable RunInfo info(String workflowId) {
    long run = newestRun(workflowId);
    RunInfo found = run == RunInfo.Origin.NO_RUN ? null : info(KeyLayout.slot(workflowId), run);
    // A run that was deleted between the two reads is no longer the newest. If it still is, its
    // record must exist.
    return found != null || newestRun(workflowId) != run || run == RunInfo.Origin.NO_RUN
        ? found
        : RecordCodec.decodeInfo(run, getRequired(keys.info(KeyLayout.slot(workflowId), run)));
  }

  /**
   * Returns a specific run of a workflow ID, or null if the ID has no such run or it was deleted.
   */
  public @Nullable RunInfo info(String workflowId, long run) {
    RunInfo found = info(KeyLayout.slot(workflowId), run);
    return found != null && found.workflowId().equals(workflowId) ? found : null;
  }

  /** Returns a run by its number, or null if it does not exist. */
  public @Nullable RunInfo info(int slot, long run) {
    byte[] stored = get(keys.info(slot, run));
    return stored == null ? null : RecordCodec.decodeInfo(run, stored);
  }

  /**
   * Returns the number of the newest run of a workflow ID, or {@link RunInfo.Origin#NO_RUN} if
   * there is none.
   */
  final long newestRun(String workflowId) {
    byte[] key = keys.id(workflowId);
    byte[] numbers = ids == null || ids.mightContain(key) ? get(key) : null;
    return numbers == null ? RunInfo.Origin.NO_RUN : ByteBuffer.wrap(numbers).getLong();
  }

  /** Whether a run with this workflow ID exists. */
  public boolean hasWorkflow(String workflowId) {
    return newestRun(workflowId) != RunInfo.Origin.NO_RUN;
  }

  /**
   * Whether the run with this number is open in the ID's slot. Takes one read; going through {@link
   * #status} takes three.
   */
  public boolean isOpen(String workflowId, long run) {
    byte[] stored = get(keys.head(KeyLayout.slot(workflowId), run));
    return stored != null && !RecordCodec.head(stored).status().ended();
  }

  /** Whether this run is the newest run of its workflow ID. */
  public boolean isNewest(RunInfo info) {
    return newestRun(info.workflowId()) == info.run();
  }

  /**
   * Returns the first run of the ID's current {@code continueAsNew} chain, which is the last run
   * that was started or restarted. Formats before 3 do not record it; then the newest run is
   * returned.
   */
  final long firstRunOfChain(String workflowId) {
    byte[] stored = get(keys.id(workflowId));
    if (stored == null) {
      // The caller's run has just been deleted, so no run belongs to the chain.
      return Long.MAX_VALUE;
    }
    ByteBuffer numbers = ByteBuffer.wrap(stored);
    long newest = numbers.getLong();
    return numbers.hasRemaining() ? numbers.getLong() : newest;
  }

  /**
   * Whether {@code newest} is the run {@code earlier}, or a later run of the same {@code
   * continueAsNew} chain.
   */
  public boolean isContinuationOf(RunInfo newest, long earlier) {
    return firstRunOfChain(newest.workflowId()) <= earlier && earlier <= newest.run();
  }

  /** Returns the current head of a run. */
  public RunHead head(RunInfo info) {
    return withLatestStep(
        info.slot(), info.run(), RecordCodec.head(getRequired(keys.head(info.slot(), info.run()))));
  }

  /** Returns the current head of a run, or null if the run was deleted. */
  public @Nullable RunHead headOrNull(int slot, long run) {
    byte[] stored = get(keys.head(slot, run));
    return stored == null ? null : withLatestStep(slot, run, RecordCodec.head(stored));
  }

  /**
   * Brings the stored head {@code storedHead} up to date with the last journal record, because
   * steps do not rewrite the head.
   */
  private RunHead withLatestStep(int slot, long run, RunHead storedHead) {
    if (storedHead.status().ended() || storedHead.isAsleep()) {
      return storedHead;
    }
    long[] last = {0};
    byte[][] record = {null};
    KeyLayout.Range journal = keys.journalFrom(slot, run, BranchPath.MAIN, 0);
    store.scanBackwards(
        journal.from(),
        journal.to(),
        (key, value) -> {
          last[0] = KeyLayout.journalPosition(key);
          record[0] = value;
          return false;
        });
    if (record[0] == null) {
      return storedHead;
    }
    // Read the head again after the record, so that it includes every change up to that record that
    // was not a step.
    byte[] stored = get(keys.head(slot, run));
    return RecordCodec.advanceHead(
        stored == null ? storedHead : RecordCodec.head(stored), last[0], record[0]);
  }

  /**
   * Returns a run's status. Cheaper than {@link #head}: steps do not change the status, so the
   * journal is not read.
   */
  public RunStatus status(RunInfo info) {
    return RecordCodec.head(getRequired(keys.head(info.slot(), info.run()))).status();
  }

  /**
   * Returns the number of the next run with the same workflow ID, or {@link RunInfo.Origin#NO_RUN}
   * if there is none.
   */
  public long successor(RunInfo info) {
    long[] next = {RunInfo.Origin.NO_RUN};
    if (newestRun(info.workflowId()) > info.run()) {
      // A linear scan is enough: few other runs of this slot have started in between.
      scanRuns(
          info.slot(),
          info.run() + 1,
          (later, head) -> {
            next[0] =
                later.workflowId().equals(info.workflowId()) ? later.run() : RunInfo.Origin.NO_RUN;
            return next[0] == RunInfo.Origin.NO_RUN && later.slot() == info.slot();
          });
    }
    return next[0];
  }

  /** Receives the runs of a scan. */
  @FunctionalInterface
  public interface RunVisitor {
    /** Returns whether to continue the scan. */
    boolean visit(RunInfo info, RunHead head);
  }

  /**
   * Visits runs in key order.
   *
   * @param fromSlot the first slot to visit
   * @param fromRun the lowest run number to visit in that slot
   */
  public void scanRuns(int fromSlot, long fromRun, RunVisitor visitor) {
    scanRunsBetween(0, Long.MAX_VALUE, fromSlot, fromRun, visitor);
  }

  /**
   * Like {@link #scanRuns}, for the runs whose numbers are at least {@code minRun} and less than
   * {@code endRun}.
   */
  public void scanRunsBetween(
      long minRun, long endRun, int fromSlot, long fromRun, RunVisitor visitor) {
    boolean[] more = {true};
    @Nullable RunInfo[] info = new RunInfo[1];
    for (int slot = fromSlot; slot < KeyLayout.SLOTS && more[0]; slot = slotAfter(slot)) {
      int currentSlot = slot;
      KeyLayout.Range runs =
          keys.runs(slot, Math.max(minRun, slot == fromSlot ? fromRun : 0), endRun);
      store.skipScan(
          runs.from(),
          runs.to(),
          (key, value) -> {
            long run = KeyLayout.runNumber(key);
            if (info[0] == null) {
              if (!Arrays.equals(key, keys.info(currentSlot, run))) {
                // A child that continues or restarts is indexed under its parent, even a deleted
                // one.
                return keys.run(currentSlot, run + 1);
              }
              info[0] = RecordCodec.decodeInfo(run, value);
              return keys.head(currentSlot, run);
            }
            more[0] =
                visitor.visit(info[0], withLatestStep(currentSlot, run, RecordCodec.head(value)));
            info[0] = null;
            return more[0] ? keys.run(currentSlot, run + 1) : null;
          });
    }
  }

  /**
   * Like {@link #scanRuns}, for open runs only. Uses the open-run indexes, so finished runs add no
   * cost.
   */
  public void scanOpenRuns(int fromSlot, long fromRun, RunVisitor visitor) {
    for (int slot = fromSlot; slot < KeyLayout.SLOTS; slot = slotAfter(slot)) {
      NavigableSet<Long> numbers = new TreeSet<>(awakeRunNumbers(slot));
      forEach(keys.asleep(slot), (key, value) -> numbers.add(KeyLayout.runOfTimeIndex(key)));
      // Read the awake index again: a run that woke between the two scans was missed by both.
      numbers.addAll(awakeRunNumbers(slot));
      for (long run : numbers.tailSet(slot == fromSlot ? fromRun : 0, true)) {
        RunInfo info = info(slot, run);
        RunHead head = headOrNull(slot, run);
        if (info != null && head != null && !head.status().ended() && !visitor.visit(info, head)) {
          return;
        }
      }
    }
  }

  private List<Long> awakeRunNumbers(int slot) {
    List<Long> runs = new ArrayList<>();
    forEach(keys.open(slot), (key, value) -> runs.add(KeyLayout.runNumber(key)));
    return runs;
  }

  /**
   * Returns the open runs that are awake and their heads, ordered by slot and number. Large inputs
   * are omitted.
   */
  public Map<RunInfo, RunHead> awakeRuns() {
    Map<RunInfo, RunHead> awake = new LinkedHashMap<>();
    for (int slot = 0; slot < KeyLayout.SLOTS; slot = slotAfter(slot)) {
      for (long run : awakeRunNumbers(slot)) {
        RunInfo info =
            RecordCodec.decodeInfo(run, getRequired(keys.info(slot, run))).withoutLargeInput();
        awake.put(info, head(info));
      }
    }
    return awake;
  }

  /** Returns the head of a branch, or an empty head if the branch has not been forked yet. */
  public BranchHead branch(RunInfo info, BranchPath branch) {
    if (branch.equals(BranchPath.MAIN)) {
      return head(info).main();
    }
    byte[] stored = get(keys.branch(info.slot(), info.run(), branch));
    return stored == null ? BranchHead.EMPTY : RecordCodec.decodeBranchHead(stored);
  }

  /**
   * Returns up to {@code limit} entries of a branch, from {@code from} (inclusive) to {@code to}
   * (exclusive). Stops after about {@value #MAX_READ_BYTES} bytes, but returns at least one entry
   * if any exists.
   */
  public List<JournalEntry> journal(
      RunInfo info, BranchPath branch, long from, long to, int limit) {
    List<JournalEntry> entries = new ArrayList<>();
    if (from >= to) {
      return entries;
    }
    long[] bytes = {0};
    scan(
        keys.journalFrom(info.slot(), info.run(), branch, from),
        (key, value) -> {
          long last = KeyLayout.journalPosition(key);
          entries.addAll(
              RecordCodec.decodeJournalEntries(last, value, from, to, limit - entries.size()));
          bytes[0] += value.length;
          return last + 1 < to && entries.size() < limit && bytes[0] < MAX_READ_BYTES;
        });
    return entries;
  }

  private @Nullable Outcome outcome(RunInfo info, BranchPath branch, long position) {
    // Try a point read first: the position is usually the last of its record, and a scan must seek
    // in every table.
    byte[] record = get(keys.journal(info.slot(), info.run(), branch, position));
    List<JournalEntry> entries =
        record == null
            ? journal(info, branch, position, position + 1, 1)
            : RecordCodec.decodeJournalEntries(position, record, position, position + 1, 1);
    return entries.isEmpty() ? null : entries.getFirst().outcome();
  }

  /**
   * The newest entries of the main branch before {@code to}, oldest first, at most {@code limit} of
   * them.
   */
  public List<JournalEntry> newestEntries(RunInfo info, long to, int limit) {
    ArrayDeque<JournalEntry> entries = new ArrayDeque<>();
    long[] bytes = {0};
    KeyLayout.Range journal = keys.journalFrom(info.slot(), info.run(), BranchPath.MAIN, 0);
    store.scanBackwards(
        journal.from(),
        journal.to(),
        (key, value) -> {
          long last = KeyLayout.journalPosition(key);
          List<JournalEntry> record =
              RecordCodec.decodeJournalEntries(last, value, 0, to, Integer.MAX_VALUE);
          for (JournalEntry entry : record.reversed()) {
            if (entries.size() < limit) {
              entries.addFirst(entry);
            }
          }
          bytes[0] += value.length;
          return entries.size() < limit && bytes[0] < MAX_READ_BYTES;
        });
    return List.copyOf(entries);
  }

  /** Returns the entry of a branch's latest attempt of a side effect; null if it has none. */
  public @Nullable JournalEntry lastAttempt(RunInfo info, BranchPath branch, String effect) {
    List<JournalEntry> found = new ArrayList<>();
    KeyLayout.Range journal =
        keys.journalFrom(info.slot(), info.run(), info.cooperative() ? BranchPath.MAIN : branch, 0);
    store.scanBackwards(
        journal.from(),
        journal.to(),
        (key, value) -> {
          for (JournalEntry entry :
              RecordCodec.decodeJournalEntries(
                  KeyLayout.journalPosition(key), value, 0, Long.MAX_VALUE, Integer.MAX_VALUE)) {
            if (entry.outcome() instanceof Outcome.EffectDone attempt
                && attempt.name().equals(effect)
                && (!info.cooperative() || entry.tag().branch().equals(branch))) {
              found.add(entry);
            }
          }
          return found.isEmpty();
        });
    return found.isEmpty() ? null : found.getLast();
  }

  /**
   * One page of a run's journal.
   *
   * @param next the cursor of the next page, or empty on the last page; must not be modified
   */
  public record JournalPage(List<BranchEntry> entries, byte[] next) {
    /** A journal entry and the branch it belongs to. */
    public record BranchEntry(BranchPath branch, JournalEntry entry) {}

    /**
     * Returns the cursor just after the last entry, or an empty array on the last page. Unlike
     * {@code next}, it does not skip entries that are appended to that entry's branch later.
     */
    public byte[] cursorAfterLastEntry() {
      return next.length == 0
          ? next
          : KeyLayout.journalCursor(
              entries.getLast().branch(), entries.getLast().entry().position() + 1);
    }
  }

  /**
   * Returns up to {@code limit} entries of all branches, branch by branch. Stops after about
   * {@value #MAX_READ_BYTES} bytes.
   *
   * @param cursor the cursor from a previous page, or empty for the first page
   */
  public JournalPage journalPage(RunInfo info, byte[] cursor, int limit) {
    List<JournalPage.BranchEntry> entries = new ArrayList<>();
    byte[][] next = {new byte[0]};
    long[] bytes = {0};
    scan(
        keys.journalFrom(info.slot(), info.run(), cursor),
        (key, value) -> {
          BranchPath branch = KeyLayout.journalBranch(key);
          long last = KeyLayout.journalPosition(key);
          // The cursor may point into the middle of a record, or past the last record of its
          // branch.
          long from =
              entries.isEmpty() && KeyLayout.isCursorIn(cursor, branch)
                  ? KeyLayout.journalPosition(cursor)
                  : 0;
          for (JournalEntry entry :
              RecordCodec.decodeJournalEntries(last, value, from, last + 1, Integer.MAX_VALUE)) {
            if (entries.size() == limit || bytes[0] >= MAX_READ_BYTES) {
              next[0] = KeyLayout.journalCursor(branch, entry.position());
              return false;
            }
            entries.add(new JournalPage.BranchEntry(branch, entry));
            bytes[0] += entry.sizeBytes();
          }
          return true;
        });
    return new JournalPage(entries, next[0]);
  }

  /** Returns the result of a finished run, which is its last outcome. */
  public Result result(RunInfo info, RunHead head) {
    long last = head.main().next() - 1;
    if (outcome(info, BranchPath.MAIN, last) instanceof Outcome.Ended ended) {
      return ended.result();
    }
    throw new IllegalStateException("the journal of " + info + " does not end at position " + last);
  }

  /** The variables of a run, in the order of their first assignment. */
  public Map<String, StoredVariable> variables(RunInfo info) {
    return variablesAt(info, Long.MAX_VALUE);
  }

  /**
   * Like {@link #variables}, without the assignments that follow {@code position} in the main
   * journal.
   */
  public Map<String, StoredVariable> variablesAt(RunInfo info, long position) {
    Map<String, WorkflowProto.VariableRef> found = new LinkedHashMap<>();
    forEach(
        keys.variables(info.slot(), info.run()),
        (key, value) -> found.put(KeyLayout.name(key), RecordCodec.decodeVariable(value)));
    Map<String, StoredVariable> variables = new LinkedHashMap<>();
    found.entrySet().stream()
        .sorted(Comparator.comparingLong(variable -> variable.getValue().getFirst()))
        .forEach(variable -> {
          WorkflowProto.VariableRef last = variable.getValue();
          boolean isLater =
              last.getLast() > position
                  && RecordCodec.branch(last.getBranch()).equals(BranchPath.MAIN);
          StoredVariable value =
              isLater ? earlierValue(info, variable.getKey(), position) : assignedValue(info, last);
          if (value != null) {
            variables.put(variable.getKey(), value);
          }
        });
    return variables;
  }

  private @Nullable StoredVariable earlierValue(RunInfo info, String name, long position) {
    List<byte[]> parts = valueParts(info, name, position);
    return parts.isEmpty() ? null : new StoredVariable(name, () -> parts);
  }

  /** Returns the value that an accepted assignment at {@code position} has given its variable. */
  public StoredVariable value(RunInfo info, Outcome.Assigned assigned, long position) {
    return new StoredVariable(
        assigned.variable(),
        () ->
            assigned.isChange()
                ? valueParts(info, assigned.variable(), position)
                : List.of(((Result.Value) assigned.result()).json()));
  }

  /**
   * Searches the main journal backwards from {@code position}, and returns a variable's last whole
   * value followed by its changes; empty if there is none.
   */
  private List<byte[]> valueParts(RunInfo info, String name, long position) {
    List<byte[]> parts = new ArrayList<>();
    boolean[] isComplete = {false};
    // A record's key is its last position. The scan starts at the record that contains this one.
    KeyLayout.Range later = keys.journalFrom(info.slot(), info.run(), BranchPath.MAIN, position);
    byte[][] end = {later.to()};
    scan(
        later,
        (key, _) -> {
          end[0] = Arrays.copyOf(key, key.length + 1);
          return false;
        });
    store.scanBackwards(
        keys.journal(info.slot(), info.run(), BranchPath.MAIN, 0),
        end[0],
        (key, record) -> {
          long last = KeyLayout.journalPosition(key);
          for (JournalEntry entry :
              RecordCodec.decodeJournalEntries(last, record, 0, position + 1, Integer.MAX_VALUE)
                  .reversed()) {
            if (!isComplete[0]
                && entry.outcome() instanceof Outcome.Assigned assigned
                && assigned.variable().equals(name)
                && assigned.result() instanceof Result.Value value) {
              parts.add(value.json());
              isComplete[0] = !assigned.isChange();
            }
          }
          return !isComplete[0];
        });
    return isComplete[0] ? parts.reversed() : List.of();
  }

  /** Returns a variable {@linkplain StoredVariable#unopened unopened}; null if it has no value. */
  public byte @Nullable [] variable(RunInfo info, String name) {
    byte[] stored = get(keys.variable(info.slot(), info.run(), name));
    StoredVariable variable =
        stored == null ? null : assignedValue(info, RecordCodec.decodeVariable(stored));
    return variable == null ? null : variable.unopened();
  }

  private @Nullable StoredVariable assignedValue(RunInfo info, WorkflowProto.VariableRef variable) {
    return outcome(info, RecordCodec.branch(variable.getBranch()), variable.getLast())
                instanceof Outcome.Assigned assigned
            && assigned.result() instanceof Result.Value
        ? value(info, assigned, variable.getLast())
        : null;
  }

  /**
   * Returns the first signal in a run's inbox that matches {@code wanted} and has a sequence number
   * from {@code from} to {@code last} (inclusive), or null if there is none.
   */
  public @Nullable InboxEntry findSignal(
      RunInfo info, long from, long last, Predicate<InboxEntry> wanted) {
    if (last - from < POINT_READS_PER_SCAN) {
      for (long sequence = from; sequence <= last; sequence++) {
        byte[] stored = get(keys.inbox(info.slot(), info.run(), sequence));
        InboxEntry entry = stored == null ? null : RecordCodec.decodeInbox(sequence, stored);
        if (entry != null && wanted.test(entry)) {
          return entry;
        }
      }
      return null;
    }
    InboxEntry[] found = new InboxEntry[1];
    scan(
        keys.inbox(info.slot(), info.run(), from, last),
        (key, value) -> {
          InboxEntry entry = RecordCodec.decodeInbox(KeyLayout.inboxSequence(key), value);
          if (wanted.test(entry)) {
            found[0] = entry;
          }
          return found[0] == null;
        });
    return found[0];
  }

  /**
   * Returns the names of up to {@code limit} pending signals, in order. Returns fewer if their
   * payloads are large.
   */
  public List<String> signalNames(RunInfo info, int limit) {
    List<String> names = new ArrayList<>();
    long[] bytes = {0};
    scan(
        keys.inbox(info.slot(), info.run()),
        (key, value) -> {
          names.add(RecordCodec.decodeInbox(KeyLayout.inboxSequence(key), value).name());
          bytes[0] += value.length;
          return names.size() < limit && bytes[0] < MAX_READ_BYTES;
        });
    return names;
  }

  /** Returns the signals that a run has not received yet, in order. */
  public List<InboxEntry> inbox(RunInfo info) {
    List<InboxEntry> waiting = new ArrayList<>();
    forEach(
        keys.inbox(info.slot(), info.run()),
        (key, value) -> waiting.add(RecordCodec.decodeInbox(KeyLayout.inboxSequence(key), value)));
    return waiting;
  }

  /**
   * The recorded state of a request to a run.
   *
   * @param run the run that received the request, or {@link RunInfo.Origin#NO_RUN} if none is known
   * @param result the result of an update, or null while there is none
   * @param fingerprint the request's fingerprint, or {@link RequestFingerprint#UNKNOWN} if none was
   *     recorded
   */
  public record RequestState(long run, @Nullable Result result, RequestFingerprint fingerprint) {
    /** Whether the request was applied. */
    public boolean known() {
      return run != RunInfo.Origin.NO_RUN;
    }
  }

  /**
   * Looks up a request in a run's {@linkplain Lineage#requestWindow window}, and among the {@link
   * EarlierRequests}. The newest run that knows the ID decides.
   */
  public RequestState request(RunInfo info, String requestId) {
    RecordCodec.RequestRecord earlier = EarlierRequests.find(this, info, requestId);
    for (long run : Lineage.requestWindow(info)) {
      RecordCodec.RequestRecord found =
          earlier != null && run <= earlier.run() ? null : request(info.slot(), run, requestId);
      if (RecordCodec.RequestRecord.FREED.equals(found)) {
        break;
      }
      if (found != null) {
        return found.run() == RecordCodec.RequestRecord.THIS_RUN
            ? new RequestState(run, found.answer(), found.fingerprint())
            : resolve(info.slot(), requestId, found);
      }
    }
    return earlier == null
        ? new RequestState(RunInfo.Origin.NO_RUN, null, RequestFingerprint.UNKNOWN)
        : resolve(info.slot(), requestId, earlier);
  }

  /** Follows a copy to the run that received the request, unless that run is deleted. */
  private RequestState resolve(int slot, String requestId, RecordCodec.RequestRecord copy) {
    RecordCodec.RequestRecord found =
        Objects.requireNonNullElse(request(slot, copy.run(), requestId), copy);
    return new RequestState(copy.run(), found.answer(), found.fingerprint());
  }

  /** Returns the newest {@code limit} recorded operator actions on a run, oldest first. */
  public List<RunAction> actions(RunInfo info, int limit) {
    // A run can store any number of requests, so keep only the newest in memory.
    PriorityQueue<RunAction> newest = new PriorityQueue<>(Comparator.comparing(RunAction::at));
    forEach(
        keys.requests(info.slot(), info.run()),
        (key, value) -> {
          RecordCodec.RequestRecord request = RecordCodec.request(value);
          RecordCodec.AuditEntry audit = request.audit();
          if (audit != null) {
            newest.add(
                new RunAction(
                    Instant.ofEpochMilli(request.appliedMs()),
                    audit.kind(),
                    audit.subject(),
                    audit.requester()));
            if (newest.size() > limit) {
              newest.remove();
            }
          }
        });
    return newest.stream().sorted(Comparator.comparing(RunAction::at)).toList();
  }

  public final RecordCodec.@Nullable RequestRecord request(int slot, long run, String requestId) {
    byte[] stored = get(keys.request(slot, run, requestId));
    return stored == null ? null : RecordCodec.request(stored);
  }

  /**
   * Returns the progress last reported by any side effect of a branch, as JSON, or null if none was
   * reported.
   */
  public byte @Nullable [] progress(RunInfo info, BranchPath branch) {
    byte[] stored = get(keys.progress(info.slot(), info.run(), branch));
    return stored == null
        ? null
        : RecordCodec.parse(WorkflowProto.ProgressRecord.parser(), stored).getValue().toByteArray();
  }

  /**
   * Returns the progress of the side effect whose first attempt is at position {@code first}, as
   * JSON, or null if it has reported none.
   */
  public byte @Nullable [] progress(RunInfo info, BranchPath branch, long first) {
    byte[] stored = get(keys.progress(info.slot(), info.run(), branch));
    if (stored == null) {
      return null;
    }
    WorkflowProto.ProgressRecord record =
        RecordCodec.parse(WorkflowProto.ProgressRecord.parser(), stored);
    return record.getFirst() == first ? record.getValue().toByteArray() : null;
  }

  /** Returns the divergences reported for a run, ordered by node name. */
  public List<RunDivergence> divergences(RunInfo info) {
    List<RunDivergence> found = new ArrayList<>();
    forEach(
        keys.divergences(info.slot(), info.run()),
        (key, value) ->
            found.add(
                WireCodec.decode(RecordCodec.parse(WorkflowProto.Divergence.parser(), value))));
    return found;
  }

  /** Returns a run's warnings, oldest first. */
  public List<RunWarning> warnings(RunInfo info) {
    return WarningCodec.decode(warningRecord(info.slot(), info.run()));
  }

  /** Returns a run's warnings together with those that a saga may still settle. */
  public WorkflowProto.RunWarnings warningRecord(int slot, long run) {
    byte[] stored = get(keys.warnings(slot, run));
    return stored == null
        ? WorkflowProto.RunWarnings.getDefaultInstance()
        : RecordCodec.parse(WorkflowProto.RunWarnings.parser(), stored);
  }

  /**
   * Whether {@code child} was started by the run from which {@code parent} was restarted, so that
   * the parent may adopt or replace it. Except in an edition 1 run, that follows repeated restarts.
   */
  public boolean isChildFromBeforeRestart(RunInfo parent, RunInfo child) {
    RunInfo run = parent;
    while (run != null && !run.isRestartOfParentOf(child)) {
      run =
          run.lineage().isRestart() && parent.has(RecordedRule.EXCLUSIVE_CHILD_IDS)
              ? lineages().previous(run)
              : null;
    }
    return run != null;
  }

  /** Returns some of the open children that a run has started or inherited. */
  public List<RunInfo> openChildren(RunInfo parent, int limit) {
    List<byte[]> found = new ArrayList<>();
    scan(
        keys.children(parent.slot(), parent.family()),
        (key, _) -> found.size() < limit && found.add(key));
    return found.stream()
        .map(key -> info(KeyLayout.childSlot(key), KeyLayout.childRun(key)))
        .filter(Objects::nonNull)
        .toList();
  }

  /** Returns a reader for the links between the runs of a workflow ID. */
  public LineageReader lineages() {
    return new LineageReader(this);
  }

  /** Returns a reader for the indexes of time-triggered work. */
  public DueIndex dueIndex() {
    return new DueIndex(this);
  }

  /** The nodes' names and addresses. */
  public Roster roster() {
    byte[] stored = get(keys.roster());
    return stored == null
        ? Roster.NONE
        : Roster.decode(
            RecordCodec.parse(WorkflowProto.Roster.parser(), stored), UnknownCommandException::new);
  }

  /** Returns the owner table, which assigns slots to processes. */
  public OwnerTable owners() {
    byte[] stored = get(keys.owners());
    return stored == null
        ? OwnerTable.NONE
        : OwnerTable.decode(RecordCodec.parse(WorkflowProto.Owners.parser(), stored));
  }

  /** Returns the workflow types that each node has announced, ordered by node ID. */
  public List<Command.NodeTypes> nodes() {
    List<Command.NodeTypes> nodes = new ArrayList<>();
    forEach(
        keys.nodes(),
        (key, value) ->
            nodes.add(RecordCodec.node(RecordCodec.parse(WorkflowProto.Announce.parser(), value))));
    return nodes;
  }

  /** Returns a schedule, or null if it does not exist. */
  public @Nullable Schedule schedule(String id) {
    byte[] stored = get(keys.schedule(id));
    return stored == null
        ? null
        : Schedule.decode(RecordCodec.parse(WorkflowProto.Schedule.parser(), stored));
  }

  /** Returns all schedules, ordered by ID. */
  public List<Schedule> schedules() {
    List<Schedule> schedules = new ArrayList<>();
    forEachSchedule(schedules::add);
    return schedules;
  }

  /**
   * Visits all schedules in ID order. Their inputs may be large, so they are not collected in
   * memory.
   */
  public void forEachSchedule(Consumer<Schedule> each) {
    forEach(
        keys.schedules(),
        (key, value) ->
            each.accept(
                Schedule.decode(RecordCodec.parse(WorkflowProto.Schedule.parser(), value))));
  }

  /**
   * Describes all queues as of {@code nowMs} on the group's clock, ordered by name. Permit holders
   * and waiters are omitted.
   */
  public List<QueueDescription> queues(long nowMs) {
    List<QueueDescription> queues = new ArrayList<>();
    queues(queue -> {
      if (!queue.hasPause()) {
        queues.add(describe(queue, List.of(), List.of(), nowMs));
      }
    });
    return queues;
  }

  /**
   * Describes the types that are paused or still have held side effects: {@link PauseQueues#ALL}.
   */
  public List<QueueDescription> pausedTypes(long nowMs) {
    List<QueueDescription> types = new ArrayList<>();
    queues(queue -> {
      if (queue.hasPause() && (queue.getPaused() || queue.getWaiting() > 0)) {
        types.add(describe(queue, List.of(), List.of(), nowMs));
      }
    });
    return types;
  }

  /** Whether a side effect has kept a position or a permit of a queue while its run slept. */
  public boolean hasParkedWaiter(RunInfo info, String queue, String effect) {
    RunHead head = headOrNull(info.slot(), info.run());
    return head != null && parkedWaiters(head, queue, effect) > 0;
  }

  long parkedWaiters(RunHead head, String queue, String effect) {
    return head.parkedWaiters().stream()
        .map(number -> get(keys.permitRequest(QueueKeys.PARKED_HOLDER, number)))
        .filter(Objects::nonNull)
        .map(stored -> RecordCodec.parse(WorkflowProto.AskedPlace.parser(), stored))
        .filter(waiter ->
            waiter.getEntry().getQueue().equals(queue) && waiter.getEffect().equals(effect))
        .count();
  }

  /**
   * Returns how long a queue retains the permit of an interrupted side effect, or 0 if the queue
   * does not exist.
   */
  public long permitRetentionMs(String name) {
    byte[] stored = get(keys.queue(name));
    return stored == null
        ? 0
        : QueueCodec.decode(RecordCodec.parse(WorkflowProto.Queue.parser(), stored).getLimits())
            .keptFor()
            .toMillis();
  }

  /** Returns the records of the tasks that are running on workers. */
  public List<ExecutionRecord> executions() {
    List<ExecutionRecord> records = new ArrayList<>();
    forEach(keys.executions(), (_, value) -> records.add(ExecutionCodec.decode(value)));
    return records;
  }

  /** Returns the shortest wait for which a run releases its queue permit; 0 if it releases none. */
  public long longSleepMs(RunInfo info) {
    RunInfo.Queued queued = info.origin().queued();
    byte[] stored =
        queued == null || dispatchedMs(info) == 0 ? null : get(keys.queue(queued.entry().queue()));
    return stored == null
        ? 0
        : RecordCodec.parse(WorkflowProto.Queue.parser(), stored).getLimits().getLongSleepMs();
  }

  /** Whether there is a queue of this name. */
  public boolean hasQueue(String name) {
    return get(keys.queue(name)) != null;
  }

  public boolean isQueuePaused(String name) {
    byte[] stored = get(keys.queue(name));
    return stored != null && RecordCodec.parse(WorkflowProto.Queue.parser(), stored).getPaused();
  }

  /**
   * Describes a queue with its first permit holders and waiters, or returns null if it does not
   * exist.
   */
  public @Nullable QueueDescription queue(String name, long nowMs) {
    return queue(name, "", nowMs);
  }

  /** Describes a queue with the permit holders or waiters that follow the cursor {@code after}. */
  public @Nullable QueueDescription queue(String name, String after, long nowMs) {
    byte[] stored = get(keys.queue(name));
    if (stored == null) {
      return null;
    }
    List<QueuePlace> permitHolders = new ArrayList<>();
    QueueKeys queueKeys = keys.queueKeys(name);
    scan(
        queueKeys.from(after, queueKeys.permits()),
        (key, value) -> {
          String cursor = queueKeys.cursor(key);
          WorkflowProto.QueuePlace permit =
              RecordCodec.parse(WorkflowProto.QueuePlace.parser(), value);
          RunInfo run = info(permit.getRun().getSlot(), permit.getRun().getRun());
          if (run != null && !cursor.equals(after)) {
            permitHolders.add(
                new QueuePlace(
                    run.workflowId(),
                    run.run(),
                    permit.getEffect(),
                    permit.getKey(),
                    Instant.ofEpochMilli(permit.getSinceMs()),
                    cursor));
          }
          return permitHolders.size() < QueueDescription.MAX_PLACES;
        });
    WorkflowProto.Queue queue = RecordCodec.parse(WorkflowProto.Queue.parser(), stored);
    return describe(
        queue, permitHolders, waiters(queue, after, QueueDescription.MAX_PLACES), nowMs);
  }

  private QueueDescription describe(
      WorkflowProto.Queue queue,
      List<QueuePlace> permitHolders,
      List<QueueWait> waits,
      long nowMs) {
    List<QueueWait> first = waiters(queue, "", 1);
    return new QueueDescription(
        queue.hasPause() ? queue.getPause().getType() : queue.getName(),
        QueueCodec.decode(queue.getLimits()),
        queue.getPaused(),
        queue.getDraining(),
        Instant.ofEpochMilli(
            queue.hasPause() ? queue.getPause().getSinceMs() : queue.getCreatedMs()),
        queue.hasPause() ? HeldSteps.count(this, queue) : queue.getWaiting(),
        queue.getRunning(),
        queue.getBegun(),
        RecentStarts.decode(queue).perSecond(queue.getCreatedMs(), nowMs),
        first.isEmpty() ? null : first.getFirst().since(),
        permitHolders,
        waits,
        RecordCodec.queueRevision(queue.getCreatedMs(), queue.getChanges()));
  }

  /** Returns the waiters of a queue that follow a cursor, in arrival order. */
  private List<QueueWait> waiters(WorkflowProto.Queue queue, String after, int limit) {
    List<QueueWait> waits = new ArrayList<>();
    QueueKeys queueKeys = keys.queueKeys(queue.getName());
    scan(
        queueKeys.from(after, queueKeys.tickets(queue.getFirstTicket())),
        (key, ref) -> {
          String cursor = queueKeys.cursor(key);
          QueueWait wait =
              QueueKeys.isRun(ref)
                  ? describeWaitingRun(ref, cursor)
                  : describeWaitingEffect(ref, cursor);
          if (wait != null && !cursor.equals(after)) {
            waits.add(wait);
          }
          return waits.size() < limit;
        });
    return waits;
  }

  private @Nullable QueueWait describeWaitingRun(byte[] ref, String cursor) {
    ByteBuffer in = ByteBuffer.wrap(ref);
    long number = in.getLong();
    RunInfo run = info(in.getShort(), number);
    RunInfo.Queued queueInfo = run == null ? null : run.origin().queued();
    if (run == null || queueInfo == null) {
      return null;
    }
    QueueEntry entry = queueInfo.entry();
    return new QueueWait(
        run.workflowId(),
        number,
        "",
        entry.key(),
        entry.priority(),
        Instant.ofEpochMilli(run.startedMs()),
        cursor);
  }

  private @Nullable QueueWait describeWaitingEffect(byte[] ref, String cursor) {
    ByteBuffer in = ByteBuffer.wrap(ref);
    byte[] stored = get(keys.permitRequest(new Holder(in.getLong(), in.getLong()), in.getLong()));
    if (stored == null) {
      return null;
    }
    WorkflowProto.AskedPlace request = RecordCodec.parse(WorkflowProto.AskedPlace.parser(), stored);
    RunInfo run = info(request.getRun().getSlot(), request.getRun().getRun());
    QueueEntry entry = QueueCodec.decode(request.getEntry());
    return run == null
        ? null
        : new QueueWait(
            run.workflowId(),
            run.run(),
            request.getEffect(),
            entry.key(),
            entry.priority(),
            Instant.ofEpochMilli(request.getSinceMs()),
            cursor);
  }

  /**
   * Returns, by queue name, when each queue can next dispatch without any other event. Omits queues
   * that have no such time.
   */
  public Map<String, Long> queueDueTimes() {
    Map<String, Long> due = new LinkedHashMap<>();
    queues(queue -> {
      if (queue.hasDueMs()) {
        due.put(queue.getName(), queue.getDueMs());
      }
    });
    return due;
  }

  /** Returns the processes that hold or wait for side effect permits. */
  public List<Applied.HolderHeartbeat> permitHolders() {
    List<Applied.HolderHeartbeat> holders = new ArrayList<>();
    forEach(
        keys.permitHolders(),
        (key, value) -> {
          WorkflowProto.PlaceHolder holderRecord =
              RecordCodec.parse(WorkflowProto.PlaceHolder.parser(), value);
          long unconfirmedSinceMs =
              holderRecord.hasDoubtedMs() ? holderRecord.getDoubtedMs() : RunHead.NEVER;
          holders.add(
              Applied.HolderHeartbeat.of(
                  KeyLayout.holder(key),
                  holderRecord.getSeenMs(),
                  holderRecord.getKeptMs(),
                  unconfirmedSinceMs));
        });
    return holders;
  }

  /**
   * Returns a process's permit requests by number. {@code granted} is false for those that are
   * still waiting.
   */
  public Map<Long, Applied.PermitDecision> permitsRequestedBy(Holder holder) {
    Map<Long, Applied.PermitDecision> decisions = new LinkedHashMap<>();
    forEach(
        keys.permitRequests(holder),
        (key, value) -> {
          long number = QueueKeys.trailingNumber(key);
          WorkflowProto.AskedPlace request =
              RecordCodec.parse(WorkflowProto.AskedPlace.parser(), value);
          decisions.put(
              number,
              new Applied.PermitDecision(
                  holder, number, request.getGiven(), PermitReuse.NONE, request.getHeardFromMs()));
        });
    return decisions;
  }

  /** Visits all queues in name order. */
  public final void queues(Consumer<WorkflowProto.Queue> each) {
    forEach(
        keys.queues(),
        (key, value) -> each.accept(RecordCodec.parse(WorkflowProto.Queue.parser(), value)));
  }

  /**
   * Returns when a queue dispatched the run, on the group's clock; 0 if the run holds no permit.
   */
  public long dispatchedMs(RunInfo info) {
    RunInfo.Queued queued = info.origin().queued();
    byte[] permit =
        queued == null ? null : get(keys.queueKeys(queued.entry().queue()).permit(info.run()));
    return permit == null
        ? 0
        : RecordCodec.parse(WorkflowProto.QueuePlace.parser(), permit).getSinceMs();
  }

  /** Whether a run is waiting in a queue. */
  public final boolean isQueued(RunInfo info) {
    RunInfo.Queued queueInfo = info.origin().queued();
    byte[] waiting =
        queueInfo == null
            ? null
            : get(keys.queueKeys(queueInfo.entry().queue()).ticket(queueInfo.ticket()));
    return waiting != null
        && QueueKeys.isRun(waiting)
        && ByteBuffer.wrap(waiting).getLong() == info.run();
  }
}
