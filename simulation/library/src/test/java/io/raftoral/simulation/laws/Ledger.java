package io.raftoral.simulation.laws;

import io.raftoral.simulation.workflow.SimRuntime;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.Retry;
import io.raftoral.workflow.annotation.SideEffect;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.LongSupplier;

/** The external system that generated programs call. It records every execution of a call. */
public final class Ledger {
  public static final TaskType<String, String> TASK =
      TaskType.of("task", String.class, String.class)
          .withTimeout(Duration.ofDays(1))
          .withRetry(RetryPolicy.exponential(5, Duration.ofSeconds(1)));

  /** Long enough for several requests to commit while a call is in flight. */
  static final long CALL_MS = 10;

  /**
   * One execution. Its run is 0 if it happened outside a side effect.
   *
   * @param key the operation key
   */
  record Call(
      long run,
      String tag,
      String argument,
      String key,
      String idempotencyKey,
      int attempt,
      long startMs) {}

  /** A mutable argument. */
  public static final class Order {
    public String paymentId = "";
  }

  /** A service that all runs share. */
  public static final class Service {
    private final Ledger ledger;

    Service(Ledger ledger) {
      this.ledger = ledger;
    }

    @SideEffect(timeout = "1m", retry = @Retry(attempts = 1))
    public String serve(String tag, String argument) {
      return ledger.call(tag, argument, 0);
    }
  }

  private List<Call> calls = new ArrayList<>();
  private LongSupplier clockMs = () -> 0;
  private boolean failsNext;
  private boolean repaired;

  /** Starts a new recording, and returns the list that receives it. */
  List<Call> startRecording(LongSupplier newClockMs) {
    calls = Collections.synchronizedList(new ArrayList<>());
    clockMs = newClockMs;
    failsNext = false;
    repaired = false;
    return calls;
  }

  void stopFailing() {
    repaired = true;
  }

  void failNextCall() {
    failsNext = true;
  }

  /** Returns the tag, or throws it in the first {@code failures} attempts. */
  public String call(String tag, String argument, int failures) {
    if (!Workflow.isEffect()) {
      calls.add(new Call(0, tag, argument, "", "", 1, clockMs.getAsLong()));
      return tag;
    }
    return call(Workflow.effect(), tag, argument, failures);
  }

  String call(EffectContext effect, String tag, String argument, int failures) {
    String key = effect.operationKey();
    String[] parts = key.split("/", -1);
    long run = Long.parseLong(parts[parts.length - 2]);
    calls.add(
        new Call(
            run,
            tag,
            argument,
            key,
            effect.idempotencyKey(),
            effect.attempt(),
            clockMs.getAsLong()));
    SimRuntime runtime = SimRuntime.ofEffect();
    try {
      if (runtime != null) {
        runtime.sleep(CALL_MS * 1_000_000);
      }
    } catch (InterruptedException interrupted) {
      throw new IllegalStateException("interrupted " + tag, interrupted);
    }
    if (!repaired && (effect.attempt() <= failures || failsNext)) {
      failsNext = false;
      throw new Failures.Declined(tag);
    }
    return tag;
  }
}
