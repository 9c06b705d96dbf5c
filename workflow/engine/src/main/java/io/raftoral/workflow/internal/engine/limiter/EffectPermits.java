package io.raftoral.workflow.internal.engine.limiter;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftoral.proto.log.QueuedLog;
import io.raftoral.raft.ProposalResult;
import io.raftoral.raft.driver.Group.ProposalListener;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.internal.engine.cluster.GroupClock;
import io.raftoral.workflow.internal.engine.owners.Ownership;
import io.raftoral.workflow.internal.engine.runtime.EngineRuntime;
import io.raftoral.workflow.internal.engine.runtime.ShortLock;
import io.raftoral.workflow.internal.engine.state.codec.CommandCodec;
import io.raftoral.workflow.internal.engine.state.model.Applied;
import io.raftoral.workflow.internal.engine.state.model.BranchPath;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.engine.state.model.PermitReuse;
import io.raftoral.workflow.internal.engine.state.model.RunHead;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.engine.state.store.StateReader;
import io.raftoral.workflow.internal.wire.Holder;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Acquires and releases queue permits for the side effects of this process. An effect requests a
 * permit before it runs. The permit is released when the effect's body has actually returned,
 * regardless of who owns the workflow by then.
 *
 * <p>Requests and releases are commands sent through the {@linkplain Ownership#relay relay}, which
 * orders and batches them and reports losses. Responses arrive as applied events. A permit that is
 * no longer wanted when it is granted is released at once, so none leaks if commands are lost,
 * repeated or replaced by a snapshot. Under load most effects need no command: see {@link
 * PermitCache}.
 *
 * <p>Thread-safe. Runs are woken without holding the lock.
 */
public final class EffectPermits implements LingerBuffer.Sender {
  /** Heartbeats sent per permit timeout. */
  private static final int HEARTBEATS_PER_TIMEOUT = 6;

  /**
   * An effect starts only if the last heartbeat is no older than the permit timeout divided by this
   * number.
   */
  private static final int HEARTBEAT_AGE_DIVISOR = 3;

  /** The delay before repeating a request to a queue that is missing, full or draining. */
  static final long REJECTED_RETRY_MS = 1_000;

  /**
   * How long a permit is kept for a run that is being rebuilt and has to replay up to the effect.
   */
  private static final long DETACHED_RETENTION_MS = 5_000;

  /**
   * The time after which a woken run is late in claiming its queue position: half the time a permit
   * is reserved.
   */
  public static final long LATE_CLAIM_MS = 5_000;

  /** The delay before a lost command is sent again. */
  private static final long RESEND_DELAY_MS = 50;

  private static final Logger LOG = QueuedLog.of(EffectPermits.class);

  private final ShortLock lock = ShortLock.inner();
  private final EngineRuntime runtime;
  private final Ownership ownership;
  private final GroupClock clock;
  private final StateReader reader;
  private final Holder self;
  private final TypePauses pauses = new TypePauses();

  private final LingerBuffer lingerBuffer;

  /**
   * Permits whose bodies have returned. They are released with the next request or outcome, or
   * after lingering.
   */
  private final Queue<Long> pendingReleases = new ConcurrentLinkedQueue<>();

  /** Events from the entries that are being applied. Apply thread only. */
  private final List<Applied> pendingEvents = new ArrayList<>();

  /** All requests that are neither new nor closed, by number. */
  @GuardedBy("lock")
  private final Map<Long, PermitRequest> requests = new LinkedHashMap<>();

  /** The same requests by the effect's location in its run, until the body has returned. */
  @GuardedBy("lock")
  private final Map<EffectLocation, PermitRequest> requestsByLocation = new HashMap<>();

  /** Requests whose runs are about to be rebuilt, by run number. */
  @GuardedBy("lock")
  private final Map<Long, List<PermitRequest>> detachedByRun = new HashMap<>();

  /**
   * The numbers of granted permits that may not be used until another heartbeat has been applied.
   */
  @GuardedBy("lock")
  private final List<Long> unconfirmed = new ArrayList<>();

  @GuardedBy("lock")
  private final PermitCache cache;

  @GuardedBy("lock")
  private boolean sweepScheduled;

  @GuardedBy("lock")
  private long lastRequestNumber;

  /** How long this process may go without a heartbeat before it loses its first permit. */
  private volatile long permitTimeoutMs = QueueLimits.DEFAULT_KEPT.toMillis();

  /** The time of the last applied heartbeat, on the group clock. */
  private volatile long lastHeartbeatMs;

  /** The timer for the next heartbeat; null if none is scheduled. */
  @GuardedBy("lock")
  private EngineRuntime.@Nullable Cancellable heartbeatTimer;

  @GuardedBy("lock")
  private boolean shuttingDown;

  private volatile boolean stopped;

  public EffectPermits(
      EngineRuntime runtime,
      Ownership ownership,
      GroupClock clock,
      StateReader reader,
      LingerBuffer lingerBuffer,
      int busyThreshold) {
    this.lingerBuffer = lingerBuffer;
    this.runtime = runtime;
    this.ownership = ownership;
    this.clock = clock;
    this.reader = reader;
    self = ownership.self();
    cache = new PermitCache(runtime, busyThreshold, new CacheCallbacks());
  }

  /** Returns the workflow types whose effects need a permit because of a pause. */
  public TypePauses pauses() {
    return pauses;
  }

  /** The location of an effect in its run. */
  private record EffectLocation(long run, BranchPath branch, long position) {}

  /**
   * How a request is tied to the thread of its run. This is independent of its {@link
   * RequestState}.
   */
  private enum Attachment {
    /** A thread waits for the permit and can use a cached one immediately. */
    ATTACHED,
    /**
     * The run may be suspended until the group grants the permit, so the request gets no cached
     * permit.
     */
    SUSPENDABLE,
    /**
     * The thread was discarded, and the request is in {@link #detachedByRun} until the rebuilt run
     * resumes it.
     */
    DETACHED
  }

  /**
   * An effect's request for a permit, and the permit once it is granted: see {@link RequestState}.
   * It is modified only under the lock of {@link EffectPermits}.
   */
  public final class PermitRequest {
    private final QueueEntry entry;
    private final int ownerSlot;
    private final Command.RunRef run;
    private final String effect;
    private final EffectLocation location;
    private volatile Runnable wake;
    private volatile RequestState state = RequestState.NEW;
    private Attachment attachment = Attachment.ATTACHED;
    private long number;
    private boolean rejectionLogged;

    /** The permit is usable after a heartbeat at or after this time. Written before the state. */
    private volatile long minHeartbeatMs;

    private PermitRequest(
        QueueEntry entry, RunInfo run, String effect, EffectLocation location, Runnable wake) {
      this.entry = entry;
      ownerSlot = run.ownerSlot();
      this.run = new Command.RunRef(run.run(), run.slot());
      this.effect = effect;
      this.location = location;
      this.wake = wake;
    }

    private void transitionTo(RequestState next) {
      if (!state.canBecome(next)) {
        throw new IllegalStateException(
            "the permit request of effect "
                + effect
                + " in run "
                + run.run()
                + " cannot go from "
                + state
                + " to "
                + next);
      }
      state = next;
    }

    /**
     * Takes over the number and state of the request that the run made before it was rebuilt, and
     * closes that request.
     */
    private void resume(PermitRequest earlier) {
      number = earlier.number;
      minHeartbeatMs = earlier.minHeartbeatMs;
      attachment = earlier.attachment;
      state = earlier.state;
      earlier.transitionTo(RequestState.CLOSED);
    }

    public String queue() {
      return entry.queue();
    }

    /** Returns whether the permit is granted and usable. */
    public boolean isGranted() {
      // Read the heartbeat first: a lost permit is marked as not granted before the next heartbeat
      // is recorded.
      long heartbeatMs = lastHeartbeatMs;
      return state.holdsPermit() && heartbeatMs >= minHeartbeatMs;
    }

    /**
     * Returns whether the body may start now: the permit will last long enough even if this process
     * crashes or is partitioned.
     */
    public boolean isSafeToStart() {
      return hasRecentHeartbeat() && isGranted();
    }

    /**
     * Returns the number of the request if it awaits the group's response, which would wake a
     * sleeping run.
     */
    public OptionalLong pendingNumber() {
      lock.lock();
      try {
        return state.awaitsResponse() ? OptionalLong.of(number) : OptionalLong.empty();
      } finally {
        lock.unlock();
      }
    }

    /**
     * Makes the request independent of the run's thread: sends it if it was deferred, and forgoes
     * cached permits.
     */
    public void prepareToSuspend() {
      lock.lock();
      try {
        if (state == RequestState.DEFERRED) {
          replaceRequest(this);
        }
        markSuspendable();
      } finally {
        lock.unlock();
      }
    }

    private void markSuspendable() {
      if (attachment == Attachment.ATTACHED) {
        attachment = Attachment.SUSPENDABLE;
      }
    }

    /** Records that the body starts. From now on, a revoked permit is not requested again. */
    public void markStarted() {
      ownership.reportPermitUse();
      lock.lock();
      try {
        if (state.isBeforeStart()) {
          transitionTo(RequestState.RUNNING);
        }
      } finally {
        lock.unlock();
      }
    }

    /**
     * Detaches the request from a thread that is being discarded. The rebuilt run finds it again on
     * this node.
     */
    public void detach() {
      // The request must not keep the discarded thread in memory.
      wake = () -> {};
      boolean resumes = willRunResumeHere();
      lock.lock();
      try {
        markSuspendable();
        if (resumes && state != RequestState.CLOSED && attachment != Attachment.DETACHED) {
          attachment = Attachment.DETACHED;
          detachedByRun.computeIfAbsent(run.run(), _ -> new ArrayList<>()).add(this);
          if (state.holdsPermit()) {
            scheduleDetachedRelease();
          }
        }
      } finally {
        lock.unlock();
      }
    }

    /** Returns whether the run is open, awake and still owned by this process. Reads the store. */
    private boolean willRunResumeHere() {
      if (stopped || !ownership.owns(ownerSlot)) {
        return false;
      }
      RunHead head = reader.headOrNull(run.slot(), run.run());
      return head != null && !head.status().ended() && !head.isAsleep();
    }

    private void scheduleDetachedRelease() {
      runtime.schedule(DETACHED_RETENTION_MS, this::releaseIfDetached);
    }

    private void releaseIfDetached() {
      lock.lock();
      try {
        if (attachment == Attachment.DETACHED) {
          removeDetached(this);
          release();
        }
      } finally {
        lock.unlock();
      }
    }

    /**
     * Takes the permit of a running body out of the cache, so that it can move to an execution
     * record. Returns its number.
     */
    public long uncache() {
      lock.lock();
      try {
        cache.remove(number);
        return number;
      } finally {
        lock.unlock();
      }
    }

    /**
     * Delays the release after an interrupt or a lost reply: the remote service may still be
     * processing the call.
     */
    public void releaseAfterInterrupt(long startedMs) {
      long remainingMs = startedMs + reader.permitRetentionMs(entry.queue()) - clock.nowMs();
      if (remainingMs > 0) {
        runtime.schedule(remainingMs, this::release);
      } else {
        release();
      }
    }

    /** Passes the permit of a finished body to the next local effect, or caches or releases it. */
    public void passOnOrRelease() {
      PermitRequest next;
      lock.lock();
      try {
        if (state != RequestState.RUNNING) {
          release();
          return;
        }
        requestsByLocation.remove(location, this);
        if (!cache.canPassOn(number)) {
          releaseBatched(this);
          return;
        }
        next = requests.get(cache.firstWaiting(entry));
        if (next == null) {
          transitionTo(RequestState.CACHED);
          cache.markIdle(number);
          return;
        }
        if (next.attachment != Attachment.ATTACHED || next.state == RequestState.REJECTED) {
          release();
          return;
        }
        requests.remove(next.number);
        if (next.state != RequestState.DEFERRED && !cache.transferRequest(entry, next.number)) {
          releaseNumber(next.number);
        }
        cache.passOn(number, next.run, next.effect);
        assignCachedPermit(next, number);
      } finally {
        lock.unlock();
      }
      next.wake.run();
    }

    /**
     * Releases the permit or withdraws the request. Idempotent; ignores a {@linkplain #detach
     * detached} request.
     */
    public void release() {
      lock.lock();
      try {
        if (attachment != Attachment.DETACHED && state != RequestState.CLOSED) {
          boolean sent = state != RequestState.DEFERRED;
          close(this);
          if (sent) {
            releaseNumber(number);
          }
        }
      } finally {
        lock.unlock();
      }
    }
  }

  /**
   * Requests a permit for the effect at a position of a run, or resumes the request of an earlier
   * incarnation.
   *
   * @param claimsPosition whether the run may have kept a queue position while it slept; if so, the
   *     request goes to the group and takes no cached permit
   * @param wake called when the permit is granted
   */
  public PermitRequest request(
      QueueEntry entry,
      RunInfo run,
      String effect,
      BranchPath branch,
      long position,
      boolean claimsPosition,
      Runnable wake) {
    ownership.reportPermitUse();
    PermitRequest request =
        new PermitRequest(
            entry, run, effect, new EffectLocation(run.run(), branch, position), wake);
    long toSend = PermitCache.NONE;
    lock.lock();
    try {
      PermitRequest previous = requestsByLocation.put(request.location, request);
      PermitRequest earlier = previous != null && previous.state.isBeforeStart() ? previous : null;
      if (earlier != null) {
        removeDetached(earlier);
      }
      if (earlier != null
          && earlier.state != RequestState.REJECTED
          && earlier.entry.equals(entry)) {
        request.resume(earlier);
        requests.put(request.number, request);
      } else {
        if (earlier != null) {
          earlier.release();
        }
        long cachedPermit =
            claimsPosition ? PermitCache.NONE : cache.tryAcquire(entry, request.run, effect);
        if (cachedPermit != PermitCache.NONE) {
          assignCachedPermit(request, cachedPermit);
        } else if (!claimsPosition && cache.shouldDefer(entry)) {
          request.transitionTo(RequestState.DEFERRED);
          request.number = ++lastRequestNumber;
          requests.put(request.number, request);
          cache.defer(entry, request.number);
        } else {
          toSend = registerRequest(request);
        }
      }
    } finally {
      lock.unlock();
    }
    // Sent without the lock, because waking the driver may preempt this thread. If the request is
    // withdrawn in the
    // meantime, the permit is released again when it is granted.
    send(request, toSend);
    return request;
  }

  /**
   * Returns whether an effect with this queue entry is likely to get a cached permit without delay.
   */
  public boolean isLikelyCached(QueueEntry entry) {
    if (!entry.key().isEmpty()) {
      return false;
    }
    lock.lock();
    try {
      return cache.isLikelyAvailable(entry);
    } finally {
      lock.unlock();
    }
  }

  /** Releases the permits whose bodies have returned. Takes no lock. */
  @Override
  public void flushLingering() {
    if (!pendingReleases.isEmpty()) {
      sendRelease(takePendingReleases());
    }
  }

  private List<Long> takePendingReleases() {
    List<Long> releases = new ArrayList<>(1);
    for (Long number = pendingReleases.poll(); number != null; number = pendingReleases.poll()) {
      releases.add(number);
    }
    return releases;
  }

  /** Releases unused permits and stops caching, because the process is shutting down. */
  public void beginShutdown() {
    lock.lock();
    try {
      shuttingDown = true;
      cache.close();
      flushLingering();
    } finally {
      lock.unlock();
    }
  }

  /** Releases the detached requests of a run that has ended. */
  public void onRunEnded(long run) {
    lock.lock();
    try {
      if (!detachedByRun.isEmpty()) {
        List.copyOf(detachedByRun.getOrDefault(run, List.of()))
            .forEach(PermitRequest::releaseIfDetached);
      }
    } finally {
      lock.unlock();
    }
  }

  /**
   * Releases the detached requests of runs that have moved to other processes, which request their
   * own permits.
   */
  public void onOwnershipChanged() {
    List<PermitRequest> all;
    lock.lock();
    try {
      all = detachedByRun.values().stream().flatMap(List::stream).toList();
    } finally {
      lock.unlock();
    }
    for (PermitRequest request : all) {
      if (!ownership.owns(request.ownerSlot)) {
        request.releaseIfDetached();
      }
    }
  }

  // The following methods run under the lock.

  /** Closes and unregisters a request. Sends nothing. */
  @GuardedBy("lock")
  private void close(PermitRequest request) {
    request.transitionTo(RequestState.CLOSED);
    requests.remove(request.number, request);
    requestsByLocation.remove(request.location, request);
    removeDetached(request);
  }

  /** Gives a request a permit that another effect has used, and closes that effect's request. */
  @GuardedBy("lock")
  private void assignCachedPermit(PermitRequest request, long number) {
    request.number = number;
    PermitRequest previous = requests.put(number, request);
    if (previous != null) {
      close(previous);
    }
    request.minHeartbeatMs = Long.MIN_VALUE;
    request.transitionTo(RequestState.GRANTED);
  }

  /** Batches the release with the next outcome or permit request. */
  @GuardedBy("lock")
  private void releaseBatched(PermitRequest request) {
    if (shuttingDown) {
      request.release();
      return;
    }
    close(request);
    cache.remove(request.number);
    pendingReleases.add(request.number);
    lingerBuffer.add(this);
  }

  @GuardedBy("lock")
  private void removeDetached(PermitRequest request) {
    if (request.attachment == Attachment.DETACHED) {
      request.attachment = Attachment.SUSPENDABLE;
      List<PermitRequest> runRequests =
          Objects.requireNonNull(detachedByRun.get(request.run.run()));
      runRequests.remove(request);
      if (runRequests.isEmpty()) {
        detachedByRun.remove(request.run.run());
      }
    }
  }

  private boolean hasRecentHeartbeat() {
    return clock.nowMs() - lastHeartbeatMs <= permitTimeoutMs / HEARTBEAT_AGE_DIVISOR;
  }

  @GuardedBy("lock")
  private void sendNewRequest(PermitRequest request) {
    send(request, registerRequest(request));
  }

  /**
   * Registers a request and returns the number to {@linkplain #send(PermitRequest, long) send}, or
   * {@link PermitCache#NONE} if the cluster does not support queues yet.
   */
  @GuardedBy("lock")
  private long registerRequest(PermitRequest request) {
    request.number = ++lastRequestNumber;
    request.transitionTo(RequestState.REQUESTED);
    requests.put(request.number, request);

    cache.onRequestSent(request.entry, request.number);
    scheduleHeartbeat();
    return request.number;
  }

  /** Marks a request as rejected and schedules a retry. */
  private void onRejected(PermitRequest request, String why) {
    request.transitionTo(RequestState.REJECTED);
    if (!request.rejectionLogged) {
      request.rejectionLogged = true;
      LOG.warn(
          "effect {} of run {} waits for queue {}: {}",
          request.effect,
          request.run.run(),
          request.entry.queue(),
          why);
    }
    long number = request.number;
    runtime.schedule(REJECTED_RETRY_MS, () -> retryRejected(request, number));
  }

  private void retryRejected(PermitRequest request, long number) {
    lock.lock();
    try {
      if (!stopped && request.state == RequestState.REJECTED && request.number == number) {
        requests.remove(number);
        sendNewRequest(request);
      }
    } finally {
      lock.unlock();
    }
  }

  /**
   * Replaces a request that the group may not know with a new one. The old request may still be in
   * flight.
   */
  @GuardedBy("lock")
  private void replaceRequest(PermitRequest request) {
    if (!stopped && request.state.isBeforeStart()) {
      requests.remove(request.number);
      if (request.state != RequestState.DEFERRED) {
        releaseNumber(request.number);
      }
      sendNewRequest(request);
    }
  }

  @GuardedBy("lock")
  private void releaseNumber(long number) {
    cache.remove(number);
    sendRelease(List.of(number));
  }

  // The following methods may be called with or without the lock.

  private void sendRelease(List<Long> all) {
    if (!all.isEmpty()) {
      send(new Command.ReleasePermits(clock.nowMs(), self, all), () -> sendRelease(all));
    }
  }

  private void send(PermitRequest request, long number) {
    if (number == PermitCache.NONE) {
      return;
    }
    List<Long> batchedReleases = takePendingReleases();
    send(
        new Command.RequestPermit(
            clock.nowMs(),
            self,
            number,
            request.entry,
            request.run,
            request.effect,
            batchedReleases),
        () -> {
          sendRelease(batchedReleases);
          ifRegistered(number, () -> send(request, number));
        });
  }

  private void reportHolder(long number, Command.RunRef run, String effect, long passes) {
    send(
        new Command.TransferPermit(clock.nowMs(), self, number, run, effect, passes),
        () -> ifRegistered(number, () -> reportHolder(number, run, effect, passes)));
  }

  private void ifRegistered(long number, Runnable action) {
    lock.lock();
    try {
      if (requests.containsKey(number)) {
        action.run();
      }
    } finally {
      lock.unlock();
    }
  }

  /** Proposes a command. If the proposal is refused, {@code lost} runs after a short delay. */
  private void send(Command command, Runnable lost) {
    if (stopped) {
      return;
    }
    ownership
        .relay()
        .propose(
            CommandCodec.encode(command),
            new ProposalListener() {
              @Override
              public void appended(long term, long index) {}

              @Override
              public void refused(ProposalResult.Reason reason, long leader) {
                runtime.schedule(RESEND_DELAY_MS, lost);
              }
            });
  }

  // The following methods implement the periodic tasks.

  @GuardedBy("lock")
  private void scheduleHeartbeat() {
    if (heartbeatTimer == null) {
      heartbeatTimer =
          runtime.schedule(permitTimeoutMs / HEARTBEATS_PER_TIMEOUT, this::sendHeartbeat);
    }
  }

  private void sendHeartbeat() {
    lock.lock();
    try {
      heartbeatTimer = null;
      cache.prune();
      if (!requests.isEmpty() && !stopped) {
        // A lost heartbeat needs no retry: the next one follows.
        send(new Command.RenewPermits(clock.nowMs(), self), () -> {});
        scheduleHeartbeat();
      }
    } finally {
      lock.unlock();
    }
  }

  @GuardedBy("lock")
  private void scheduleSweep() {
    if (!sweepScheduled && !stopped && cache.needsSweep()) {
      sweepScheduled = true;
      runtime.schedule(PermitCache.SWEEP_MS, this::sweep);
    }
  }

  private void sweep() {
    lock.lock();
    try {
      sweepScheduled = false;
      cache.sweep();
      scheduleSweep();
    } finally {
      lock.unlock();
    }
  }

  @SuppressWarnings(
      "GuardedBy") // The cache is guarded by the lock, so it calls back with the lock held.
  private final class CacheCallbacks implements PermitCache.Callbacks {
    @Override
    public boolean isWaiting(long number) {
      PermitRequest request = requests.get(number);
      return request != null && request.state.isWaiting();
    }

    @Override
    public void sendRequest(long number) {
      replaceRequest(Objects.requireNonNull(requests.get(number)));
    }

    @Override
    public void reportInheritor(long number) {
      PermitRequest request = Objects.requireNonNull(requests.get(number));
      reportHolder(number, request.run, request.effect, 0);
    }

    @Override
    public void inheritRequest(long inheritor, long number) {
      PermitRequest request = Objects.requireNonNull(requests.remove(inheritor));
      request.number = number;
      request.transitionTo(RequestState.INHERITED);
      requests.put(number, request);
    }

    @Override
    public void reportHolder(long number, Command.RunRef run, String effect, long passes) {
      EffectPermits.this.reportHolder(number, run, effect, passes);
    }

    @Override
    public void releaseIdle(long number) {
      PermitRequest idle = requests.get(number);
      if (idle != null) {
        close(idle);
      }
      releaseNumber(number);
    }
  }

  // The following methods run on the apply thread.

  /** Buffers an event if it is addressed to this process. */
  public void enqueueEvent(Holder holder, Applied event) {
    if (holder.equals(self)) {
      enqueueEvent(event);
    }
  }

  /** Buffers an event for {@link #processEvents}. */
  public void enqueueEvent(Applied event) {
    pendingEvents.add(event);
    if (event instanceof Applied.PermitReuseChanged changed
        && changed.reuse() == PermitReuse.NONE) {
      // A run that the next entry wakes must not find a permit that is still cached.
      processEvents();
    }
  }

  /**
   * Drops the requests whose queue positions a sleeping run has kept. Not buffered: the next entry
   * may wake the run.
   *
   * @param stillLoaded whether the run's replica is still loaded, so that its effects have to claim
   *     the positions
   */
  public void onPositionsKept(Applied.WaitersParked parkedWaiters, boolean stillLoaded) {
    if (!parkedWaiters.holder().equals(self)) {
      return;
    }
    lock.lock();
    try {
      for (long number : parkedWaiters.numbers()) {
        PermitRequest request = requests.get(number);
        if (request != null && stillLoaded) {
          replaceRequest(request);
        } else if (request != null) {
          close(request);
        }
      }
    } finally {
      lock.unlock();
    }
  }

  /**
   * Processes the buffered events in order. Runs are woken last, because a run that preempted this
   * thread earlier would block on the lock.
   */
  public void processEvents() {
    if (pendingEvents.isEmpty()) {
      return;
    }
    List<PermitRequest> woken = new ArrayList<>(pendingEvents.size());
    lock.lock();
    try {
      for (Applied event : pendingEvents) {
        switch (event) {
          case Applied.PermitDecision decision -> onResponse(decision, woken);
          case Applied.HolderHeartbeat heartbeat -> onHeartbeatApplied(heartbeat, woken);
          case Applied.PermitsRevoked lost -> onPermitsLost(lost, woken);
          // Contention for the queue's permits has changed.
          case Applied.PermitReuseChanged changed ->
              cache.onLendingChanged(changed.queue(), changed.reuse());
          default -> throw new IllegalStateException(event + " is not a permit event");
        }
      }
    } finally {
      lock.unlock();
    }
    pendingEvents.clear();
    woken.forEach(request -> request.wake.run());
  }

  @GuardedBy("lock")
  private void onResponse(Applied.PermitDecision decision, List<PermitRequest> woken) {
    PermitRequest request = requests.get(decision.number());
    if (request == null && decision.granted()) {
      releaseNumber(decision.number());
    }
    if (request != null && !decision.granted() && request.state.isWaiting()) {
      onRejected(request, "the queue does not exist, is full or is draining");
    }
    if (request == null || !decision.granted()) {
      return;
    }
    boolean inherited = request.state == RequestState.INHERITED;
    markGranted(request, decision, woken);
    if (request.entry.key().isEmpty()) {
      cache.onGranted(request.entry, request.number, decision.reuse());
      scheduleSweep();
    }
    if (inherited) {
      cache.onGrantedToInheritor(request.number, request.run, request.effect);
    }
    if (request.attachment == Attachment.DETACHED) {
      request.scheduleDetachedRelease();
    }
  }

  @GuardedBy("lock")
  private void markGranted(
      PermitRequest request, Applied.PermitDecision decision, List<PermitRequest> woken) {
    request.minHeartbeatMs = decision.requiredHeartbeatMs();
    // The response to a command that was sent twice finds the permit granted already.
    if (request.state.isWaiting()) {
      request.transitionTo(RequestState.GRANTED);
    }
    if (request.isGranted()) {
      woken.add(request);
    } else {
      unconfirmed.add(request.number);
      if (unconfirmed.size() == 1) {
        sendConfirmingHeartbeat();
      }
    }
  }

  /** Sends a heartbeat immediately if granted permits are waiting for one. */
  private void sendConfirmingHeartbeat() {
    lock.lock();
    try {
      if (!unconfirmed.isEmpty()) {
        send(new Command.RenewPermits(clock.nowMs(), self), this::sendConfirmingHeartbeat);
      }
    } finally {
      lock.unlock();
    }
  }

  /** Handles an applied heartbeat of this process. */
  @GuardedBy("lock")
  private void onHeartbeatApplied(Applied.HolderHeartbeat heartbeat, List<PermitRequest> woken) {
    if (heartbeat.timeoutMs() == Long.MAX_VALUE) {
      return;
    }
    boolean hadRecentHeartbeat = hasRecentHeartbeat();
    lastHeartbeatMs = heartbeat.lastHeartbeatMs();
    collectConfirmed(woken);
    boolean timeoutShortened = heartbeat.timeoutMs() < permitTimeoutMs;
    permitTimeoutMs = heartbeat.timeoutMs();
    if (!hadRecentHeartbeat) {
      requests.values().stream()
          .filter(request -> request.state == RequestState.GRANTED)
          .forEach(woken::add);
    }
    if (timeoutShortened && heartbeatTimer != null) {
      heartbeatTimer.cancel();
      heartbeatTimer = null;
      scheduleHeartbeat();
    }
  }

  /** Collects the unconfirmed permits that have become usable. */
  @GuardedBy("lock")
  private void collectConfirmed(List<PermitRequest> woken) {
    for (Iterator<Long> numbers = unconfirmed.iterator(); numbers.hasNext(); ) {
      PermitRequest request = requests.get(numbers.next());
      if (request == null) {
        numbers.remove();
      } else if (request.isGranted()) {
        numbers.remove();
        woken.add(request);
      }
    }
  }

  /**
   * Handles revoked permits and queue positions. Waiting effects request again; running effects
   * continue.
   */
  @GuardedBy("lock")
  private void onPermitsLost(Applied.PermitsRevoked lost, List<PermitRequest> woken) {
    cache.evictAll();
    for (long number : lost.numbers().isEmpty() ? List.copyOf(requests.keySet()) : lost.numbers()) {
      PermitRequest request = requests.get(number);
      if (request != null) {
        replaceRequest(request);
      }
    }
    cache.sendAllDeferred();
    collectConfirmed(woken);
  }

  /**
   * Reconciles the requests with the replicated state at startup, or after the state was replaced
   * without events. In a cluster restored from a backup, an earlier process may have had the same
   * ID; no other process releases its permits.
   */
  public void reconcileWithState() {
    Map<Long, Applied.PermitDecision> stored = reader.permitsRequestedBy(self);
    lock.lock();
    try {
      cache.evictAll();
      for (long number : stored.keySet()) {
        lastRequestNumber = Math.max(lastRequestNumber, number);
        if (!requests.containsKey(number)) {
          releaseNumber(number);
        }
      }
      // A granted permit may have been lost since. A request in flight may still be granted, and is
      // then released.
      for (PermitRequest request : List.copyOf(requests.values())) {
        if (!matchesState(request, stored.get(request.number))) {
          replaceRequest(request);
        }
      }
    } finally {
      lock.unlock();
    }
    // The stored heartbeat must be processed exactly here. Before the step above, it would let an
    // effect start with a lost permit. After the step below, a new permit could be used although it
    // has a shorter timeout than the previous ones.
    reader.permitHolders().forEach(heartbeat -> enqueueEvent(heartbeat.holder(), heartbeat));
    processEvents();
    List<PermitRequest> grantedRequests = new ArrayList<>();
    lock.lock();
    try {
      for (Applied.PermitDecision decision : stored.values()) {
        PermitRequest request = requests.get(decision.number());
        if (request != null && decision.granted() && request.state.isWaiting()) {
          markGranted(request, decision, grantedRequests);
        }
      }
    } finally {
      lock.unlock();
    }
    grantedRequests.forEach(request -> request.wake.run());
  }

  /** Returns whether the replicated state matches the request, or has granted it since. */
  private static boolean matchesState(
      PermitRequest request, Applied.@Nullable PermitDecision stored) {
    return stored != null && (request.state.isWaiting() || stored.granted());
  }

  /** Stops sending commands. */
  public void stop() {
    lock.lock();
    try {
      stopped = true;
    } finally {
      lock.unlock();
    }
  }
}
