package io.raftoral.workflow.engine.run;

import io.raftoral.workflow.LimitExceededException;
import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.Standby;
import io.raftoral.workflow.TypeRef;
import io.raftoral.workflow.WorkflowCancelledException;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.bytecode.CodePrint;
import io.raftoral.workflow.bytecode.CodeRelease;
import io.raftoral.workflow.engine.state.Outcome;
import io.raftoral.workflow.engine.state.RunInfo;
import io.raftoral.workflow.payload.Payloads;
import io.raftoral.workflow.wire.Format;
import io.raftoral.workflow.wire.Result;
import java.lang.reflect.Type;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** The code that a run needs, if this node has it. Runs it on the main branch, and ends the run with what it comes to. */
final class RunCode {
  private final RunServices services;
  private final RunInfo info;

  /** Null if it is not registered here. */
  private final @Nullable WorkflowType<?, ?> type;

  /** A large input, until the first incarnation takes it. Later ones read it from the store. */
  private volatile byte @Nullable [] firstInput;

  RunCode(RunServices services, RunInfo info) {
    this.services = services;
    this.info = info.withoutLargeInput();
    firstInput = info.hasInput() && !this.info.hasInput() ? info.input() : null;
    type = services.capabilities().types().find(info.type(), info.version());
  }

  private static final String TOO_EARLY = "children cannot be handed on while some member of the cluster has release 0.2.0 or an older one";

  /** Takes a thread out of workflow code that wants to go on as a new run. An error, so that ordinary handlers let it pass. */
  static final class ContinueAsNew extends Error {
    private static final long serialVersionUID = 1L;

    /** The new run's, as JSON. */
    private final transient byte[] input;

    /** Whether it takes over this one's children. */
    private final boolean children;

    ContinueAsNew(byte[] input, boolean children) {
      super("the workflow continues as a new run", null, false, false);
      this.input = input;
      this.children = children;
    }
  }

  /** What to say if this node cannot run it, null if it can. */
  @Nullable String missing() {
    return type != null
        ? null
        : "workflow type " + info.type() + " version " + info.version() + " is not registered on node "
            + services.config().node() + "; restart the node with a release that has it";
  }

  /** A hash of it, by which nodes know whether they run the same release. */
  int print() {
    return type == null ? 0 : CodePrint.of(type.code());
  }

  /** Whether nodes may lack it: others act for the run, and this one keeps its journal. */
  boolean mayBeMissing() {
    return info.ownerSlot() != info.slot();
  }

  /** The run does not begin now, so its input must not stay in memory. */
  void dropInput() {
    firstInput = null;
  }

  /** Whether it runs where this node is not active. */
  Standby standby() {
    return type == null ? Standby.HOT : type.standby();
  }

  /**
   * Runs it from the beginning to the end, on the main branch's thread.
   *
   * @param timedOut whether the run's time was over before it came to its end
   */
  void run(RunContext context, BooleanSupplier timedOut) {
    if (type == null) {
      throw new IllegalStateException(missing());
    }
    Branch branch = context.branch();
    Outcome.Ended end = run(type, context);
    if (branch.journal().take(new Operation.End(end)) == null) {
      if (end.handsOnChildren() && services.capabilities().format() < Format.THIRD) {
        end = Outcome.Ended.of(Result.Failure.of(new IllegalStateException(TOO_EARLY)));
      }
      boolean continues = end.status() == RunStatus.CONTINUED_AS_NEW && end.result() instanceof Result.Value;
      Outcome.Ended kept = kept(!continues && timedOut.getAsBoolean() ? late(end.result()) : end);
      int next = continues ? nextVersion((Result.Value) end.result()) : Outcome.Ended.SAME_VERSION;
      String release = services.capabilities().format() < Format.THIRD ? "" : CodeRelease.of(type.code());
      Map<String, Long> counts = continues && services.capabilities().format() >= Format.THIRD ? context.counts().sums() : Map.of();
      Outcome.Reencrypted reencrypted = continues ? reencrypt(branch, (Result.Value) end.result()) : Outcome.Reencrypted.NONE;
      branch.journal().produce(new Outcome.Ended(kept.status(), kept.result(), next, release, end.handsOnChildren(), counts, reencrypted));
    }
  }

  /** Without this, a workflow that continues forever would need its first key forever. */
  private Outcome.Reencrypted reencrypt(Branch branch, Result.Value nextInput) {
    if (services.capabilities().format() < Format.FOURTH) {
      return Outcome.Reencrypted.NONE;
    }
    Reencryption reencryption = new Reencryption(services.config().envelopes());
    return branch.withKeys(() -> reencryption.forContinuation(services.reader(), info, nextInput.json().length));
  }

