package io.raftoral.simulation.junit;

import io.raftoral.simulation.workflow.ExternalCalls;
import io.raftoral.simulation.workflow.SimRuntime;
import io.raftoral.workflow.internal.client.SimulationHost;
import io.raftoral.workflow.internal.spi.Current;
import java.io.InterruptedIOException;
import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.net.SocketException;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Makes a fake service behave like a remote one, whose calls take virtual time and can lose their
 * reply. Wrap the work that the real service would do:
 *
 * <pre>{@code
 * public void charge(int cents, String key) {
 *   SimulatedCall.taking(Duration.ofSeconds(2)).run(() -> charges.putIfAbsent(key, cents));
 * }
 * }</pre>
 *
 * <p>The service processes the request at the <i>end</i> of the latency, even if the side effect or
 * task that sent it has been cancelled, has timed out or has lost its process by then. A slow
 * charge can therefore take effect after a faster refund. Waiting for a run's result also waits for
 * the requests of interrupted callers, and {@link EveryStep} waits for all requests before its
 * check. An {@link AssertionError} that no caller receives fails the test when the cluster closes.
 *
 * <p>A {@link FaultPlan} may delay a call, lose its reply, or fail it with a {@link
 * ConnectException} before the request is sent. Under a plan, waiting for a result also waits for
 * the requests of crashed callers.
 *
 * <p>Outside the side effects and tasks of a simulated cluster, for example in a {@link
 * TestEffect}, a call takes no time. Instances are immutable.
 */
public final class SimulatedCall {
  private static final Duration MAX_LATENCY = Duration.ofDays(365);

  private final long latencyMs;
  private final boolean losesReply;

  private SimulatedCall(long latencyMs, boolean losesReply) {
    this.latencyMs = latencyMs;
    this.losesReply = losesReply;
  }

  /**
   * Returns a call that takes the given virtual time, in whole milliseconds.
   *
   * @throws IllegalArgumentException if the latency is negative or longer than 365 days
   */
  public static SimulatedCall taking(Duration latency) {
    if (latency.isNegative() || latency.compareTo(MAX_LATENCY) > 0) {
      throw new IllegalArgumentException(
          "the latency of a simulated call must be from 0 to 365 days, not " + latency);
    }
    return new SimulatedCall(latency.toMillis(), false);
  }

  /**
   * Returns a copy whose request is processed, but whose caller gets a connection reset instead of
   * the service's result or exception.
   */
  public SimulatedCall withLostReply() {
    return new SimulatedCall(latencyMs, true);
  }

  /** Sends a request that has no result; see {@link #call}. */
  public void run(Runnable request) {
    call(() -> {
      request.run();
      return true;
    });
  }

  /**
   * Sends a request, waits for the reply, and returns the request's result or throws its exception.
   *
   * @param request the service's work, which runs on the test's thread
   * @throws UncheckedIOException caused by a {@link SocketException} if the reply is lost, or by an
   *     {@link InterruptedIOException} as soon as the caller is interrupted
   */
  public <T extends @Nullable Object> T call(Supplier<T> request) {
    FutureTask<T> reply = new FutureTask<>(inCurrentEffect(request));
    SimRuntime runtime = SimRuntime.ofEffect();
    ExternalCalls calls = runtime == null ? null : runtime.externalCalls();
    ExternalCalls.Disturbance fault = ExternalCalls.Disturbance.NONE;
    try {
      if (runtime == null || calls == null) {
        reply.run();
      } else {
        fault = calls.call(runtime, latencyMs, reply);
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new UncheckedIOException(
          new InterruptedIOException("the simulated call was interrupted"));
    }
    if (fault.cannotConnect()) {
      throw new UncheckedIOException(
          new ConnectException("Connection refused: the fault plan has failed the simulated call"));
    }
    Throwable failure = reply.state() == Future.State.FAILED ? reply.exceptionNow() : null;
    if (failure instanceof Error error) {
      throw error;
    }
    if (losesReply || fault.losesReply()) {
      throw new UncheckedIOException(
          new SocketException("Connection reset: the simulated call lost its reply"));
    }
    if (failure != null) {
      // A Kotlin lambda may throw a checked exception.
      throw VirtualCluster.<RuntimeException>rethrow(failure);
    }
    return reply.resultNow();
  }

  /** Lets the request use {@code Workflow.operationKey()}, although another thread runs it. */
  private static <T extends @Nullable Object> Callable<T> inCurrentEffect(Supplier<T> request) {
    if (!Current.EFFECT.isBound()) {
      return request::get;
    }
    ScopedValue.Carrier effect = ScopedValue.where(Current.EFFECT, Current.EFFECT.get());
    ScopedValue.Carrier bindings =
        SimulationHost.CURRENT.isBound()
            ? effect.where(SimulationHost.CURRENT, SimulationHost.CURRENT.get())
            : effect;
    return () -> bindings.call(request::get);
  }
}
