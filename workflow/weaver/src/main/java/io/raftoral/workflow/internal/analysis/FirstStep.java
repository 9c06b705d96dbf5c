package io.raftoral.workflow.internal.analysis;

import io.raftoral.workflow.internal.analysis.StateEvent.Kind;
import io.raftoral.workflow.internal.analysis.StateEvent.Target;
import io.raftoral.workflow.internal.bytecode.ClassIndex;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Finds the state that an entry method uses before any handler can have run: in its first side
 * effect or child start, or as its result. In case of doubt, it finds nothing. The lint warns if
 * only handlers change that state, because it then still has its initial value.
 */
final class FirstStep {
  private static final Pattern NEVER_YIELDS =
      Pattern.compile(
          "(org/slf4j|kotlin)/.*|io/raftoral/workflow/"
              + "((Replicated\\w+|\\w+Options)\\..*|Workflow\\.(logger|id))");

  private final Map<Target, StateEvent> reads = new HashMap<>();
  private final Map<Target, StateEvent> usedReads = new LinkedHashMap<>();
  private final Set<Target> testedTargets = new HashSet<>();
  private boolean pending;
  private boolean inBody;

  /** Traces the entry method. */
  void traceEntry(Runnable entry) {
    reads.clear();
    usedReads.clear();
    testedTargets.clear();
    pending = true;
    entry.run();
    pending = false;
  }

  /** Whether the trace is in the entry method, and no handler can have run yet. */
  boolean isPending() {
    return pending;
  }

  /** Traces the call of a side effect, including its body. */
  void traceEffect(Aliases arguments, Runnable call) {
    use(arguments);
    boolean outer = inBody;
    inBody |= pending;
    call.run();
    inBody = outer;
  }

  void onEvent(StateEvent event) {
    if (event.yields() || event.kind() == Kind.COMPUTE) {
      pending = false;
    } else if (pending && event.kind() == Kind.READ) {
      reads.put(event.target(), event);
    }
  }

  void onReadInBody(StateEvent read) {
    if (inBody) {
      usedReads.putIfAbsent(read.target(), read);
    }
  }

  /** Code that is not traced may wait or call side effects. */
  void onLibraryCall(String owner, String name) {
    pending =
        pending
            && (ClassIndex.isPlatform(owner) || NEVER_YIELDS.matcher(owner + "." + name).matches());
  }

  void onCondition(Aliases value) {
    if (pending) {
      sources(value).forEach(testedTargets::add);
    }
  }

  /** Records an argument of a step, or the entry method's result. */
  void use(Aliases value) {
    if (pending) {
      sources(value)
          .flatMap(target -> Stream.ofNullable(reads.get(target)))
          .forEach(read -> usedReads.put(read.target(), read));
    }
  }

  /** Discards a step that is in a loop or callback, where it can also run after handlers. */
  void discard() {
    usedReads.clear();
  }

  /** Returns the reads of the given state that are used, unless a condition tests it first. */
  Stream<StateEvent> unguardedReads(Set<Target> state) {
    return Collections.disjoint(testedTargets, state)
        ? usedReads.values().stream().filter(each -> state.contains(each.target()))
        : Stream.empty();
  }

  private static Stream<Target> sources(Aliases value) {
    return Stream.concat(
        value.only(Aliases.Loaded.class).stream().map(Aliases.Loaded::target),
        value.elements().only(Aliases.Part.class).stream().map(Aliases.Part::target));
  }
}