  /** Whatever the code throws is its result. */
  @SuppressWarnings({"unchecked", "NullAway"}) // decode returns what the class says, or null for a type without input
  private <I, O extends @Nullable Object> Outcome.Ended run(WorkflowType<I, O> known, RunContext context) {
    try {
      Payloads payloads = Payloads.of(info.format());
      I input = (I) decodeInput(known.inputType(), context.branch());
      if (info.origin().delayMs() > 0) {
        context.sleep(Duration.ofMillis(info.origin().delayMs()));
      }
      O result = Interception.run(context, () -> known.code().run(context, input));
      byte[] json = payloads.encode("the result of " + info.workflowId(), known.resultType(), result);
      int max = services.config().limits().maxPayloadBytes();
      if (json.length > max) {
        throw new LimitExceededException(
            "the result of " + info.workflowId() + " has " + json.length + " bytes, more than the " + max
                + " that a payload may have");
      }
      return Outcome.Ended.of(new Result.Value(json));
    } catch (Incarnation.ThreadDiscarded discarded) {
      throw discarded;
    } catch (ContinueAsNew next) {
      return Outcome.Ended.continued(next.input, next.children);
    } catch (WorkflowCancelledException cancelled) {
      RunStatus status = context.wasCancelled() ? RunStatus.CANCELLED : RunStatus.FAILED;
      return new Outcome.Ended(status, Result.Failure.of(cancelled));
    } catch (Throwable thrown) {
      // Errors and stack overflows too: a workflow that misbehaves fails, and nothing else does.
      return Outcome.Ended.of(Result.Failure.of(thrown));
    }
  }

  private @Nullable Object decodeInput(Type inputType, Branch branch) {
    String what = "the input of " + info.workflowId();
    byte[] stored = takeInput(branch.incarnation());
    byte[] json = branch.withKeys(() -> services.config().envelopes().open(what, stored));
    return Payloads.of(info.format()).decode(what, inputType, json);
  }

  private byte[] takeInput(Incarnation incarnation) {
    if (info.hasInput()) {
      return info.input();
    }
    byte[] first = firstInput;
    dropInput();
    incarnation.checkAlive();
    if (first != null) {
      return first;
    }
    RunInfo stored = services.reader().info(info.slot(), info.run());
    if (stored == null) {
      incarnation.host().removed();
      throw new Incarnation.ThreadDiscarded("the run was removed");
    }
    return stored.input();
  }

  /** The end of a run whose time was over before. */
  private static Outcome.Ended late(Result came) {
    Result.Failure late = Result.Failure.of(new TimeoutException(Outcome.Ended.LATE));
    // What its code has thrown then, and what it could not undo.
    Result.Failure cause = came instanceof Result.Failure failure ? failure : null;
    return new Outcome.Ended(
        RunStatus.TIMED_OUT,
        new Result.Failure(late.type(), late.message(), late.supertypes(), new Result.Origin(List.of(), cause, List.of())));
  }

  /** An end as the journal has it; a failure is logged here, where the run is active. */
  private Outcome.Ended kept(Outcome.Ended end) {
    if (!(end.result() instanceof Result.Failure failure)) {
      return end;
    }
    if (end.status() != RunStatus.CANCELLED) {
      services.failed(info.toString(), failure);
    }
    return new Outcome.Ended(end.status(), failure.keptIn(info.format()));
  }

  /** The newest version that every member has, if it takes the input: so old versions run out by themselves. */
  private int nextVersion(Result.Value input) {
    WorkflowType<?, ?> newest = services.capabilities().startable(info.type());
    if (newest == null) {
      return Outcome.Ended.SAME_VERSION;
    }
    try {
      Payloads.of(services.capabilities().format())
          .decode("the input of " + info.workflowId(), newest.inputType(), input.json());
      return newest.version();
    } catch (PayloadException older) {
      return Outcome.Ended.SAME_VERSION;
    }
  }

  /** As what the input of the run that follows this one is written: as it is declared, if it is such a value. */
  Type nextInputType(@Nullable Object input) {
    if (input == null) {
      return Void.class;
    }
    Type declared = type == null ? Object.class : type.inputType();
    boolean fits = declared instanceof Payloads.Parts ? input instanceof Object[] : TypeRef.of(declared).rawClass().isInstance(input);
    return fits && info.format() != Format.FIRST ? declared : input.getClass();
  }
}
