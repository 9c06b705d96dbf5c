package io.raftoral.workflow.internal.engine.operation;

import io.raftoral.workflow.BranchTask;
import io.raftoral.workflow.ChildWorkflow;
import io.raftoral.workflow.Completion;
import io.raftoral.workflow.ContinueOptions;
import io.raftoral.workflow.Effect;
import io.raftoral.workflow.EffectBody;
import io.raftoral.workflow.ParentClosePolicy;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.ReplicatedVar;
import io.raftoral.workflow.RunProblem;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.Saga;
import io.raftoral.workflow.Shielded;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.TypeRef;
import io.raftoral.workflow.Workflow.Settled;
import io.raftoral.workflow.WorkflowCancelledException;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.analysis.Initialization;
import io.raftoral.workflow.internal.base.BulkCheckpoints;
import io.raftoral.workflow.internal.base.CollectionChange;
import io.raftoral.workflow.internal.base.RecordedRule;
import io.raftoral.workflow.internal.bytecode.CallScanner;
import io.raftoral.workflow.internal.engine.operation.OldRunSupport.StartMessages;
import io.raftoral.workflow.internal.engine.replica.Branch;
import io.raftoral.workflow.internal.engine.replica.BranchScope;
import io.raftoral.workflow.internal.engine.replica.ContinueAsNew;
import io.raftoral.workflow.internal.engine.replica.EffectLookahead;
import io.raftoral.workflow.internal.engine.replica.Incarnation;
import io.raftoral.workflow.internal.engine.replica.Operation;
import io.raftoral.workflow.internal.engine.replica.RunHost;
import io.raftoral.workflow.internal.engine.replica.RunServices;
import io.raftoral.workflow.internal.engine.replica.VersionMarkers;
import io.raftoral.workflow.internal.engine.replica.WorkLedger;
import io.raftoral.workflow.internal.engine.replica.WorkScope;
import io.raftoral.workflow.internal.engine.replica.WorkflowLog;
import io.raftoral.workflow.internal.engine.replica.YieldPoint;
import io.raftoral.workflow.internal.engine.state.model.ChildPolicy;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.payload.ArgumentFingerprints;
import io.raftoral.workflow.internal.payload.Payloads;
import io.raftoral.workflow.internal.payload.TypedValue;
import io.raftoral.workflow.internal.spi.Current;
import io.raftoral.workflow.internal.weave.CatchBlocks;
import io.raftoral.workflow.internal.weave.RunOfFormat;
import io.raftoral.workflow.internal.wire.CompletionToken;
import io.raftoral.workflow.internal.wire.Result;
import java.lang.reflect.Type;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.WeakHashMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import java.util.random.RandomGeneratorFactory;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Implements the durable operations for one {@link Incarnation} of a run. Each operation applies to
 * the branch of the calling thread.
 */
public final class RunContext extends RunEnvironment implements RunOfFormat, BulkCheckpoints {

  private final BranchScheduler scheduler;
  private final SignalDispatcher signals;
  private final InheritedKeys inheritedKeys = InheritedKeys.of(info().origin().inheritedKeys());
  private final BranchWaits waits;
  private final StartMessages startMessages;

  /** Whether an edition 1 run has begun to record its calls of services. */
  private volatile boolean hasServiceSteps;

  /**
   * The contents of each collection that has made the last assignment of its name. Several branches
   * and collections can use one name, and a recorded change applies to its last value.
   */
  final Map<String, Object> recordedCollections = new ConcurrentHashMap<>();

  private final RunCounts counts;
  private final HandlerBranches handlers = new HandlerBranches(this);
  private final LastTurn lastTurn = new LastTurn(this);

  /** The exceptions that were rebuilt from recorded failures. Created on first use. */
  private final AtomicReference<@Nullable Set<Throwable>> stepFailures = new AtomicReference<>();

  private volatile @Nullable Logger logger;
  private volatile @Nullable Object workflowObject;

  /** Created on first use. */
  private final AtomicReference<@Nullable Children> children = new AtomicReference<>();

