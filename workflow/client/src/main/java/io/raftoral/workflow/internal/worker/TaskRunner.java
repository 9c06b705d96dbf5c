package io.raftoral.workflow.internal.worker;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.EffectCounts;
import io.raftoral.workflow.EffectProgress;
import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.TaskBody;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.TypeRef;
import io.raftoral.workflow.internal.base.AttemptKeySource;
import io.raftoral.workflow.internal.payload.Envelopes;
import io.raftoral.workflow.internal.payload.Payloads;
import io.raftoral.workflow.internal.payload.ValueRelay;
import io.raftoral.workflow.internal.wire.Result;
import io.raftoral.workflow.internal.wire.SealedResults;
import io.raftoral.workflow.internal.wire.TaskExecution;
import io.raftoral.workflow.internal.wire.TaskProtocol;
import java.lang.reflect.Type;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.MDC;

/**
 * Runs one attempt of a task on the calling thread: decodes its input, calls the handler, and
 * encodes the result.
 */
final class TaskRunner implements EffectProgress, EffectCounts, AttemptKeySource {
  private static final Logger LOG = QueuedLog.of(TaskRunner.class);
  private static final Payloads PAYLOADS = Payloads.ofRequests();
  private static final long CODEC_RETRY_MS = 250;
  private static final int MAX_COUNTER_NAME = 128;

  /** A task type with its code. */
  record Handler<I extends @Nullable Object, O extends @Nullable Object>(
      TaskType<I, O> type, TaskBody<I, O> body) {
    @SuppressWarnings({"unchecked", "NullAway"}) // The input was decoded as the type's input type.
    @Nullable Object call(@Nullable Object input, EffectContext effect) throws Exception {
      return body.run((I) input, effect);
    }
  }

  private final WorkerRuntime runtime;
  private final Envelopes envelopes;
  private final Handler<?, ?> handler;
  private final TaskExecution execution;
  private final Consumer<byte[]> onProgress;

  /** The latest progress as plain JSON; empty if there is none. */
  private volatile byte[] progress = new byte[0];

  private volatile boolean dropLogged;
  private boolean declined;
  private volatile Map<String, Long> counterIncrements = Map.of();

  /**
   * Creates a runner that passes progress to {@code onProgress}, in the form that a report carries.
   */
  TaskRunner(
      WorkerRuntime runtime,
      Envelopes envelopes,
      Handler<?, ?> handler,
      TaskExecution execution,
      Consumer<byte[]> onProgress) {
    this.runtime = runtime;
    this.envelopes = envelopes;
    this.handler = handler;
    this.execution = execution;
    this.onProgress = onProgress;
  }

  /**
   * Runs the task.
   *
   * @param mayStart is checked immediately before the handler is called
   * @param stopped whether the worker has interrupted the task
   * @return the sealed result, or null if the handler was never called and the task should be
   *     released
   */
  @Nullable Result run(BooleanSupplier mayStart, BooleanSupplier stopped) {
    Result result = null;
    try {
      result = call(mayStart, stopped);
      // A handler may leave its thread's interrupt status set.
      boolean ignored = Thread.interrupted();
      Result plain = result instanceof Result.Value value ? offload(value, stopped) : result;
      return plain == null
          ? null
          : retryDuringCodecOutage(() -> SealedResults.seal(envelopes, plain), stopped);
    } catch (InterruptedException | PayloadException unsealed) {
      if (declined && result != null) {
        // A worker without the key cannot seal its reason, which may quote the input.
        return new Result.Failure(
            PayloadException.class.getName(),
            "the worker cannot read the input of " + handler.type() + ": see its log",
            List.of());
      }
      return result == null ? null : Result.UNKNOWN;
    }
  }

  private Result offload(Result.Value value, BooleanSupplier stopped) throws InterruptedException {
    int bytes = value.json().length;
    int max = envelopes.maxValueBytes(execution.maxPayloadBytes());
    if (bytes > max) {
      // The cluster may have a payload store that this worker lacks.
      max = Math.max(max, retryDuringCodecOutage(this::uploadPolicy, stopped).maxValueBytes());
    }
    if (bytes > max) {
      return logFailure(TaskProtocol.oversized(handler.type().toString(), bytes, max));
    }
    if (envelopes.offloads()
        ? !envelopes.isLarge(value.json())
        : bytes <= execution.maxPayloadBytes()) {
      return value;
    }
    onProgress.accept(TaskProtocol.uploadingResult());
    return new Result.Value(
        retryDuringCodecOutage(() -> envelopes.upload(uploadPolicy(), value.json()), stopped));
  }

  private ValueRelay.UploadPolicy uploadPolicy() {
    return envelopes.uploadPolicy(execution.effect().workflowId());
  }

