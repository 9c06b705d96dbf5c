package io.raftoral.workflow.engine.state;

import io.raftoral.proto.v1.WorkflowProto;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.Queues;
import io.raftoral.workflow.wire.QueueCodec;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A queue as the applier has it in memory: numbers and limits, and of those that wait only the first turns and
 * {@linkplain LiveKeys some keys}. What each number means stands with
 * {@code Queue} in {@code workflow.proto}.
 */
final class LiveQueue {
  /** It need not be looked at unless something happens to it. */
  static final long NEVER = Long.MAX_VALUE;

  final String name;
  final QueueKeys keys;
  final long createdMs;
  private QueueLimits limits;
  private @Nullable QueueLimits declared;
  boolean paused;
  boolean draining;
  long waiting;
  long waitingEffects;
  long running;
  long begun;
  private RecentStarts recent = new RecentStarts();
  private long tickets;
  private long turns;
  private long keyNumbers;
  long namedKeys;
  private long firstTicket = 1;
  long purgedBefore;
  String purgedBy = "";
  private long changes;
  private long steady;
  private final int[] ready = new int[QueueEntry.LAST + 1];
  private long allReady;
  long dueMs = NEVER;

  /** Whether the present command has changed it, and it has yet to be looked at. */
  boolean isTouched;

  /** Whether the present batch has changed it. */
  boolean isChanged;

  /** One that is made anew under its name is another one. */
  boolean isDeleted;

  /** Which side effects wait under tickets. Those of runs go right to their pages, where others look whether a run waits. */
  final YoungRecords<byte[]> youngTickets;

  final YoungRecords<Turn> youngTurns;

  /** Of which key and priority a line is that has a turn. */
  record Turn(String key, int priority) {}

  /** How its places were lent after the last command. */
  Lending lent = Lending.NOT;

  /** How many first turns of a priority are kept in memory. */
  static final int MAX_KNOWN = 256;

  /** How many side effects have places, by key. Not stored: their places are, which are as few as bodies run. */
  private final Map<String, Integer> effectsByKey = new HashMap<>();

  private long effects;

  /**
   * The first turns of each priority, in order, with the keys whose they are, as far as they are known. Not stored, as the next field: a queue is
   * walked once for many of them.
   */
  private final List<LinkedHashMap<Long, String>> firstTurns =
      Stream.generate(() -> new LinkedHashMap<Long, String>()).limit(QueueEntry.LAST + 1).toList();

  /** Its keys that {@linkplain LiveKeys have numbers}, by name. */
  final Map<String, LiveKey> numberedKeys = new HashMap<>();

  /** Keys that the present batch has changed; and those of them without a number, by name. */
  final List<LiveKey> changedKeys = new ArrayList<>();

  final Map<String, LiveKey> changedNamedKeys = new HashMap<>();

  /** Of each priority, the turns before this one are over or known. */
  private final long[] turnsFrom = new long[QueueEntry.LAST + 1];

  /** A new queue. */
  LiveQueue(String name, QueueKeys keys, QueueLimits limits, long createdMs) {
    this.name = name;
    this.keys = keys;
    this.limits = limits;
    this.createdMs = createdMs;
    youngTickets = new YoungRecords<>((ticket, _) -> keys.ticket(ticket), ref -> ref);
    youngTurns = new YoungRecords<>((number, turn) -> keys.turn(turn.priority, number), turn -> turn.key.getBytes(StandardCharsets.UTF_8));
  }