  public RunContext(
      Incarnation incarnation, RunHost host, RunServices services, OldRunSupport oldRuns) {
    super(incarnation, host.info(), services);
    scheduler = info.cooperative() ? new CooperativeScheduler(this) : oldRuns.threadScheduler(this);
    signals = new SignalDispatcher(this);
    waits = new BranchWaits(this, signals);
    startMessages = info.hasStartMessage() ? oldRuns.startMessages(this) : StartMessages.NONE;

    counts = new RunCounts(info.origin().counts());
  }

  @Override
  public Optional<Instant> dueTime() {
    Optional<Instant> due = info.dueTime();
    if (due.isPresent() && has(RecordedRule.VISIBLE_DUE_TIME) && isDueTimeHidden()) {
      String problem =
          "dueTime() is called by code that the scan of workflow type "
              + info.type()
              + " cannot see, so missed due times would share one run. Call it in the workflow's own code, and pass it on";
      if (Current.EFFECT.isBound() || branch().scope().isNested()) {
        throw new IllegalStateException(problem);
      }
      throw branch().journal().blocker().block(RunProblem.of(RunProblem.Kind.DIVERGED, problem));
    }
    return due;
  }

  private boolean isDueTimeHidden() {
    WorkflowType<?, ?> type = services().capabilities().types().find(info.type(), info.version());
    return type != null && !CallScanner.calls(type.code()).dueTime();
  }

  @Override
  public <T extends @Nullable Object> ReplicatedVar<T> replicated(
      String name, Class<? super T> type, T initial) {
    return declareVariable(name, type, type, initial, false);
  }

  @Override
  public <T extends @Nullable Object> ReplicatedVar<T> replicated(
      String name, TypeRef<T> type, T initial) {
    return declareVariable(name, type.type(), type.rawClass(), initial, true);
  }

  /**
   * Returns the named variable, declaring it if needed. If {@code refines}, narrows an existing
   * variable's type.
   */
  private <T extends @Nullable Object> ReplicatedVar<T> declareVariable(
      String name, Type type, Class<?> raw, T initial, boolean refines) {
    Branch branch = branch();
    checkName("variable", name);
    Variable<?> existing = (Variable<?>) branch.scope().variable(name);
    if (existing == null) {
      Variable<T> variable = new Variable<>(this, branch, name, type, raw, initial);
      branch.scope().registerVariable(name, variable);
      branch.incarnation().guard().onDeclared(name, initial);
      return variable;
    }
    boolean isCompatible =
        refines ? existing.rawClass().isAssignableFrom(raw) : existing.rawClass() == raw;
    if (!isCompatible) {
      throw new IllegalArgumentException(
          "variable "
              + name
              + " of "
              + info.workflowId()
              + " holds "
              + existing.type().getTypeName()
              + ", not "
              + type.getTypeName());
    }
    if (refines) {
      existing.refineType(type);
    }
    @SuppressWarnings("unchecked") // the same type, as was just checked
    Variable<T> variable = (Variable<T>) existing;
    return variable;
  }

  @Override
  public <T extends @Nullable Object> Effect<T> sideEffect(
      String name, Class<? super T> type, EffectBody<T> body) {
    checkName("effect", name);
    startMessages.onYield();
    return new EffectCall<>(this, name, type, body);
  }

  @Override
  public <T extends @Nullable Object> Effect<T> sideEffect(
      String name, TypeRef<T> type, EffectBody<T> body) {
    checkName("effect", name);
    startMessages.onYield();
    return new EffectCall<>(this, name, type.type(), body);
  }

  @Override
  public <I extends @Nullable Object, O extends @Nullable Object> Effect<O> task(
      TaskType<I, O> type, I input) {
    startMessages.onYield();
    return EffectCall.<O>ofTask(this, new RemoteBody.Call(type, input))
        .withArguments(code -> ArgumentFingerprints.ofValue(code, input));
  }

  @Override
  public void sleep(Duration duration) {
    waits.await(Operation.Purpose.TIMER, () -> false, setTimer(Math.max(0, saturatedMs(duration))));
  }