  private @Nullable Result call(BooleanSupplier mayStart, BooleanSupplier stopped)
      throws InterruptedException {
    TaskType<?, ?> type = handler.type();
    Object input;
    try {
      String what = "the input of " + type;
      input =
          PAYLOADS
              .trusted()
              .decode(
                  what,
                  type.inputType(),
                  retryDuringCodecOutage(() -> envelopes.open(what, execution.input()), stopped));
      progress =
          retryDuringCodecOutage(
              () -> envelopes.open("the progress of " + type, execution.progress()), stopped);
    } catch (RuntimeException | Error unreadable) {
      declined = true;
      return stopped.getAsBoolean()
          ? null
          : logFailure("is declined", Result.Failure.of(unreadable));
    }
    if (!mayStart.getAsBoolean()) {
      return null;
    }
    Object value;
    EffectContext effect = execution.effect(this, this);
    runtime.onTaskStarted(effect);
    try {
      MDC.put("workflowId", effect.workflowId());
      MDC.put("workflowType", effect.workflowType());
      MDC.put("effect", effect.effect());
      MDC.put("attempt", Integer.toString(effect.attempt()));
      value = handler.call(input, effect);
    } catch (Throwable thrown) {
      // After an interrupt the exception proves nothing: the remote service may still be processing
      // the call.
      return stopped.getAsBoolean() ? Result.UNKNOWN : logFailure(Result.Failure.of(thrown));
    } finally {
      MDC.clear();
    }
    try {
      byte[] json = PAYLOADS.encode("the result of " + type, type.resultType(), value);
      return new Result.Value(json);
    } catch (RuntimeException | Error unwritable) {
      return logFailure(TaskProtocol.unrecordable(Result.Failure.of(unwritable)));
    }
  }

  /**
   * Retries while the codec is failing, so that an outage of a key service neither counts against
   * the task's retry limit nor loses its result.
   */
  private <T> T retryDuringCodecOutage(Supplier<T> call, BooleanSupplier stopped)
      throws InterruptedException {
    for (boolean first = true; ; first = false) {
      try {
        return call.get();
      } catch (PayloadException failed) {
        if (!Envelopes.isCodecOutage(failed) || stopped.getAsBoolean()) {
          throw failed;
        }
        if (first) {
          LOG.warn(
              "{} of {} waits for the value codec or the payload store: {}",
              handler.type(),
              execution.effect().workflowId(),
              failed.getMessage());
        }
        runtime.sleep(CODEC_RETRY_MS);
      }
    }
  }

  /** Returns whether the result of {@link #run} is the failure to decode the input. */
  boolean hasDeclined() {
    return declined;
  }

  private Result.Failure logFailure(Result.Failure failure) {
    return logFailure("failed", failure);
  }

  private Result.Failure logFailure(String what, Result.Failure failure) {
    LOG.warn(
        "attempt {} of {} of {} {}: {}",
        execution.effect().attempt(),
        handler.type(),
        execution.effect().workflowId(),
        what,
        (envelopes.areSecret() ? SealedResults.redacted(failure) : failure).causes());
    return failure;
  }

  @Override
  public String attemptKey() {
    return execution.attemptKey();
  }

  @Override
  public void report(Object value) {
    byte[] sealed = new byte[0];
    try {
      byte[] json =
          PAYLOADS.encode(
              "the progress of " + handler.type(),
              value == null ? Void.class : value.getClass(),
              value);
      if (json.length > execution.maxPayloadBytes()) {
        throw new PayloadException(
            "it has " + json.length + " bytes, and the limit is " + execution.maxPayloadBytes());
      }
      sealed = envelopes.seal(json);
      progress = json;
    } catch (PayloadException dropped) {
      // Throwing would abort the task in the middle of its work, and a retry would repeat that
      // work.
      if (!dropLogged) {
        dropLogged = true;
        String why =
            envelopes.areSecret() ? "it cannot be encoded or is too large" : dropped.getMessage();
        LOG.warn(
            "a progress report of {} is dropped, and a retry will see the previous one: {}",
            handler.type(),
            why);
      }
    }
    onProgress.accept(sealed);
  }

  @Override
  public <P> Optional<P> last(Class<P> type) {
    return lastAs(type);
  }

  @Override
  public <P> Optional<P> last(TypeRef<P> type) {
    return lastAs(type.type());
  }

  @SuppressWarnings("unchecked") // The value was decoded as this type.
  private <P> Optional<P> lastAs(Type type) {
    byte[] json = progress;
    return json.length == 0
        ? Optional.empty()
        : Optional.ofNullable((P) PAYLOADS.decode("the progress of " + handler.type(), type, json));
  }

  @Override
  public synchronized void add(String name, long amount) {
    if (name.isEmpty() || name.length() > MAX_COUNTER_NAME) {
      throw new IllegalArgumentException(
          "a counter name must have 1 to " + MAX_COUNTER_NAME + " characters");
    }
    Map<String, Long> all = sums();
    if (!all.containsKey(name) && all.size() >= MAX_NAMES) {
      throw new IllegalStateException(
          "a run can have at most "
              + MAX_NAMES
              + " counters, so counter "
              + name
              + " cannot be added");
    }
    counterIncrements = sum(counterIncrements, Map.of(name, amount));
  }

  @Override
  public Map<String, Long> sums() {
    return sum(execution.counts(), counterIncrements);
  }

  /** Returns what this attempt has added to the run's counters. */
  Map<String, Long> counted() {
    return counterIncrements;
  }

  private static Map<String, Long> sum(Map<String, Long> one, Map<String, Long> other) {
    TreeMap<String, Long> sum = new TreeMap<>(one);
    other.forEach((name, amount) -> sum.merge(name, amount, Long::sum));
    return Collections.unmodifiableMap(sum);
  }
}
