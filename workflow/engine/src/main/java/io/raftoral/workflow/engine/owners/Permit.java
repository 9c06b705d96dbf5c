package io.raftoral.workflow.engine.owners;

import io.raftoral.workflow.base.Futures;
import io.raftoral.workflow.engine.runtime.EngineRuntime;
import io.raftoral.workflow.wire.Answer;
import io.raftoral.workflow.wire.Holder;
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
 * The owner lease: this process's time-limited right to run side effects, which it renews periodically with the
 * leader.
 *
 * <p>Rule <b>Permit</b>: a lease starts just before the request is sent, and must be valid on both clocks, because the
 * monotonic clock stops while a machine is suspended and the wall clock can be set back. It takes effect only once
 * this process has applied the owner table version named in the response, because that version may have reassigned its
 * slots. See {@code docs/spec}.
 *
 * <p>The leader may add a {@linkplain GraceMarks grace period} for some slots, which also counts from the request. It
 * lets running effects continue, but lets none start. Rule <b>Isolated</b>: a process that has lost its connections to
 * {@link Grants#WITNESSES} members gives up its grace period, because they may consider it dead.
 *
 * <p>Thread-safe.
 */
public final class Permit {
  /** The expiry time that means that there is no lease. */
  public static final long NONE = Long.MIN_VALUE;

  private static final long NANOS_PER_MS = 1_000_000;

  private final EngineRuntime runtime;
  private final PermitTimes times;
  private final LongSupplier appliedVersion;

  private final Leader leader;

  private final Giver giver;

  private final BooleanSupplier needed;

  private final IntSupplier disconnectedPeers;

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
  interface Leader {
    /**
     * Requests a lease renewal.
     *
     * @param leaving whether this process wants to hand off its slots
     * @param closing whether it is shutting down
     * @param busy whether its shutdown is waiting for effects
     * @param urgent whether the leader must respond without waiting to batch the request
     */
    CompletableFuture<Answer> ask(boolean leaving, boolean closing, boolean busy, boolean urgent);
  }

  /** Hands off slots of this process to other processes. */
  public interface Giver {
    /**
     * Hands off up to {@code most} slots that have no work in flight.
     *
     * @param of the slots to choose from; if empty, any workflow ID slots
     */
    void give(Holder to, int most, BitSet of);
  }

  private volatile boolean asking;

  /** The reasons why this process wants to hand off its slots; empty if it does not. */
  private final Set<String> reasonsToLeave = new ConcurrentSkipListSet<>();

  /** When shutdown began, or when the leader last reported since then that this process is still needed. */
  private volatile long wantedNanos;

  private volatile boolean busy;

  /** Whether another closing process may need this one for a quorum. */
  private volatile boolean othersBusy = true;

  private volatile boolean closing;
  private volatile boolean stopped;

  /**
   * The newest grant in effect; {@link #coming} is the newest that had to wait for a table version. Both are written
   * under the lock and read without it.
   */
  private volatile @Nullable Granted granted;

  private volatile @Nullable Granted coming;

  /**
   * The newest response, whatever version it names. Its grace period counts at once, because the leader grants one only in slots that
   * this process still owns. So an apply backlog interrupts no long-running effect.
   */
  private volatile @Nullable Granted latest;

  /**
   * A lease granted by the leader.
   *
   * @param askedNanos when the request was sent
   * @param version the owner table version that this process must have applied
   * @param grace the slots with a grace period
   */
  private record Granted(long askedNanos, long askedMs, long version, BitSet grace) {}

  /**
   * Creates a lease that is not valid yet. {@link #look} starts the renewals.
   *
   * @param needed whether this process may need a lease
   * @param disconnectedPeers see {@link PeerConnections#disconnectedPeers}
   */
  public Permit(
      EngineRuntime runtime,
      PermitTimes times,
      LongSupplier appliedVersion,
      Leader leader,
      Giver giver,
      BooleanSupplier needed,
      IntSupplier disconnectedPeers) {
    this.runtime = runtime;
    this.times = times;
    this.appliedVersion = appliedVersion;
    this.leader = leader;
    this.giver = giver;
    this.needed = needed;
    this.disconnectedPeers = disconnectedPeers;
  }

  /** Starts periodic renewal, if a lease is needed and renewal is not already running. */
  public void look() {
    if (!asking && !stopped && needed.getAsBoolean()) {
      asking = true;
      again();
    }
  }

  private void again() {
    if (stopped || !needed.getAsBoolean()) {
      asking = false;
      return;
    }
    ask(false, answered -> {});
    runtime.pulse(closing ? times.hurryMs() : times.askMs(), this::again);
  }

  /**
   * Renews immediately with a new leader, which soon treats owners that have not contacted it as dead. Retries,
   * because the leader may not be ready yet.
   */
  void meet() {
    meet(times.meetMs() / times.hurryMs());
  }

  private void meet(long tries) {
    if (asking && !stopped && tries > 0) {
      ask(
          true,
          answered -> {
            if (!answered) {
              runtime.schedule(times.hurryMs(), () -> meet(tries - 1));
            }
          });
    }
  }

  /** Renews immediately. {@code told} is called on any thread with whether a lease was granted and is in effect. */
  public void askNow(Consumer<Boolean> told) {
    ask(true, told);
  }

  private void ask(boolean urgent, Consumer<Boolean> told) {
    long askedMs = runtime.nowMs();
    long askedNanos = runtime.nanoTime();
    boolean closes = closing;
    Futures.whenDone(
        leader.ask(closes || !reasonsToLeave.isEmpty(), closes, busy, urgent || closes),
        answer -> {
          boolean counts = answer instanceof Answer.Permit permit && granted(new Granted(askedNanos, askedMs, permit.version(), permit.grace()));
          told.accept(counts);
          if (closes && answer instanceof Answer.Permit permit) {
            othersBusy = permit.othersBusy();
            if (permit.give() > 0 || permit.othersBusy()) {
              wantedNanos = runtime.nanoTime();
            }
          }
          if (answer instanceof Answer.Permit permit && permit.to() != null && permit.give() > 0) {
            giver.give(permit.to(), permit.give(), permit.of());
          }
        },
        failure -> told.accept(false));
  }

  /** Records a grant, and returns whether it is already in effect. */
  private synchronized boolean granted(Granted now) {
    latest = newer(latest, now);
    boolean counts = now.version <= appliedVersion.getAsLong();
    // Promote the pending grant if it has taken effect; otherwise the next pending one would overwrite it.
    granted = newestThatCounts();
    if (counts) {
      granted = newer(granted, now);
    } else {
      coming = newer(coming, now);
    }
    return counts;
  }

  /** Returns the grant that was requested later. Responses may arrive out of order. */
  private static Granted newer(@Nullable Granted one, Granted other) {
    return one == null || other.askedNanos - one.askedNanos > 0 ? other : one;
  }

  private @Nullable Granted newestThatCounts() {
    Granted next = coming;
    return next != null && next.version <= appliedVersion.getAsLong() ? newer(granted, next) : granted;
  }

  /**
   * Returns when the lease expires, on the monotonic clock; {@link #NONE} if none is in effect or it has expired on
   * the wall clock.
   */
  public long untilNanos() {
    Granted now = newestThatCounts();
    return now == null || runtime.nowMs() >= now.askedMs + times.permitMs()
        ? NONE
        : now.askedNanos + times.permitMs() * NANOS_PER_MS;
  }

  /** Returns the current grace period, which may have expired. While effects run, call this often enough to notice isolation. */
  public Grace grace() {
    Granted now = latest;
    if (isIsolated()) {
      isolatedNanos = runtime.nanoTime();
    }
    Long isolated = isolatedNanos;
    if (now == null || isolated != null && isolated - now.askedNanos >= 0) {
      return Grace.EMPTY;
    }
    return new Grace(now.grace, runtime.nowMs() >= now.askedMs + times.graceMs() ? NONE : now.askedNanos + times.graceMs() * NANOS_PER_MS);
  }

  private boolean isIsolated() {
    return disconnectedPeers.getAsInt() >= Grants.WITNESSES;
  }

  /**
   * Tells the leader that this process is shutting down, so that it assigns recipients for the slots. May be called
   * repeatedly.
   *
   * @param waits whether the shutdown is currently waiting for effects
   */
  public void close(boolean waits) {
    busy = waits;
    if (!closing) {
      wantedNanos = runtime.nanoTime();
      closing = true;
      again();
    }
  }

  /**
   * Whether this closing process can exit: it has no slots or no process is taking them, and no other process needs it
   * for a quorum.
   *
   * @param acts whether it still owns slots
   */
  public boolean isUnwanted(boolean acts) {
    return !acts && !othersBusy || runtime.nanoTime() - wantedNanos > times.presentMs() * NANOS_PER_MS;
  }

  /**
   * Sets or clears a reason to hand off all slots. While any reason is set, the slots move to other processes that can
   * take them.
   *
   * @param why identifies the reason
   */
  public void leave(String why, boolean holds) {
    if (holds) {
      reasonsToLeave.add(why);
    } else {
      reasonsToLeave.remove(why);
    }
  }

  /** Stops renewing the lease. */
  public void stop() {
    stopped = true;
  }
}
