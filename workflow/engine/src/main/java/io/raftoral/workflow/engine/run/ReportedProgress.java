package io.raftoral.workflow.engine.run;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.storage.StorageException;
import io.raftoral.workflow.EffectProgress;
import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.TypeRef;
import io.raftoral.workflow.base.CommitGuard;
import io.raftoral.workflow.engine.runtime.EngineRuntime;
import io.raftoral.workflow.engine.runtime.ShortLock;
import io.raftoral.workflow.engine.state.Command;
import io.raftoral.workflow.wire.Result;
import java.lang.reflect.Type;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * What an effect in flight reports. It is replicated beside the journal, not in it: no workflow sees it, only a later
 * attempt of the same effect.
 */
final class ReportedProgress implements EffectProgress, CommitGuard {
  /** How long reports gather before the latest of them is sent, in milliseconds. */
  static final long GATHER_MS = 100;

  private static final long NANOS_PER_MS = 1_000_000;

  private static final Logger LOG = QueuedLog.of(ReportedProgress.class);

  private final ShortLock lock = ShortLock.first();
  private final RunContext context;
  private final Branch branch;
  private final long term;
  private final long first;

  // Guarded by the lock.
  private byte @Nullable [] latest;
  private boolean over;
  private long reportedNanos;

  /** Whether a report could not be kept, which is said once. */
  private boolean lost;

  /** Whether a report has yet to be proposed. Written under the lock. */
  private volatile boolean sending;

  /** Read without the lock, by those who hold the run's: whoever has this one may wait for that. */
  private volatile boolean silent;

  /**
   * Whether the workflow has stopped waiting for the effect. Not guarded: the caller holds locks that this one's holder may
   * want.
   */
  private volatile boolean left;

  /**
   * Of an effect that has reported nothing yet.
   *
   * @param term in which it runs
   * @param first position of the effect's first attempt: it names the effect
   */
  ReportedProgress(RunContext context, Branch branch, long term, long first) {
    this.context = context;
    this.branch = branch;
    this.term = term;
    this.first = first;
    reportedNanos = runtime().nanoTime();
  }

  private EngineRuntime runtime() {
    return context.services().runtime();
  }

  @Override
  public void report(Object progress) {
    Type type = progress == null ? Void.class : progress.getClass();
    Result encoded = sealed(context.payload("the progress of an effect", type, progress));
    try (ShortLock _ = lock.hold()) {
      reportedNanos = runtime().nanoTime();
      if (!(encoded instanceof Result.Value value)) {
        // An exception would end the effect in the middle of its work, and another attempt would do that work again.
        if (!lost) {
          lost = true;
          LOG.warn("{}; a later attempt finds the report before it", context.services().discreet((Result.Failure) encoded).message());
        }
        return;
      }
      latest = value.json();
      if (!sending && !over) {
        sending = true;
        var _ = runtime().schedule(GATHER_MS, this::send);
      }
    }
  }

  private Result sealed(Result encoded) {
    try {
      return encoded instanceof Result.Value value ? new Result.Value(context.services().sealed(value.json())) : encoded;
    } catch (PayloadException withoutKey) {
      return Result.Failure.of(withoutKey);
    }
  }

  private void send() {
    if (!sending) {
      return;
    }
    // Before it is asked whether the effect was left: after that it may be another attempt's. And before the lock is taken, for which
    // timers wait: this waits for the run's.
    long position = branch.journal().next();
    try (ShortLock _ = lock.hold()) {
      byte[] json = latest;
      if (sending && json != null && !left) {
        // If it is lost, another attempt begins where an earlier report was.
        context.services().propose(new Command.Progress(
                        context.services().clock().nowMs(),
                        context.info().run(),
                        context.info().slot(),
                        branch.path(),
                        term,
                        position,
                        first,
                        json));
        sending = false;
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
    byte @Nullable [] json;
    try (ShortLock _ = lock.hold()) {
      json = latest;
    }
    if (json == null) {
      try {
        json = context.services().reader().progress(context.info(), branch.path(), first);
      } catch (StorageException failed) {
        // A thread that the body has started is not known as the branch's.
        throw branch.cannotRead(failed);
      }
    }
    if (json == null) {
      return Optional.empty();
    }
    byte[] opened;
    try {
      opened = context.services().config().envelopes().open("the progress of an effect", json);
    } catch (PayloadException withoutKey) {
      // As if the report had been lost.
      LOG.warn("{}; the effect begins anew", withoutKey.getMessage());
      return Optional.empty();
    }
    return Optional.ofNullable((P) context.payloads().decode("the progress of an effect", type, opened));
  }

  @Override
  public boolean beginCommit(Duration grace) {
    return branch.effects().beginCommit(this, RunContext.saturatedMs(grace));
  }

  @Override
  public void endCommit(boolean committed) {
    branch.effects().endCommit(this, committed);
  }

  /** Calls {@code late} if nothing is reported for {@code silenceMs}. */
  void watch(long silenceMs, Runnable late) {
    try (ShortLock _ = lock.hold()) {
      if (silenceMs == EffectCall.NO_LIMIT || over) {
        return;
      }
      long silentMs = (runtime().nanoTime() - reportedNanos) / NANOS_PER_MS;
      if (silentMs >= silenceMs) {
        silent = true;
        late.run();
      } else {
        var _ = runtime().schedule(silenceMs - silentMs, () -> watch(silenceMs, late));
      }
    }
  }

  /** Whether the effect was interrupted since it reported nothing. */
  boolean silent() {
    return silent;
  }

  /** The workflow has stopped waiting for the effect: what it reports from now on is ignored. */
  void leave() {
    left = true;
  }

  /** The effect is over. What it has reported goes before its outcome. */
  void end() {
    try (ShortLock _ = lock.hold()) {
      over = true;
    }
    send();
  }
}
