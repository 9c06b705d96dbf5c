package io.raftoral.workflow.internal.lint.scan;

import io.raftoral.workflow.internal.analysis.PlainCode;
import io.raftoral.workflow.internal.analysis.StateEvent;
import io.raftoral.workflow.internal.analysis.StateEvent.Kind;
import io.raftoral.workflow.internal.analysis.StateEvent.Role;
import io.raftoral.workflow.internal.analysis.StateEvent.Storage;
import io.raftoral.workflow.internal.analysis.StateEvent.Target;
import io.raftoral.workflow.internal.analysis.StateRules;
import io.raftoral.workflow.internal.analysis.StateTrace;
import io.raftoral.workflow.internal.analysis.StepSites;
import io.raftoral.workflow.internal.bytecode.ClassIndex;
import io.raftoral.workflow.internal.bytecode.ClassIndex.Declared;
import io.raftoral.workflow.internal.bytecode.SourceNames;
import io.raftoral.workflow.lint.Rule;
import java.lang.classfile.ClassModel;
import java.lang.classfile.instruction.ReturnInstruction;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Reports mistakes in how branches, handlers and queries share a run's state. */
public final class StateLint {
  private final StateTrace trace;
  private final StateTrace exactTrace;
  private final StateRules rules;
  private final Set<LintMessage> found = new LinkedHashSet<>();

  private StateLint(StateTrace trace, StateTrace exactTrace) {
    this.trace = trace;
    this.exactTrace = exactTrace;
    rules = new StateRules(trace);
  }

  /** Checks a workflow class. */
  public static StateLint of(
      ClassIndex index, ClassModel workflow, Predicate<String> isApplication) {
    return new StateLint(
        StateTrace.ofClass(index, workflow, isApplication, false),
        StateTrace.ofClass(index, workflow, isApplication, true));
  }

  /** Checks code of the plain API. */
  public static StateLint of(
      ClassIndex index, List<PlainCode> code, Predicate<String> isApplication) {
    return new StateLint(
        StateTrace.ofPlain(index, code, isApplication, false),
        StateTrace.ofPlain(index, code, isApplication, true));
  }

  /**
   * Removes the findings about state that branches share, because branches take turns. The bodies
   * of side effects still run in parallel, so findings about objects that they use meanwhile
   * remain.
   */
  public List<Finding> withoutSafeSharing(List<Finding> findings) {

    Set<String> unsafe =
        rules
            .select(each -> each.changes() && rules.mayOverlapABody(each))
            .filter(each -> each.kind() == Kind.MUTATE || !each.target().isReplicated())
            .map(each -> ClassIndex.name(each.in().owner()) + ":" + each.line())
            .collect(Collectors.toSet());
    return findings.stream()
        .filter(each ->
            !each.what().endsWith("parallel branches share")
                || unsafe.contains(each.owner() + ":" + each.line()))
        .map(each ->
            each.what().endsWith("parallel branches share")
                ? new Finding(
                    each.rule(),
                    each.owner(),
                    each.method(),
                    each.file(),
                    each.line(),
                    each.what() + Advice.WITH_A_BODY,
                    each.path())
                : each)
        .toList();
  }

  /** Adds findings that are never errors to the {@link #advisories}. */
  public void addNotes(List<Finding> notes) {
    withoutSafeSharing(notes).forEach(each -> found.add(each.toMessage(false).uncertain()));
  }

  /** Returns the findings that are not suppressed. */
  public List<LintMessage> advisories() {
    checkState();
    checkFirstStep();
    checkLostUpdates();
    checkStateOfSideEffects();
    checkEffectWrites();
    checkSteps();
    checkConditions();
    checkLocks();
    checkInjection();
    checkUpdatesThatContinue();
    checkRepeatedMessages();
    checkQueries();
    checkEarlyDrain();
    checkContinueAsNew();
    checkLateWork();
    checkIgnoredChildren();
    return List.copyOf(found);
  }

