package io.raftoral.workflow.internal.engine.operation;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.storage.StorageException;
import io.raftoral.workflow.EffectProgress;
import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.TypeRef;
import io.raftoral.workflow.ValueCodec;
import io.raftoral.workflow.internal.base.AttemptKeySource;
import io.raftoral.workflow.internal.engine.replica.Branch;
import io.raftoral.workflow.internal.engine.replica.BranchEffects.RunningEffect;
import io.raftoral.workflow.internal.engine.runtime.EngineRuntime;
import io.raftoral.workflow.internal.engine.runtime.ShortLock;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.engine.state.model.Epoch;
import io.raftoral.workflow.internal.engine.state.model.Outcome.FailureHandling;
import io.raftoral.workflow.internal.support.CommitGuard;
import io.raftoral.workflow.internal.wire.Result;
import java.lang.reflect.Type;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Replicates the progress reports of a running side effect and enforces its heartbeat timeout.
 * Reports are stored outside the journal: workflow code never sees them, only later attempts of the
 * same effect do.
 */
public final class ProgressReporter implements EffectProgress, CommitGuard, AttemptKeySource {
  /** How long reports are coalesced before the latest one is sent. */
  static final long COALESCE_MS = 100;

  private static final long NANOS_PER_MS = 1_000_000;

  private static final Logger LOG = QueuedLog.of(ProgressReporter.class);

  private final ShortLock lock = ShortLock.outer();
  private final RunEnvironment context;
  private final Branch branch;
  private final RunningEffect running;
  private final Epoch epoch;
  private final String attemptKey;
  private final long firstAttemptPosition;
  private final @Nullable String inheritedKey;
  private final boolean readOnly;

  // Guarded by the lock.
  private byte @Nullable [] latestReport;
  private boolean finished;
  private long reportedNanos;
  private boolean heartbeatPaused;
  private EngineRuntime.@Nullable Cancellable heartbeatTimer;

  /** Whether a report could not be encoded. The warning is logged only once. */
  private boolean dropLogged;

  /** Whether a report has yet to be proposed. Written under the lock. */
  private volatile boolean sendPending;

  /**
   * Whether the heartbeat timeout has expired. Read without the lock, because readers hold the
   * run's lock, for which the holder of this lock may be waiting.
   */
  private volatile boolean heartbeatTimedOut;

  private volatile @Nullable String unreadableResult;
  private volatile boolean bodyMayRecover;
  private volatile boolean isPeeking;
  volatile boolean hasReadIdempotencyKey;
  volatile boolean hasReadKey;
  volatile boolean hasStoredKey;

  /** Whether reading a key ends the attempt before it can send a request with that key. */
  volatile boolean isKeyExpired;

  volatile boolean hasRefusedKey;

  /**
   * Creates the progress of an attempt that has not reported yet.
   *
   * @param epoch the term or epoch in which the attempt runs
   * @param firstAttemptPosition the position of the effect's first attempt, which identifies the
   *     effect
   * @param inheritedKey the operation key, if the step retries that of an earlier run
   */
  ProgressReporter(
      RunEnvironment context,
      Branch branch,
      RunningEffect running,
      Epoch epoch,
      String attemptKey,
      long firstAttemptPosition,
      @Nullable String inheritedKey,
      boolean readOnly) {
    this.context = context;
    this.branch = branch;
    this.running = running;
    this.epoch = epoch;
    this.attemptKey = attemptKey;
    this.firstAttemptPosition = firstAttemptPosition;
    this.inheritedKey = inheritedKey;
    this.readOnly = readOnly;
  }

  @Override
  public String attemptKey() {
    return attemptKey;
  }

  @Override
  public void onKeyRead(boolean isIdempotencyKey) {
    if (isPeeking) {
      return;
    }
    if (isKeyExpired && !hasStoredKey) {
      hasRefusedKey = true;
      throw new IllegalStateException("the called service may have forgotten this step's key");
    }
    hasReadKey = true;
    if (isIdempotencyKey) {
      hasReadIdempotencyKey = true;
    }
  }

