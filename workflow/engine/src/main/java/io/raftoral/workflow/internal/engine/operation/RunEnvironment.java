package io.raftoral.workflow.internal.engine.operation;

import io.raftoral.workflow.LimitExceededException;
import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.SideEffectFailedException;
import io.raftoral.workflow.internal.base.RecordedRule;
import io.raftoral.workflow.internal.engine.cluster.SchemaChanges;
import io.raftoral.workflow.internal.engine.replica.Branch;
import io.raftoral.workflow.internal.engine.replica.BranchTurn;
import io.raftoral.workflow.internal.engine.replica.InboxIndex;
import io.raftoral.workflow.internal.engine.replica.Incarnation;
import io.raftoral.workflow.internal.engine.replica.RunServices;
import io.raftoral.workflow.internal.engine.replica.Suspension;
import io.raftoral.workflow.internal.engine.state.model.Outcome.InboxEntry;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.payload.Envelopes;
import io.raftoral.workflow.internal.payload.Payloads;
import io.raftoral.workflow.internal.wire.Result;
import java.lang.reflect.Type;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** What every operation needs: the run's information, services, codecs and current branch. */
abstract class RunEnvironment {
  private static final int MAX_NAME_CHARS = 128;

  final Incarnation incarnation;
  final RunInfo info;
  final RunServices services;
  final Payloads payloads;

  /** Found on first use, because that may read the store. */
  private volatile @Nullable Payloads decoder;

  RunEnvironment(Incarnation incarnation, RunInfo info, RunServices services) {
    this.incarnation = incarnation;
    this.info = info;
    this.services = services;
    payloads = info.payloads();
  }

  public String workflowId() {
    return info.workflowId();
  }

  public String workflowType() {
    return info.type();
  }

  public int workflowVersion() {
    return info.version();
  }

  public Map<String, String> headers() {
    return info.origin().headers();
  }

  public int format() {
    return info.format();
  }

  public RunServices services() {
    return services;
  }

  public boolean has(RecordedRule feature) {
    return info.has(feature);
  }

  public RunInfo info() {
    return info;
  }

  /** Returns the payload codec for this run's format. */
  Payloads payloads() {
    return payloads;
  }

  /** Returns the codec that decodes values for workflow code, in this run's enum order. */
  Payloads decoder() {
    Payloads found = decoder;
    if (found == null) {
      SchemaChanges changes = services.capabilities().deployments().schemas().changes(info);
      decoder = found = changes.payloads(info);
    }
    return found;
  }

  /** Returns the codec for values from workflow code, which must not lose state. */
  Payloads checkedPayloads() {
    return checked(payloads);
  }

  /** Returns a codec with this run's checks. */
  Payloads checked(Payloads codec) {
    return info.checked(
        incarnation.host().usesFirstValueChecks() ? codec.withFirstChecks() : codec);
  }

  /** Returns the branch of the calling thread. */
  public Branch branch() {
    Branch branch = Branch.current();
    if (branch == null || branch.incarnation() != incarnation) {
      throw new IllegalStateException(
          "the context of "
              + info.workflowId()
              + " was used on "
              + Thread.currentThread().getName()
              + "; workflow code has to stay on its own thread");
    }
    BranchTurn turn = branch.turn();
    if (turn != null) {
      turn.checkOwnCode();
    }
    return branch;
  }

  /** Returns the oldest matching message that no branch has claimed, or null. */
  @Nullable InboxEntry firstUnclaimed(Predicate<InboxIndex.Header> filter) {
    return incarnation.inbox().find(incarnation.host().lastVisibleSignal(), filter);
  }

  /** Like {@link #firstUnclaimed(Predicate)}, for messages with one of these names. */
  @Nullable InboxEntry firstUnclaimed(Set<String> names, Predicate<InboxIndex.Header> filter) {
    return incarnation.inbox().find(incarnation.host().lastVisibleSignal(), names, filter);
  }

  /**
   * Like {@link #firstUnclaimed}, but includes stored messages of which the run has not been
   * notified yet.
   */
  @Nullable InboxEntry firstUnclaimedInStore(Predicate<InboxIndex.Header> filter) {
    return incarnation.inbox().find(Long.MAX_VALUE, filter);
  }

  /** See {@link Incarnation#warn}. */
  void warn(String kind, String message) {
    incarnation.warn(kind, message);
  }

