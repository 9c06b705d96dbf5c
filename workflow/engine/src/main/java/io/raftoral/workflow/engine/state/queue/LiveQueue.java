package io.raftoral.workflow.engine.state.queue;

import io.raftoral.proto.v1.WorkflowProto;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.Queues;
import io.raftoral.workflow.engine.state.codec.QueueKeys;
import io.raftoral.workflow.engine.state.model.Lending;
import io.raftoral.workflow.engine.state.store.YoungRecords;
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
 * The applier's in-memory state of one queue: its counters, limits, first queue positions and
 * {@linkplain LiveKeys some of its keys}. The stored fields are documented at {@code Queue} in {@code workflow.proto}.
 */
public final class LiveQueue {
  /** The due time of a queue that needs no attention until something changes it. */
  public static final long NEVER = Long.MAX_VALUE;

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

  /** Whether the current command has changed the queue and a dispatch attempt is pending. */
  boolean isTouched;

  /** Whether the current batch has changed the queue. */
  boolean isChanged;

  /** Never reset: a queue that is recreated under the same name is a new object. */
  boolean isDeleted;

  /**
   * The unflushed tickets of side effects. Tickets of runs go directly to their pages, where other code checks whether
   * a run is queued.
   */
  final YoungRecords<byte[]> youngTickets;

  final YoungRecords<Turn> youngTurns;

  /** Identifies the per-key queue that holds a queue position. */
  record Turn(String key, int priority) {}

  /** The permit lending mode as of the last command. */
  Lending lent = Lending.NOT;

  /** The maximum number of queue positions that are cached per priority. */
  public static final int MAX_KNOWN = 256;

  /**
   * The number of permits that side effects hold, by key. Not stored: it is rebuilt from the permit records, of which
   * there is only one per running side effect.
   */
  private final Map<String, Integer> effectsByKey = new HashMap<>();

  private long effects;

  /**
   * The cached first queue positions of each priority, in order, with their keys. One scan fills the cache for many
   * dispatches. Not stored.
   */
  private final List<LinkedHashMap<Long, String>> firstTurns =
      Stream.generate(() -> new LinkedHashMap<Long, String>()).limit(QueueEntry.LAST + 1).toList();

  /** The queue's {@linkplain LiveKeys numbered keys}, by name. */
  final Map<String, LiveKey> numberedKeys = new HashMap<>();

  /** The keys that the current batch has changed. The next field indexes the unnumbered ones by name. */
  final List<LiveKey> changedKeys = new ArrayList<>();

  final Map<String, LiveKey> changedNamedKeys = new HashMap<>();

  /** For each priority, where the next scan starts: all earlier queue positions are removed or cached. */
  private final long[] turnsFrom = new long[QueueEntry.LAST + 1];

  /** Creates an empty queue. */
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

  /** Returns the token that identifies a queue's configuration, for optimistic concurrency control. */
  public static String revision(long createdMs, long changes) {
    return Long.toString(createdMs, Character.MAX_RADIX) + "-" + changes;
  }

  /**
   * Whether a queue, null if absent, is at the revision that the caller has seen. An empty revision always matches.
   */
  static boolean isAs(String seen, @Nullable LiveQueue queue) {
    return seen.isEmpty() || seen.equals(queue == null ? Queues.NO_QUEUE : revision(queue.createdMs, queue.changes));
  }

  /** Advances the revision after a configuration change. */
  void changed() {
    changes++;
  }

  // --------------------------------------------------------------------------------------------- limits

  QueueLimits limits() {
    return limits;
  }

  /** Whether these limits equal the ones that application code last declared. */
  boolean isDeclared(QueueLimits wanted) {
    return wanted.equals(declared);
  }

  void declare(QueueLimits wanted) {
    declared = wanted;
  }

  /** Changes the limits. The used part of the burst stays used, and refills at the new rate. */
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

  /** Computes the permit lending mode from the queue's current state. */
  Lending lending() {
    boolean overLimit = limits.running() > 0 && running > limits.running();
    if (limits.rate() > 0 || paused || draining || overLimit || waiting > waitingEffects) {
      return Lending.NOT;
    }
    return waiting == 0 ? Lending.FREELY : allReady == 1 ? Lending.TO_A_PARTY : Lending.BRIEFLY;
  }

