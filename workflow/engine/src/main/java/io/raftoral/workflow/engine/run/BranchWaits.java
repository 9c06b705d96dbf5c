package io.raftoral.workflow.engine.run;

import io.raftoral.workflow.engine.state.Outcome;
import io.raftoral.workflow.engine.state.Outcome.InboxEntry;
import io.raftoral.workflow.engine.state.RunHead;
import java.lang.reflect.Type;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * How workflow code waits: for a time, a condition, a signal, a child, other branches, or the next attempt of an effect. Whatever
 * it is, signals and updates that have a handler are handled meanwhile, in the order in which they come.
 */
final class BranchWaits {
  /** Stands for "no timer was set". */
  static final long NO_TIMER = RunHead.NEVER;

  /** Stands for a wait that has not begun. */
  private static final long NOT_YET = -1;

  private final RunContext context;
  private final SignalReception reception;

  BranchWaits(RunContext context, SignalReception reception) {
    this.context = context;
    this.reception = reception;
  }

  /** Makes the operation that waits, given the names of the signals that may come before, and since when it does. */
  @FunctionalInterface
  interface Asking {
    Operation operation(Set<String> signals, long sinceMs);
  }

  /** Handles what comes until {@code condition} holds or the timer is over; returns whether it holds. */
  boolean await(Operation.Purpose purpose, BooleanSupplier condition, long deadlineMs) {
    Outcome over = await(timed(purpose, "", deadlineMs, null), "", Void.class, new Timer(deadlineMs), condition);
    return over == null || condition.getAsBoolean();
  }

  /** Waits for a signal until a time, {@link #NO_TIMER} for ever, and handles the others that come meanwhile. */
  @Nullable Outcome awaitSignal(String signal, Type type, long deadlineMs) {
    return await(
        timed(Operation.Purpose.SIGNAL, signal, deadlineMs, null), signal, type, new Timer(deadlineMs), () -> false);
  }

  /** Handles what comes until a failed effect is to be tried again. */
  void awaitRetry(String effect, Operation.Failing failing, long deadlineMs) {
    var _ =
        await(
            timed(Operation.Purpose.RETRY, effect, deadlineMs, failing),
            "",
            Void.class,
            new Timer(deadlineMs),
            () -> false);
  }

  private static Asking timed(
      Operation.Purpose purpose, String name, long deadlineMs, Operation.@Nullable Failing failing) {
    return (signals, sinceMs) ->
        new Operation.Wait(purpose, name, signals, new Operation.Span(sinceMs, deadlineMs), failing);
  }

  /** Until a time on the group's clock, or for ever. */
  private final class Timer implements Branch.Waiting {
    private final long deadlineMs;

    Timer(long deadlineMs) {
      this.deadlineMs = deadlineMs;
    }

    @Override
    public @Nullable Outcome poll() {
      long nowMs = context.services().clock().nowMs();
      return nowMs >= deadlineMs ? new Outcome.TimerFired(nowMs) : null;
    }

    @Override
    public long untilMs() {
      return deadlineMs;
    }
  }

  /** Waits for whatever it is, and handles what comes meanwhile. */
  Outcome await(Asking asking, Branch.Waiting waiting) {
    return Objects.requireNonNull(await(asking, "", Void.class, waiting, () -> false));
  }

  /**
   * Waits for one of several things, and handles what comes meanwhile, in the order in which it came.
   *
   * @param asking makes what the code asks for
   * @param signal is waited for as well; none if empty
   * @param type as which that signal will be read
   * @param enough is looked at before every wait
   * @return what came that is not handled here; null if there was enough before
   */
  private @Nullable Outcome await(
      Asking asking, String signal, Type type, Branch.Waiting waiting, BooleanSupplier enough) {
    long sinceMs = NOT_YET;
    while (!enough.getAsBoolean()) {
      sinceMs = sinceMs == NOT_YET ? context.branch().journal().sinceMs() : sinceMs;
      Set<String> signals = context.branch().scope().handled();
      if (!signal.isEmpty()) {
        signals = new TreeSet<>(signals);
        signals.add(signal);
      }
      Outcome outcome =
          context.branch().await(asking.operation(signals, sinceMs), new Either(signals, signal, type, waiting));
      if (!(outcome instanceof Outcome.Received received) || received.entry().name().equals(signal)) {
        return outcome;
      }
      reception.handle(received);
    }
    return null;
  }

  /** A signal, or what is waited for besides. */
  private final class Either implements Branch.Waiting {
    private final Set<String> signals;
    private final String signal;
    private final Type type;
    private final Branch.Waiting other;

    Either(Set<String> signals, String signal, Type type, Branch.Waiting other) {
      this.signals = signals;
      this.signal = signal;
      this.type = type;
      this.other = other;
    }

    @Override
    public @Nullable Outcome poll() {
      InboxEntry entry = next();
      Outcome came = entry == null ? other.poll() : null;
      entry = came == null ? entry : before(came);
      return entry == null
          ? came
          : reception.taken(entry, entry.name().equals(signal) ? type : reception.handledAs(entry));
    }

    @Override
    public @Nullable Outcome pollBeforeCommit() {
      Outcome ahead = other.pollBeforeCommit();
      return ahead == null || next() != null || before(ahead) != null ? null : ahead;
    }

    private @Nullable InboxEntry next() {
      return signals.isEmpty() ? null : reception.first(this::takes);
    }

    /** A child's end is read from the store, which has signals of the same batch before the run is told of them. */
    private @Nullable InboxEntry before(Outcome came) {
      return came instanceof Outcome.ChildEnded && !signals.isEmpty() ? reception.firstStored(this::takes) : null;
    }

    private boolean takes(InboxEntry entry) {
      return signals.contains(entry.name()) && !(entry.update() && entry.name().equals(signal));
    }

    @Override
    public long untilMs() {
      return other.untilMs();
    }

    @Override
    public String child() {
      return other.child();
    }

    @Override
    public @Nullable Type signalType(String name) {
      return name.equals(signal) ? type : null;
    }
  }
}