  private void checkState() {
    report(
        Rule.SHARED_STATE,
        rules.unrecordedMutations().stream(),
        each -> each.what() + " changes replicated value " + each.target().name() + " in place",
        "only assignments are recorded, so search and describe miss the change, and queries must replay the run;"
            + " assign the changed value, or use ReplicatedList or ReplicatedMap");
    report(
        Rule.SHARED_STATE,
        rules.select(each -> each.kind() == Kind.THROW_AFTER_ASSIGNMENT),
        _ -> "an update throws after an assignment",
        "the caller gets a failure, but the assignment remains; check before assigning, or in a validator");
    Set<Target> changedByBodies =
        rules.targets(each ->
            each.context().role() == Role.BODY
                && each.target().storage() == Storage.PLAIN_FIELD
                && (each.assigns()
                    || each.changes() && trace.mutableFields.contains(each.target())));
    report(
        Rule.SHARED_STATE,
        trace.events.stream()
            .filter(
                each -> each.is(Kind.READ, Role.QUERY) && changedByBodies.contains(each.target())),
        each -> "a query reads field " + each.target().name() + ", which a side effect changes,",
        "side effects are not replayed, so the query misses the change; return the value, and assign it in workflow code");
  }

  private void checkEffectWrites() {
    exactTrace.effectWrites.forEach((write, effect) -> {
      if (!Suppressions.allows(trace.index, write.in(), Rule.REPLICATED)
          && !Suppressions.allows(trace.index, effect, Rule.REPLICATED)) {
        String changed =
            write.target().storage() == Storage.LOCAL
                ? "an object of its caller"
                : "field " + write.target().name();
        add(
            Rule.REPLICATED,
            true,
            write.in(),
            write.line(),
            "side effect "
                + SourceNames.method(effect.method())
                + "() changes "
                + changed
                + (write.what().isEmpty() ? "" : " by " + write.what()),
            "only its result is recorded, so the change is lost in a failover or replay; return the value and assign it in workflow code,"
                + " or change a copy. Declare a field transient if it is only a cache");
      }
    });
  }

  /** Finds a handler that ends the run's last wait, and assumes that it runs only once. */
  private void checkRepeatedMessages() {
    List<StateEvent> main = rules.select(each -> each.context().role() == Role.MAIN).toList();
    Set<Target> awaited =
        main.reversed().stream()
            .takeWhile(each -> each.kind() != Kind.WAIT)
            .filter(each -> each.context().inCondition())
            .map(StateEvent::target)
            .collect(Collectors.toCollection(HashSet::new));
    // A loop that resets the state expects further messages.
    main.stream()
        .dropWhile(each -> each.kind() != Kind.WAIT)
        .filter(StateEvent::changes)
        .forEach(each -> awaited.remove(each.target()));
    report(
        Rule.WAIT,
        false,
        rules.select(each ->
            each.context().isHandler()
                && each.assigns()
                && awaited.contains(each.target())
                && actsUnconditionally(each)),
        each ->
            "a handler ends the last wait by assigning "
                + each.target().name()
                + ", without checking it first,",
        "the handler also runs for messages that arrive at the same time; if only the first may succeed,"
            + " check the value in a validator or at the start of the handler (docs/messages.md#letting-the-first-message-win)");
  }

  /**
   * Whether an assignment's handler takes a step or responds, and tests nothing that it changes.
   */
  private boolean actsUnconditionally(StateEvent write) {
    List<StateEvent> handler =
        rules.select(each -> each.context().equals(write.context())).toList();
    // A read on the line of a change, as in credits++, is not a test.
    Predicate<StateEvent> isTest =
        read ->
            read.target().equals(write.target())
                || handler.stream()
                    .anyMatch(each ->
                        each.changes()
                            && each.target().equals(read.target())
                            && each.line() != read.line());
    return (write.context().role() == Role.UPDATE
            || handler.stream().anyMatch(each -> each.kind() == Kind.EFFECT))
        && handler.stream()
            .takeWhile(each -> !each.equals(write))
            .filter(each -> each.kind() == Kind.READ)
            .noneMatch(isTest);
  }

  private void checkInjection() {
    ClassModel workflow = trace.workflow.isEmpty() ? null : trace.index.find(trace.workflow);
    for (ClassModel owner :
        workflow == null ? List.<ClassModel>of() : trace.index.lineage(workflow)) {
      Declared constructor =
          owner.methods().stream()
              .filter(each -> each.methodName().equalsString("<init>"))
              .map(each -> new Declared(owner, each))
              .findFirst()
              .orElse(null);
      if (constructor != null && !Suppressions.allows(trace.index, constructor, Rule.IO)) {
        for (BeanAnnotations.Injection each : BeanAnnotations.ignoredInjections(owner)) {
          add(
              Rule.IO,
              !each.isAssigned(),
              constructor,
              BeanAnnotations.line(constructor.method()),
              each.what(),
              "workflow objects are not beans; take the value as a constructor parameter");
        }
      }
    }
  }

