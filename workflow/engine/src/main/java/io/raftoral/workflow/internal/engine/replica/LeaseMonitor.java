package io.raftoral.workflow.internal.engine.replica;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftoral.workflow.internal.engine.owners.ExecutionStrategy;
import io.raftoral.workflow.internal.engine.owners.OwnerLease;
import io.raftoral.workflow.internal.engine.owners.Ownership;
import io.raftoral.workflow.internal.engine.runtime.EngineRuntime;
import io.raftoral.workflow.internal.engine.runtime.ShortLock;
import io.raftoral.workflow.internal.engine.state.model.Epoch;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Watches the lease of the current {@link ExecutionStrategy}. It interrupts running side effects
 * when the lease ends, and wakes waiting branches when the lease is valid. One timer serves all
 * effects.
 *
 * <p><b>Look again.</b> A process that was paused finds its lease expired, although usually no
 * other node has taken over. The monitor therefore tries to renew the lease before it interrupts
 * effects. A node that was not paused does so early enough to interrupt them before the lease ends.
 * After a pause, its effects may overlap with another node's until the renewal fails.
 *
 * <p><b>Grace period.</b> The monitor reports the slots with long-running effects. Where the lease
 * grants a grace period, a lapsed lease only keeps new effects from starting; running ones are
 * interrupted when the grace period ends. An extension of the lease does the same for all slots.
 *
 * <p>Thread-safe. Shares the lock of {@link EffectAdmission}, and releases it before it calls into
 * runs.
 */
final class LeaseMonitor {
  /** The interval at which a missing or expiring lease is checked. */
  private static final long RECHECK_MS = 5;

  /**
   * The longest interval between lease checks while effects run. A lease can be revoked before it
   * expires.
   */
  private static final long MAX_RECHECK_MS = 50;

  /** How long before its expiry the monitor tries to renew the lease. */
  private static final long RENEW_BEFORE_EXPIRY_NANOS = 30_000_000;

  /**
   * After a pause, how many checks, {@link #RECHECK_MS} apart, wait for the renewal response. This
   * is a count and not a duration because the process may be paused again. A busy machine responds
   * slowly, and a newly elected leader usually makes itself known first.
   */
  private static final int MAX_RENEWAL_CHECKS = 20;

  private static final long NANOS_PER_MS = 1_000_000;

  private final ShortLock lock;
  private final EngineRuntime runtime;
  private final Ownership ownership;
  private final long marginNanos;

  @GuardedBy("lock")
  private final EffectRegistry effects;

  @GuardedBy("lock")
  private final ExpiryWatch leaseExpiry = new ExpiryWatch();

  @GuardedBy("lock")
  private final ExpiryWatch graceExpiry = new ExpiryWatch();

  /**
   * The epoch of the most recent try to start an effect. The lease of a later leader term does not
   * count for it, because there may have been another leader in between.
   */
  @GuardedBy("lock")
  private Epoch watchedEpoch = Epoch.NONE;

  @GuardedBy("lock")
  private boolean checkScheduled;

  /** When the slots with long-running effects were last reported. */
  @GuardedBy("lock")
  private long reportedNanos;

  LeaseMonitor(
      ShortLock lock,
      EffectRegistry effects,
      EngineRuntime runtime,
      Ownership ownership,
      long marginMs) {
    this.lock = lock;
    this.effects = effects;
    this.runtime = runtime;
    this.ownership = ownership;
    marginNanos = marginMs * NANOS_PER_MS;
    reportedNanos = runtime.nanoTime();
  }

  /**
   * Watches the lease for {@code epoch} from now on.
   *
   * @return whether enough of that lease remains to start an effect
   */
  boolean watch(Epoch epoch) {
    lock.lock();
    try {
      watchedEpoch = epoch;
      return leaseLeftNanos() > 0;
    } finally {
      lock.unlock();
    }
  }

  /**
   * Returns whether the lease for {@code epoch}, its extension or the slot's grace period is valid
   * now.
   */
  boolean isValid(int slot, Epoch epoch) {
    if (nanosUntil(ownership.execution().leaseExpiryNanos(epoch)) > 0
        || nanosUntil(ownership.lease().extensionExpiryNanos()) > 0) {
      return true;
    }
    OwnerLease.Grace grace = ownership.lease().grace();
    return grace.slots().get(slot) && nanosUntil(grace.untilNanos()) > 0;
  }

  /** Schedules a lease check, unless one is scheduled or no effect is running or waiting. */
  void scheduleCheck() {
    lock.lock();
    try {
      if (!checkScheduled && (effects.hasRunning() || effects.hasWaiting())) {
        long delayMs =
            effects.hasWaiting()
                ? 0
                : (leaseLeftNanos() - RENEW_BEFORE_EXPIRY_NANOS) / NANOS_PER_MS;
        runtime.schedule(Math.clamp(delayMs, RECHECK_MS, MAX_RECHECK_MS), this::check);
        checkScheduled = true;
      }
    } finally {
      lock.unlock();
    }
  }

