package io.raftoral.workflow.internal.analysis;

import io.raftoral.workflow.internal.bytecode.ClassIndex.Declared;
import java.lang.classfile.CodeElement;
import java.lang.classfile.CodeModel;
import java.lang.classfile.Label;
import java.lang.classfile.instruction.LabelTarget;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Records which steps and waits each call instruction reaches, directly or through its callees. */
public final class StepSites {
  /** How a step reports the failure of a side effect. */
  public enum Failure {
    /** It throws the side effect's own exception. */
    ORIGINAL,
    /** It may throw a {@code SideEffectFailedException}. */
    WRAPPED,
    NONE
  }

  /**
   * A step or wait.
   *
   * @param isCancellable whether it throws in cancelled code
   * @param throwsTimeout whether a {@code TimeoutException} that it does not declare leaves the
   *     calling method
   * @param effect the method of an annotated side effect; otherwise null
   */
  public record Step(
      String name,
      Failure failure,
      boolean isCancellable,
      boolean throwsTimeout,
      @Nullable Declared effect,
      boolean isInUpdate) {}

  /** The steps of a method, by the index of the call among the elements of its code. */
  public record InMethod(Declared method, Map<Integer, Set<Step>> calls) {}

  /** {@code TimeoutException} and its superclasses. */
  static final Set<String> TIMEOUT_TYPES =
      Set.of("java/util/concurrent/TimeoutException", "java/lang/Exception", "java/lang/Throwable");

  private final List<Step> reached = new ArrayList<>();
  private final Map<String, InMethod> methods = new LinkedHashMap<>();
  private int shields;

  StepSites() {}

  /** Returns the methods that reach a step. */
  public Collection<InMethod> methods() {
    return methods.values();
  }

  void add(String name, Failure failure, boolean isCancellable) {
    reached.add(new Step(name, failure, isCancellable && shields == 0, false, null, false));
  }

  void addAnnotated(String name, Declared effect, boolean throwsTimeout, boolean isInUpdate) {
    reached.add(new Step(name, Failure.ORIGINAL, shields == 0, throwsTimeout, effect, isInUpdate));
  }

  /** Notes that timeouts of the steps since an earlier {@link #count} do not reach the caller. */
  void containTimeouts(int countBefore) {
    reached
        .subList(countBefore, count())
        .replaceAll(each ->
            new Step(
                each.name, each.failure, each.isCancellable, false, each.effect, each.isInUpdate));
  }

  /** Traces code that a cancellation does not interrupt. */
  void shielded(Runnable trace) {
    shields++;
    trace.run();
    shields--;
  }

  int count() {
    return reached.size();
  }

  /** Attributes the steps since an earlier {@link #count} to a call instruction. */
  void endCall(Declared method, int element, int countBefore) {
    if (reached.subList(countBefore, count()).stream().anyMatch(Step::throwsTimeout)
        && catchesTimeout(method.method().code().orElseThrow(), element)) {
      containTimeouts(countBefore);
    }
    if (count() > countBefore) {
      methods
          .computeIfAbsent(method.key(), _ -> new InMethod(method, new TreeMap<>()))
          .calls()
          .computeIfAbsent(element, _ -> new LinkedHashSet<>())
          .addAll(reached.subList(countBefore, count()));
    }
  }

  private static boolean catchesTimeout(CodeModel code, int element) {
    Set<Label> passed = new HashSet<>();
    for (CodeElement each : code.elementList().subList(0, element)) {
      if (each instanceof LabelTarget target) {
        passed.add(target.label());
      }
    }
    return code.exceptionHandlers().stream()
        .filter(each -> passed.contains(each.tryStart()) && !passed.contains(each.tryEnd()))
        .flatMap(each -> each.catchType().stream())
        .anyMatch(type -> TIMEOUT_TYPES.contains(type.asInternalName()));
  }
}
