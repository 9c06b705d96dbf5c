package io.raftoral.workflow.internal.engine.owners;

import io.raftoral.workflow.internal.engine.runtime.EngineRuntime;
import io.raftoral.workflow.internal.support.Futures;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Holder;
import java.util.BitSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The owner lease: this process's time-limited right to run side effects, which it renews
 * periodically with the leader.
 *
 * <p>Rule <b>Permit</b>: a lease starts just before the request is sent, and must be valid on both
 * clocks, because the monotonic clock stops while a machine is suspended and the wall clock can be
 * set back. It takes effect only once this process has applied the owner table version named in the
 * response, because that version may have reassigned its slots. See {@code docs/spec}.
 *
 * <p>The leader may add a {@linkplain GraceMarks grace period} for some slots, which also counts
 * from the request. It lets running effects continue, but lets none start. Rule <b>Isolated</b>: a
 * process that has lost its connections to {@link LeaseGrantor#WITNESSES} members gives up its
 * grace period, because they may consider it dead.
 *
 * <p>While a renewal is overdue, a majority of the voters can {@linkplain LeaseWitnesses extend}
 * the lease, up to the length of a grace period. That lets running effects continue in all slots.
 * Rule <b>Unbroken</b>: an extension counts only if it arrives while the lease or the previous
 * extension is valid.
 *
 * <p>Thread-safe.
 */
public final class OwnerLease {
  /** The expiry time that means that there is no lease. */
  public static final long NONE = Long.MIN_VALUE;

  private static final long NANOS_PER_MS = 1_000_000;

  private final EngineRuntime runtime;
  private final LeaseTimes times;
  private final LongSupplier appliedVersion;

  private final LeaderClient leader;

  private final HandoffHandler handoffHandler;

  private final BooleanSupplier needed;

  private final IntSupplier disconnectedPeers;

  private final LeaseWitnesses witnesses;

  /** The extension that lasts longest. Written under the lock and read without it. */
  private volatile @Nullable Extension extension;

  /** Whether the leader is letting this lease expire, because this process lags too far behind. */
  private volatile boolean lagging;

  /** When an extension expires, on the monotonic clock and on the wall clock. */
  private record Extension(long untilNanos, long untilMs) {}

  /** When this process was last seen to be isolated; null if it never was. */
  private volatile @Nullable Long isolatedNanos;

  /**
   * A grace period.
   *
   * @param slots in which running effects may continue; not to be changed
   * @param untilNanos on the monotonic clock; {@link #NONE} if it has expired on the wall clock
   */
  public record Grace(BitSet slots, long untilNanos) {
    /** No slot has a grace period. */
    public static final Grace EMPTY = new Grace(new BitSet(), NONE);
  }

  /** Sends renewal requests to the current leader. */
  interface LeaderClient {
    /**
     * Requests a lease renewal.
     *
     * @param leaving whether this process wants to hand off its slots
     * @param closing whether it is shutting down
     * @param busy whether its shutdown is waiting for effects
     * @param urgent whether the leader must respond without waiting to batch the request
     */
    CompletableFuture<Answer> requestRenewal(
        boolean leaving, boolean closing, boolean busy, boolean urgent);
  }

  /** Hands off slots of this process to other processes. */
  public interface HandoffHandler {
    /**
     * Hands off up to {@code maxSlots} slots that have no work in flight.
     *
     * @param candidates the slots to choose from; if empty, any workflow ID slots
     */
    void handOff(Holder to, int maxSlots, BitSet candidates);
  }

  private volatile boolean renewing;

  /** The reasons why this process wants to hand off its slots; empty if it does not. */
  private final Set<String> drainReasons = new ConcurrentSkipListSet<>();

  /**
   * When shutdown began, or when the leader last reported since then that this process is still
   * needed.
   */
  private volatile long lastNeededNanos;

  private volatile boolean busy;

  /** Whether another closing process may need this one for a quorum. */
  private volatile boolean othersBusy = true;

  private volatile boolean closing;
  private volatile boolean stopped;

  /**
   * The newest grant in effect; {@link #pending} is the newest that had to wait for a table
   * version. Both are written under the lock and read without it.
   */
  private volatile @Nullable Grant granted;

  private volatile @Nullable Grant pending;

  /**
   * The newest response, whatever version it names. Its grace period counts at once, because the
   * leader grants one only in slots that this process still owns. So an apply backlog interrupts no
   * long-running effect.
   */
  private volatile @Nullable Grant latest;

  /**
   * A lease granted by the leader.
   *
   * @param requestedNanos when the request was sent
   * @param version the owner table version that this process must have applied
   * @param grace the slots with a grace period
   */
  private record Grant(
      long requestedNanos, long requestedMs, long version, BitSet grace, boolean extendable) {}

  /**
   * Creates a lease that is not valid yet. {@link #startRenewingIfNeeded} starts the renewals.
   *
   * @param needed whether this process may need a lease
   * @param disconnectedPeers see {@link PeerConnections#disconnectedPeers}
   */
  OwnerLease(
      EngineRuntime runtime,
      LeaseTimes times,
      LongSupplier appliedVersion,
      LeaderClient leader,
      HandoffHandler handoffHandler,
      BooleanSupplier needed,
      IntSupplier disconnectedPeers,
      LeaseWitnesses witnesses) {
    this.runtime = runtime;
    this.times = times;
    this.appliedVersion = appliedVersion;
    this.leader = leader;
    this.handoffHandler = handoffHandler;
    this.needed = needed;
    this.disconnectedPeers = disconnectedPeers;
    this.witnesses = witnesses;
  }

  /** Starts periodic renewal, if a lease is needed and renewal is not already running. */
  public void startRenewingIfNeeded() {
    if (!renewing && !stopped && needed.getAsBoolean()) {
      renewing = true;
      renewPeriodically();
    }
  }

  private void renewPeriodically() {
    if (stopped || !needed.getAsBoolean()) {
      renewing = false;
      return;
    }
    witnesses.observeVoters();
    extendIfOverdue();
    renew(false, renewed -> {});
    runtime.schedulePoll(
        closing ? times.fastRenewIntervalMs() : times.renewIntervalMs(), this::renewPeriodically);
  }

  /**
   * Renews immediately with a new leader, which soon treats owners that have not contacted it as
   * dead. Retries, because the leader may not be ready yet.
   */
  void renewWithNewLeader() {
    renewWithNewLeader(times.newLeaderWaitMs() / times.fastRenewIntervalMs());
  }

  private void renewWithNewLeader(long tries) {
    if (renewing && !stopped && tries > 0) {
      renew(
          true,
          renewed -> {
            if (!renewed) {
              runtime.schedule(times.fastRenewIntervalMs(), () -> renewWithNewLeader(tries - 1));
            }
          });
    }
  }

  /**
   * Renews immediately. {@code callback} is called on any thread with whether a lease was granted
   * and is in effect.
   */
  public void renewNow(Consumer<Boolean> callback) {
    renew(true, callback);
  }

  private void renew(boolean urgent, Consumer<Boolean> callback) {
    long sentMs = runtime.nowMs();
    long sentNanos = runtime.nanoTime();
    boolean wasClosing = closing;
    Futures.whenDone(
        leader.requestRenewal(
            wasClosing || !drainReasons.isEmpty(), wasClosing, busy, urgent || wasClosing),
        answer -> {
          boolean inEffect =
              answer instanceof Answer.Permit permit
                  && recordGrant(
                      new Grant(
                          sentNanos,
                          sentMs,
                          permit.version(),
                          permit.grace(),
                          permit.extendable()));
          lagging =
              answer instanceof Answer.Refused refused
                  && refused.refusal() == Answer.Refusal.OVERLOADED;
          callback.accept(inEffect);
          if (wasClosing && answer instanceof Answer.Permit permit) {
            othersBusy = permit.othersBusy();
            if (permit.give() > 0 || permit.othersBusy()) {
              lastNeededNanos = runtime.nanoTime();
            }
          }
          if (answer instanceof Answer.Permit permit && permit.to() != null && permit.give() > 0) {
            handoffHandler.handOff(permit.to(), permit.give(), permit.of());
          }
        },
        failure -> callback.accept(false));
  }

  /** Records a grant, and returns whether it is already in effect. */
  private synchronized boolean recordGrant(Grant grant) {
    latest = newer(latest, grant);
    boolean inEffect = grant.version <= appliedVersion.getAsLong();
    // Promote the pending grant if it has taken effect; otherwise the next pending one would
    // overwrite it.
    granted = newestInEffect();
    if (inEffect) {
      granted = newer(granted, grant);
    } else {
      pending = newer(pending, grant);
    }
    return inEffect;
  }

  /** Returns the grant that was requested later. Responses may arrive out of order. */
  private static Grant newer(@Nullable Grant one, Grant other) {
    return one == null || other.requestedNanos - one.requestedNanos >= 0 ? other : one;
  }

  private @Nullable Grant newestInEffect() {
    Grant next = pending;
    return next != null && next.version <= appliedVersion.getAsLong()
        ? newer(granted, next)
        : granted;
  }

  /**
   * Returns when the lease expires, on the monotonic clock; {@link #NONE} if none is in effect or
   * it has expired on the wall clock.
   */
  public long expiryNanos() {
    Grant grant = newestInEffect();
    return grant == null || runtime.nowMs() >= grant.requestedMs + times.leaseMs()
        ? NONE
        : grant.requestedNanos + times.leaseMs() * NANOS_PER_MS;
  }

  private void extendIfOverdue() {
    Grant base = newestInEffect();
    long sentMs = runtime.nowMs();
    long sentNanos = runtime.nanoTime();
    if (base == null || !base.extendable || lagging || !isUnbroken()) {
      return;
    }
    long ageNanos = sentNanos - base.requestedNanos;
    if (ageNanos >= times.overdueMs() * NANOS_PER_MS) {
      Extension requested =
          new Extension(
              sentNanos
                  + Math.min(
                      times.leaseMs() * NANOS_PER_MS, times.graceMs() * NANOS_PER_MS - ageNanos),
              Math.min(sentMs + times.leaseMs(), base.requestedMs + times.graceMs()));
      witnesses.requestExtension(() -> recordExtension(requested));
    }
  }

  private synchronized void recordExtension(Extension next) {
    Extension current = extension;
    if (isUnbroken() && (current == null || next.untilNanos - current.untilNanos > 0)) {
      extension = next;
    }
  }

  private boolean isUnbroken() {
    return isAhead(expiryNanos()) || isAhead(extensionExpiryNanos());
  }

  private boolean isAhead(long expiryNanos) {
    return expiryNanos != NONE && expiryNanos - runtime.nanoTime() > 0;
  }

  /**
   * Returns until when an extension lets running effects continue, on the monotonic clock; {@link
   * #NONE} if there is none or it has expired on the wall clock.
   */
  public long extensionExpiryNanos() {
    Extension current = extension;
    return current == null || runtime.nowMs() >= current.untilMs ? NONE : current.untilNanos;
  }

  /**
   * Returns the current grace period, which may have expired. While effects run, call this often
   * enough to notice isolation.
   */
  public Grace grace() {
    Grant grant = latest;
    if (isIsolated()) {
      isolatedNanos = runtime.nanoTime();
    }
    Long isolated = isolatedNanos;
    if (grant == null || isolated != null && isolated - grant.requestedNanos >= 0) {
      return Grace.EMPTY;
    }
    return new Grace(
        grant.grace,
        runtime.nowMs() >= grant.requestedMs + times.graceMs()
            ? NONE
            : grant.requestedNanos + times.graceMs() * NANOS_PER_MS);
  }

  private boolean isIsolated() {
    return disconnectedPeers.getAsInt() >= LeaseGrantor.WITNESSES;
  }

  /**
   * Tells the leader that this process is shutting down, so that it assigns recipients for the
   * slots. May be called repeatedly.
   *
   * @param waitingForEffects whether the shutdown is currently waiting for effects
   */
  public void beginShutdown(boolean waitingForEffects) {
    busy = waitingForEffects;
    if (!closing) {
      lastNeededNanos = runtime.nanoTime();
      closing = true;
      renewPeriodically();
    }
  }

  /**
   * Whether this closing process can exit: it has no slots or no process is taking them, and no
   * other process needs it for a quorum.
   *
   * @param ownsSlots whether it still owns slots
   */
  public boolean canExit(boolean ownsSlots) {
    return !ownsSlots && !othersBusy
        || runtime.nanoTime() - lastNeededNanos > times.livenessWindowMs() * NANOS_PER_MS;
  }

  /**
   * Sets or clears a reason to hand off all slots. While any reason is set, the slots move to other
   * processes that can take them.
   *
   * @param reason identifies the reason
   */
  public void setDrainReason(String reason, boolean active) {
    if (active) {
      drainReasons.add(reason);
    } else {
      drainReasons.remove(reason);
    }
  }

  /** Whether this process wants to hand off its slots. */
  boolean isLeaving() {
    return closing || !drainReasons.isEmpty();
  }

  /** Stops renewing the lease. */
  public void stop() {
    stopped = true;
  }
}
