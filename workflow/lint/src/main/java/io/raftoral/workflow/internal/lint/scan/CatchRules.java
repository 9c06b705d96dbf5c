package io.raftoral.workflow.internal.lint.scan;

import io.raftoral.workflow.internal.analysis.StateTrace;
import io.raftoral.workflow.internal.analysis.StepSites;
import io.raftoral.workflow.internal.analysis.StepSites.Failure;
import io.raftoral.workflow.internal.analysis.StepSites.Step;
import io.raftoral.workflow.internal.bytecode.Annotated;
import io.raftoral.workflow.internal.bytecode.CatchFlow;
import io.raftoral.workflow.internal.bytecode.ClassIndex;
import io.raftoral.workflow.internal.bytecode.ClassIndex.Declared;
import io.raftoral.workflow.internal.bytecode.DeclaredOptions;
import io.raftoral.workflow.internal.bytecode.SourceNames;
import io.raftoral.workflow.lint.Rule;
import java.lang.classfile.CodeElement;
import java.lang.classfile.Instruction;
import java.lang.classfile.Opcode;
import java.lang.classfile.constantpool.ClassEntry;
import java.lang.classfile.instruction.ConstantInstruction;
import java.lang.classfile.instruction.ExceptionCatch;
import java.lang.classfile.instruction.InvokeDynamicInstruction;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.classfile.instruction.LoadInstruction;
import java.lang.classfile.instruction.StoreInstruction;
import java.lang.classfile.instruction.TypeCheckInstruction;
import java.lang.constant.ClassDesc;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Checks how one method's {@code catch} and {@code finally} blocks treat cancellation and failed
 * steps.
 */
final class CatchRules {
  static final String TIMEOUT = "java/util/concurrent/TimeoutException";
  private static final String CANCELLED = "io/raftoral/workflow/WorkflowCancelledException";
  static final String EFFECT_FAILED = "io/raftoral/workflow/SideEffectFailedException";
  static final String UNCHECKED_IO = "java/io/UncheckedIOException";

  /** The exceptions that the engine or the JVM may throw anywhere. */
  private static final List<String> UNIVERSAL =
      List.of(
          CANCELLED,
          "java/lang/InterruptedException",
          "java/lang/NullPointerException",
          "java/lang/ArithmeticException",
          "java/lang/ClassCastException",
          "java/lang/ArrayIndexOutOfBoundsException");

  /** A mistake at a line of the method. */
  record Violation(Rule rule, int line, String what, String advice, boolean isCertain) {
    Violation(Rule rule, int line, String what, String advice) {
      this(rule, line, what, advice, true);
    }
  }

  private final StateTrace trace;
  private final ClassIndex index;
  private final Declared method;
  private final CatchFlow flow;
  private final Map<Integer, Set<Step>> calls;
  private final List<Violation> found = new ArrayList<>();

  private CatchRules(StateTrace trace, StepSites.InMethod steps) {
    this.trace = trace;
    index = trace.index;
    method = steps.method();
    flow = new CatchFlow(steps.method().method().code().orElseThrow());
    calls = steps.calls();
  }

  static List<Violation> check(StateTrace trace, StepSites.InMethod steps) {
    CatchRules rules = new CatchRules(trace, steps);
    for (ExceptionCatch caught : rules.flow.catches) {
      if (type(caught).equals(EFFECT_FAILED)) {
        rules.checkWrapperCatch(caught);
      } else if (rules.receivesCancellation(caught)) {
        rules.checkCleanup(caught);
      }
      rules.checkRetried(caught);
    }
    return rules.found;
  }

  /** Finds the {@code catch (RuntimeException e)} clauses that a step's timeout passes by. */
  static List<Violation> missedTimeouts(StateTrace trace, StepSites.InMethod steps) {
    CatchRules rules = new CatchRules(trace, steps);
    return rules.flow.catches.stream()
        .filter(caught -> type(caught).equals("java/lang/RuntimeException"))
        .flatMap(caught ->
            rules
                .steps(at -> rules.flow.covers(caught, at))
                .filter(Step::throwsTimeout)
                .filter(step -> !rules.waitsAfterTimeout(step))
                .limit(1)
                .map(step ->
                    new Violation(
                        Rule.IO,
                        rules.lineOf(caught),
                        "catch (RuntimeException) misses the timeout of " + step.name(),
                        "the step throws the checked TimeoutException without declaring it; catch Exception and test Workflow.isStepFailure(e), or declare and catch TimeoutException")))
        .toList();
  }

  /**
   * Finds the {@code catch (UncheckedIOException e)} clauses around steps, which never throw that
   * class. Other JDK exceptions are not rebuilt either, but workflow code may throw those itself,
   * as when it parses a date.
   */
  static List<Violation> missedIoFailures(StateTrace trace, StepSites.InMethod steps) {
    CatchRules rules = new CatchRules(trace, steps);
    return rules.flow.catches.stream()
        .filter(caught -> type(caught).equals(UNCHECKED_IO))
        .filter(caught ->
            rules.flow.clauses(caught).noneMatch(each -> type(each).equals(EFFECT_FAILED)))
        .flatMap(caught ->
            rules
                .steps(at -> rules.flow.covers(caught, at))
                .filter(step -> step.failure() != Failure.NONE)
                .limit(1)
                .map(step ->
                    new Violation(
                        Rule.IO,
                        rules.lineOf(caught),
                        "catch (UncheckedIOException) misses the failures of " + step.name(),
                        "that class is not rebuilt from the journal; catch SideEffectFailedException and test isA(UncheckedIOException.class)",
                        !rules.onlyEffects(caught, UNCHECKED_IO).isEmpty())))
        .toList();
  }