  @Override
  public void onKeyStored() {
    hasStoredKey = true;
  }

  @Override
  public String peek(Supplier<String> key) {
    isPeeking = true;
    String read = key.get();
    isPeeking = false;
    return read;
  }

  private EngineRuntime runtime() {
    return context.services().runtime();
  }

  @Override
  public void report(Object progress) {
    Type type = progress == null ? Void.class : progress.getClass();
    store(encrypt(context.encodeResult("the progress of an effect", type, progress)));
  }

  /**
   * Reports the progress that a worker has sent. Progress that is empty or invalid counts only as a
   * heartbeat.
   */
  void reportSealed(byte[] sealed) {
    String what = "the progress of a task";
    Result checked;
    try {
      byte[] json = context.services().config().envelopes().open(what, sealed);
      checked = context.checkPayloadSize(what, json);
      if (checked instanceof Result.Value) {
        var _ = context.payloads().decode(what, Object.class, json);
      }
    } catch (PayloadException invalid) {
      checked = Result.Failure.of(invalid);
    }
    store(encrypt(checked));
  }

  private void store(Result encoded) {
    try (ShortLock _ = lock.hold()) {
      reportedNanos = runtime().nanoTime();
      if (!(encoded instanceof Result.Value value)) {
        // Throwing would abort the effect in the middle of its work, and a retry would repeat that
        // work.
        if (!dropLogged) {
          dropLogged = true;
          LOG.warn(
              "{}; the report is dropped, and a retry will see the previous one",
              context.services().redact((Result.Failure) encoded).message());
        }
        return;
      }
      latestReport = value.json();
      if (!sendPending && !finished) {
        sendPending = true;
        var _ = runtime().schedule(COALESCE_MS, this::send);
      }
    }
  }

  private Result encrypt(Result reported) {
    // Progress never goes to the payload store.
    Result encoded =
        reported instanceof Result.Value value
            ? context.checkPayloadSize(
                "the progress of an effect",
                value.json(),
                context.services().config().limits().maxPayloadBytes())
            : reported;
    try {
      return encoded instanceof Result.Value value
          ? new Result.Value(context.services().seal(value.json()))
          : encoded;
    } catch (PayloadException withoutKey) {
      return Result.Failure.of(withoutKey);
    }
  }

  private void send() {
    if (!sendPending) {
      return;
    }
    // Read the position before checking for abandonment, because afterwards it may belong to
    // another attempt. Also read it before taking the lock: this call may wait for the run's lock,
    // and timers that need the reporter's lock would have to wait too.
    long position = branch.journal().nextPosition();
    try (ShortLock _ = lock.hold()) {
      byte[] json = latestReport;
      if (sendPending && json != null && !running.isAbandoned()) {
        // If the command is lost, a retry resumes from an earlier report.
        context
            .services()
            .propose(
                new Command.Progress(
                    context.services().clock().nowMs(),
                    context.info().run(),
                    context.info().slot(),
                    branch.path(),
                    epoch,
                    position,
                    firstAttemptPosition,
                    json));
        sendPending = false;
      }
    }
  }

  @Override
  public <P> Optional<P> last(Class<P> type) {
    return read(type);
  }

  @Override
  public <P> Optional<P> last(TypeRef<P> type) {
    return read(type.type());
  }

  @SuppressWarnings("unchecked") // the value was read as this type
  private <P> Optional<P> read(Type type) {
    byte[] json = lastJson();
    try {
      return json == null
          ? Optional.empty()
          : Optional.ofNullable(
              (P) context.payloads().decode("the progress of an effect", type, json));
    } catch (PayloadException otherBuild) {
      // Throwing would fail the effect, and with it the run, because of a deployment.
      LOG.warn(
          "{}; the effect restarts without its saved progress",
          context.services().redact(otherBuild).getMessage());
      return Optional.empty();
    }
  }