  private void checkUpdatesThatContinue() {
    for (StateEvent call :
        rules.select(each -> each.is(Kind.CONTINUE_AS_NEW, Role.UPDATE)).toList()) {
      // A method that other code shares may continue as new only for that code.
      boolean isShared =
          rules
              .select(each -> each.kind() == call.kind() && each.in().equals(call.in()))
              .anyMatch(each -> each.context().role() != Role.UPDATE);
      report(
          Rule.WAIT,
          !isShared,
          Stream.of(call),
          each -> "an update calls " + each.what(),
          "that only fails the update; set a field, and continue as new in the entry method");
    }
  }

  private void checkQueries() {
    report(
        Rule.IO,
        trace.events.stream().filter(each -> each.is(Kind.EFFECT, Role.QUERY)),
        each -> "a query calls " + each.what(),
        "queries cannot run side effects; use an @Update");
  }

  private void checkEarlyDrain() {
    Set<Target> filled = rules.targets(each -> each.context().isHandler() && each.changes());
    filled.removeAll(rules.targets(each -> each.is(Kind.READ, Role.CONSTRUCTOR)));
    // Only the first use of each collection is known to find it empty.
    report(
        Rule.WAIT,
        rules
            .select(each -> each.context().role() == Role.MAIN)
            .takeWhile(each -> !each.yields())
            .filter(each ->
                filled.remove(each.target())
                    && each.kind() == Kind.READ
                    && EarlyDrain.isAt(exactTrace, each)),
        each -> each.target().name() + " is drained before any handler has run",
        "it is still empty, even if a message was sent with the start; first call Workflow.await(Workflow::handlersFinished)");
  }

  private void checkSteps() {
    for (StepSites.InMethod steps : exactTrace.steps.methods()) {
      reportViolations(steps.method(), CatchRules.check(exactTrace, steps));
      reportViolations(steps.method(), CatchRules.missedTimeouts(exactTrace, steps));
      reportViolations(steps.method(), CatchRules.missedIoFailures(exactTrace, steps));
      reportViolations(steps.method(), UnlimitedEffects.in(steps.method()));
    }
  }

  private void reportViolations(Declared in, List<CatchRules.Violation> violations) {
    violations.stream()
        .filter(each -> !Suppressions.allows(trace.index, in, each.rule()))
        .forEach(each ->
            add(each.rule(), each.isCertain(), in, each.line(), each.what(), each.advice()));
  }

  private void checkIgnoredChildren() {
    // The caller of another method may never return.
    IgnoredChildren.in(exactTrace)
        .forEach(start ->
            report(
                Rule.WAIT,
                exactTrace.entryMethods.contains(start.in().key()),
                Stream.of(start),
                _ -> "a child's handle is ignored",
                "the run's end cancels the child, probably before it has done its work; await its result(),"
                    + " or pass ParentClosePolicy.ABANDON to let it continue"));
  }

  private void checkConditions() {
    report(
        Rule.WAIT,
        exactTrace.events.stream().filter(each -> each.kind() == Kind.CLOCK_IN_CONDITION),
        each -> "the condition of an await reads " + each.what(),
        "a condition is not evaluated again when time passes, so the wait may never end; use Workflow.sleepUntil(end), or Workflow.await(condition, end)");
  }

  private void checkLocks() {
    report(
        Rule.WAIT,
        new StateRules(exactTrace).blockingYields(),
        each -> "a lock is held during " + each.what(),
        "another branch or handler then waits for the lock and never yields, so the run hangs;"
            + " remove the lock, because they already take turns");
  }

  private void checkFirstStep() {
    report(
        Rule.WAIT,
        rules.readsBeforeHandlers(),
        each -> each.target().name() + " is used before any handler has run",
        "only handlers change it, and even a signal or update sent with the start is not handled until the entry method's"
            + " first wait or side effect; first wait for the message with Workflow.await(() -> …),"
            + " or with Workflow.await(Workflow::handlersFinished) if it is optional,"
            + " or assign the initial value in the entry method");
  }

