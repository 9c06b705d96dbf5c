package io.raftoral.workflow.analysis;

import io.raftoral.workflow.bytecode.ClassIndex.Declared;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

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

  /** A step, and whether it throws in cancelled code. */
  public record Step(String name, Failure failure, boolean isCancellable) {}

  /** The steps of a method, by the index of the call among the elements of its code. */
  public record InMethod(Declared method, Map<Integer, Set<Step>> calls) {}

  private final List<Step> reached = new ArrayList<>();
  private final Map<String, InMethod> methods = new LinkedHashMap<>();
  private int shields;

  StepSites() {}

  /** Returns the methods that reach a step. */
  public Collection<InMethod> methods() {
    return methods.values();
  }

  void add(String name, Failure failure, boolean isCancellable) {
    reached.add(new Step(name, failure, isCancellable && shields == 0));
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
    if (count() > countBefore) {
      methods
          .computeIfAbsent(method.key(), _ -> new InMethod(method, new TreeMap<>()))
          .calls()
          .computeIfAbsent(element, _ -> new LinkedHashSet<>())
          .addAll(reached.subList(countBefore, count()));
    }
  }
}