  InheritedKeys inheritedKeys() {
    return inheritedKeys;
  }

  /** Records a timer and returns its deadline on the group clock. */
  long setTimer(long durationMs) {
    Outcome outcome =
        branch()
            .perform(
                new Operation.SetTimer(durationMs),
                () -> {
                  long nowMs = Math.max(services.clock().nowMs(), branch().scope().latestMs);
                  long deadlineMs = nowMs + Math.min(durationMs, Long.MAX_VALUE - 1 - nowMs);
                  return new Outcome.TimerSet(durationMs, deadlineMs);
                });
    return ((Outcome.TimerSet) outcome).deadlineMs();
  }

  @Override
  public void await(BooleanSupplier condition) {
    waits.await(Operation.Purpose.CONDITION, condition, BranchWaits.NO_TIMER);
  }

  @Override
  public boolean await(BooleanSupplier condition, Duration timeout) {
    startMessages.beforeOperation();
    return condition.getAsBoolean()
        || waits.await(
            Operation.Purpose.CONDITION, condition, setTimer(Math.max(0, saturatedMs(timeout))));
  }

  @Override
  public <T extends @Nullable Object> T receive(String signal, Class<? super T> type) {
    return signals.receive(signal, type);
  }

  @Override
  public <T> Optional<T> receive(String signal, Class<T> type, Duration timeout) {
    return signals.receive(signal, type, setTimer(Math.max(0, saturatedMs(timeout))));
  }

  @Override
  public <T> Optional<T> poll(String signal, Class<T> type) {
    return signals.poll(signal, type);
  }

  @Override
  public <T extends @Nullable Object> T receive(String signal, TypeRef<T> type) {
    return signals.receive(signal, type.type());
  }

  @Override
  public <T> Optional<T> receive(String signal, TypeRef<T> type, Duration timeout) {
    return signals.receive(signal, type.type(), setTimer(Math.max(0, saturatedMs(timeout))));
  }

  @Override
  public <T> Optional<T> poll(String signal, TypeRef<T> type) {
    return signals.poll(signal, type.type());
  }

  @Override
  public <T extends @Nullable Object> void onSignal(
      String signal, Class<? super T> type, Consumer<T> handler) {
    signals.onSignal(signal, type, handler);
  }

  @Override
  public <T extends @Nullable Object> void onSignal(
      String signal, TypeRef<T> type, Consumer<T> handler) {
    signals.onSignal(signal, type.type(), handler);
  }

  @Override
  public <A extends @Nullable Object, R extends @Nullable Object> void onUpdate(
      String update,
      TypeRef<A> argument,
      TypeRef<R> result,
      Consumer<A> validator,
      Function<A, R> handler) {
    signals.onUpdate(update, argument.type(), result.type(), validator, handler);
  }

  @Override
  public <A extends @Nullable Object, R extends @Nullable Object> void onUpdate(
      String update,
      Class<? super A> argument,
      Class<? super R> result,
      Consumer<A> validator,
      Function<A, R> handler) {
    signals.onUpdate(update, argument, result, validator, handler);
  }

  @Override
  public boolean handlersFinished() {
    return scheduler.handlersFinished();
  }

  @Override
  public <T> Completion<T> completion(String name, TypeRef<T> type) {
    return new SignalCompletion<>(this, name, type.type());
  }

  @Override
  public <T extends @Nullable Object> List<T> all(List<? extends Callable<? extends T>> tasks) {
    return newForkJoin().all(tasks, ForkJoin.MAX_BRANCHES);
  }

  @Override
  public <T extends @Nullable Object> List<T> all(
      List<? extends Callable<? extends T>> tasks, int atOnce) {
    return newForkJoin().all(tasks, atOnce);
  }

  @Override
  public <A extends @Nullable Object, T extends @Nullable Object> List<Settled<A, T>> allSettled(
      Collection<? extends A> inputs, BranchTask<A, T> task) {
    return this.<A, T>allSettled(inputs, ForkJoin.MAX_BRANCHES, task);
  }