  /** Whether the queue can grant a permit now, ignoring per-key limits. */
  boolean hasRoom(long nowMs) {
    return !paused && !isFull() && purgedBefore == 0 && nextMs() <= nowMs;
  }

  /** Whether a per-key concurrency limit applies to this key. */
  boolean isLimited(String key) {
    return !key.isEmpty() && limits.runningPerKey() > 0;
  }

  /**
   * Whether a key is below its concurrency limit, counting its side effects and the {@code runsOfKey} runs that hold
   * permits.
   */
  boolean admits(String key, int runsOfKey) {
    return !isLimited(key) || runsOfKey + effectsByKey.getOrDefault(key, 0) < limits.runningPerKey();
  }

  /** Adjusts the number of permits that the side effects of a key hold. */
  void countEffects(String key, int more) {
    effects += more;
    if (!key.isEmpty()) {
      effectsByKey.merge(key, more, (before, added) -> before + added == 0 ? null : before + added);
    }
  }

  /** Whether any side effect holds a permit. */
  boolean hasEffects() {
    return effects > 0;
  }

  /** Whether any run holds a permit. */
  boolean hasRuns() {
    return running > effects;
  }

  /**
   * Returns the earliest time at which the rate limit allows the next start.
   *
   * <p>This is the generic cell rate algorithm (GCRA) of the ATM Forum's Traffic Management 4.0. Its only state is the
   * theoretical arrival time: when the next start would happen at a steady rate. A burst may run ahead of that time.
   */
  long nextMs() {
    return limits.rate() == 0 ? 0 : Math.ceilDiv(steady - (limits.burst() - 1) * limits.period().toMillis(), (long) limits.rate());
  }

  /** Adds starts to the queue's statistics. */
  void count(long more, long nowMs) {
    begun += more;
    recent.add(more, nowMs);
  }

  /** Counts a granted permit against the concurrency limit and the rate limit. */
  void begins(long nowMs) {
    count(1, nowMs);
    running++;
    if (limits.rate() > 0) {
      steady = Math.max(steady, nowMs * limits.rate()) + limits.period().toMillis();
    }
  }

  // ------------------------------------------------------------------------ tickets and queue positions

  /** Allocates the ticket for a new waiter. */
  long nextTicket() {
    return ++tickets;
  }

  /** Allocates the number for a new key. */
  long nextKeyNumber() {
    return ++keyNumbers;
  }

  /** Returns the ticket after the last one allocated. */
  long endOfTickets() {
    return tickets + 1;
  }

  long firstTicket() {
    return firstTicket;
  }

  /** Sets the lower bound for the tickets of all waiters. */
  void firstTicket(long ticket) {
    firstTicket = ticket;
  }

  /** Allocates and returns a queue position at the back of a priority's round-robin order. */
  long addTurn(int priority, String key) {
    long turn = ++turns;
    if (firstTurns.get(priority).size() == ready[priority]) {
      var _ = learn(priority, turn, key);
    }
    ready[priority]++;
    allReady++;
    return turn;
  }

  /** Removes a queue position that was served or withdrawn. */
  void removeTurn(int priority, long turn) {
    firstTurns.get(priority).remove(turn);
    ready[priority]--;
    allReady--;
  }

  /** Returns the first queue position of a priority with its key, or null if none is cached. */
  Map.@Nullable Entry<Long, String> firstTurn(int priority) {
    return firstTurns.get(priority).firstEntry();
  }

  /** Caches the queue position that follows the cached ones, if it fits. Returns whether the cache can take more. */
  boolean learn(int priority, long turn, String key) {
    Map<Long, String> known = firstTurns.get(priority);
    if (known.size() < MAX_KNOWN) {
      known.put(turn, key);
      turnsFrom[priority] = turn + 1;
    }
    return known.size() < MAX_KNOWN;
  }

  /** Whether any per-key queue has a position, so that it is waiting only for a permit. */
  boolean hasTurns() {
    return allReady > 0;
  }

  /** Returns false only if no per-key queue is held back by its key's concurrency limit. */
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