  private boolean waitsAfterTimeout(Step step) {
    Declared effect = step.effect();
    return effect != null && waitsAfter(effect, TIMEOUT, step.isInUpdate());
  }

  private boolean waitsAfter(Declared effect, String exception, boolean isInUpdate) {
    boolean isOwnTool =
        Annotated.isTool(effect.method()) && trace.isWorkflow(ClassIndex.name(effect.owner()));
    DeclaredOptions options = new DeclaredOptions(index, effect);
    // An update's step that changes something keeps retrying while it is in doubt.
    boolean givesUp = isOwnTool || isInUpdate && options.isReadOnly();
    return options.waitsAfter(exception, !givesUp);
  }

  /** Finds a catch block that runs only after an operator has given up on a waiting step. */
  private void checkRetried(ExceptionCatch caught) {
    String exception = type(caught);
    if (exception.equals(EFFECT_FAILED)) {
      testedWrappedExceptions(caught)
          .filter(each -> isSpecific(each) || each.equals(UNCHECKED_IO))
          .filter(each -> !onlyEffects(caught, each).isEmpty())
          .forEach(each -> reportIfWaiting(caught, each, "isA(%s.class) is not reached"));
    } else if (isSpecific(exception) && !onlyWrapsChecked(caught)) {
      reportIfWaiting(caught, exception, "catch (%s) is not reached");
    }
  }

  /** Returns each {@code X} of {@code e.isA(X.class)} or {@code e.is(X.class)} that is wrapped. */
  private Stream<String> testedWrappedExceptions(ExceptionCatch caught) {
    List<Instruction> block =
        flow.block(caught).stream()
            .mapToObj(flow.code::get)
            .flatMap(each -> each instanceof Instruction it ? Stream.of(it) : Stream.empty())
            .toList();
    Set<String> tested = new LinkedHashSet<>();
    if (block.isEmpty() || !(block.getFirst() instanceof StoreInstruction variable)) {
      return Stream.empty();
    }
    for (int i = 1; i + 2 < block.size(); i++) {
      if (block.get(i) instanceof StoreInstruction store && store.slot() == variable.slot()) {
        break;
      }
      if (block.get(i) instanceof LoadInstruction load
          && load.slot() == variable.slot()
          && block.get(i + 2) instanceof InvokeInstruction call
          && call.owner().name().equalsString(EFFECT_FAILED)
          && call.name().stringValue().matches("isA?")) {
        wrappedException(block.get(i + 1)).ifPresent(tested::add);
      }
    }
    return tested.stream();
  }

  private void reportIfWaiting(ExceptionCatch caught, String exception, String subject) {
    boolean isInUpdate =
        steps(tryBlock(caught)).filter(each -> each.effect() != null).allMatch(Step::isInUpdate);
    List<Declared> effects = onlyEffects(caught, type(caught));
    if (effects.isEmpty()
        || !effects.stream().allMatch(each -> waitsAfter(each, exception, isInUpdate))) {
      return;
    }
    String simple = exception.replaceAll(".*[/$]", "");
    String names =
        effects.stream()
            .map(each -> SourceNames.method(each.method()) + "()")
            .distinct()
            .collect(Collectors.joining(" or "));
    found.add(
        new Violation(
            Rule.WAIT,
            lineOf(caught),
            subject.replace("%s", simple) + " after a failure of " + names,
            "the step retries that exception, and then waits for an operator; "
                + (exception.equals(TIMEOUT)
                    ? "give it a retry policy without thenWait"
                    : "add notOn = "
                        + simple
                        + ".class to its @SideEffect or @SideEffectDefaults, or give it a retry policy without thenWait")));
  }

  private boolean isSpecific(String exception) {
    return index.isSubtype(exception, "java/lang/Exception")
        && !exception.matches("io/raftoral/workflow/[^/$]*|" + UNCHECKED_IO)
        && UNIVERSAL.stream().noneMatch(each -> index.isSubtype(each, exception));
  }

  /** The compiler may force code to wrap a library's checked exception, which is worth retrying. */
  private boolean onlyWrapsChecked(ExceptionCatch caught) {
    BitSet block = flow.block(caught);
    return !trace.isApplication(type(caught))
        && !index.isSubtype(type(caught), "java/lang/RuntimeException")
        && flow.alwaysThrows(flow.indexOf(caught.handler()), block)
        && steps(block::get).findAny().isEmpty();
  }

  private List<Declared> onlyEffects(ExceptionCatch caught, String exception) {
    return ExceptionSources.onlyEffects(trace, method, tryBlock(caught), exception);
  }