  /** Returns the latest progress as plain JSON, or null if there is none. */
  byte @Nullable [] lastJson() {
    byte @Nullable [] json;
    try (ShortLock _ = lock.hold()) {
      json = latestReport;
    }
    // Avoid reading the store if possible: a read forces the applier to write its open batch.
    if (json == null
        && (branch.incarnation().host().mayHaveStoredProgress() || inheritedKey != null)) {
      try {
        json =
            context
                .services()
                .reader()
                .progress(context.info(), branch.path(), firstAttemptPosition);
        if (json == null && inheritedKey != null) {
          json = InheritedProgress.find(context.services().reader(), context.info(), inheritedKey);
        }
      } catch (StorageException failed) {
        // A thread started by the body is not recognized as the branch's, so the failure is
        // reported explicitly.
        throw branch.abortOnReadFailure(failed);
      }
    }
    if (json == null) {
      return null;
    }
    try {
      return context.services().config().envelopes().open("the progress of an effect", json);
    } catch (PayloadException withoutKey) {
      // Continue as if the report had been lost.
      LOG.warn("{}; the effect restarts without its saved progress", withoutKey.getMessage());
      return null;
    }
  }

  @Override
  public boolean isReadOnly() {
    return readOnly;
  }

  @Override
  public @Nullable ValueCodec valueCodec() {
    return context.services().config().envelopes().codec();
  }

  @Override
  public int format() {
    return context.services().capabilities().format();
  }

  @Override
  public String lastRequestId() {
    return branch.scope().lastRequestId;
  }

  @Override
  public boolean beginCommit(Duration grace) {
    return branch.effects().beginCommit(running, RunEnvironment.saturatedMs(grace));
  }

  @Override
  public void endCommit(boolean committed) {
    branch.effects().endCommit(running, committed);
  }

  @Override
  public void reportUnreadableResult(String reason, boolean mayRecover) {
    bodyMayRecover = mayRecover;
    unreadableResult = reason;
  }

  /** Why this build cannot read the result that an earlier attempt has committed, or null. */
  @Nullable String unreadableResult(boolean bodyHasThrown) {
    return bodyHasThrown || !bodyMayRecover ? unreadableResult : null;
  }

  /** Calls {@code onTimeout} if no progress is reported for {@code timeoutMs}, counted from now. */
  void watchHeartbeat(long timeoutMs, Runnable onTimeout) {
    if (timeoutMs != FailureHandling.NO_DEADLINE) {
      setHeartbeatPaused(false);
      checkHeartbeat(timeoutMs, onTimeout);
    }
  }

  private void checkHeartbeat(long timeoutMs, Runnable onTimeout) {
    try (ShortLock _ = lock.hold()) {
      if (finished) {
        return;
      }
      long elapsedMs = heartbeatPaused ? 0 : (runtime().nanoTime() - reportedNanos) / NANOS_PER_MS;
      if (elapsedMs >= timeoutMs) {
        heartbeatTimedOut = true;
        onTimeout.run();
      } else {
        heartbeatTimer =
            runtime().schedule(timeoutMs - elapsedMs, () -> checkHeartbeat(timeoutMs, onTimeout));
      }
    }
  }

  /** Pauses or restarts the heartbeat timeout. */
  void setHeartbeatPaused(boolean paused) {
    try (ShortLock _ = lock.hold()) {
      heartbeatPaused = paused;
      reportedNanos = runtime().nanoTime();
    }
  }

  /** Returns whether the effect was interrupted because its heartbeat timeout expired. */
  boolean heartbeatTimedOut() {
    return heartbeatTimedOut;
  }

  RunningEffect running() {
    return running;
  }

  /** Sends the pending report of a finished effect, so that it precedes the outcome. */
  void end() {
    try (ShortLock _ = lock.hold()) {
      finished = true;
      if (heartbeatTimer != null) {
        // The timer would keep the whole run in memory.
        heartbeatTimer.cancel();
      }
    }
    send();
  }
}