  private void checkLostUpdates() {
    Set<Target> concurrentlyChanged =
        rules.targets(each ->
            each.changes()
                && (each.target().storage() != Storage.LOCAL
                    || trace.objectsOfMainCode.contains(each.target()))
                && (each.context().isHandler() || rules.isInBranch(each)));
    concurrentlyChanged.removeAll(rules.targets(each -> each.is(Kind.DECLARE, Role.BRANCH)));
    concurrentlyChanged.remove(Target.UNNAMED);
    Set<Target> changedByHandlers =
        rules.targets(each -> each.changes() && each.context().isHandler());
    report(
        Rule.THREAD,
        rules.select(each ->
            each.kind() == Kind.ASSIGN_STALE
                && isInExactTrace(each)
                && !isOnlyWriter(each)
                && concurrentlyChanged.contains(each.target())
                && (each.context().role() != Role.MAIN
                    || changedByHandlers.contains(each.target()))),
        each ->
            (each.target().storage() == Storage.LOCAL ? "a shared value" : each.target().name())
                + " is read before "
                + each.what()
                + " and assigned after it",
        "other branches and handlers run during that call, and their assignments are overwritten;"
            + " keep the call's result in a local variable, and read the value afterwards");
  }

  /** Only the exact trace knows when an old value is combined with the current one. */
  private boolean isInExactTrace(StateEvent event) {
    return exactTrace.events.stream()
        .anyMatch(each ->
            each.kind() == event.kind()
                && each.line() == event.line()
                && each.in().key().equals(event.in().key()));
  }

  /**
   * Whether an assignment is in a single branch, and no other branch or handler changes its target.
   */
  private boolean isOnlyWriter(StateEvent write) {
    String method = write.in().key();
    return trace.singleBranches.contains(method)
        && rules
            .select(each -> each.changes() && each.target().equals(write.target()))
            .allMatch(each -> each.context().role() == Role.MAIN || each.in().key().equals(method));
  }

  private void checkStateOfSideEffects() {
    Set<Target> mutated =
        rules.targets(each ->
            each.kind() == Kind.MUTATE
                && each.context().isHandler()
                && each.target().storage() == Storage.PLAIN_FIELD);
    // No other code of the run executes during a handler's own side effects.
    Set<String> handlers =
        rules
            .select(each -> each.context().isHandler())
            .map(each -> each.context().entry())
            .collect(Collectors.toSet());
    report(
        Rule.SHARED_STATE,
        trace.events.stream()
            .filter(each ->
                each.kind() == Kind.SHARE_COLLECTION
                    && mutated.contains(each.target())
                    && !handlers.contains(each.context().entry())),
        each ->
            "a side effect uses collection " + each.target().name() + ", which a handler changes,",
        "handlers run during the side effect and between its attempts, so a retry can send different contents"
            + " with the same operation key; pass it a copy");
    Set<Target> assigned =
        new StateRules(exactTrace)
            .targets(each ->
                each.assigns()
                    && each.context().isHandler()
                    && each.target().storage() == Storage.PLAIN_FIELD);
    report(
        Rule.REPLICATED,
        exactTrace.events.stream()
            .filter(each ->
                each.kind() == Kind.READ_IN_ATTEMPT
                    && assigned.contains(each.target())
                    && !handlers.contains(each.context().entry())),
        each -> "a side effect reads field " + each.target().name() + ", which a handler assigns,",
        "handlers run during the side effect and between its attempts, so a retry can send another value"
            + " with the same key; pass the value as an argument");
  }

  private void checkContinueAsNew() {
    if (rules.any(Kind.HANDLERS_FINISHED)) {
      return;
    }
    boolean handlersWait =
        rules.select(each -> each.context().isHandler()).anyMatch(each -> each.kind() == Kind.WAIT);
    for (StateEvent call : rules.select(each -> each.kind() == Kind.CONTINUE_AS_NEW).toList()) {
      // Only the exact trace follows the local objects of the plain API.
      boolean losesState =
          call.context().role() != Role.UPDATE
              && (losesChanges(rules, call) || losesChanges(new StateRules(exactTrace), call));
      if (losesState || handlersWait) {
        report(
            losesState ? Rule.REPLICATED : Rule.SHARED_STATE,
            Stream.of(call),
            each -> each.what() + " while a handler may be waiting",
            "the next run's input lacks what handlers still change; first call Workflow.await(() -> Workflow.handlersFinished())");
      }
    }
  }