  private void check() {
    List<EffectCaller> toInterrupt = new ArrayList<>();
    List<Renewal> renewals = new ArrayList<>();
    List<EffectCaller> toWake;
    BitSet longRunning;
    Epoch epoch;
    lock.lock();
    try {
      checkScheduled = false;
      epoch = watchedEpoch;
      long remainingNanos = leaseLeftNanos();
      toWake = remainingNanos > 0 ? effects.takeWaiting() : List.of();
      OwnerLease.Grace grace = ownership.lease().grace();
      List<EffectCaller> withGrace = new ArrayList<>();
      List<EffectCaller> withoutGrace = new ArrayList<>();
      long extendedNanos =
          Math.max(remainingNanos, nanosUntil(ownership.lease().extensionExpiryNanos()));
      if (extendedNanos <= RENEW_BEFORE_EXPIRY_NANOS) {
        for (EffectCaller branch : effects.runningBranches()) {
          (grace.slots().get(branch.ownerSlot()) ? withGrace : withoutGrace).add(branch);
        }
      }
      leaseExpiry.check(extendedNanos, withoutGrace, renewals, toInterrupt);
      graceExpiry.check(nanosUntil(grace.untilNanos()), withGrace, renewals, toInterrupt);
      longRunning = longRunningSlotsIfDue();
      scheduleCheck();
    } finally {
      lock.unlock();
    }
    if (longRunning != null) {
      ownership.reportLongRunning(longRunning);
    }
    renewals.forEach(renewal -> ownership.execution().renewLease(epoch, renewal::complete));
    toInterrupt.forEach(EffectCaller::onLeaseLost);
    toWake.forEach(EffectCaller::wakeUp);
  }

  @GuardedBy("lock")
  private long leaseLeftNanos() {
    return nanosUntil(ownership.execution().leaseExpiryNanos(watchedEpoch));
  }

  /** Returns the time until an expiry, less the safety margin. */
  private long nanosUntil(long expiryNanos) {
    // Instants of a monotonic clock are compared by their difference; the value for "no lease" is
    // not an instant.
    return expiryNanos == Long.MIN_VALUE ? -1 : expiryNanos - runtime.nanoTime() - marginNanos;
  }

  /**
   * Returns the slots with long-running effects, or null if they were reported a moment ago. The
   * last check, after all effects have ended, always reports.
   */
  @GuardedBy("lock")
  private @Nullable BitSet longRunningSlotsIfDue() {
    long nowNanos = runtime.nanoTime();
    if (effects.hasRunning() && nowNanos - reportedNanos < MAX_RECHECK_MS * NANOS_PER_MS) {
      return null;
    }
    reportedNanos = nowNanos;
    return effects.longRunningSlots(nowNanos, ownership.longRunningMs() * NANOS_PER_MS);
  }

  /** Watches one expiry, the lease's or the grace period's, for the effects that depend on it. */
  private static final class ExpiryWatch {
    /** The renewal requested since the expiry came near, or null. */
    private @Nullable Renewal renewal;

    /**
     * Adds a request to {@code renewals} if the expiry is near, or adds {@code dependents} to
     * {@code toInterrupt} if it has passed and the renewal has not succeeded.
     */
    void check(
        long remainingNanos,
        List<EffectCaller> dependents,
        List<Renewal> renewals,
        List<EffectCaller> toInterrupt) {
      if (remainingNanos > RENEW_BEFORE_EXPIRY_NANOS || dependents.isEmpty()) {
        renewal = null;
      } else if (renewal == null || renewal.confirmed) {
        renewal = new Renewal(remainingNanos > 0);
        renewals.add(renewal);
      } else if (remainingNanos <= 0 && !renewal.tryWaitOneMoreCheck()) {
        renewal = null;
        toInterrupt.addAll(dependents);
      }
    }
  }

  /** A pending request to renew the lease. */
  private static final class Renewal {
    /**
     * Whether the request was sent before the lease expired. If so, the response must also arrive
     * before then.
     */
    private final boolean sentBeforeExpiry;

    private int checks;
    private volatile boolean confirmed;
    private volatile boolean failed;

    Renewal(boolean sentBeforeExpiry) {
      this.sentBeforeExpiry = sentBeforeExpiry;
    }

    /** Records the response. Any thread. */
    void complete(boolean renewed) {
      confirmed = renewed;
      failed = !renewed;
    }

    /** Counts a check after the expiry, and returns whether to keep waiting for the response. */
    boolean tryWaitOneMoreCheck() {
      return !failed && !sentBeforeExpiry && ++checks < MAX_RENEWAL_CHECKS;
    }
  }
}
