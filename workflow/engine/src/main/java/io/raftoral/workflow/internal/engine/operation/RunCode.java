package io.raftoral.workflow.internal.engine.operation;

import io.raftoral.workflow.LimitExceededException;
import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.Standby;
import io.raftoral.workflow.TypeRef;
import io.raftoral.workflow.WorkflowCancelledException;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.base.RecordedRule;
import io.raftoral.workflow.internal.bytecode.CodeFingerprint;
import io.raftoral.workflow.internal.bytecode.CodeRelease;
import io.raftoral.workflow.internal.engine.cluster.SchemaRegistry;
import io.raftoral.workflow.internal.engine.replica.Branch;
import io.raftoral.workflow.internal.engine.replica.ContinueAsNew;
import io.raftoral.workflow.internal.engine.replica.Ending;
import io.raftoral.workflow.internal.engine.replica.Incarnation;
import io.raftoral.workflow.internal.engine.replica.Operation;
import io.raftoral.workflow.internal.engine.replica.Reencryption;
import io.raftoral.workflow.internal.engine.replica.RunHost;
import io.raftoral.workflow.internal.engine.replica.RunProgram;
import io.raftoral.workflow.internal.engine.replica.RunServices;
import io.raftoral.workflow.internal.engine.replica.WorkLedger.RunEnd;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.payload.Payloads;
import io.raftoral.workflow.internal.payload.TypedValue;
import io.raftoral.workflow.internal.payload.UnknownProperties;
import io.raftoral.workflow.internal.spi.NodeSettings;
import io.raftoral.workflow.internal.wire.Result;
import java.lang.reflect.Type;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The workflow code of a run, if this node has it. Executes it on the main branch and records the
 * run's result.
 */
public final class RunCode implements RunProgram {
  private static final long ANNOUNCEMENT_POLL_MS = 250;

  private final RunServices services;
  private final OldRunSupport oldRuns;
  private final RunInfo info;

  /** Null if the type is not registered on this node. */
  private final @Nullable WorkflowType<?, ?> type;

  /**
   * A large input, kept until the run's first {@link Incarnation} on this node takes it. Later
   * incarnations read it from the store.
   */
  private volatile byte @Nullable [] firstInput;

  /**
   * Whether the stored input has properties that this build's input type lacks. If false, {@code
   * continueAsNew} does not read the input again, and so does not need the input's encryption key.
   */
  private volatile boolean inputHasUnknownProperties;

  private final boolean isCheck;

  public RunCode(RunServices services, OldRunSupport oldRuns, RunInfo info) {
    this(services, oldRuns, info, false);
  }

  /**
   * Looks up the code of a run.
   *
   * @param isCheck whether the code runs for the replay check, which tests a new build against
   *     stored runs and validates their values more strictly than an owner does
   */
  public RunCode(RunServices services, OldRunSupport oldRuns, RunInfo info, boolean isCheck) {
    this.isCheck = isCheck;
    this.services = services;
    this.oldRuns = oldRuns;
    this.info = info.withoutLargeInput();
    firstInput = info.hasInput() && !this.info.hasInput() ? info.input() : null;
    type = services.capabilities().types().find(info.type(), info.version());
  }

  @Override
  public @Nullable String missingCodeMessage() {
    return type != null
        ? null
        : "workflow type "
            + info.type()
            + " version "
            + info.version()
            + " is not registered on node "
            + services.config().node()
            + "; restart the node with a release that has it";
  }

  @Override
  public boolean isCheck() {
    return isCheck;
  }

  @Override
  public boolean declaresEdition() {
    return type != null && type.declaresEdition();
  }

  @Override
  public int fingerprint() {
    return type == null ? 0 : CodeFingerprint.of(type.code());
  }

  @Override
  public boolean mayBeMissing() {
    return info.ownerSlot() != info.slot();
  }

  @Override
  public void dropInput() {
    firstInput = null;
  }

  @Override
  public Standby standby() {
    return type == null ? Standby.HOT : type.standby();
  }

  @Override
  public List<Class<? extends Throwable>> suspendOn() {
    return type == null ? List.of() : type.suspendOn();
  }

  @Override
  public Execution newExecution(Incarnation incarnation, RunHost host) {
    RunContext context = new RunContext(incarnation, host, services, oldRuns);
    return new Execution() {
      @Override
      public WorkflowContext context() {
        return context;
      }

      @Override
      public void beforeOperation() {
        context.startMessages().beforeOperation();
      }

      @Override
      public void run(BooleanSupplier timedOut) {
        RunCode.this.run(context, timedOut);
      }
    };
  }