  @Override
  public <A extends @Nullable Object, T extends @Nullable Object> List<Settled<A, T>> allSettled(
      Collection<? extends A> inputs, int atOnce, BranchTask<A, T> task) {
    return this.<A, Settled<A, T>>all(inputs, atOnce, input -> settle(task, input));
  }

  private <A extends @Nullable Object, T extends @Nullable Object> Settled<A, T> settle(
      BranchTask<A, T> task, A input) throws Exception {
    try {
      return new Settled<A, T>(input, task.run(input), null);
    } catch (Exception failure) {
      if (failure instanceof WorkflowCancelledException && !isStepFailure(failure)
          || suspension().isUndecidedBug(branch(), failure)) {
        throw failure;
      }
      return new Settled<A, T>(input, null, failure);
    }
  }

  @Override
  public <T extends @Nullable Object> T any(List<? extends Callable<? extends T>> tasks) {
    return newForkJoin().firstResult(Outcome.Join.ANY, tasks);
  }

  @Override
  public <T extends @Nullable Object> T race(List<? extends Callable<? extends T>> tasks) {
    return newForkJoin().firstResult(Outcome.Join.RACE, tasks);
  }

  @Override
  public <I, O extends @Nullable Object> ChildWorkflow<O> startChild(
      WorkflowType<I, O> type, String id, I input, ParentClosePolicy onClose) {
    return children().start(type, id, input, ChildPolicy.of(onClose), null);
  }

  @Override
  public <I, O extends @Nullable Object> ChildWorkflow<O> startChild(
      WorkflowType<I, O> type, String id, I input, ParentClosePolicy onClose, QueueEntry queue) {
    return children().start(type, id, input, ChildPolicy.of(onClose), queue);
  }

  @Override
  public <I, O extends @Nullable Object> ChildWorkflow<O> startChild(
      WorkflowType<I, O> type, String id, I input) {
    return children().start(type, id, input, ChildPolicy.CANCEL_WITH_PARENT, null);
  }

  @Override
  public <I, O extends @Nullable Object> ChildWorkflow<O> startChild(
      WorkflowType<I, O> type, String id, I input, QueueEntry queue) {
    return children().start(type, id, input, ChildPolicy.CANCEL_WITH_PARENT, queue);
  }

  @Override
  public void signal(String id, String signal, @Nullable Object value) {
    new MessageSender(this, id, _ -> true).signal(signal, value);
  }

  @Override
  public <T extends @Nullable Object> void signal(
      String id, String signal, TypeRef<T> type, T value) {
    new MessageSender(this, id, _ -> true).signal(signal, type.type(), value);
  }

  @Override
  public void cancel(String id, String reason) {
    new MessageSender(this, id, _ -> true).cancel(reason);
  }

  @Override
  public <O extends @Nullable Object> ChildWorkflow<O> child(String id, TypeRef<O> resultType) {
    return children().handleFor(id, resultType.type());
  }

  @Override
  public <T extends @Nullable Object, E extends Exception> T saga(Saga.Steps<T, E> steps) throws E {
    Branch branch = branch();
    try {
      return branch
          .sagas()
          .<T, E>runSaga(
              saga -> {
                T result = steps.run(saga);
                if (branch.sagas().hasOutlastedCancel()
                    && !branch.cancellation().hasObservedCancel()) {
                  // Receives the cancellation that the saga's last step has deferred.
                  sleep(Duration.ZERO);
                }
                if (incarnation.handlerGate().delaysSagaOf(branch)) {
                  await(() -> !incarnation.handlerGate().delaysSagaOf(branch));
                }
                branch.cancellation().rethrowSwallowedCancel();
                if (has(RecordedRule.DEFERRED_HANDLER_FAILURES)) {
                  HandlerBranches.throwHandlerFailure(branch, true);
                }
                return result;
              },
              ids -> children().end(ids, false));
    } catch (Exception failed) {
      inheritedKeys.dropOvertaken(branch);
      throw failed;
    }
  }

  @Override
  public <T extends @Nullable Object, E extends Exception> T shielded(Shielded.Call<T, E> code)
      throws E {
    return branch().sagas().runShielded(code);
  }

