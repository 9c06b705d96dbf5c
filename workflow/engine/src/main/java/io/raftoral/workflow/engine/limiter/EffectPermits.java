package io.raftoral.workflow.engine.limiter;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.raft.ProposalResult;
import io.raftoral.raft.driver.Group.ProposalListener;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.engine.cluster.ClusterCapabilities;
import io.raftoral.workflow.engine.cluster.GroupClock;
import io.raftoral.workflow.engine.owners.Ownership;
import io.raftoral.workflow.engine.runtime.EngineRuntime;
import io.raftoral.workflow.engine.runtime.ShortLock;
import io.raftoral.workflow.engine.state.codec.CommandCodec;
import io.raftoral.workflow.engine.state.model.Applied;
import io.raftoral.workflow.engine.state.model.BranchPath;
import io.raftoral.workflow.engine.state.model.Command;
import io.raftoral.workflow.engine.state.model.PermitReuse;
import io.raftoral.workflow.engine.state.model.RunHead;
import io.raftoral.workflow.engine.state.model.RunInfo;
import io.raftoral.workflow.engine.state.store.StateReader;
import io.raftoral.workflow.wire.Format;
import io.raftoral.workflow.wire.Holder;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Acquires and releases queue permits for the side effects of this process. An effect requests a permit before it
 * runs. The permit is released when the body has actually returned, regardless of who owns the workflow by then.
 *
 * <p>Requests and releases are commands sent through the {@linkplain Ownership#relay relay}, which orders and batches
 * them and reports losses. Responses arrive as applied events. A permit that is no longer wanted when it is granted is
 * released at once, so none leaks if commands are lost, repeated or replaced by a snapshot. Under load most effects
 * need no command: see {@link PermitCache}.
 *
 * <p>Thread-safe. Runs are woken without holding the lock.
 */
public final class EffectPermits implements LingerBuffer.Sender {
  /** Heartbeats sent per permit timeout. */
  private static final int HEARTBEATS_PER_TIMEOUT = 6;

  /** An effect starts only if the last heartbeat is no older than the permit timeout divided by this number. */
  private static final int HEARTBEAT_AGE_DIVISOR = 3;

  /** The delay before repeating a request to a queue that is missing, full or draining. */
  static final long REJECTED_RETRY_MS = 1_000;

  /** How long a permit is kept for a run that is being rebuilt and has to replay up to the effect. */
  private static final long DETACHED_RETENTION_MS = 5_000;

  /** The time after which a woken run is late in claiming its queue position: half the time a permit is reserved. */
  public static final long LATE_CLAIM_MS = 5_000;

  /** The delay before a lost command is sent again. */
  private static final long RESEND_DELAY_MS = 50;

  private static final Logger LOG = QueuedLog.of(EffectPermits.class);

  private final ShortLock lock = ShortLock.inner();
  private final EngineRuntime runtime;
  private final Ownership ownership;
  private final GroupClock clock;
  private final ClusterCapabilities capabilities;
  private final StateReader reader;
  private final Holder self;

  private final LingerBuffer lingerBuffer;

  /** Permits whose bodies have returned. They are released with the next request or outcome, or after lingering. */
  private final Queue<Long> pendingReleases = new ConcurrentLinkedQueue<>();

  /** Events from the entries that are being applied. Apply thread only. */
  private final List<Applied> pendingEvents = new ArrayList<>();

  // Guarded by the lock. Volatile fields are also read without it.

  /** Pending and granted requests, by number. */
  private final Map<Long, PermitRequest> requests = new LinkedHashMap<>();

  /** The same requests by the effect's location in its run, until the body has returned. */
  private final Map<EffectLocation, PermitRequest> requestsByLocation = new HashMap<>();

  /** Requests whose runs are about to be rebuilt, by run number. */
  private final Map<Long, List<PermitRequest>> detachedByRun = new HashMap<>();

  /** The numbers of granted permits that may not be used until another heartbeat has been applied. */
  private final List<Long> unconfirmed = new ArrayList<>();

  private final PermitCache cache;

  private boolean sweepScheduled;

  private long lastRequestNumber;

  /** How long this process may go without a heartbeat before it loses its first permit. */
  private volatile long permitTimeoutMs = QueueLimits.DEFAULT_KEPT.toMillis();

  /** The time of the last applied heartbeat, on the group clock. */
  private volatile long lastHeartbeatMs;

  /** The timer for the next heartbeat; null if none is scheduled. */
  private EngineRuntime.@Nullable Cancellable heartbeatTimer;

  private boolean shuttingDown;
  private volatile boolean stopped;

  public EffectPermits(EngineRuntime runtime, Ownership ownership, GroupClock clock, ClusterCapabilities capabilities, StateReader reader,
      LingerBuffer lingerBuffer, int busyEffects) {
    this.lingerBuffer = lingerBuffer;
    this.runtime = runtime;
    this.ownership = ownership;
    this.clock = clock;
    this.capabilities = capabilities;
    this.reader = reader;
    self = ownership.self();
    cache = new PermitCache(runtime, busyEffects, new CacheCallbacks());
  }

  /** The location of an effect in its run. */
  private record EffectLocation(long run, BranchPath branch, long position) {}

  /** Which replicated request, if any, stands for a waiting effect: see {@link WaitingEffects}. */
  private enum RequestKind {
    NONE,
    INHERITED,
    OWN
  }

  /** An effect's request for a permit, and the permit once it is granted. */
  public final class PermitRequest {
    private final QueueEntry entry;
    private final int ownerSlot;
    private final Command.RunRef run;
    private final String effect;
    private final EffectLocation location;
    private volatile Runnable wake;
    private long number;
    private boolean rejectionLogged;

    /** Whether the queue rejected the request, which will be retried. */
    private boolean rejected;

    private RequestKind requestKind = RequestKind.NONE;

    /** Whether the run may be suspended until the group grants the permit. If so, it gets no cached permit. */
    private boolean maySleep;

    private volatile boolean started;
    private volatile boolean granted;

    /** The permit is usable after a heartbeat at or after this time. Written before {@link #markGranted}. */
    private volatile long minHeartbeatMs;

    private PermitRequest(QueueEntry entry, RunInfo run, String effect, EffectLocation location, Runnable wake) {
      this.entry = entry;
      ownerSlot = run.ownerSlot();
      this.run = new Command.RunRef(run.run(), run.slot());
      this.effect = effect;
      this.location = location;
      this.wake = wake;
    }

    /** Returns whether the permit is granted and usable. */
    public boolean isGranted() {
      // Read the heartbeat first: a lost permit is marked as not granted before the next heartbeat is recorded.
      long heard = lastHeartbeatMs;
      return granted && heard >= minHeartbeatMs;
    }

    public String queue() {
      return entry.queue();
    }

    /**
     * Returns whether the body may start now: the permit will last long enough even if this process crashes or is
     * partitioned.
     */
    public boolean isSafeToStart() {
      return hasRecentHeartbeat() && isGranted();
    }

    /**
     * Prepares the request for the suspension of its run. If it is still pending, adds its number to {@code numbers}
     * and returns true; the run may then sleep until the permit is granted.
     */
    public boolean prepareToSuspend(List<Long> numbers) {
      try (ShortLock _ = lock.hold()) {
        if (isDeferred()) {
          replaceRequest(this);
        }
        maySleep = true;
        return !granted && !rejected && numbers.add(number);
      }
    }

    private boolean isDeferred() {
      return !granted && requestKind == RequestKind.NONE;
    }

    public void markStarted() {
      started = true;
    }

    /** Detaches the request from a thread that is being discarded. The rebuilt run finds it again on this node. */
    public void detach() {
      // The request must not keep the discarded thread in memory.
      wake = () -> {};
      boolean returns = willRunResumeHere();
      try (ShortLock _ = lock.hold()) {
        maySleep = true;
        if (returns && requests.get(number) == this) {
          detachedByRun.computeIfAbsent(run.run(), _ -> new ArrayList<>()).add(this);
          if (granted) {
            scheduleDetachedRelease();
          }
        }
      }
    }

    /** Returns whether the run is open, awake and still owned by this process. Reads the store. */
    private boolean willRunResumeHere() {
      if (stopped || ownership.epoch(ownerSlot) == Ownership.PASSIVE) {
        return false;
      }
      RunHead head = reader.headOrNull(run.slot(), run.run());
      return head != null && !head.status().ended() && !head.isAsleep();
    }

    private void scheduleDetachedRelease() {
      runtime.schedule(DETACHED_RETENTION_MS, this::releaseIfDetached);
    }

    private void releaseIfDetached() {
      try (ShortLock _ = lock.hold()) {
        List<PermitRequest> ofRun = detachedByRun.get(run.run());
        if (ofRun != null && ofRun.contains(this)) {
          removeDetached(this);
          release();
        }
      }
    }

    /** Delays the release after an interrupt: the remote service may still be processing the call. */
    public void releaseAfterInterrupt(long beganMs) {
      long leftMs = beganMs + reader.permitRetentionMs(entry.queue()) - clock.nowMs();
      if (leftMs > 0) {
        runtime.schedule(leftMs, this::release);
      } else {
        release();
      }
    }

    /** Passes the permit of a finished body to the next local effect, or caches or releases it. */
    public void passOnOrRelease() {
      PermitRequest next;
      try (ShortLock _ = lock.hold()) {
        if (!started || requests.get(number) != this) {
          release();
          return;
        }
        requestsByLocation.remove(location, this);
        if (!cache.canPassOn(number)) {
          releaseBatched();
          return;
        }
        next = requests.get(cache.firstWaiting(entry));
        if (next == null) {
          cache.markIdle(number);
          return;
        }
        if (next.maySleep || next.rejected) {
          release();
          return;
        }
        requests.remove(next.number);
        if (!next.isDeferred() && !cache.transferRequest(entry, next.number)) {
          EffectPermits.this.release(next.number);
        }
        cache.passOn(number, next.run, next.effect);
        next.takeOver(number);
      }
      next.wake.run();
    }

    /** Batches the release with the next outcome or permit request. */
    private void releaseBatched() {
      if (shuttingDown) {
        release();
        return;
      }
      requests.remove(number);
      cache.remove(number);
      pendingReleases.add(number);
      lingerBuffer.add(EffectPermits.this);
    }

    /** Takes over a permit that another effect has used. */
    private void takeOver(long passed) {
      number = passed;
      requests.put(passed, this);
      minHeartbeatMs = Long.MIN_VALUE;
      granted = true;
    }

    /** Releases the permit or withdraws the request. Idempotent; ignores a {@linkplain #detach detached} request. */
    public void release() {
      try (ShortLock _ = lock.hold()) {
        if (!detachedByRun.getOrDefault(run.run(), List.of()).contains(this) && requests.remove(number, this)) {
          requestsByLocation.remove(location, this);
          if (!isDeferred()) {
            EffectPermits.this.release(number);
          }
        }
      }
    }
  }

  /**
   * Requests a permit for the effect at a position of a run, or resumes the request of an earlier incarnation.
   *
   * @param claims whether the run may have kept a queue position while it slept; if so, the request goes to the group
   *     and takes no cached permit
   * @param wake called when the permit is granted
   */
  public PermitRequest request(QueueEntry entry, RunInfo run, String effect, BranchPath branch, long position, boolean claims, Runnable wake) {
    PermitRequest request = new PermitRequest(entry, run, effect, new EffectLocation(run.run(), branch, position), wake);
    long question = PermitCache.NONE;
    try (ShortLock _ = lock.hold()) {
      PermitRequest sitting = requestsByLocation.put(request.location, request);
      PermitRequest before = sitting == null || sitting.started ? null : sitting;
      if (before != null) {
        removeDetached(before);
      }
      if (before != null && !before.rejected && before.entry.equals(entry) && requests.replace(before.number, before, request)) {
        request.number = before.number;
        request.minHeartbeatMs = before.minHeartbeatMs;
        request.granted = before.granted;
        request.requestKind = before.requestKind;
        request.maySleep = before.maySleep;
      } else {
        if (before != null) {
          before.release();
        }
        long spare = claims ? PermitCache.NONE : cache.tryAcquire(entry, request.run, effect);
        if (spare != PermitCache.NONE) {
          request.takeOver(spare);
        } else if (!claims && cache.shouldDefer(entry)) {
          request.number = ++lastRequestNumber;
          requests.put(request.number, request);
          cache.defer(entry, request.number);
        } else {
          question = registerRequest(request);
        }
      }
    }
    // Sent without the lock, because waking the driver may preempt this thread. If the request is withdrawn in the
    // meantime, the permit is released again when it is granted.
    send(request, question);
    return request;
  }

  /** Returns whether an effect with this queue entry is likely to get a cached permit without delay. */
  public boolean isLikelyCached(QueueEntry entry) {
    if (!entry.key().isEmpty()) {
      return false;
    }
    try (ShortLock _ = lock.hold()) {
      return cache.isLikelyAvailable(entry);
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
    List<Long> taken = new ArrayList<>(1);
    for (Long number = pendingReleases.poll(); number != null; number = pendingReleases.poll()) {
      taken.add(number);
    }
    return taken;
  }

  /** Releases unused permits and stops caching, because the process is shutting down. */
  public void beginShutdown() {
    try (ShortLock _ = lock.hold()) {
      shuttingDown = true;
      cache.close();
      flushLingering();
    }
  }

  /** Releases the detached requests of a run that has ended. */
  public void onRunEnded(long run) {
    try (ShortLock _ = lock.hold()) {
      if (!detachedByRun.isEmpty()) {
        release(detachedByRun.remove(run));
      }
    }
  }

  /** Releases the detached requests of runs that have moved to other processes, which request their own permits. */
  public void onOwnershipChanged() {
    List<PermitRequest> all;
    try (ShortLock _ = lock.hold()) {
      all = detachedByRun.values().stream().flatMap(List::stream).toList();
    }
    for (PermitRequest request : all) {
      if (ownership.epoch(request.ownerSlot) == Ownership.PASSIVE) {
        request.releaseIfDetached();
      }
    }
  }

  // ------------------------------------------------------------------------------------------ with the lock

  private void release(@Nullable List<PermitRequest> places) {
    if (places != null) {
      places.forEach(PermitRequest::release);
    }
  }

  /** Removes a request from the detached ones. */
  private void removeDetached(PermitRequest request) {
    List<PermitRequest> ofRun = detachedByRun.get(request.run.run());
    if (ofRun != null && ofRun.remove(request) && ofRun.isEmpty()) {
      detachedByRun.remove(request.run.run());
    }
  }

  private boolean hasRecentHeartbeat() {
    return clock.nowMs() - lastHeartbeatMs <= permitTimeoutMs / HEARTBEAT_AGE_DIVISOR;
  }

  private void sendNewRequest(PermitRequest request) {
    send(request, registerRequest(request));
  }

  /**
   * Registers a request and returns the number to {@linkplain #send(Asked, long) send}, or {@link PermitCache#NONE} if
   * the cluster does not support queues yet.
   */
  private long registerRequest(PermitRequest request) {
    request.number = ++lastRequestNumber;
    request.rejected = false;
    request.requestKind = RequestKind.OWN;
    requests.put(request.number, request);
    if (capabilities.format() < Format.THIRD) {
      onRejected(request, "a member of the cluster runs a release that does not support queues");
      return PermitCache.NONE;
    }
    cache.onRequestSent(request.entry, request.number);
    scheduleHeartbeat();
    return request.number;
  }

  /** Marks a request as rejected and schedules a retry. */
  private void onRejected(PermitRequest request, String why) {
    request.rejected = true;
    if (!request.rejectionLogged) {
      request.rejectionLogged = true;
      LOG.warn("effect {} of run {} waits for queue {}: {}", request.effect, request.run.run(), request.entry.queue(), why);
    }
    long number = request.number;
    runtime.schedule(REJECTED_RETRY_MS, () -> retryRejected(request, number));
  }

  private void retryRejected(PermitRequest request, long number) {
    try (ShortLock _ = lock.hold()) {
      if (!stopped && !request.granted && request.number == number && requests.remove(number, request)) {
        sendNewRequest(request);
      }
    }
  }

  /** Replaces a request that the group may not know with a new one. The old request may still be in flight. */
  private void replaceRequest(PermitRequest request) {
    if (!stopped && requests.remove(request.number, request)) {
      if (!request.isDeferred()) {
        release(request.number);
      }
      request.granted = false;
      sendNewRequest(request);
    }
  }

  private void release(long number) {
    cache.remove(number);
    sendRelease(List.of(number));
  }

  // ------------------------------------------------------------------------------- with the lock or without

  private void sendRelease(List<Long> all) {
    if (!all.isEmpty()) {
      send(new Command.ReleasePermits(clock.nowMs(), self, all), () -> sendRelease(all));
    }
  }

  private void send(PermitRequest request, long question) {
    if (question == PermitCache.NONE) {
      return;
    }
    List<Long> with = takePendingReleases();
    send(
        new Command.RequestPermit(clock.nowMs(), self, question, request.entry, request.run, request.effect, with),
        () -> {
          sendRelease(with);
          ifRegistered(question, () -> send(request, question));
        });
  }

  private void reportHolder(long number, Command.RunRef run, String effect, long passes) {
    send(new Command.TransferPermit(clock.nowMs(), self, number, run, effect, passes), () -> ifRegistered(number, () -> reportHolder(number, run, effect, passes)));
  }

  private void ifRegistered(long number, Runnable action) {
    try (ShortLock _ = lock.hold()) {
      if (requests.containsKey(number)) {
        action.run();
      }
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

  // --------------------------------------------------------------------------------------- periodic tasks

  private void scheduleHeartbeat() {
    if (heartbeatTimer == null) {
      heartbeatTimer = runtime.schedule(permitTimeoutMs / HEARTBEATS_PER_TIMEOUT, this::sendHeartbeat);
    }
  }

  private void sendHeartbeat() {
    try (ShortLock _ = lock.hold()) {
      heartbeatTimer = null;
      cache.prune();
      if (!requests.isEmpty() && !stopped) {
        // A lost heartbeat needs no retry: the next one follows.
        send(new Command.RenewPermits(clock.nowMs(), self), () -> {});
        scheduleHeartbeat();
      }
    }
  }

  private void scheduleSweep() {
    if (!sweepScheduled && !stopped && cache.needsSweep()) {
      sweepScheduled = true;
      runtime.schedule(PermitCache.SWEEP_MS, this::sweep);
    }
  }

  private void sweep() {
    try (ShortLock _ = lock.hold()) {
      sweepScheduled = false;
      cache.sweep();
      scheduleSweep();
    }
  }

  private final class CacheCallbacks implements PermitCache.Callbacks {
    @Override
    public boolean isWaiting(long number) {
      PermitRequest request = requests.get(number);
      return request != null && !request.granted;
    }

    @Override
    public void sendRequest(long number) {
      replaceRequest(Objects.requireNonNull(requests.get(number)));
    }

    @Override
    public void reportInheritor(long question) {
      PermitRequest request = Objects.requireNonNull(requests.get(question));
      reportHolder(question, request.run, request.effect, 0);
    }

    @Override
    public void inheritRequest(long heir, long question) {
      PermitRequest request = Objects.requireNonNull(requests.remove(heir));
      request.number = question;
      request.requestKind = RequestKind.INHERITED;
      requests.put(question, request);
    }

    @Override
    public void reportHolder(long number, Command.RunRef run, String effect, long passes) {
      EffectPermits.this.reportHolder(number, run, effect, passes);
    }

    @Override
    public void releaseIdle(long number) {
      requests.remove(number);
      release(number);
    }
  }

  // ---------------------------------------------------------------------------------------- the apply thread

  /** Buffers an event if it is addressed to this process. */
  public void enqueueEvent(Holder holder, Applied event) {
    if (holder.equals(self)) {
      enqueueEvent(event);
    }
  }

  /** Buffers an event for {@link #processEvents}. */
  public void enqueueEvent(Applied event) {
    pendingEvents.add(event);
    if (event instanceof Applied.PermitReuseChanged changed && changed.reuse() == PermitReuse.NONE) {
      // A run that the next entry wakes must not find a permit that is still cached.
      processEvents();
    }
  }

  /**
   * Drops the requests whose queue positions a sleeping run has kept. Not buffered: the next entry may wake the run.
   *
   * @param stillLoaded whether the run's replica is still loaded, so that its effects have to claim the positions
   */
  public void onPositionsKept(Applied.WaitersParked kept, boolean stillLoaded) {
    if (!kept.holder().equals(self)) {
      return;
    }
    try (ShortLock _ = lock.hold()) {
      for (long number : kept.numbers()) {
        PermitRequest request = requests.get(number);
        if (request != null && stillLoaded) {
          replaceRequest(request);
        } else if (request != null) {
          requests.remove(number);
          requestsByLocation.remove(request.location, request);
          removeDetached(request);
        }
      }
    }
  }

  /**
   * Processes the buffered events in order. Runs are woken last, because a run that preempted this thread earlier
   * would block on the lock.
   */
  public void processEvents() {
    if (pendingEvents.isEmpty()) {
      return;
    }
    List<PermitRequest> woken = new ArrayList<>(pendingEvents.size());
    try (ShortLock _ = lock.hold()) {
      for (Applied event : pendingEvents) {
        switch (event) {
          case Applied.PermitDecision answer -> onResponse(answer, woken);
          case Applied.HolderHeartbeat seen -> onHeartbeatApplied(seen, woken);
          case Applied.PermitsRevoked lost -> onPermitsLost(lost, woken);
          // Contention for the queue's permits has changed.
          case Applied.PermitReuseChanged changed -> cache.onLendingChanged(changed.queue(), changed.reuse());
          default -> throw new IllegalStateException(event + " is not a permit event");
        }
      }
    }
    pendingEvents.clear();
    woken.forEach(request -> request.wake.run());
  }

  private void onResponse(Applied.PermitDecision answer, List<PermitRequest> woken) {
    PermitRequest request = requests.get(answer.number());
    if (request == null && answer.granted()) {
      release(answer.number());
    }
    if (request != null && !answer.granted() && !request.granted) {
      onRejected(request, "the queue does not exist, is full or is draining");
    }
    if (request == null || !answer.granted()) {
      return;
    }
    markGranted(request, answer, woken);
    if (request.entry.key().isEmpty()) {
      cache.onGranted(request.entry, request.number, answer.reuse());
      scheduleSweep();
    }
    if (request.requestKind == RequestKind.INHERITED) {
      cache.onGrantedToInheritor(request.number, request.run, request.effect);
    }
    if (request.maySleep && detachedByRun.getOrDefault(request.run.run(), List.of()).contains(request)) {
      request.scheduleDetachedRelease();
    }
  }

  private void markGranted(PermitRequest request, Applied.PermitDecision answer, List<PermitRequest> woken) {
    request.minHeartbeatMs = answer.requiredHeartbeatMs();
    request.granted = true;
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
    try (ShortLock _ = lock.hold()) {
      if (!unconfirmed.isEmpty()) {
        send(new Command.RenewPermits(clock.nowMs(), self), this::sendConfirmingHeartbeat);
      }
    }
  }

  /** Handles an applied heartbeat of this process. */
  private void onHeartbeatApplied(Applied.HolderHeartbeat seen, List<PermitRequest> woken) {
    if (seen.timeoutMs() == Long.MAX_VALUE) {
      return;
    }
    boolean before = hasRecentHeartbeat();
    lastHeartbeatMs = seen.lastHeartbeatMs();
    collectConfirmed(woken);
    boolean sooner = seen.timeoutMs() < permitTimeoutMs;
    permitTimeoutMs = seen.timeoutMs();
    if (!before) {
      requests.values().stream().filter(request -> request.granted && !request.started).forEach(woken::add);
    }
    if (sooner && heartbeatTimer != null) {
      heartbeatTimer.cancel();
      heartbeatTimer = null;
      scheduleHeartbeat();
    }
  }

  /** Collects the unconfirmed permits that have become usable. */
  private void collectConfirmed(List<PermitRequest> woken) {
    unconfirmed.removeIf(
        number -> {
          PermitRequest request = requests.get(number);
          return request == null || request.isGranted() && woken.add(request);
        });
  }

  /** Handles revoked permits and queue positions. Waiting effects request again; running effects continue. */
  private void onPermitsLost(Applied.PermitsRevoked lost, List<PermitRequest> woken) {
    cache.evictAll();
    for (long number : lost.numbers().isEmpty() ? List.copyOf(requests.keySet()) : lost.numbers()) {
      PermitRequest request = requests.get(number);
      if (request != null && !request.started) {
        replaceRequest(request);
      }
    }
    cache.sendAllDeferred();
    collectConfirmed(woken);
  }

  /**
   * Reconciles the requests with the replicated state at startup, or after the state was replaced without events. In a
   * cluster restored from a backup, an earlier process may have had the same ID; no other process releases its
   * permits.
   */
  public void reconcileWithState() {
    Map<Long, Applied.PermitDecision> known = reader.permitsRequestedBy(self);
    try (ShortLock _ = lock.hold()) {
      cache.evictAll();
      known.keySet().forEach(number -> lastRequestNumber = Math.max(lastRequestNumber, number));
      known.keySet().stream().filter(number -> !requests.containsKey(number)).toList().forEach(this::release);
      // A granted permit may have been lost since. A request in flight may still be granted, and is then released.
      requests.values().stream().filter(request -> !request.started && !matchesState(request, known.get(request.number))).toList().forEach(this::replaceRequest);
    }
    // The order matters. Earlier, the heartbeat would let an effect start with a lost permit. Later, a new permit
    // could be used although it has a shorter timeout than the previous ones.
    reader.permitHolders().forEach(seen -> enqueueEvent(seen.holder(), seen));
    processEvents();
    List<PermitRequest> given = new ArrayList<>();
    try (ShortLock _ = lock.hold()) {
      known.forEach(
          (number, answer) -> {
            PermitRequest request = requests.get(number);
            if (request != null && answer.granted() && !request.granted) {
              markGranted(request, answer, given);
            }
          });
    }
    given.forEach(request -> request.wake.run());
  }

  /** Returns whether the replicated state matches the request, or has granted it since. */
  private static boolean matchesState(PermitRequest request, Applied.@Nullable PermitDecision known) {
    return known != null && (!request.granted || known.granted());
  }

  /** Stops sending commands. */
  public void stop() {
    try (ShortLock _ = lock.hold()) {
      stopped = true;
    }
  }
}
