package io.raftoral.workflow.internal.engine.state.queue;

import io.raftoral.proto.v1.WorkflowProto;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.Queues;
import io.raftoral.workflow.internal.engine.state.codec.QueueKeys;
import io.raftoral.workflow.internal.engine.state.codec.RecordCodec;
import io.raftoral.workflow.internal.engine.state.model.PermitReuse;
import io.raftoral.workflow.internal.engine.state.model.RecentStarts;
import io.raftoral.workflow.internal.engine.state.store.UnflushedRecords;
import io.raftoral.workflow.internal.wire.QueueCodec;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The applier's in-memory state of one queue: its counters, limits, first queue positions and some
 * of its keys. The stored fields are documented at {@code Queue} in {@code workflow.proto}. {@link
 * QueueScheduler} explains waiters, tickets and queue positions.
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

  /** The latest pause of the workflow type whose side effects wait here; null in other queues. */
  WorkflowProto.Queue.@Nullable Pause typePause;

  long waiting;
  long waitingEffects;
  long running;
  long started;
  private RecentStarts recentStarts = new RecentStarts();
  private long lastTicket;
  private long lastPosition;
  private long lastKeyNumber;
  long namedKeyCount;
  private long firstTicket = 1;
  long purgedBefore;
  String purgeRequestId = "";
  private long changes;
  private long theoreticalArrivalTime;
  private final int[] positionCount = new int[QueueEntry.LAST + 1];
  private long totalPositions;
  long dueMs = NEVER;

  /** Whether the current command has changed the queue and a dispatch attempt is pending. */
  boolean isDispatchPending;

  /** Whether the current batch has changed the queue. */
  boolean isChanged;

  /** Never reset: a queue that is recreated under the same name is a new object. */
  boolean isDeleted;

  /**
   * The unflushed tickets of side effects. Tickets of runs go directly to their pages, where other
   * code checks whether a run is queued.
   */
  final UnflushedRecords<byte[]> unflushedTickets;

  final UnflushedRecords<KeyQueueId> unflushedPositions;

  /** Identifies the per-key queue that holds a queue position. */
  record KeyQueueId(String key, int priority) {}

  /** The permit reuse policy as of the last command. */
  PermitReuse publishedLending = PermitReuse.NONE;

  /** The maximum number of queue positions that are cached per priority. */
  public static final int MAX_CACHED_POSITIONS = 256;

  /**
   * The number of permits that side effects hold, by key. Not stored: it is rebuilt from the permit
   * records, of which there is only one per running side effect.
   */
  private final Map<String, Integer> effectsByKey = new HashMap<>();

  private long effectPermitCount;

  /**
   * The cached first queue positions of each priority, in order, with their keys. One scan fills
   * the cache for many dispatches. Not stored.
   */
  private final List<LinkedHashMap<Long, String>> cachedPositions =
      Stream.generate(() -> new LinkedHashMap<Long, String>()).limit(QueueEntry.LAST + 1).toList();

  /** The queue's numbered keys, by name. */
  final Map<String, ConcurrencyKeyState> numberedKeys = new HashMap<>();

  /**
   * The keys that the current batch has changed. The next field indexes the unnumbered ones by
   * name.
   */
  final List<ConcurrencyKeyState> changedKeys = new ArrayList<>();

  final Map<String, ConcurrencyKeyState> changedNamedKeys = new HashMap<>();

  /**
   * For each priority, where the next scan starts: all earlier queue positions are removed or
   * cached.
   */
  private final long[] scanPositionsFrom = new long[QueueEntry.LAST + 1];

  /** Creates an empty queue. */
  LiveQueue(String name, QueueKeys keys, QueueLimits limits, long createdMs) {
    this.name = name;
    this.keys = keys;
    this.limits = limits;
    this.createdMs = createdMs;
    unflushedTickets = new UnflushedRecords<>((ticket, _) -> keys.ticket(ticket), ref -> ref);
    unflushedPositions =
        new UnflushedRecords<>(
            (number, position) -> keys.position(position.priority, number),
            position -> position.key.getBytes(StandardCharsets.UTF_8));
  }

  static LiveQueue decode(WorkflowProto.Queue in, QueueKeys keys) {
    LiveQueue queue =
        new LiveQueue(in.getName(), keys, QueueCodec.decode(in.getLimits()), in.getCreatedMs());
    queue.declared = in.hasDeclared() ? QueueCodec.decode(in.getDeclared()) : null;
    queue.paused = in.getPaused();
    queue.draining = in.getDraining();
    queue.typePause = in.hasPause() ? in.getPause() : null;
    queue.waiting = in.getWaiting();
    queue.waitingEffects = in.getWaitingEffects();
    queue.running = in.getRunning();
    queue.started = in.getBegun();
    queue.recentStarts = RecentStarts.decode(in);
    queue.lastTicket = in.getTickets();
    queue.lastPosition = in.getTurns();
    queue.lastKeyNumber = in.getKeyNumbers();
    queue.namedKeyCount = in.getNamedKeys();
    queue.firstTicket = in.getFirstTicket();
    queue.purgedBefore = in.getPurgedBefore();
    queue.purgeRequestId = in.getPurgedBy();
    queue.changes = in.getChanges();
    queue.theoreticalArrivalTime = in.getSteady();
    for (int priority = 0; priority < in.getReadyCount(); priority++) {
      queue.positionCount[priority] = in.getReady(priority);
      queue.totalPositions += in.getReady(priority);
    }
    queue.dueMs = in.hasDueMs() ? in.getDueMs() : NEVER;
    queue.publishedLending = queue.lending();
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
            .setBegun(started)
            .setTickets(lastTicket)
            .setTurns(lastPosition)
            .setKeyNumbers(lastKeyNumber)
            .setNamedKeys(namedKeyCount)
            .setFirstTicket(firstTicket)
            .setPurgedBefore(purgedBefore)
            .setPurgedBy(purgeRequestId)
            .setChanges(changes)
            .setSteady(theoreticalArrivalTime);
    for (int count : positionCount) {
      out.addReady(count);
    }
    recentStarts.encode(out);
    if (typePause != null) {
      out.setPause(typePause);
    }
    if (declared != null) {
      out.setDeclared(QueueCodec.encode(declared));
    }
    return (dueMs == NEVER ? out : out.setDueMs(dueMs)).build();
  }

  /**
   * Whether a queue, null if absent, is at the revision that the caller has seen. An empty revision
   * always matches.
   */
  static boolean matchesRevision(String expectedRevision, @Nullable LiveQueue queue) {
    return expectedRevision.isEmpty()
        || expectedRevision.equals(
            queue == null
                ? Queues.NO_QUEUE
                : RecordCodec.queueRevision(queue.createdMs, queue.changes));
  }

  /** Advances the revision after a configuration change. */
  void incrementRevision() {
    changes++;
  }

  QueueLimits limits() {
    return limits;
  }

  /** Whether these limits equal the ones that application code last declared. */
  boolean isDeclared(QueueLimits declaredLimits) {
    return declaredLimits.equals(declared);
  }

  void declare(QueueLimits declaredLimits) {
    declared = declaredLimits;
  }

  /** Changes the limits. The used part of the burst stays used, and refills at the new rate. */
  void updateLimits(QueueLimits newLimits, long nowMs) {
    long oldPeriodMs = limits.period().toMillis();
    long newPeriodMs = newLimits.period().toMillis();
    long usedBurst =
        limits.rate() == 0 ? 0 : Math.max(0, theoreticalArrivalTime - nowMs * limits.rate());
    long rescaledUsedBurst =
        usedBurst / oldPeriodMs * newPeriodMs
            + Math.ceilDiv(usedBurst % oldPeriodMs * newPeriodMs, oldPeriodMs);
    theoreticalArrivalTime =
        newLimits.rate() == 0
            ? 0
            : nowMs * newLimits.rate()
                + Math.min(rescaledUsedBurst, newLimits.burst() * newPeriodMs);
    limits = newLimits;
  }

  boolean isFull() {
    return limits.running() > 0 && running >= limits.running();
  }

  /** Computes the permit reuse policy from the queue's current state. */
  PermitReuse lending() {
    boolean overLimit = limits.running() > 0 && running > limits.running();
    if (limits.rate() > 0
        || paused
        || draining
        || overLimit
        || waiting > waitingEffects
        || typePause != null) {
      return PermitReuse.NONE;
    }
    return waiting == 0
        ? PermitReuse.UNLIMITED
        : totalPositions == 1 ? PermitReuse.ONE_BATCH : PermitReuse.BRIEF;
  }

  /** Whether the queue can grant a permit now, ignoring per-key limits. */
  boolean hasCapacity(long nowMs) {
    return !paused && !isFull() && purgedBefore == 0 && nextAllowedStartMs() <= nowMs;
  }

  /** Whether a per-key concurrency limit applies to this key. */
  boolean hasPerKeyLimit(String key) {
    return !key.isEmpty() && limits.runningPerKey() > 0;
  }

  /**
   * Whether a key is below its concurrency limit, counting its side effects and the {@code
   * runsOfKey} runs that hold permits.
   */
  boolean isBelowKeyLimit(String key, int runsOfKey) {
    return !hasPerKeyLimit(key)
        || runsOfKey + effectsByKey.getOrDefault(key, 0) < limits.runningPerKey();
  }

  /** Adjusts the number of permits that the side effects of a key hold. */
  void addEffectPermits(String key, int delta) {
    effectPermitCount += delta;
    if (!key.isEmpty()) {
      effectsByKey.merge(
          key, delta, (before, added) -> before + added == 0 ? null : before + added);
    }
  }

  /** Whether any side effect holds a permit. */
  boolean hasEffectPermits() {
    return effectPermitCount > 0;
  }

  /** Whether any run holds a permit. */
  boolean hasRunPermits() {
    return running > effectPermitCount;
  }

  /**
   * Returns the earliest time at which the rate limit allows the next start.
   *
   * <p>This is the generic cell rate algorithm (GCRA) of the ATM Forum's Traffic Management 4.0.
   * Its only state is the theoretical arrival time: when the next start would happen at a steady
   * rate. A burst may run ahead of that time.
   */
  long nextAllowedStartMs() {
    return limits.rate() == 0
        ? 0
        : Math.ceilDiv(
            theoreticalArrivalTime - (limits.burst() - 1) * limits.period().toMillis(),
            (long) limits.rate());
  }

  /** Adds starts to the queue's statistics. */
  void recordStarts(long delta, long nowMs) {
    started += delta;
    recentStarts.add(delta, nowMs);
  }

  /** Counts a granted permit against the concurrency limit and the rate limit. */
  void recordGrant(long nowMs) {
    recordStarts(1, nowMs);
    running++;
    if (limits.rate() > 0) {
      theoreticalArrivalTime =
          Math.max(theoreticalArrivalTime, nowMs * limits.rate()) + limits.period().toMillis();
    }
  }

  /** Allocates the ticket for a new waiter. */
  long nextTicket() {
    return ++lastTicket;
  }

  /** Allocates the number for a new key. */
  long nextKeyNumber() {
    return ++lastKeyNumber;
  }

  /** Returns the ticket after the last one allocated. */
  long endOfTickets() {
    return lastTicket + 1;
  }

  long firstTicket() {
    return firstTicket;
  }

  /** Sets the lower bound for the tickets of all waiters. */
  void setFirstTicket(long ticket) {
    firstTicket = ticket;
  }

  /** Allocates and returns a queue position at the back of a priority's round-robin order. */
  long addPosition(int priority, String key) {
    long position = ++lastPosition;
    if (cachedPositions.get(priority).size() == positionCount[priority]) {
      var _ = cachePosition(priority, position, key);
    }
    positionCount[priority]++;
    totalPositions++;
    return position;
  }

  /** Removes a queue position that was served or withdrawn. */
  void removePosition(int priority, long position) {
    cachedPositions.get(priority).remove(position);
    positionCount[priority]--;
    totalPositions--;
  }

  /** Returns the first queue position of a priority with its key, or null if none is cached. */
  Map.@Nullable Entry<Long, String> firstPosition(int priority) {
    return cachedPositions.get(priority).firstEntry();
  }

  /**
   * Caches the queue position that follows the cached ones, if it fits. Returns whether the cache
   * can take more.
   */
  boolean cachePosition(int priority, long position, String key) {
    Map<Long, String> positions = cachedPositions.get(priority);
    if (positions.size() < MAX_CACHED_POSITIONS) {
      positions.put(position, key);
      scanPositionsFrom[priority] = position + 1;
    }
    return positions.size() < MAX_CACHED_POSITIONS;
  }

  /** Whether any per-key queue has a position, so that it is waiting only for a permit. */
  boolean hasEligibleWaiters() {
    return totalPositions > 0;
  }

  /** Returns false only if no per-key queue is held back by its key's concurrency limit. */
  boolean mayHaveKeyLimitedWaiters() {
    return waiting > totalPositions;
  }

  int positionCount(int priority) {
    return positionCount[priority];
  }

  long scanPositionsFrom(int priority) {
    return scanPositionsFrom[priority];
  }
}