  @Override
  public boolean isStepFailure(Throwable thrown) {
    Set<Throwable> rebuilt = stepFailures.get();
    return rebuilt != null && rebuilt.contains(thrown) || RunOfFormat.super.isStepFailure(thrown);
  }

  @Override
  public long journalLength() {
    return branch().journal().position() - incarnation.exemptPositionCount();
  }

  @Override
  @SuppressWarnings(
      "TypeParameterUnusedInFormals") // never returns; the type lets it stand in a return statement
  public <T> T continueAsNew(@Nullable Object input) {
    return continueAsNew(input, ContinueOptions.DEFAULT);
  }

  @Override
  @SuppressWarnings(
      "TypeParameterUnusedInFormals") // never returns; the type lets it stand in a return statement
  public <T> T continueAsNew(@Nullable Object input, ContinueOptions options) {
    Branch branch = branch();
    branch.scope().checkNotNested();
    if (!branch.scope().belongsToMain()) {
      throw new IllegalStateException(
          "only the main branch of " + info.workflowId() + " can continue as a new run");
    }
    branch.cancellation().throwIfStillCancelled();
    String what = "the input with which " + info.workflowId() + " continues";
    Type type = incarnation.host().code().nextInputType(input);
    if (has(RecordedRule.MATCHED_CONTINUE_ARGUMENTS)) {
      // Java binds a second argument of null to the options, and later options to the arguments.
      if (options == null) {
        @Nullable Object[] pair = {input, null};
        if (incarnation.host().code().nextInputType(pair) instanceof Payloads.Parts) {
          return continueAsNew(pair);
        }
      }
      if (type instanceof Payloads.Parts parts && input instanceof Object[] given) {
        int count = parts.types().size();
        if (given.length == count + 1 && given[count] instanceof ContinueOptions last) {
          return continueAsNew(Arrays.copyOf(given, count), last);
        }
        if (given.length != count) {
          throw new IllegalArgumentException(
              what
                  + " has "
                  + given.length
                  + " arguments, but its entry method has "
                  + count
                  + " parameters");
        }
      }
    }
    byte[] json = checkedPayloads().encodeStable(what, type, input);
    if (checkPayloadSize(what, json) instanceof Result.Failure tooLarge) {
      throw toException(what, tooLarge);
    }
    throw new ContinueAsNew(
        json,
        new TypedValue(payloads, type, input),
        options.children(),
        branch.scope().runningHandler != null,
        incarnation.handlerGate().onContinue(branch));
  }

  @Override
  public Instant now() {
    BranchScope scope = branch().scope();
    Outcome outcome =
        branch()
            .perform(
                new Operation.ReadTime(),
                () -> new Outcome.TimeRead(Math.max(services.clock().nowMs(), scope.latestMs)));
    if (outcome instanceof Outcome.TimeRead read) {
      scope.latestMs = read.timeMs();
    }
    return Instant.ofEpochMilli(scope.latestMs);
  }

  @Override
  public UUID randomUuid() {
    return recordUuid(this::generateUuid);
  }

  UUID newCompletionId() {
    return recordUuid(() -> CompletionToken.newId(info.run(), generateUuid()));
  }

  private UUID recordUuid(Supplier<UUID> generator) {
    Outcome outcome =
        branch()
            .perform(new Operation.GenerateUuid(), () -> new Outcome.UuidDrawn(generator.get()));
    if (outcome instanceof Outcome.UuidDrawn drawn) {
      return drawn.uuid();
    }
    throw new IllegalStateException("not the outcome of a UUID: " + outcome);
  }

  @Override
  public RandomGenerator random() {
    UUID seed = randomUuid();
    return RandomGeneratorFactory.of("L64X128MixRandom")
        .create(seed.getMostSignificantBits() ^ seed.getLeastSignificantBits());
  }

  /** Generates a UUID of version 4, variant 2 (RFC 9562, section 5.4). */
  private UUID generateUuid() {
    long highBits = services.runtime().randomLong();
    long lowBits = services.runtime().randomLong();
    return new UUID(
        highBits & ~0xF000L | 0x4000L, lowBits & 0x3FFF_FFFF_FFFF_FFFFL | 0x8000_0000_0000_0000L);
  }