  public Suspension suspension() {
    return incarnation.suspension();
  }

  /**
   * Encodes a value as JSON. Returns a failure if the value is too large or cannot be serialized.
   */
  Result encodeResult(String what, Type type, @Nullable Object value) {
    return encodeResult(payloads, what, type, value);
  }

  Result encodeResult(Payloads codec, String what, Type type, @Nullable Object value) {
    return encodeResult(what, label -> codec.encode(label, type, value));
  }

  /** Like {@link #encodeResult}, for a value that is never read back. */
  Result encodeForDisplay(String what, @Nullable Object value) {
    return encodeResult(what, label -> payloads.encodeForDisplay(label, value));
  }

  private Result encodeResult(String what, Function<String, byte[]> encoder) {
    try {
      return checkPayloadSize(what, encoder.apply(what + " in " + info.workflowId()));
    } catch (Throwable failed) {
      // Includes errors from the value's own code: only the active replica sees them, so they must
      // be recorded.
      return toFailure(failed);
    }
  }

  /**
   * Converts a recorded failure to an exception. Limit and payload exceptions keep their type;
   * others are wrapped.
   */
  static RuntimeException toException(String what, Result.Failure failure) {
    if (failure.type().equals(LimitExceededException.class.getName())) {
      return failure.explain(new LimitExceededException(failure.message()));
    }
    if (failure.type().equals(PayloadException.class.getName())) {
      return failure.explain(new PayloadException(failure.message()));
    }
    return failure.explain(new SideEffectFailedException(what, failure.type(), failure.message()));
  }

  /** Converts an exception to the form that this run's journal stores. */
  public Result.Failure toFailure(Throwable thrown) {
    return Result.Failure.of(thrown);
  }

  /**
   * Logs an exception that only this node sees, and converts it to the form that the journal
   * stores.
   */
  Result.Failure logFailure(String name, String what, Throwable thrown) {
    Result.Failure failure =
        thrown instanceof RemoteBody.WorkerFailure remote
            ? remote.failure()
            : Result.Failure.of(thrown);
    services.logFailure(info.type() + "." + name, what + " of " + info.workflowId(), failure);
    return failure;
  }

  /** Wraps JSON as a value, or returns a failure if it exceeds the payload size limit. */
  Result checkPayloadSize(String what, byte[] json) {
    return checkPayloadSize(what, json, services.maxValueBytes(info));
  }

  Result checkPayloadSize(String what, byte[] json, int max) {
    // The wording is fixed: workflow code may store this message, and replays must reproduce it.
    return json.length <= max
        ? new Result.Value(json)
        : toFailure(
            new LimitExceededException(
                what
                    + " in "
                    + info.workflowId()
                    + " has "
                    + json.length
                    + " bytes as JSON, more than the "
                    + max
                    + " that a payload may have"));
  }

  /** Returns the JSON of a stored value, decrypting it if necessary. */
  byte[] decrypt(String what, byte[] stored) {
    return Envelopes.isSealed(stored) ? branch().open(what, stored) : stored;
  }

  /** Converts a duration to milliseconds, rounding up and saturating at {@code Long.MAX_VALUE}. */
  static long saturatedMs(Duration duration) {
    try {
      long ms = duration.toMillis();
      // Rounded up so that a timer never fires early.
      return duration.equals(Duration.ofMillis(ms)) || ms < 0 ? ms : ms + 1;
    } catch (ArithmeticException tooLong) {
      return duration.isNegative() ? 0 : Long.MAX_VALUE;
    }
  }

  static void checkName(String what, String name) {
    if (name.isEmpty() || name.length() > MAX_NAME_CHARS) {
      throw new IllegalArgumentException(
          what
              + " name must have 1 to "
              + MAX_NAME_CHARS
              + " characters, but has "
              + name.length());
    }
    if (hasSurrogates(name) && !StandardCharsets.UTF_8.newEncoder().canEncode(name)) {
      // The wording is fixed: workflow code may store this message, and replays must reproduce it.
      throw new IllegalArgumentException(
          what + " name \"" + name + "\" holds half of a surrogate pair");
    }
  }

  /** Fast path: every operation's name is checked, and almost none contains surrogates. */
  private static boolean hasSurrogates(String name) {
    for (int i = 0; i < name.length(); i++) {
      if (Character.isSurrogate(name.charAt(i))) {
        return true;
      }
    }
    return false;
  }
}
