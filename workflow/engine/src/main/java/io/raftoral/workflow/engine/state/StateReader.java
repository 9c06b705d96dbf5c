package io.raftoral.workflow.engine.state;

import io.raftoral.proto.Roster;
import io.raftoral.proto.v1.WorkflowProto;
import io.raftoral.storage.StateStore;
import io.raftoral.workflow.QueueDescription;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueuePlace;
import io.raftoral.workflow.QueueWait;
import io.raftoral.workflow.RunAction;
import io.raftoral.workflow.RunDivergence;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.engine.state.Outcome.InboxEntry;
import io.raftoral.workflow.engine.state.Outcome.JournalEntry;
import io.raftoral.workflow.engine.state.RunHead.BranchHead;
import io.raftoral.workflow.wire.Holder;
import io.raftoral.workflow.wire.QueueCodec;
import io.raftoral.workflow.wire.Result;
import io.raftoral.workflow.wire.Schedule;
import io.raftoral.workflow.wire.UnknownCommandException;
import io.raftoral.workflow.wire.WireCodec;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.PriorityQueue;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Reads of applied state. Any thread. */
public sealed class StateReader permits StateWriter {
  /** How much of a journal is read at a time: entries are as large as payloads may be. */
  private static final int MAX_READ_BYTES = 1 << 20;

  /** A walk has to seek in every table of the store, which takes as long as so many reads of single keys. */
  private static final int READS_FOR_A_WALK = 4;

  final KeyLayout keys;
  final StateStore store;

  /** Null if nobody tells this reader what is written. */
  private final @Nullable IdFilter ids;

  /** Reads of one group's state. */
  public StateReader(KeyLayout keys, StateStore store) {
    this(keys, store, null);
  }