  static LiveQueue decode(WorkflowProto.Queue in, QueueKeys keys) {
    LiveQueue queue = new LiveQueue(in.getName(), keys, QueueCodec.decode(in.getLimits()), in.getCreatedMs());
    queue.declared = in.hasDeclared() ? QueueCodec.decode(in.getDeclared()) : null;
    queue.paused = in.getPaused();
    queue.draining = in.getDraining();
    queue.waiting = in.getWaiting();
    queue.waitingEffects = in.getWaitingEffects();
    queue.running = in.getRunning();
    queue.begun = in.getBegun();
    queue.recent = RecentStarts.decode(in);
    queue.tickets = in.getTickets();
    queue.turns = in.getTurns();
    queue.keyNumbers = in.getKeyNumbers();
    queue.namedKeys = in.getNamedKeys();
    queue.firstTicket = in.getFirstTicket();
    queue.purgedBefore = in.getPurgedBefore();
    queue.purgedBy = in.getPurgedBy();
    queue.changes = in.getChanges();
    queue.steady = in.getSteady();
    for (int priority = 0; priority < in.getReadyCount(); priority++) {
      queue.ready[priority] = in.getReady(priority);
      queue.allReady += in.getReady(priority);
    }
    queue.dueMs = in.hasDueMs() ? in.getDueMs() : NEVER;
    queue.lent = queue.lending();
    return queue;
  }

  WorkflowProto.Queue encode() {
    WorkflowProto.Queue.Builder out =
        WorkflowProto.Queue.newBuilder()
            .setName(name)
            .setLimits(QueueCodec.encode(limits))
            .setPaused(paused)
            .setDraining(draining)
            .setCreatedMs(createdMs)
            .setWaiting(waiting)
            .setWaitingEffects(waitingEffects)
            .setRunning(running)
            .setBegun(begun)
            .setTickets(tickets)
            .setTurns(turns)
            .setKeyNumbers(keyNumbers)
            .setNamedKeys(namedKeys)
            .setFirstTicket(firstTicket)
            .setPurgedBefore(purgedBefore)
            .setPurgedBy(purgedBy)
            .setChanges(changes)
            .setSteady(steady);
    for (int count : ready) {
      out.addReady(count);
    }
    recent.encode(out);
    if (declared != null) {
      out.setDeclared(QueueCodec.encode(declared));
    }
    return (dueMs == NEVER ? out : out.setDueMs(dueMs)).build();
  }

  // ------------------------------------------------------------------------------------------- revisions

  /** Stands for what people have set. */
  static String revision(long createdMs, long changes) {
    return Long.toString(createdMs, Character.MAX_RADIX) + "-" + changes;
  }

  /** Whether the queue, null if there is none, is as somebody has seen it. */
  static boolean isAs(String seen, @Nullable LiveQueue queue) {
    return seen.isEmpty() || seen.equals(queue == null ? Queues.NO_QUEUE : revision(queue.createdMs, queue.changes));
  }

  /** Somebody has changed it. */
  void changed() {
    changes++;
  }

  // --------------------------------------------------------------------------------------------- limits

  QueueLimits limits() {
    return limits;
  }

  /** Whether a program has said just this before. */
  boolean isDeclared(QueueLimits wanted) {
    return wanted.equals(declared);
  }

  void declare(QueueLimits wanted) {
    declared = wanted;
  }

  /** As much of the burst is used up as was before, and comes back at the new rate. */
  void limits(QueueLimits changed, long nowMs) {
    long before = limits.period().toMillis();
    long after = changed.period().toMillis();
    long ahead = limits.rate() == 0 ? 0 : Math.max(0, steady - nowMs * limits.rate());
    long used = ahead / before * after + Math.ceilDiv(ahead % before * after, before);
    steady = changed.rate() == 0 ? 0 : nowMs * changed.rate() + Math.min(used, changed.burst() * after);
    limits = changed;
  }

  boolean isFull() {
    return limits.running() > 0 && running >= limits.running();
  }

  /** How its places are lent as it is now. */
  Lending lending() {
    boolean overLimit = limits.running() > 0 && running > limits.running();
    if (limits.rate() > 0 || paused || draining || overLimit || waiting > waitingEffects) {
      return Lending.NOT;
    }
    return waiting == 0 ? Lending.FREELY : allReady == 1 ? Lending.TO_A_PARTY : Lending.BRIEFLY;
  }

