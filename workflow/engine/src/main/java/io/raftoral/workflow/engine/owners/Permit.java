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
 * This process's right to run the side effects of its workflows, for which it asks the leader again and again.
 *
 * <p>Rule <b>Permit</b>: it counts from the moment before it was asked for, on both of the machine's clocks: the monotonic one stands
 * still while a machine is suspended, the other one may be set back. And it counts only once this process has applied the version of
 * the table of owners that the leader has named: it may say that others have got the workflows. See {@code docs/spec}.
 *
 * <p>The leader may add a {@linkplain GraceMarks grace period} for some slots, which also counts from the request. It lets running effects
 * continue, but lets none start. Rule <b>Isolated</b>: a process that has lost its connections to {@link Grants#WITNESSES} members gives
 * up its grace period, because they may take it for dead.
 *
 * <p>Any thread.
 */
public final class Permit {
  /** In place of a moment: there is no permit. */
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

  /** The way to the leader, whoever that is. */
  interface Leader {
    /**
     * Asks it.
     *
     * @param leaving whether others are to have this process's workflows
     * @param closing whether it is about to end
     * @param busy whether it waits for effects before that
     * @param urgent whether the answer cannot wait for those of others
     */
    CompletableFuture<Answer> ask(boolean leaving, boolean closing, boolean busy, boolean urgent);
  }

  /** Hands slots of this process to others. */
  public interface Giver {
    /**
     * Gives {@code most} slots in which nothing is under way, or as many as there are.
     *
     * @param of which ones; if that is empty, any of workflow ids
     */
    void give(Holder to, int most, BitSet of);
  }

  private volatile boolean asking;

  /** Why others are to have this process's workflows; empty if they are not. */
  private final Set<String> reasonsToLeave = new ConcurrentSkipListSet<>();

  /** When the leader has last had a use for this process, or that began to close. */
  private volatile long wantedNanos;

  private volatile boolean busy;

  /** Whether another process that closes may need this one for a quorum. */
  private volatile boolean othersBusy = true;

  private volatile boolean closing;
  private volatile boolean stopped;

  /** The newest that counts, and the newest that had to wait for a version of the table. Written under the lock, read anywhere. */
  private volatile @Nullable Granted granted;

  private volatile @Nullable Granted coming;

  /**
   * The newest response, whatever version it names. Its grace period counts at once, because the leader grants one only in slots that
   * this process still owns. So an apply backlog interrupts no long-running effect.
   */
  private volatile @Nullable Granted latest;

  /**
   * What the leader has answered.
   *
   * @param askedNanos when it was asked
   * @param version of the table that this process has to have applied
   * @param grace the slots with a grace period
   */
  private record Granted(long askedNanos, long askedMs, long version, BitSet grace) {}

  /**
   * No permit yet, and nobody is asked.
   *
   * @param needed whether this process may have use for one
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

  /** Begins to ask, if it is needed and does not already. */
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

  /** Somebody else leads, and soon counts whoever has not asked as dead. It may not be ready to answer yet. */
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

  /** Asks at once. {@code told} hears whether this process may go on, on any thread. */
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

  /** Returns whether it counts already. */
  private synchronized boolean granted(Granted now) {
    latest = newer(latest, now);
    boolean counts = now.version <= appliedVersion.getAsLong();
    // What waited may count by now, and would be lost with the next one that has to wait.
    granted = newestThatCounts();
    if (counts) {
      granted = newer(granted, now);
    } else {
      coming = newer(coming, now);
    }
    return counts;
  }

  /** Answers overtake one another. */
  private static Granted newer(@Nullable Granted one, Granted other) {
    return one == null || other.askedNanos - one.askedNanos > 0 ? other : one;
  }

  private @Nullable Granted newestThatCounts() {
    Granted next = coming;
    return next != null && next.version <= appliedVersion.getAsLong() ? newer(granted, next) : granted;
  }

  /** Until when this process may run side effects, on the monotonic clock; {@link #NONE} if it may not. */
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
   * This process is about to end: the leader is asked to whom its workflows go.
   *
   * @param waits whether it waits for effects at present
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
   * Whether this process, which closes, has nothing more to stay for: nobody takes its workflows, and no other one needs it for a quorum.
   *
   * @param acts whether it has any
   */
  public boolean isUnwanted(boolean acts) {
    return !acts && !othersBusy || runtime.nanoTime() - wantedNanos > times.presentMs() * NANOS_PER_MS;
  }

  /**
   * Others are to have this process's workflows, if there are any who can, as long as a reason for that holds.
   *
   * @param why the reason
   */
  public void leave(String why, boolean holds) {
    if (holds) {
      reasonsToLeave.add(why);
    } else {
      reasonsToLeave.remove(why);
    }
  }

  /** Nobody is asked any more. */
  public void stop() {
    stopped = true;
  }
}