  /**
   * Executes the workflow from start to end, on the main branch's thread.
   *
   * @param timedOut whether the run timed out before its code finished
   */
  private void run(RunContext context, BooleanSupplier timedOut) {
    if (type == null) {
      throw new IllegalStateException(missingCodeMessage());
    }
    Branch branch = context.branch();
    branch.stallWhile(
        () -> services.capabilities().deployments().lacksActiveMarker(info), ANNOUNCEMENT_POLL_MS);
    Operation.End operation = run(type, context);
    branch.incarnation().guard().onCodeEnded(operation.end());
    if (branch.incarnation().host().servesQueries()) {
      // A query needs the final state, even if this build would compute another result from it.
      branch.journal().checkEndForQuery(operation);
      branch.parkUntil(() -> false);
    }
    if (branch.journal().replayNext(operation) == null) {
      context.inheritedKeys().dropOvertaken(branch);
      Outcome.Ended end = operation.end();

      boolean continues =
          end.status() == RunStatus.CONTINUED_AS_NEW && end.result() instanceof Result.Value;
      boolean completes =
          end.status() == RunStatus.COMPLETED
              && !context.wasCancelled()
              && !branch.incarnation().wasCutShort();
      if (!end.transfersChildren()) {
        context.children().onRunEnded(completes || continues);
      }
      closeLedger(context, end.status(), completes, continues);
      if (continues) {
        context.signals().warnIfPassingOnOvertaken();
      }
      Outcome.Ended storedEnd =
          logEnd(
              !continues && !completes && timedOut.getAsBoolean()
                  ? timedOutEnd(end.result())
                  : end);
      int next = continues ? nextVersion((Result.Value) end.result()) : Outcome.Ended.SAME_VERSION;
      while (continues
          && services
              .capabilities()
              .awaitsAnnouncement(
                  info.type(), next == Outcome.Ended.SAME_VERSION ? info.version() : next)) {
        branch.pause(ANNOUNCEMENT_POLL_MS);
      }
      String release = CodeRelease.of(type.code());
      Map<String, Long> counts = continues ? context.counts().sums() : Map.of();
      Outcome.Reencrypted reencrypted =
          continues ? reencrypt(branch, (Result.Value) end.result()) : Outcome.Reencrypted.NONE;
      context
          .lastTurn()
          .produceEnd(
              branch,
              new Outcome.Ended(
                  storedEnd.status(),
                  storedEnd.result(),
                  next,
                  release,
                  end.transfersChildren(),
                  counts,
                  reencrypted));
    }
  }

  private void closeLedger(
      RunContext context, RunStatus status, boolean completes, boolean continues) {
    // A cancelled branch of a child's any looks like cleanup to the parent.
    boolean hasDroppedCancel = !completes && info.origin().onParentClose().isCancelledWithParent();
    boolean wasStopped =
        context.wasCancelled()
            || context.incarnation.host().requests().cancelReason() != null
                && (status == RunStatus.FAILED
                    || status == RunStatus.COMPLETED
                        && (hasDroppedCancel || context.ledger().children().hasOutlastedParent()));
    RunEnd end =
        continues
            ? RunEnd.CONTINUED
            : wasStopped ? RunEnd.CANCELLED : completes ? RunEnd.COMPLETED : RunEnd.FAILED;
    if (status == RunStatus.FAILED) {
      context.ledger().onFailuresUnhandled(context.work());
    }
    context.branch().journal().annotateNext(context.ledger().onRunEnded(end));
  }

  /**
   * Encrypts the values that the next run inherits with the current key. Otherwise a workflow that
   * keeps continuing as new would need its first encryption key forever.
   */
  private Outcome.Reencrypted reencrypt(Branch branch, Result.Value nextInput) {

    Reencryption reencryption = new Reencryption(services.config().envelopes());
    int inlineBytes = Math.min(nextInput.json().length, NodeSettings.MAX_PAYLOAD_BYTES);
    return branch.withCodec(
        () -> reencryption.forContinuation(services.reader(), info, inlineBytes));
  }

  /** Executes the workflow code. Anything that it throws becomes the run's result. */
  @SuppressWarnings({
    "unchecked",
    "NullAway"
  }) // decode returns what the class says, or null for a type without input
  private <I, O extends @Nullable Object> Operation.End run(
      WorkflowType<I, O> workflowType, RunContext context) {
    try {
      Payloads payloads = context.checkedPayloads();
      I input = (I) decodeInput(workflowType.inputType(), context);
      if (info.origin().delayMs() > 0) {
        context.sleep(Duration.ofMillis(info.origin().delayMs()));
      }
      O result =
          context
              .handlers()
              .<O>runAndFinishHandlers(() -> {
                O returned = workflowType.code().run(context, input);
                context.startMessages().onYield();
                return returned;
              });
      byte[] json =
          payloads.encode("the result of " + info.workflowId(), workflowType.resultType(), result);
      int max = services.maxValueBytes(info);
      if (json.length > max) {
        throw new LimitExceededException(
            "the result of "
                + info.workflowId()
                + " has "
                + json.length
                + " bytes, which exceeds the payload limit of "
                + max
                + " bytes");
      }
      return new Operation.End(
          Outcome.Ended.of(new Result.Value(json)),
          new TypedValue(payloads, workflowType.resultType(), result));
    } catch (Incarnation.ThreadDiscarded discarded) {
      throw discarded;
    } catch (ContinueAsNew next) {
      context.incarnation.handlerGate().warnIfOutdated(next);
      byte[] input = withUnknownProperties(next, workflowType.inputType(), context.branch());
      return new Operation.End(
          Outcome.Ended.continued(input, next.transfersChildren()), next.value());
    } catch (WorkflowCancelledException cancelled) {
      RunStatus status =
          context.branch().scope().endingOf(cancelled) == Ending.CANCELLED
              ? RunStatus.CANCELLED
              : RunStatus.FAILED;
      return new Operation.End(new Outcome.Ended(status, Result.Failure.of(cancelled)), null);
    } catch (Throwable thrown) {
      // Includes errors such as stack overflows: a misbehaving workflow must fail only itself.
      context.suspension().check(context.branch(), thrown);
      return new Operation.End(Outcome.Ended.of(Result.Failure.of(thrown)), null);
    }
  }