  /** A return statement splits a try block into several ranges. */
  private IntPredicate tryBlock(ExceptionCatch caught) {
    return at ->
        flow.catches.stream()
            .anyMatch(each -> each.handler().equals(caught.handler()) && flow.covers(each, at));
  }

  private boolean receivesCancellation(ExceptionCatch caught) {
    boolean matches =
        caught.catchType().isEmpty()
            || flow.clauses(caught)
                .filter(each -> index.isSubtype(CANCELLED, type(each)))
                .limit(1)
                .anyMatch(each -> each.handler().equals(caught.handler()));
    return matches && steps(at -> flow.covers(caught, at)).anyMatch(Step::isCancellable);
  }

  /** A catch that continues may be a fallback or a retry, which a cancellation should prevent. */
  private void checkCleanup(ExceptionCatch caught) {
    boolean isFinally = caught.catchType().isEmpty();
    boolean isCleanup = isFinally || type(caught).equals(CANCELLED);
    BitSet block = flow.block(caught);
    if (!isCleanup
        && flow.reachable(flow.indexOf(caught.handler()), false, _ -> false)
            .get(flow.indexOf(caught.tryStart()))) {
      return;
    }
    BitSet unguarded = isCleanup ? block : unguarded(caught);
    for (int call : calls.keySet()) {
      if (block.get(call) && unguarded.get(call) && (isCleanup || flow.alwaysThrows(call, block))) {
        steps(at -> at == call)
            .filter(Step::isCancellable)
            .findFirst()
            .ifPresent(step ->
                found.add(
                    new Violation(
                        Rule.WAIT,
                        flow.line(call),
                        "unshielded cleanup calls " + step.name(),
                        "cancelled code cannot start steps, so it is skipped after a cancellation;"
                            + " wrap it in Workflow.shielded(() -> …)"
                            + (isCleanup
                                ? ""
                                : ", or test Workflow.isStepFailure(e) if it is only for failures"))));
      }
    }
  }

  /** Returns the code that a handler reaches without testing the type of an exception. */
  private BitSet unguarded(ExceptionCatch caught) {
    return flow.reachable(
        flow.indexOf(caught.handler()),
        false,
        at ->
            switch (flow.code.get(at)) {
              case TypeCheckInstruction test -> test.opcode() == Opcode.INSTANCEOF;
              // Such as Workflow.isStepFailure(e), or the application's own isRetryable(e).
              case InvokeInstruction call ->
                  call.type().stringValue().matches(".*(Throwable|Exception);[)]Z");
              case InvokeDynamicInstruction dynamic -> dynamic.name().equalsString("typeSwitch");
              default -> false;
            });
  }

  private void checkWrapperCatch(ExceptionCatch caught) {
    List<Step> steps = steps(tryBlock(caught)).toList();
    if (steps.stream().anyMatch(each -> each.failure() == Failure.WRAPPED)
        || !flow.clauses(caught)
            .allMatch(each -> index.isSubtype(type(each), "io/raftoral/workflow/RaftoralException"))
        || flow.block(caught).stream()
            .anyMatch(at -> wrappedException(flow.code.get(at)).isPresent())) {
      return;
    }
    steps.stream()
        .filter(each -> each.failure() == Failure.ORIGINAL)
        .findFirst()
        .ifPresent(step ->
            found.add(
                new Violation(
                    Rule.IO,
                    lineOf(caught),
                    "catch (SideEffectFailedException) misses the failures of " + step.name(),
                    "an annotated side effect throws its original exception; catch that type, or catch Exception and test Workflow.isStepFailure(e)")));
  }

  /** Returns the class of an element that is the literal of an exception that cannot be rebuilt. */
  private Optional<String> wrappedException(CodeElement element) {
    return element instanceof ConstantInstruction constant
            && constant.constantValue() instanceof ClassDesc type
        ? Optional.of(ClassIndex.internal(type))
            .filter(name -> Catches.lostField(index, name) != null || isWrappedJdkException(name))
        : Optional.empty();
  }

  private static boolean isWrappedJdkException(String name) {
    try {
      Class<?> type =
          Class.forName(name.replace('/', '.'), false, ClassLoader.getPlatformClassLoader());
      return Exception.class.isAssignableFrom(type)
          && Stream.of(type.getConstructors())
              .map(each -> List.of(each.getParameterTypes()))
              .noneMatch(each ->
                  each.isEmpty()
                      || each.equals(List.of(String.class))
                      || each.equals(List.of(String.class, Throwable.class)));
    } catch (ClassNotFoundException notInTheJdk) {
      return false;
    }
  }

  private Stream<Step> steps(IntPredicate where) {
    return calls.entrySet().stream()
        .filter(each -> where.test(each.getKey()))
        .flatMap(each -> each.getValue().stream());
  }

  private int lineOf(ExceptionCatch caught) {
    return flow.line(flow.indexOf(caught.handler()) + 1);
  }

  private static String type(ExceptionCatch caught) {
    return caught.catchType().map(ClassEntry::asInternalName).orElse("");
  }
}