  StateReader(KeyLayout keys, StateStore store, @Nullable IdFilter ids) {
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
      store.scan(RecordPage.keyOf(range.from()), range.to(), (key, stored) -> new RecordPage(key, stored).visit(range, visitor));
    } else {
      store.scan(range.from(), range.to(), visitor);
    }
  }

  /** The totals of the applied state. */
  final Applier.Meta storedMeta() {
    byte[] stored = get(keys.meta());
    return stored == null ? Applier.Meta.EMPTY : Stored.meta(stored);
  }

  /** The number that the next run will get. */
  public long nextRun() {
    return storedMeta().nextRun();
  }

  /** How many runs the state holds, open and finished. */
  public long storedRuns() {
    Applier.Meta meta = storedMeta();
    return meta.openRuns() + meta.endedRuns();
  }

  final void each(KeyLayout.Range range, BiConsumer<byte[], byte[]> visitor) {
    scan(
        range,
        (key, value) -> {
          visitor.accept(key, value);
          return true;
        });
  }

  final byte[] present(byte[] key) {
    byte[] value = get(key);
    if (value == null) {
      throw new IllegalStateException(
          "the state store lacks a key that others refer to: " + HexFormat.of().formatHex(key));
    }
    return value;
  }

  // ------------------------------------------------------------------------------------------------ runs

  /** The newest run of an id, null if there is none. */
  public @Nullable RunInfo info(String workflowId) {
    long run = newest(workflowId);
    RunInfo found = run == RunInfo.Origin.NOBODY ? null : info(KeyLayout.slot(workflowId), run);
    // One that was removed in between is no id's any more.
    return found != null || newest(workflowId) != run || run == RunInfo.Origin.NOBODY
        ? found
        : Stored.info(run, present(keys.info(KeyLayout.slot(workflowId), run)));
  }

  /** One run of an id, null if it has none of this number, or it was removed. */
  public @Nullable RunInfo info(String workflowId, long run) {
    RunInfo found = info(KeyLayout.slot(workflowId), run);
    return found != null && found.workflowId().equals(workflowId) ? found : null;
  }

  /** A run by its number, null if it is not there. */
  public @Nullable RunInfo info(int slot, long run) {
    byte[] stored = get(keys.info(slot, run));
    return stored == null ? null : Stored.info(run, stored);
  }

  /** The number of the newest run of an id, {@link RunInfo.Origin#NOBODY} if there is none. */
  final long newest(String workflowId) {
    byte[] key = keys.id(workflowId);
    byte[] numbers = ids == null || ids.mayHave(key) ? get(key) : null;
    return numbers == null ? RunInfo.Origin.NOBODY : ByteBuffer.wrap(numbers).getLong();
  }

  /** Whether an id stands for a run. */
  public boolean has(String workflowId) {
    return newest(workflowId) != RunInfo.Origin.NOBODY;
  }

  /** Whether a run of this number is open in the slot of an id. One read, where {@link #status} of an id takes three. */
  public boolean isOpen(String workflowId, long run) {
    byte[] stored = get(keys.head(KeyLayout.slot(workflowId), run));
    return stored != null && !Stored.head(stored).status().ended();
  }

  /** Whether the id of a run, which was there, means this one. */
  public boolean isNewest(RunInfo info) {
    return newest(info.workflowId()) == info.run();
  }

  /**
   * The first of the runs that have continued one another up to the newest one of an id: the last that was started or restarted.
   * Before format 3 that was not written down, and the newest one stands for itself.
   */
  final long first(String workflowId) {
    ByteBuffer numbers = ByteBuffer.wrap(present(keys.id(workflowId)));
    long newest = numbers.getLong();
    return numbers.hasRemaining() ? numbers.getLong() : newest;
  }

  /** Whether the newest run of an id is an earlier one still: the same, or what that has continued as. */
  public boolean continues(RunInfo newest, long earlier) {
    return first(newest.workflowId()) <= earlier && earlier <= newest.run();
  }

  /** Where a run stands. */
  public RunHead head(RunInfo info) {
    return current(info.slot(), info.run(), Stored.head(present(keys.head(info.slot(), info.run()))));
  }

  /** Where a run stands, null if it was removed. */
  public @Nullable RunHead headOrNull(int slot, long run) {
    byte[] stored = get(keys.head(slot, run));
    return stored == null ? null : current(slot, run, Stored.head(stored));
  }

  /** Where a run stands whose head was {@code read}. */
  private RunHead current(int slot, long run, RunHead read) {
    if (read.status().ended() || read.asleep()) {
      return read;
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
      return read;
    }
    // Read again, later than the record: it has whatever changed up to there otherwise than by steps.
    byte[] stored = get(keys.head(slot, run));
    return Stored.after(stored == null ? read : Stored.head(stored), last[0], record[0]);
  }

  /** How a run stands. Costs less than its {@link #head}: steps do not change that. */
  public RunStatus status(RunInfo info) {
    return Stored.head(present(keys.head(info.slot(), info.run()))).status();
  }

  /** Number of the run of the same id that came after this one; {@link RunInfo.Origin#NOBODY} if none has. */
  public long successor(RunInfo info) {
    long[] next = {RunInfo.Origin.NOBODY};
    if (newest(info.workflowId()) > info.run()) {
      // Few runs share a slot, and have begun in between.
      runs(
          info.slot(),
          info.run() + 1,
          (later, head) -> {
            next[0] = later.workflowId().equals(info.workflowId()) ? later.run() : RunInfo.Origin.NOBODY;
            return next[0] == RunInfo.Origin.NOBODY && later.slot() == info.slot();
          });
    }
    return next[0];
  }

  /** Sees runs one after the other. */
  @FunctionalInterface
  public interface RunVisitor {
    /** Returns whether to go on. */
    boolean visit(RunInfo info, RunHead head);
  }

  /**
   * Walks over runs in the order of their keys.
   *
   * @param fromSlot where to begin
   * @param fromRun the first run of that slot to look at
   */
  public void runs(int fromSlot, long fromRun, RunVisitor visitor) {
    runsBetween(0, Long.MAX_VALUE, fromSlot, fromRun, visitor);
  }

  /** Like {@link #runs}, for the runs whose numbers are at least {@code minRun} and less than {@code endRun}. */
  public void runsBetween(long minRun, long endRun, int fromSlot, long fromRun, RunVisitor visitor) {
    boolean[] more = {true};
    @Nullable RunInfo[] info = new RunInfo[1];
    for (int slot = fromSlot; slot < KeyLayout.SLOTS && more[0]; slot++) {
      int present = slot;
      KeyLayout.Range runs = keys.runs(slot, Math.max(minRun, slot == fromSlot ? fromRun : 0), endRun);
      store.leap(
          runs.from(),
          runs.to(),
          (key, value) -> {
            long run = KeyLayout.runNumber(key);
            if (info[0] == null) {
              info[0] = Stored.info(run, value);
              return keys.head(present, run);
            }
            more[0] = visitor.visit(info[0], current(present, run, Stored.head(value)));
            info[0] = null;
            return more[0] ? keys.run(present, run + 1) : null;
          });
    }
  }

  /** The same, over those alone that have not ended, by their indexes: however many have ended costs nothing. */
  public void openRuns(int fromSlot, long fromRun, RunVisitor visitor) {
    for (int slot = fromSlot; slot < KeyLayout.SLOTS; slot++) {
      NavigableSet<Long> numbers = new TreeSet<>(awake(slot));
      each(keys.asleep(slot), (key, value) -> numbers.add(KeyLayout.timedRun(key)));
      // Once more: a run that was woken in between was in neither.
      numbers.addAll(awake(slot));
      for (long run : numbers.tailSet(slot == fromSlot ? fromRun : 0, true)) {
        RunInfo info = info(slot, run);
        RunHead head = headOrNull(slot, run);
        if (info != null && head != null && !head.status().ended() && !visitor.visit(info, head)) {
          return;
        }
      }
    }
  }

  private List<Long> awake(int slot) {
    List<Long> runs = new ArrayList<>();
    each(keys.open(slot), (key, value) -> runs.add(KeyLayout.runNumber(key)));
    return runs;
  }

  /** The open runs that are awake, in the order of slots and numbers, with where they stand, and without large inputs. */
  public Map<RunInfo, RunHead> awake() {
    Map<RunInfo, RunHead> awake = new LinkedHashMap<>();
    for (int slot = 0; slot < KeyLayout.SLOTS; slot++) {
      for (long run : awake(slot)) {
        RunInfo info = Stored.info(run, present(keys.info(slot, run))).withoutLargeInput();
        awake.put(info, head(info));
      }
    }
    return awake;
  }

  // --------------------------------------------------------------------------------------------- journals

  /** Where a branch stands; empty if it was not forked yet. */
  public BranchHead branch(RunInfo info, BranchPath branch) {
    if (branch.equals(BranchPath.MAIN)) {
      return head(info).main();
    }
    byte[] stored = get(keys.branch(info.slot(), info.run(), branch));
    return stored == null ? BranchHead.EMPTY : Stored.branchHead(stored);
  }

  /**
   * Entries of a branch from {@code from} on and before {@code to}, at most {@code limit} of them, and none
   * after about {@value #MAX_READ_BYTES} bytes; at least one, if there is one.
   */
  public List<JournalEntry> journal(RunInfo info, BranchPath branch, long from, long to, int limit) {
    List<JournalEntry> entries = new ArrayList<>();
    if (from >= to) {
      return entries;
    }
    long[] bytes = {0};
    scan(
        keys.journalFrom(info.slot(), info.run(), branch, from),
        (key, value) -> {
          long last = KeyLayout.journalPosition(key);
          entries.addAll(Stored.journal(last, value, from, to, limit - entries.size()));
          bytes[0] += value.length;
          return last + 1 < to && entries.size() < limit && bytes[0] < MAX_READ_BYTES;
        });
    return entries;
  }

  private @Nullable Outcome outcome(RunInfo info, BranchPath branch, long position) {
    // Mostly a record ends with it, and a walk has to seek in every table of the store.
    byte[] record = get(keys.journal(info.slot(), info.run(), branch, position));
    List<JournalEntry> entries =
        record == null ? journal(info, branch, position, position + 1, 1) : Stored.journal(position, record, position, position + 1, 1);
    return entries.isEmpty() ? null : entries.getFirst().outcome();
  }

  /** The newest entries of the main branch before {@code to}, oldest first, at most {@code limit} of them. */
  public List<JournalEntry> newestEntries(RunInfo info, long to, int limit) {
    ArrayDeque<JournalEntry> entries = new ArrayDeque<>();
    long[] bytes = {0};
    KeyLayout.Range journal = keys.journalFrom(info.slot(), info.run(), BranchPath.MAIN, 0);
    store.scanBackwards(
        journal.from(),
        journal.to(),
        (key, value) -> {
          long last = KeyLayout.journalPosition(key);
          List<JournalEntry> record = Stored.journal(last, value, 0, to, Integer.MAX_VALUE);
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

  /**
   * Part of a journal.
   *
   * @param next where it goes on, empty if it ends here; not to be changed
   */
  public record JournalPage(List<Filled> entries, byte[] next) {
    /** A filled position of any branch. */
    public record Filled(BranchPath branch, JournalEntry entry) {}

    /** The place after the last entry, also if others of its branch have yet to come; empty if this was the last page. */
    public byte[] after() {
      return next.length == 0 ? next : KeyLayout.journalPlace(entries.getLast().branch(), entries.getLast().entry().position() + 1);
    }
  }

  /**
   * Entries of all branches from a place on, branch by branch, at most {@code limit} of them, and none after about
   * {@value #MAX_READ_BYTES} bytes.
   *
   * @param place what another page said, or empty for the beginning
   */
  public JournalPage journalPage(RunInfo info, byte[] place, int limit) {
    List<JournalPage.Filled> entries = new ArrayList<>();
    byte[][] next = {new byte[0]};
    long[] bytes = {0};
    scan(
        keys.journalFrom(info.slot(), info.run(), place),
        (key, value) -> {
          BranchPath branch = KeyLayout.journalBranch(key);
          long last = KeyLayout.journalPosition(key);
          // The place may be in the middle of its record, or after the last one of its branch.
          long from = entries.isEmpty() && KeyLayout.isPlaceIn(place, branch) ? KeyLayout.journalPosition(place) : 0;
          for (JournalEntry entry : Stored.journal(last, value, from, last + 1, Integer.MAX_VALUE)) {
            if (entries.size() == limit || bytes[0] >= MAX_READ_BYTES) {
              next[0] = KeyLayout.journalPlace(branch, entry.position());
              return false;
            }
            entries.add(new JournalPage.Filled(branch, entry));
            bytes[0] += entry.bytes();
          }
          return true;
        });
    return new JournalPage(entries, next[0]);
  }

  // -------------------------------------------------------------------------------------- what a run holds

  /** The result of a run that has ended: its last outcome. */
  public Result result(RunInfo info, RunHead head) {
    long last = head.main().next() - 1;
    if (outcome(info, BranchPath.MAIN, last) instanceof Outcome.Ended ended) {
      return ended.result();
    }
    throw new IllegalStateException("the journal of " + info + " does not end at position " + last);
  }

  /** The variables of a run, in the order of their first assignment, as JSON. */
  public Map<String, byte[]> variables(RunInfo info) {
    Map<String, WorkflowProto.VariableRef> found = new LinkedHashMap<>();
    each(
        keys.variables(info.slot(), info.run()),
        (key, value) -> found.put(KeyLayout.name(key), Stored.variable(value)));
    Map<String, byte[]> variables = new LinkedHashMap<>();
    found.entrySet().stream()
        .sorted(Comparator.comparingLong(variable -> variable.getValue().getFirst()))
        .forEach(
            variable -> {
              byte[] json = assigned(info, variable.getValue());
              if (json != null) {
                variables.put(variable.getKey(), json);
              }
            });
    return variables;
  }

  /** The value of one variable as JSON, null if it was never assigned. */
  public byte @Nullable [] variable(RunInfo info, String name) {
    byte[] stored = get(keys.variable(info.slot(), info.run(), name));
    return stored == null ? null : assigned(info, Stored.variable(stored));
  }

  private byte @Nullable [] assigned(RunInfo info, WorkflowProto.VariableRef variable) {
    return outcome(info, Stored.branch(variable.getBranch()), variable.getLast()) instanceof Outcome.Assigned assigned
            && assigned.result() instanceof Result.Value value
        ? value.json()
        : null;
  }

  /** The first signal in a run's inbox that {@code wanted} takes, of the numbers {@code from} to {@code last}; null if there is none. */
  public @Nullable InboxEntry signal(RunInfo info, long from, long last, Predicate<InboxEntry> wanted) {
    if (last - from < READS_FOR_A_WALK) {
      for (long sequence = from; sequence <= last; sequence++) {
        byte[] stored = get(keys.inbox(info.slot(), info.run(), sequence));
        InboxEntry entry = stored == null ? null : Stored.inbox(sequence, stored);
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
          InboxEntry entry = Stored.inbox(KeyLayout.inboxSequence(key), value);
          if (wanted.test(entry)) {
            found[0] = entry;
          }
          return found[0] == null;
        });
    return found[0];
  }

  /** The names of what a run has not received yet, in order, at most {@code limit} of them, and few if they are large. */
  public List<String> signalNames(RunInfo info, int limit) {
    List<String> names = new ArrayList<>();
    long[] bytes = {0};
    scan(
        keys.inbox(info.slot(), info.run()),
        (key, value) -> {
          names.add(Stored.inbox(KeyLayout.inboxSequence(key), value).name());
          bytes[0] += value.length;
          return names.size() < limit && bytes[0] < MAX_READ_BYTES;
        });
    return names;
  }

  /** What a run has not received yet, in order. */
  public List<InboxEntry> inbox(RunInfo info) {
    List<InboxEntry> waiting = new ArrayList<>();
    each(
        keys.inbox(info.slot(), info.run()),
        (key, value) -> waiting.add(Stored.inbox(KeyLayout.inboxSequence(key), value)));
    return waiting;
  }

  /**
   * What is known of a request to a run.
   *
   * @param known whether it was applied
   * @param answer of an update, null as long as it has none
   * @param print of what was asked for, {@link RequestPrint#UNKNOWN} if that is not known
   */
  public record Request(boolean known, @Nullable Result answer, int print) {}

  /** What is known of a request to a run, or to the one that it continues. */
  public Request request(RunInfo info, String requestId) {
    Stored.Request found = request(info.slot(), info.run(), requestId);
    if (found == null && info.origin().previous() != RunInfo.Origin.NOBODY) {
      found = request(info.slot(), info.origin().previous(), requestId);
    }
    if (found != null && found.run() != Stored.Request.HERE) {
      Stored.Request held = request(info.slot(), found.run(), requestId);
      found = held == null ? found : held;
    }
    return new Request(found != null, found == null ? null : found.answer(), found == null ? RequestPrint.UNKNOWN : found.print());
  }

  /** What people have done to a run, as far as that is known, the eldest first; the newest {@code limit}. */
  public List<RunAction> actions(RunInfo info, int limit) {
    // A run remembers as many requests as it gets; what is shown of them has a bound.
    PriorityQueue<RunAction> newest = new PriorityQueue<>(Comparator.comparing(RunAction::at));
    each(
        keys.requests(info.slot(), info.run()),
        (key, value) -> {
          Stored.Request request = Stored.request(value);
          Stored.Deed deed = request.deed();
          if (deed != null) {
            newest.add(new RunAction(Instant.ofEpochMilli(request.appliedMs()), deed.kind(), deed.about(), deed.by()));
            if (newest.size() > limit) {
              newest.remove();
            }
          }
        });
    return newest.stream().sorted(Comparator.comparing(RunAction::at)).toList();
  }

  final Stored.@Nullable Request request(int slot, long run, String requestId) {
    byte[] stored = get(keys.request(slot, run, requestId));
    return stored == null ? null : Stored.request(stored);
  }

  /** What the newest effect of a branch has reported that has reported anything, as JSON; null if none has. */
  public byte @Nullable [] progress(RunInfo info, BranchPath branch) {
    byte[] stored = get(keys.progress(info.slot(), info.run(), branch));
    return stored == null ? null : Stored.parse(WorkflowProto.ProgressRecord.parser(), stored).getValue().toByteArray();
  }

  /** What the effect has reported whose first attempt is at {@code first}, as JSON; null if it has reported nothing. */
  public byte @Nullable [] progress(RunInfo info, BranchPath branch, long first) {
    byte[] stored = get(keys.progress(info.slot(), info.run(), branch));
    if (stored == null) {
      return null;
    }
    WorkflowProto.ProgressRecord record = Stored.parse(WorkflowProto.ProgressRecord.parser(), stored);
    return record.getFirst() == first ? record.getValue().toByteArray() : null;
  }

  /** Nodes on which the code of a run did something else than was recorded, by name. */
  public List<RunDivergence> divergences(RunInfo info) {
    List<RunDivergence> found = new ArrayList<>();
    each(
        keys.divergences(info.slot(), info.run()),
        (key, value) -> found.add(WireCodec.decode(Stored.parse(WorkflowProto.Divergence.parser(), value))));
    return found;
  }

  // -------------------------------------------------------------------------------------------- the group

  /** What has to be done at a time. */
  public DueIndex dueIndex() {
    return new DueIndex(this);
  }

  /** The nodes' names and addresses. */
  public Roster roster() {
    byte[] stored = get(keys.roster());
    return stored == null ? Roster.NONE : Roster.decode(Stored.parse(WorkflowProto.Roster.parser(), stored), UnknownCommandException::new);
  }

  /** Who acts for which workflows. */
  public OwnerTable owners() {
    byte[] stored = get(keys.owners());
    return stored == null ? OwnerTable.NONE : OwnerTable.decode(Stored.parse(WorkflowProto.Owners.parser(), stored));
  }

  /** What nodes have said that they can run, by their ids. */
  public List<Command.NodeTypes> nodes() {
    List<Command.NodeTypes> nodes = new ArrayList<>();
    each(keys.nodes(), (key, value) -> nodes.add(Stored.node(Stored.parse(WorkflowProto.Announce.parser(), value))));
    return nodes;
  }

  /** A schedule, null if there is none of this id. */
  public @Nullable Schedule schedule(String id) {
    byte[] stored = get(keys.schedule(id));
    return stored == null ? null : Schedule.decode(Stored.parse(WorkflowProto.Schedule.parser(), stored));
  }

  /** All schedules, by id. */
  public List<Schedule> schedules() {
    List<Schedule> schedules = new ArrayList<>();
    schedules(schedules::add);
    return schedules;
  }

  /** Shows all schedules, by id, without keeping their inputs, which may be large. */
  public void schedules(Consumer<Schedule> each) {
    each(
        keys.schedules(),
        (key, value) -> each.accept(Schedule.decode(Stored.parse(WorkflowProto.Schedule.parser(), value))));
  }

  /** All queues at a moment of the group's clock, by name, without those that have places or wait. */
  public List<QueueDescription> queues(long nowMs) {
    List<QueueDescription> queues = new ArrayList<>();
    queues(queue -> queues.add(described(queue, List.of(), List.of(), nowMs)));
    return queues;
  }

  /** How long a queue keeps the place of a side effect that was interrupted; 0 if there is no such queue. */
  public long placesKeptMs(String name) {
    byte[] stored = get(keys.queue(name));
    return stored == null ? 0 : QueueCodec.decode(Stored.parse(WorkflowProto.Queue.parser(), stored).getLimits()).keptFor().toMillis();
  }

  /** Whether there is a queue of this name. */
  public boolean hasQueue(String name) {
    return get(keys.queue(name)) != null;
  }

  /** A queue with some that have places and some that wait, null if there is none of this name. */
  public @Nullable QueueDescription queue(String name, long nowMs) {
    byte[] stored = get(keys.queue(name));
    if (stored == null) {
      return null;
    }
    List<QueuePlace> places = new ArrayList<>();
    scan(
        keys.ofQueue(name).places(),
        (key, value) -> {
          WorkflowProto.QueuePlace place = Stored.parse(WorkflowProto.QueuePlace.parser(), value);
          RunInfo run = info(place.getRun().getSlot(), place.getRun().getRun());
          if (run != null) {
            places.add(new QueuePlace(run.workflowId(), run.run(), place.getEffect(), place.getKey(), Instant.ofEpochMilli(place.getSinceMs())));
          }
          return places.size() < QueueDescription.MAX_PLACES;
        });
    WorkflowProto.Queue queue = Stored.parse(WorkflowProto.Queue.parser(), stored);
    return described(queue, places, waits(queue, QueueDescription.MAX_PLACES), nowMs);
  }

  private QueueDescription described(WorkflowProto.Queue queue, List<QueuePlace> places, List<QueueWait> waits, long nowMs) {
    List<QueueWait> first = waits.isEmpty() ? waits(queue, 1) : waits;
    return new QueueDescription(
        queue.getName(),
        QueueCodec.decode(queue.getLimits()),
        queue.getPaused(),
        queue.getDraining(),
        Instant.ofEpochMilli(queue.getCreatedMs()),
        queue.getWaiting(),
        queue.getRunning(),
        queue.getBegun(),
        RecentStarts.decode(queue).perSecond(queue.getCreatedMs(), nowMs),
        first.isEmpty() ? null : first.getFirst().since(),
        places,
        waits,
        LiveQueue.revision(queue.getCreatedMs(), queue.getChanges()));
  }

  /** The first that wait in a queue, in the order in which they came. */
  private List<QueueWait> waits(WorkflowProto.Queue queue, int most) {
    List<QueueWait> waits = new ArrayList<>();
    scan(
        keys.ofQueue(queue.getName()).tickets(queue.getFirstTicket()),
        (key, ref) -> {
          QueueWait wait = QueueKeys.isRun(ref) ? runThatWaits(ref) : effectThatWaits(ref);
          if (wait != null) {
            waits.add(wait);
          }
          return waits.size() < most;
        });
    return waits;
  }

  private @Nullable QueueWait runThatWaits(byte[] ref) {
    ByteBuffer in = ByteBuffer.wrap(ref);
    long number = in.getLong();
    RunInfo run = info(in.getShort(), number);
    RunInfo.Queued place = run == null ? null : run.origin().queued();
    if (run == null || place == null) {
      return null;
    }
    QueueEntry entry = place.entry();
    return new QueueWait(run.workflowId(), number, "", entry.key(), entry.priority(), Instant.ofEpochMilli(run.startedMs()));
  }

  private @Nullable QueueWait effectThatWaits(byte[] ref) {
    ByteBuffer in = ByteBuffer.wrap(ref);
    byte[] stored = get(keys.placeAsked(new Holder(in.getLong(), in.getLong()), in.getLong()));
    if (stored == null) {
      return null;
    }
    WorkflowProto.AskedPlace asked = Stored.parse(WorkflowProto.AskedPlace.parser(), stored);
    RunInfo run = info(asked.getRun().getSlot(), asked.getRun().getRun());
    QueueEntry entry = QueueCodec.decode(asked.getEntry());
    return run == null
        ? null
        : new QueueWait(
            run.workflowId(), run.run(), asked.getEffect(), entry.key(), entry.priority(), Instant.ofEpochMilli(asked.getSinceMs()));
  }

  /** When queues may let runs begin though nothing else happens, by name; not those that never may. */
  public Map<String, Long> queuesDue() {
    Map<String, Long> due = new LinkedHashMap<>();
    queues(
        queue -> {
          if (queue.hasDueMs()) {
            due.put(queue.getName(), queue.getDueMs());
          }
        });
    return due;
  }

  /** The processes that have places of queues for side effects, or wait for some. */
  public List<Applied.HolderSeen> placeHolders() {
    List<Applied.HolderSeen> holders = new ArrayList<>();
    each(
        keys.placeHolders(),
        (key, value) -> {
          WorkflowProto.PlaceHolder held = Stored.parse(WorkflowProto.PlaceHolder.parser(), value);
          long doubtedMs = held.hasDoubtedMs() ? held.getDoubtedMs() : LiveQueue.NEVER;
          holders.add(Applied.HolderSeen.of(KeyLayout.holder(key), held.getSeenMs(), held.getKeptMs(), doubtedMs));
        });
    return holders;
  }

  /** What a process has asked for, by number; not {@code given} if it still waits. */
  public Map<Long, Applied.PlaceGiven> placesAskedBy(Holder holder) {
    Map<Long, Applied.PlaceGiven> asked = new LinkedHashMap<>();
    each(
        keys.placesAskedBy(holder),
        (key, value) -> {
          EffectPlace place = EffectPlace.decodeQuestion(holder, QueueKeys.number(key), value);
          asked.put(place.number, new Applied.PlaceGiven(holder, place.number, place.given, Lending.NOT, place.heardFromMs));
        });
    return asked;
  }

  /** Shows all queues, by name. */
  final void queues(Consumer<WorkflowProto.Queue> each) {
    each(keys.queues(), (key, value) -> each.accept(Stored.parse(WorkflowProto.Queue.parser(), value)));
  }

  /** Whether a run waits in a queue. */
  final boolean waits(RunInfo info) {
    RunInfo.Queued place = info.origin().queued();
    byte[] waiting = place == null ? null : get(keys.ofQueue(place.entry().queue()).ticket(place.ticket()));
    return waiting != null && QueueKeys.isRun(waiting) && ByteBuffer.wrap(waiting).getLong() == info.run();
  }
}