  /**
   * Returns the next run's input with the properties of this run's input that only another build
   * knows. Runs of older formats drop them, because replicas of older releases would compute a
   * different input.
   */
  private byte[] withUnknownProperties(ContinueAsNew next, Type inputType, Branch branch) {
    if (!inputHasUnknownProperties || !next.value().type().equals(inputType)) {
      return next.input();
    }
    byte[] merged =
        UnknownProperties.carryOver(
            next.value().payloads(), inputType, readInput(branch), next.input());
    return merged.length <= services.maxValueBytes(info) ? merged : next.input();
  }

  private @Nullable Object decodeInput(Type inputType, RunContext context) {
    byte[] json = readInput(context.branch());
    try {
      Object input =
          info.inputPayloads(context.decoder(), inputType, json)
              .decode("the input of " + info.workflowId(), inputType, json);
      new StoredValues(context).checkInput(inputType, input, json);
      inputHasUnknownProperties =
          RecordedRule.UNKNOWN_INPUT_CHECKS.isIn(info.format())
              && hasUnknownProperties(json, input, inputType, context);
      return input;
    } catch (PayloadException unreadable) {
      throw new UnreadableHistory(context, "the run's input", unreadable.getMessage()).block();
    }
  }

  private static boolean hasUnknownProperties(
      byte[] json, @Nullable Object input, Type inputType, RunContext context) {
    try {
      return !UnknownProperties.of(json, context.payloads().encode("the input", inputType, input))
          .isEmpty();
    } catch (PayloadException notEncodable) {
      return false;
    }
  }

  private byte[] readInput(Branch branch) {
    byte[] stored = takeInput(branch.incarnation());
    return branch.open("the input of " + info.workflowId(), stored);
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
      incarnation.host().closeAndDiscard();
      throw new Incarnation.ThreadDiscarded("the run was removed");
    }
    return stored.input();
  }

  /** Builds the end of a run that timed out before its code finished. */
  private static Outcome.Ended timedOutEnd(Result result) {
    Result.Failure timeout = Result.Failure.of(new TimeoutException(Outcome.Ended.TIMEOUT_REASON));
    // Keep what the code threw, including failed compensations, as the cause.
    Result.Failure cause = result instanceof Result.Failure failure ? failure : null;
    return new Outcome.Ended(
        RunStatus.TIMED_OUT,
        new Result.Failure(
            timeout.type(),
            timeout.message(),
            timeout.supertypes(),
            new Result.Origin(List.of(), cause, List.of())));
  }

  /**
   * Converts an end to its stored form, and logs it if it is a failure. Called only on the active
   * node.
   */
  private Outcome.Ended logEnd(Outcome.Ended end) {
    if (end.result() instanceof Result.Failure failure && end.status() != RunStatus.CANCELLED) {
      services.logFailure("runs of " + info.type(), info.toString(), failure);
    }
    return end;
  }

  /**
   * Chooses the next run's version: the newest that every member has, if it can decode the input.
   * Old versions thus drain without intervention.
   */
  private int nextVersion(Result.Value input) {
    WorkflowType<?, ?> newest = services.capabilities().startable(info.type());
    if (newest == null) {
      return Outcome.Ended.SAME_VERSION;
    }
    try {
      Payloads.of(services.capabilities().format())
          .decode("the input of " + info.workflowId(), newest.inputType(), input.json());
      SchemaRegistry schemas = services.capabilities().deployments().schemas();
      boolean misread =
          schemas.areReordered(info.type(), info.version(), newest.version())
              || schemas
                      .changes(info.type(), newest.version())
                      .checkJson(newest.inputType(), input.json())
                  != null;
      return misread ? Outcome.Ended.SAME_VERSION : newest.version();
    } catch (PayloadException incompatibleInput) {
      return Outcome.Ended.SAME_VERSION;
    }
  }

  @Override
  public Type nextInputType(@Nullable Object input) {
    if (input == null) {
      return Void.class;
    }
    Type declared = type == null ? Object.class : type.inputType();
    boolean fits =
        declared instanceof Payloads.Parts
            ? input instanceof Object[]
            : TypeRef.of(declared).rawClass().isInstance(input);
    return fits && RecordedRule.DECLARED_TYPES.isIn(info.format()) ? declared : input.getClass();
  }
}