  @Override
  public <T extends @Nullable Object> T compute(
      String name, Class<? super T> type, Supplier<T> computation) {
    return performCompute(name, type, computation);
  }

  @Override
  public <T extends @Nullable Object> T compute(
      String name, TypeRef<T> type, Supplier<T> computation) {
    return performCompute(name, type.type(), computation);
  }

  private <T extends @Nullable Object> T performCompute(
      String name, Type type, Supplier<T> computation) {
    checkName("computation", name);
    ResultCodec<T> codec = new ResultCodec<>(this, "computation", name, type);
    Outcome outcome =
        branch()
            .perform(
                new Operation.Compute(name),
                () -> {
                  Result result;
                  try {
                    T value = computation.get();
                    result = codec.encode("what computation " + name + " returned", value);
                  } catch (Throwable thrown) {
                    // Record errors too: otherwise only the active replica would throw, and all
                    // others would diverge.
                    result = logFailure(name, "computation " + name, thrown);
                  }
                  return new Outcome.Computed(name, result);
                });
    if (outcome instanceof Outcome.Computed computed) {
      return codec.decodeOrThrow(computed.result());
    }
    throw new IllegalStateException("not the outcome of a computation: " + outcome);
  }

  @Override
  public int version(String changeId, int newest) {
    checkName("change", changeId);
    if (newest < 1) {
      throw new IllegalArgumentException(
          "the version of change " + changeId + " must be at least 1");
    }
    Branch branch = branch();
    branch.scope().checkNotNested();
    VersionMarkers markers = new VersionMarkers(branch);
    Integer existing = branch.scope().version(changeId);
    Operation.MarkVersion operation = new Operation.MarkVersion(changeId, newest);
    if (existing != null) {
      markers.warnIfOutdated(operation, existing);
      return existing;
    }
    int version = markers.replayVersion(operation);
    if (version == VersionMarkers.NO_VERSION) {
      version = markers.chooseVersion(operation);
      if (version > 0) {
        branch.journal().produce(new Outcome.VersionMarked(changeId, version));
      }
    }
    branch.scope().putVersion(changeId, version);
    services.changeListener().onChangeReached(changeId, version);
    return version;
  }

  @Override
  public boolean nextEffectIs(String name) {
    recordDeferredCheckpoint();
    checkName("effect", name);
    Branch branch = branch();
    branch.scope().checkNotNested();
    if (branch.scope().runningHandler != null && !scheduler.allowsStepsInHandlers()) {
      throw new IllegalStateException(
          "nextEffectIs was called in a handler, which cannot call side effects");
    }
    return EffectLookahead.nextEffectIs(branch, name);
  }

  @Override
  public Logger logger() {
    Logger currentLogger = logger;
    if (currentLogger == null) {
      currentLogger = WorkflowLog.logger(workflowType(), () -> branch().journal().isLive());
      logger = currentLogger;
    }
    return currentLogger;
  }

  @Override
  public void commit() {
    recordDeferredCheckpoint();
    Branch branch = branch();
    branch.scope().checkNotNested();
    branch.markYield(YieldPoint.Kind.COMMIT, incarnation.handlerGate().acceptedBy(branch));
    branch.journal().awaitOutputCommit();
  }

  private ForkJoin newForkJoin() {
    recordDeferredCheckpoint();

    startMessages.onYield();
    holdUpdatesIfCleaningUp();
    return new ForkJoin(scheduler);
  }

  /** Called before a step or a fork. Only runs with update handlers inspect their stack. */
  void holdUpdatesIfCleaningUp() {
    BranchScope scope = branch().scope();
    if (scope.acceptsUpdates() && !scope.belongsToHandler() && !scope.isNested()) {
      incarnation.updateHold().onStep(scope, CatchBlocks.isCleaningUp());
    }
  }

  Children children() {
    return Objects.requireNonNull(
        children.updateAndGet(existing -> existing == null ? new Children(this) : existing));
  }