  /** Whether one more may begin now, if its key lets it. */
  boolean hasRoom(long nowMs) {
    return !paused && !isFull() && purgedBefore == 0 && nextMs() <= nowMs;
  }

  /** Whether a key has a limit of its own. */
  boolean isLimited(String key) {
    return !key.isEmpty() && limits.runningPerKey() > 0;
  }

  /** Whether one more of a key may begin, of which so many runs have places beside its side effects. */
  boolean admits(String key, int runsOfKey) {
    return !isLimited(key) || runsOfKey + effectsByKey.getOrDefault(key, 0) < limits.runningPerKey();
  }

  /** So many more side effects of a key have places. */
  void countEffects(String key, int more) {
    effects += more;
    if (!key.isEmpty()) {
      effectsByKey.merge(key, more, (before, added) -> before + added == 0 ? null : before + added);
    }
  }

  /** Whether any side effect has a place. */
  boolean hasEffects() {
    return effects > 0;
  }

  /** Whether any run has a place. */
  boolean hasRuns() {
    return running > effects;
  }

  /**
   * When the rate lets the next run begin: the generic cell rate algorithm of ATM Forum's Traffic Management 4.0. It keeps one number, the
   * moment at which the next run would begin if all came at a steady rate; a burst may be ahead of that.
   */
  long nextMs() {
    return limits.rate() == 0 ? 0 : Math.ceilDiv(steady - (limits.burst() - 1) * limits.period().toMillis(), (long) limits.rate());
  }

  /** So many more have begun. */
  void count(long more, long nowMs) {
    begun += more;
    recent.add(more, nowMs);
  }

  /** A run begins. */
  void begins(long nowMs) {
    count(1, nowMs);
    running++;
    if (limits.rate() > 0) {
      steady = Math.max(steady, nowMs * limits.rate()) + limits.period().toMillis();
    }
  }

  // -------------------------------------------------------------------------------------------- numbers

  /** The ticket of a run that is taken. */
  long nextTicket() {
    return ++tickets;
  }

  /** The number of a key that comes. */
  long nextKeyNumber() {
    return ++keyNumbers;
  }

  /** The ticket after the last one that was given. */
  long endOfTickets() {
    return tickets + 1;
  }

  long firstTicket() {
    return firstTicket;
  }

  /** None with a smaller ticket waits. */
  void firstTicket(long ticket) {
    firstTicket = ticket;
  }

  /** A key's line waits for a turn with the number that this returns. */
  long addTurn(int priority, String key) {
    long turn = ++turns;
    if (firstTurns.get(priority).size() == ready[priority]) {
      var _ = learn(priority, turn, key);
    }
    ready[priority]++;
    allReady++;
    return turn;
  }

  /** A turn is over, or is none any more. */
  void removeTurn(int priority, long turn) {
    firstTurns.get(priority).remove(turn);
    ready[priority]--;
    allReady--;
  }

  /** The first turn of a priority, with the key whose it is; null if it has none, or that is not known. */
  Map.@Nullable Entry<Long, String> firstTurn(int priority) {
    return firstTurns.get(priority).firstEntry();
  }

  /** The next turn after those that are known. Returns whether there is room for more. */
  boolean learn(int priority, long turn, String key) {
    Map<Long, String> known = firstTurns.get(priority);
    if (known.size() < MAX_KNOWN) {
      known.put(turn, key);
      turnsFrom[priority] = turn + 1;
    }
    return known.size() < MAX_KNOWN;
  }

  /** Whether any line waits for nothing but a place. */
  boolean hasTurns() {
    return allReady > 0;
  }

  /** False if no line waits because its key has as many places as it may. */
  boolean hasLinesWithoutTurns() {
    return waiting > allReady;
  }

  int ready(int priority) {
    return ready[priority];
  }

  long turnsFrom(int priority) {
    return turnsFrom[priority];
  }
}