  /** Whether a handler can change state that the workflow needs after this continuation. */
  private static boolean losesChanges(StateRules rules, StateEvent call) {
    String entry = call.context().entry();
    List<StateEvent> before =
        rules
            .select(each -> each.context().entry().equals(entry))
            .takeWhile(each -> !each.equals(call))
            .toList();
    List<StateEvent> others =
        rules
            .select(each -> each.context().isHandler() && !each.context().entry().equals(entry))
            .toList();
    // While a handler awaits a condition, the ending run takes all messages.
    boolean takesMessages =
        others.stream()
            .anyMatch(each -> each.kind() == Kind.WAIT && each.what().contains("await("));
    Set<Target> needed =
        before.reversed().stream()
            .takeWhile(each -> takesMessages || !each.yields())
            .filter(each -> each.kind() == Kind.READ)
            .map(StateEvent::target)
            .collect(Collectors.toSet());
    return (takesMessages ? others.stream().filter(StateEvent::changes) : changesAfterWaits(others))
        .anyMatch(each -> needed.contains(each.target()));
  }

  /** The main code runs while a handler waits, but not during its side effects. */
  private static Stream<StateEvent> changesAfterWaits(List<StateEvent> handlers) {
    Set<String> paused = new HashSet<>();
    List<StateEvent> changes = new ArrayList<>();
    for (StateEvent each : handlers) {
      if (each.kind() == Kind.WAIT) {
        paused.add(each.context().entry());
      } else if (each.changes() && paused.contains(each.context().entry())) {
        changes.add(each);
      }
    }
    return changes.stream();
  }

  private void checkLateWork() {
    StateRules exact = new StateRules(exactTrace);
    Set<Target> drained = exactTrace.drainLoops.drainedLast();
    // The run's end cancels a handler in an untimed await, and reports that.
    List<StateEvent> handlers =
        exact
            .select(each -> each.context().isHandler() && !exactTrace.untimedAwaits.contains(each))
            .toList();
    if (exact.any(Kind.HANDLERS_FINISHED)
        || changesAfterWaits(handlers)
            .anyMatch(each -> exactTrace.drainLoops.isAwaited(each.target()))) {
      return;
    }
    // A handler that awaits free space resumes before the queue is empty.
    Set<Target> awaited =
        exact.targets(each -> each.context().isHandler() && each.context().inCondition());
    boolean returns =
        exact
            .select(each -> each.context().role() == Role.MAIN)
            .filter(each -> exactTrace.entryMethods.contains(each.in().key()))
            .flatMap(each -> each.in().method().code().orElseThrow().elementStream())
            .anyMatch(ReturnInstruction.class::isInstance);
    report(
        Rule.REPLICATED,
        changesAfterWaits(handlers)
            .filter(each -> drained.contains(each.target()) && !awaited.contains(each.target()))
            .filter(_ -> returns),
        _ -> "a handler waits, and then adds work for a loop",
        "the loop may have ended by then; leave it only if Workflow.handlersFinished() is true too");
  }

  private void report(
      Rule rule, Stream<StateEvent> events, Function<StateEvent, String> what, String advice) {
    report(rule, true, events, what, advice);
  }

  private void report(
      Rule rule,
      boolean isCertain,
      Stream<StateEvent> events,
      Function<StateEvent, String> what,
      String advice) {
    events
        .filter(each -> !Suppressions.allows(trace.index, each.in(), rule))
        .forEach(each -> add(rule, isCertain, each.in(), each.line(), what.apply(each), advice));
  }

  private void add(
      Rule rule, boolean isCertain, Declared in, int line, String what, String advice) {
    String text =
        what
            + " in "
            + SourceNames.position(in, line)
            + ": "
            + (trace.workflow.isEmpty() ? Advice.plain(advice) : advice);
    found.add(new LintMessage(rule, isCertain, ClassIndex.name(in.owner()), line, "", text));
  }
}
