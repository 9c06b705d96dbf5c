package io.raftoral.workflow.internal.engine.replica;

import io.raftoral.workflow.internal.engine.runtime.EngineRuntime;
import io.raftoral.workflow.internal.engine.runtime.ShortLock;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedSet;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * The memory budget for the runs of one node. It decides which runs are <em>loaded</em>, that is,
 * have threads and the values that their code holds. Sizes are estimates; see {@link Residency}.
 *
 * <p>Every awake run has a small <em>descriptor</em>, its {@link RunHost}, which tracks what is
 * applied to the run. Descriptors cannot be evicted. The rest of the budget is the
 * <em>capacity</em> for loaded runs, which is never less than a quarter of the budget, nor than
 * {@linkplain #setThrottledCalls hanging calls} need. As memory fills up:
 *
 * <ol>
 *   <li>Above 1/2 of the capacity, idle runs that stayed loaded to avoid a costly replay sleep.
 *   <li>Above 3/4 no shadow is loaded. Evicted shadows are loaded again below 1/2.
 *   <li>Above 7/8 an owned run queues for memory, and shadows and then waiting runs are evicted
 *       down to 3/4. The last eighth is reserved for workflow types that use little, so that the
 *       backlog of one type does not delay the others. They keep it even if other types have grown
 *       beyond the capacity.
 *   <li>When descriptors take 1/2 of the budget, starts are rejected. At 3/4 the leader stops
 *       waking runs whose timers are due.
 * </ol>
 *
 * <p>An owned run also reserves {@link #GROWTH_BYTES} while it executes, because its step may fail
 * before anything can be evicted.
 *
 * <p>A workflow type may always load one run, so a run that is larger than the whole budget still
 * finishes.
 *
 * <p>Thread-safe. The lock is taken while a run's lock is held, so runs are evicted and loaded
 * without it, on the timer thread.
 */
public final class RunMemory {
  /** How many times as large as its JSON a decoded value is assumed to be. */
  static final int DECODED_FACTOR = 2;

  /**
   * The estimated size of a {@link RunHost} with all that it refers to, except strings and the
   * input.
   */
  static final long DESCRIPTOR_BYTES = 704;

  /** What a run grows by if it calls a service and has to retry: see {@link Residency}. */
  static final long GROWTH_BYTES = 44 << 10;

  /** The size of a small run with that growth. */
  private static final long CALLING_RUN_BYTES = GROWTH_BYTES + (4 << 10);

  /**
   * The maximum number of runs that one {@link #pass} examines or loads. A pass delays all other
   * timer tasks.
   */
  private static final int MAX_PER_PASS = 256;

  /**
   * How many queued runs are loaded before their threads have had a turn. A backlog would otherwise
   * put all runs that fit in memory ahead of every other virtual thread.
   */
  private static final int MAX_LOADING = 32;

  private static final long PASS_DELAY_MS = 1;

  /** How often loaded runs are examined while memory is short and none of them could be evicted. */
  private static final long POLL_MS = 20;

  private final ShortLock lock = ShortLock.inner();
  private final EngineRuntime runtime;
  private final long budgetBytes;
  private final AtomicBoolean passScheduled = new AtomicBoolean();
  private final AtomicBoolean pollScheduled = new AtomicBoolean();
  private volatile boolean stopped;

  /** Whether the threads of the runs that were loaded last still wait for a carrier. */
  private volatile boolean isLoading;

  /** Written under the lock. */
  private volatile long descriptorBytes;

  private volatile int throttledCalls;

  // Guarded by the lock. The sets are in the order in which their runs are evicted or loaded.
  private final Map<String, TypeUsage> types = new LinkedHashMap<>();
  private final LinkedHashSet<Account> loadedShadows = new LinkedHashSet<>();
  private final LinkedHashSet<Account> loadedOwned = new LinkedHashSet<>();
  private final LinkedHashSet<Account> evictedShadows = new LinkedHashSet<>();

  /** The owned runs that stay loaded instead of sleeping, each with the start of its idle time. */
  private final LinkedHashMap<Account, Long> keptIdle = new LinkedHashMap<>();

  private long loadedBytes;
  private int queuedRuns;
  private int suspendedRuns;
  private long evictions;

  /** Like {@link TypeUsage#overdrawnAccount}, for downloads that belong to no loaded run. */
  private @Nullable Transfer overdrawnTransfer;

  /**
   * The use of the budget at one moment.
   *
   * @param usedBytes the estimated size of all descriptors and loaded runs
   * @param loadedRuns runs that have threads on this node, shadows included
   * @param evictedShadows shadows that are loaded again when memory is free
   * @param suspendedRuns owned runs that were evicted, and wait for a timer, a signal or a child
   * @param queuedRuns owned runs that could continue, and wait for memory
   * @param evictions how many runs were evicted since the node started
   */
  public record Usage(
      long budgetBytes,
      long usedBytes,
      int loadedRuns,
      int evictedShadows,
      int suspendedRuns,
      int queuedRuns,
      long evictions) {
    /** The usage of an engine that has not started. */
    public static final Usage NONE = new Usage(0, 0, 0, 0, 0, 0, 0);
  }

  private enum Stage {
    /** The run has no descriptor yet, or no longer. */
    CLOSED,
    /** The run needs no threads here: it is blocked, on cold standby, or about to be rebuilt. */
    UNLOADED,
    EVICTED_SHADOW,
    SUSPENDED,
    QUEUED,
    LOADED_SHADOW,
    LOADED_OWNED
  }

  /** The owned runs of one workflow type. */
  private static final class TypeUsage {
    final LinkedHashSet<Account> queue = new LinkedHashSet<>();
    long loadedBytes;

    /** The run that may download beyond the capacity, so that some run always makes progress. */
    @Nullable Account overdrawnAccount;
  }

  public RunMemory(EngineRuntime runtime, long budgetBytes) {
    this.runtime = runtime;
    this.budgetBytes = budgetBytes;
  }

  /** The memory for large values that one thread transfers. It can be used again after closing. */
  public final class Transfer implements AutoCloseable {
    private long bytes;

    /** Charges a value, whether or not it fits. */
    public void add(int jsonBytes) {
      try (ShortLock _ = lock.hold()) {
        charge(jsonBytes);
      }
      schedulePass();
    }

    /** Charges a value if it fits, or if no other transfer exceeds the capacity. */
    public boolean tryAdd(int jsonBytes) {
      try (ShortLock _ = lock.hold()) {
        if (!fitsDownload(jsonBytes)) {
          if (overdrawnTransfer != null && overdrawnTransfer != this) {
            return false;
          }
          overdrawnTransfer = this;
        }
        charge(jsonBytes);
      }
      schedulePass();
      return true;
    }

    private void charge(int jsonBytes) {
      long growth = (long) DECODED_FACTOR * jsonBytes;
      bytes += growth;
      loadedBytes += growth;
    }

    @Override
    public void close() {
      if (bytes == 0) {
        return;
      }
      try (ShortLock _ = lock.hold()) {
        loadedBytes -= bytes;
        bytes = 0;
        if (overdrawnTransfer == this) {
          overdrawnTransfer = null;
        }
      }
      schedulePass();
    }
  }

  /** The memory of one run. Its methods are called with the run's lock held. */
  final class Account {
    private final Resident resident;
    private final TypeUsage type;
    private Stage stage = Stage.CLOSED;
    private long descriptor;

    /**
     * The size that counts against the budget while the run is loaded. Reloading the run requires
     * this much memory.
     */
    private long bytes;

    /** The value of {@link #bytes} when the run was loaded. */
    private long reservedBytes;

    /** The size that the run may reach with its first failed step. */
    private final long grownBytes;

    /** Whether the run counts as at least that large. Written under the run's lock too. */
    private boolean mayGrow;

    private Account(Resident resident, TypeUsage type, long bytes) {
      this.resident = resident;
      this.type = type;
      this.bytes = bytes;
      grownBytes = bytes + GROWTH_BYTES;
    }

    private long chargedBytes() {
      return mayGrow ? Math.max(bytes, grownBytes) : bytes;
    }

    private void setMayGrow(boolean grows) {
      long before = chargedBytes();
      mayGrow = grows;
      charge(isLoaded() ? chargedBytes() - before : 0);
    }

    /** Reserves the growth of a loaded run that is about to execute a step, if memory allows. */
    boolean tryReserveGrowth() {
      if (mayGrow) {
        return true;
      }
      try (ShortLock _ = lock.hold()) {
        if (loadedBytes <= capacityBytes()
            || bytes >= grownBytes
            || type.loadedBytes == bytes
            || fitsReserve(type, 0)) {
          setMayGrow(true);
        }
        if (!isMemoryShort() && !mustReleaseIdle()) {
          return mayGrow;
        }
      }
      schedulePass();
      return mayGrow;
    }

    boolean hasUnusedGrowth() {
      return chargedBytes() > bytes;
    }

    /** Frees the reserved growth of a run that has started to wait. */
    void releaseGrowth() {
      try (ShortLock _ = lock.hold()) {
        setMayGrow(false);
        if (queuedRuns == 0 && !mayReloadShadows()) {
          return;
        }
      }
      schedulePass();
    }

    /**
     * Reserves memory for the run's threads. If there is none, the run is queued and {@link
     * Residency#load} is called later.
     *
     * @param urgent whether the run is queued ahead of the others of its type
     * @return whether the memory is reserved
     */
    boolean reserve(boolean owned, boolean urgent) {
      boolean reserved;
      try (ShortLock _ = lock.hold()) {
        setMayGrow(owned);
        reserved =
            isLoaded()
                || (owned
                    ? type.queue.isEmpty() && fits(this)
                    : queuedRuns == 0 && loadedBytes + bytes <= lowWaterBytes());
        if (reserved) {
          reservedBytes = bytes;
          moveTo(owned ? Stage.LOADED_OWNED : Stage.LOADED_SHADOW);
        } else {
          moveTo(owned ? Stage.QUEUED : Stage.EVICTED_SHADOW);
          if (owned && urgent) {
            type.queue.addFirst(this);
          }
        }
        if (!isMemoryShort() && !mustReleaseIdle()) {
          return reserved;
        }
      }
      schedulePass();
      return reserved;
    }

    /** Records whether this node owns the run, if the run is loaded. */
    void setOwned(boolean owned) {
      try (ShortLock _ = lock.hold()) {
        if (isLoaded()) {
          setMayGrow(mayGrow && owned);
          moveTo(owned ? Stage.LOADED_OWNED : Stage.LOADED_SHADOW);
        }
      }
    }

    /**
     * Charges the run's present size. A replay needs the rest of its reservation, so growth within
     * that changes nothing, and a decrease frees only its own amount.
     *
     * @return whether the run should be evicted if it is only replaying. An owned run is evicted
     *     only if it has grown to over twice its reservation, which bounds the number of replays
     */
    boolean resize(long sizeBytes, long changeBytes) {
      boolean outgrown;
      try (ShortLock _ = lock.hold()) {
        if (!isLoaded()) {
          return false;
        }
        long before = chargedBytes();
        bytes += Math.max(Math.min(0, changeBytes), sizeBytes - bytes);
        charge(chargedBytes() - before);
        boolean full = loadedBytes > capacityBytes();
        if (!full && !mustReleaseIdle()) {
          return false;
        }
        outgrown =
            full
                && keptIdle.isEmpty()
                && (stage == Stage.LOADED_SHADOW
                    || bytes > 2 * reservedBytes
                        && type.loadedBytes > chargedBytes()
                        && !fitsReserve(type, 0));
      }
      schedulePass();
      return outgrown;
    }

    /** Lets an idle run stay loaded until its memory is needed, unless it is too large for that. */
    boolean tryKeepIdle(long sinceMs) {
      try (ShortLock _ = lock.hold()) {
        if (stage != Stage.LOADED_OWNED || bytes > capacityBytes() / 2) {
          return false;
        }
        if (!Long.valueOf(sinceMs).equals(keptIdle.get(this))) {
          keptIdle.putLast(this, sinceMs);
        }
        if (!mustReleaseIdle()) {
          return true;
        }
      }
      schedulePass();
      return true;
    }

    /** Whether this run alone makes memory short, and no other run waits for it. */
    boolean isOnlyLargeRun() {
      try (ShortLock _ = lock.hold()) {
        return queuedRuns == 0
            && loadedBytes > capacityBytes()
            && loadedBytes - chargedBytes() <= capacityBytes() / 2;
      }
    }

    /** Charges a download of this run, unless it has to wait for memory. */
    boolean tryReserveDownload(Transfer transfer, int jsonBytes) {
      try (ShortLock _ = lock.hold()) {
        if (!fitsDownload(jsonBytes)) {
          if (loadedBytes > capacityBytes()
              && type.overdrawnAccount != null
              && type.overdrawnAccount != this) {
            return false;
          }
          type.overdrawnAccount = this;
        }
        transfer.charge(jsonBytes);
      }
      schedulePass();
      return true;
    }

    /** Updates the size that is charged for the run's descriptor. */
    void resizeDescriptor(long sizeBytes) {
      try (ShortLock _ = lock.hold()) {
        if (stage != Stage.CLOSED) {
          chargeDescriptor(sizeBytes);
        }
      }
    }

    /** Frees the memory of the run's threads, or takes the run out of the queue. */
    void release() {
      leave(Stage.UNLOADED);
    }

    /** Records that the run's threads were evicted, after their memory was released. */
    void evicted(boolean suspended) {
      try (ShortLock _ = lock.hold()) {
        evictions++;
        if (suspended && stage == Stage.UNLOADED) {
          moveTo(Stage.SUSPENDED);
        }
      }
    }

    /** Frees the memory of the run's threads and of its descriptor. */
    void close() {
      leave(Stage.CLOSED);
    }

    boolean isQueued() {
      try (ShortLock _ = lock.hold()) {
        return stage == Stage.QUEUED;
      }
    }

    private void leave(Stage next) {
      try (ShortLock _ = lock.hold()) {
        if (stage == Stage.CLOSED) {
          return;
        }
        if (type.overdrawnAccount == this) {
          type.overdrawnAccount = null;
        }
        moveTo(next);
        if (next == Stage.CLOSED) {
          chargeDescriptor(0);
        }
        if (queuedRuns == 0 && !mayReloadShadows()) {
          return;
        }
      }
      schedulePass();
    }

    private boolean isLoaded() {
      return stage == Stage.LOADED_OWNED || stage == Stage.LOADED_SHADOW;
    }

    @SuppressWarnings("NonAtomicVolatileUpdate") // written under the lock, read anywhere
    private void chargeDescriptor(long sizeBytes) {
      descriptorBytes += sizeBytes - descriptor;
      descriptor = sizeBytes;
    }

    private void charge(long growth) {
      loadedBytes += growth;
      if (stage == Stage.LOADED_OWNED) {
        type.loadedBytes += growth;
      }
    }

    private void moveTo(Stage next) {
      if (stage != next) {
        keptIdle.remove(this);
        count(-1);
        stage = next;
        count(1);
      }
    }

    /**
     * Adds the run to the totals and the set of its stage, or removes it if {@code sign} is
     * negative.
     */
    private void count(int sign) {
      LinkedHashSet<Account> set =
          switch (stage) {
            case LOADED_OWNED -> loadedOwned;
            case LOADED_SHADOW -> loadedShadows;
            case EVICTED_SHADOW -> evictedShadows;
            case QUEUED -> type.queue;
            case CLOSED, UNLOADED, SUSPENDED -> null;
          };
      if (set != null && sign > 0) {
        set.add(this);
      } else if (set != null) {
        set.remove(this);
      }
      queuedRuns += stage == Stage.QUEUED ? sign : 0;
      suspendedRuns += stage == Stage.SUSPENDED ? sign : 0;
      charge(isLoaded() ? sign * chargedBytes() : 0);
    }
  }

  /**
   * Charges the descriptor of a run that has started or woken.
   *
   * @param loadedSizeBytes the size of the run when its code begins
   */
  Account open(
      Resident resident, String workflowType, long descriptorSizeBytes, long loadedSizeBytes) {
    try (ShortLock _ = lock.hold()) {
      Account account =
          new Account(
              resident, types.computeIfAbsent(workflowType, _ -> new TypeUsage()), loadedSizeBytes);
      account.moveTo(Stage.UNLOADED);
      account.chargeDescriptor(descriptorSizeBytes);
      return account;
    }
  }

  // The following methods may be called from any thread.

  /** Returns why starts are rejected, or null if the budget allows them. */
  public @Nullable String startRejection() {
    return descriptorBytes < budgetBytes / 2
        ? null
        : "the backlog of unfinished runs has filled the memory budget of "
            + budgetBytes
            + " bytes (maxRunMemoryBytes)";
  }

  /**
   * Returns a message for operators if the budget delays or rejects work, otherwise null. Evictions
   * alone are no problem.
   */
  public @Nullable String healthProblem() {
    String rejection = startRejection();
    int queued = usage().queuedRuns();
    String largeRun = describeLargeRun(rejection != null || queued > 0);
    if (rejection == null && queued == 0) {
      return largeRun;
    }
    String symptom =
        rejection != null
            ? "starts are rejected: " + rejection
            : queued
                + " runs are waiting for memory within the budget of "
                + budgetBytes
                + " bytes (maxRunMemoryBytes)";
    return symptom
        + "; find what delays the runs with `workflow list --stuck 1m`, or raise the heap or the budget"
        + (largeRun == null ? "" : "; " + largeRun);
  }

  /** Names an owned run that fills the capacity or, if work is delayed, a large part of it. */
  private @Nullable String describeLargeRun(boolean delaysWork) {
    try (ShortLock _ = lock.hold()) {
      long minBytes = delaysWork ? capacityBytes() / 4 : capacityBytes() - reserveBytes();
      if (loadedBytes < minBytes) {
        return null;
      }
      return loadedOwned.stream()
          .filter(account -> account.bytes >= minBytes)
          .max(Comparator.comparingLong(account -> account.bytes))
          .map(account ->
              "workflow \""
                  + account.resident.workflowId()
                  + "\" is charged "
                  + account.bytes
                  + " of the "
                  + budgetBytes
                  + " bytes of maxRunMemoryBytes, because every value that it has received"
                  + " counts; return less from its steps, or split it with child workflows or continueAsNew")
          .orElse(null);
    }
  }

  /** Whether sleeping runs whose timers are due may be woken. */
  public boolean allowsWaking() {
    return descriptorBytes < budgetBytes - budgetBytes / 4;
  }

  /**
   * Returns how many of {@code requestedCount} runs may be woken at once: at least one, and at most
   * as many as have descriptors that fit in an eighth of the budget.
   */
  public int limitWaking(int requestedCount) {
    return Math.clamp(budgetBytes / 8 / DESCRIPTOR_BYTES, 1, requestedCount);
  }

  /**
   * Returns how many calls may be in flight. Their runs cannot be evicted, so they leave some of
   * the memory that a type can use to its other steps. Takes no lock.
   */
  public int maxCalls() {
    return Math.clamp(unusedByDescriptors() / 5 * 4 / CALLING_RUN_BYTES, 0, Integer.MAX_VALUE);
  }

  /**
   * Sets how many calls in flight belong to steps with a backlog. Until they end, the capacity
   * stays as large as {@link #maxCalls} assumed, so that the backlog's descriptors cannot take what
   * is left for other steps. Takes no lock.
   */
  public void setThrottledCalls(int count) {
    throttledCalls = count;
  }

  /** Returns the present use of the budget. */
  public Usage usage() {
    try (ShortLock _ = lock.hold()) {
      return new Usage(
          budgetBytes,
          descriptorBytes + loadedBytes,
          loadedOwned.size() + loadedShadows.size(),
          evictedShadows.size(),
          suspendedRuns,
          queuedRuns,
          evictions);
    }
  }

  public void stop() {
    stopped = true;
  }

  // The following methods run under the lock.

  private long capacityBytes() {
    return Math.clamp(
        throttledCalls * CALLING_RUN_BYTES / 4 * 5, unusedByDescriptors(), budgetBytes);
  }

  private long unusedByDescriptors() {
    return Math.max(budgetBytes - descriptorBytes, budgetBytes / 4);
  }

  private long lowWaterBytes() {
    return capacityBytes() - capacityBytes() / 4;
  }

  private long reserveBytes() {
    return capacityBytes() / 8;
  }

  /** Whether there is memory to load an owned run. */
  private boolean fits(Account account) {
    long typeBytes = account.type.loadedBytes;
    return typeBytes == 0
        || loadedBytes + account.chargedBytes()
            <= capacityBytes() - (typeBytes < reserveBytes() ? 0 : reserveBytes())
        || fitsReserve(account.type, account.chargedBytes());
  }

  /** Whether the type uses little, and all such types would stay within the reserve. */
  private boolean fitsReserve(TypeUsage type, long moreBytes) {
    long usedBytes = moreBytes;
    for (TypeUsage each : types.values()) {
      if (each == type || each.loadedBytes < reserveBytes()) {
        usedBytes += each.loadedBytes;
      }
    }
    return usedBytes < reserveBytes();
  }

  /** Whether a run is within the reserve, and no queued run needs that memory. */
  private boolean isProtected(Account account) {
    return account.stage == Stage.LOADED_OWNED
        && fitsReserve(account.type, 0)
        && types.values().stream()
            .allMatch(type -> type.queue.isEmpty() || type.loadedBytes >= reserveBytes());
  }

  private boolean mustReleaseIdle() {
    return !keptIdle.isEmpty() && (queuedRuns > 0 || loadedBytes > capacityBytes() / 2);
  }

  private boolean fitsDownload(int jsonBytes) {
    return loadedBytes + (long) DECODED_FACTOR * jsonBytes <= capacityBytes();
  }

  private boolean isMemoryShort() {
    return queuedRuns > 0 || loadedBytes > capacityBytes();
  }

  private boolean mayReloadShadows() {
    return !evictedShadows.isEmpty() && queuedRuns == 0 && loadedBytes < capacityBytes() / 2;
  }

  /**
   * How much has to be evicted to get below the low-water mark, and for the first queued run of
   * each type to fit.
   */
  private long shortageBytes() {
    if (!isMemoryShort()) {
      return 0;
    }
    long targetBytes = lowWaterBytes();
    for (TypeUsage type : types.values()) {
      if (!type.queue.isEmpty()) {
        targetBytes =
            Math.min(
                targetBytes,
                capacityBytes() - reserveBytes() - type.queue.getFirst().chargedBytes());
      }
    }
    return loadedBytes - targetBytes;
  }

  // The following methods run on the timer thread.

  private void schedulePass() {
    schedule(passScheduled, PASS_DELAY_MS);
  }

  private void schedule(AtomicBoolean scheduled, long delayMs) {
    if (!stopped && !scheduled.get() && scheduled.compareAndSet(false, true)) {
      runtime.schedule(
          delayMs,
          () -> {
            scheduled.set(false);
            pass();
          });
    }
  }

  /** Evicts runs if memory is short, and loads those that fit. */
  private void pass() {
    if (stopped) {
      return;
    }
    if (releaseIdle()) {
      evict();
    } else {
      schedulePass();
    }
    List<Account> admitted = isLoading ? List.of() : admit();
    admitted.forEach(account -> account.resident.load());
    boolean isShort;
    try (ShortLock _ = lock.hold()) {
      isShort = isMemoryShort();
    }
    if (!admitted.isEmpty()) {
      isLoading = true;
      runtime.runAfterReadyThreads(() -> {
        isLoading = false;
        schedulePass();
      });
    } else if (isShort) {
      schedule(pollScheduled, POLL_MS);
    }
  }

  /** Puts idle runs to sleep, longest idle first. Returns false if more of them have to sleep. */
  private boolean releaseIdle() {
    for (int i = 0; i < MAX_PER_PASS; i++) {
      Map.Entry<Account, Long> oldest;
      try (ShortLock _ = lock.hold()) {
        if (!mustReleaseIdle()) {
          return true;
        }
        oldest = keptIdle.pollFirstEntry();
      }
      oldest.getKey().resident.sleepIfIdleSince(oldest.getValue());
    }
    return false;
  }

  private void evict() {
    long shortageBytes;
    int shadows;
    int owned;
    try (ShortLock _ = lock.hold()) {
      shortageBytes = shortageBytes();
      shadows = loadedShadows.size();
      owned = loadedOwned.size();
    }
    long evictedBytes = evict(loadedShadows, shadows, shortageBytes);
    // Spare the owned runs if the next pass can probably evict more shadows.
    if (shadows <= MAX_PER_PASS || evictedBytes == 0) {
      var _ = evict(loadedOwned, owned, shortageBytes - evictedBytes);
    }
  }

  /**
   * Examines up to {@code count} runs in turn until {@code wantedBytes} are evicted. Returns the
   * number of evicted bytes.
   */
  private long evict(SequencedSet<Account> candidates, int count, long wantedBytes) {
    long evictedBytes = 0;
    for (int remaining = Math.min(count, MAX_PER_PASS);
        remaining > 0 && evictedBytes < wantedBytes;
        remaining--) {
      Account candidate;
      long bytes;
      try (ShortLock _ = lock.hold()) {
        if (candidates.isEmpty()) {
          break;
        }
        candidate = candidates.getFirst();
        bytes = candidate.chargedBytes();
        candidates.addLast(candidate);
        if (isProtected(candidate)) {
          continue;
        }
      }
      evictedBytes += candidate.resident.tryEvict() ? bytes : 0;
    }
    return evictedBytes;
  }

  /** Reserves memory for queued runs, one of each type in turn, and then for evicted shadows. */
  private List<Account> admit() {
    List<Account> admitted = new ArrayList<>();
    try (ShortLock _ = lock.hold()) {
      for (int before = -1; admitted.size() > before && admitted.size() < MAX_LOADING; ) {
        before = admitted.size();
        for (TypeUsage type : types.values()) {
          if (!type.queue.isEmpty() && fits(type.queue.getFirst())) {
            admitted.add(type.queue.getFirst());
            admitted.getLast().moveTo(Stage.LOADED_OWNED);
          }
        }
      }
      for (int remaining = MAX_PER_PASS - admitted.size();
          remaining > 0 && mayReloadShadows();
          remaining--) {
        Account shadow = evictedShadows.getFirst();
        if (loadedBytes + shadow.bytes <= lowWaterBytes()) {
          shadow.moveTo(Stage.LOADED_SHADOW);
          admitted.add(shadow);
        } else {
          // It is larger than a quarter of the capacity, and must not hold up the others.
          evictedShadows.addLast(shadow);
        }
      }
    }
    return admitted;
  }

  /** A run as the budget sees it. */
  interface Resident {
    /** Builds the run's threads, for which memory is now reserved. */
    void load();

    /** Drops the run's threads if that is possible now. */
    boolean tryEvict();

    /** Evicts the run and puts it to sleep, unless it has continued since then. */
    void sleepIfIdleSince(long sinceMs);

    String workflowId();
  }
}