  BranchScheduler scheduler() {
    return scheduler;
  }

  public HandlerBranches handlers() {
    return handlers;
  }

  LastTurn lastTurn() {
    return lastTurn;
  }

  public SignalDispatcher signals() {
    return signals;
  }

  /** Returns the counters that the run's side effects update. */
  RunCounts counts() {
    return counts;
  }

  public BranchWaits waits() {
    return waits;
  }

  @Override
  public void setWorkflowObject(Object workflow) {
    workflowObject = workflow;
  }

  @Override
  public @Nullable Object workflowObject() {
    return workflowObject;
  }

  @Override
  public boolean hasStepDefaults() {
    return has(RecordedRule.STEP_DEFAULTS) || incarnation.host().code().declaresEdition();
  }

  public WorkLedger ledger() {
    return incarnation.ledger();
  }

  /** The ledger's scope around the calling code. */
  WorkScope work() {
    return branch().sagas().work();
  }

  @Override
  public <T> void recordChange(String name, Class<? super T> type, CollectionChange<T> change) {
    ((Variable<T>) this.<T>replicated(name, type, change.before())).change(change);
  }

  @Override
  public boolean hasBulkCheckpoints() {
    return has(RecordedRule.BULK_CHECKPOINTS);
  }

  @Override
  public boolean deferCheckpoint(BooleanSupplier changes, Runnable checkpoint) {
    BranchScope scope = branch().scope();
    Runnable outer = scope.deferredCheckpoint;
    scope.deferredCheckpoint =
        () -> {
          if (outer != null) {
            outer.run();
          }
          checkpoint.run();
        };
    try {
      return changes.getAsBoolean();
    } finally {
      scope.deferredCheckpoint = outer;
    }
  }

  void recordDeferredCheckpoint() {
    Runnable checkpoint = branch().scope().deferredCheckpoint;
    if (checkpoint != null) {
      checkpoint.run();
    }
  }

  @Override
  public void report(String problem) {
    warn(RunWarning.CODE, problem);
  }

  @Override
  public boolean recordsServiceCall(String effect, boolean atMostOnce, boolean isNameShared) {
    if (hasServiceSteps || hasStepDefaults()) {
      return !hasSkipped(effect, atMostOnce);
    }
    // Only an entry of this very call shows that the run records such calls.
    BranchScope scope = branch().scope();
    boolean isRecorded =
        !isNameShared
            && !scope.isNested()
            && scope.deferredCheckpoint == null
            && !hasSkipped(effect, atMostOnce)
            && EffectLookahead.nextEffectIs(branch(), effect);
    if (isRecorded) {
      hasServiceSteps = true;
    }
    return isRecorded;
  }

  @Override
  public boolean hasSkipped(String effect, boolean atMostOnce) {
    recordDeferredCheckpoint();
    Branch branch = branch();
    branch.scope().checkNotNested();
    return branch.scope().runningHandler != null && !scheduler.allowsStepsInHandlers()
        || EffectLookahead.hasSkipped(branch, effect, atMostOnce);
  }

  @Override
  public long turnCount() {
    return branch().turnCount();
  }

  @Override
  public void onFailureRebuilt(Throwable rebuilt) {
    suspension().exempt(rebuilt);
    stepFailures.compareAndSet(
        null, Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>())));
    Objects.requireNonNull(stepFailures.get()).add(rebuilt);
  }

  @Override
  public void onFinallyEntered(Throwable thrown) {
    Branch branch = Branch.current();
    if (branch != null) {
      suspension().checkFinally(branch, thrown);
    }
  }

  @Override
  public void beforeEntryMethod() {
    startMessages.decide();
    startMessages.onStep(Initialization.End.ENTRY, "");
  }

  @Override
  public void onFieldAssigned(String name) {
    startMessages.onStep(Initialization.End.ASSIGNMENT, name);
  }

  StartMessages startMessages() {
    return startMessages;
  }

  /** Returns whether a cancellation has been delivered to the current branch. */
  boolean wasCancelled() {
    return branch().cancellation().wasCancelled();
  }
}
