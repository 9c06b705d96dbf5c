package io.raftoral.workflow.lint.scan;

import io.raftoral.workflow.bytecode.ClassIndex.Declared;
import io.raftoral.workflow.lint.scan.MethodScan.Outcome;
import io.raftoral.workflow.lint.scan.Value.Known;
import io.raftoral.workflow.lint.scan.Value.Nondeterminism;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Tracks lambdas and method references from their declarations to their calls. They may be passed
 * to helpers, stored in enums or maps, or called only by side effects.
 *
 * <p>A function is analyzed at each call site, with that site's arguments. If the target is
 * unknown, all candidates are analyzed.
 */
final class Functions {
  private final Scan scan;
  private final Map<String, Written> written = new LinkedHashMap<>();

  /** Functions that were passed to unanalyzed code, which may call them. */
  private final Set<String> escaped = new HashSet<>();

  /** Functions in collections, and in fields that hold several. */
  private final Set<String> kept = new HashSet<>();

  /** Interfaces by which workflow code calls functions that are not known. */
  private final Set<String> unknown = new HashSet<>();

  private boolean grew;

  /** A function's declaration. {@code quiet} means that it is outside workflow code. */
  private record Written(
      Known.Lambda function, Declared in, Declared around, int line, boolean quiet) {}

  Functions(Scan scan) {
    this.scan = scan;
  }

  /** Whether the analysis has learned anything since the last call. */
  boolean grew() {
    boolean did = grew;
    grew = false;
    return did;
  }

  /** Records a function's declaration. */
  void written(Known.Lambda function, Visit visit, int line) {
    Written before = written.get(function.site());
    boolean quiet = visit.quiet() && (before == null || before.quiet);
    written.put(function.site(), new Written(function, visit.in(), visit.around(), line, quiet));
  }

  /** Records that a function is passed to code that cannot be analyzed. */
  void escapes(Known.@Nullable Lambda function) {
    grew |= function != null && escaped.add(function.site());
  }

  /** Records that a function is stored with others, so that a later read may return any of them. */
  void keep(Known.@Nullable Lambda function) {
    grew |= function != null && kept.add(function.site());
  }

  /** Whether workflow code may call a function, although no call was found. */
  boolean mayBeCalled(Known.Lambda function) {
    return escaped.contains(function.site())
        || unknown.stream().anyMatch(each -> is(function, each));
  }

  private boolean is(Known.Lambda function, String type) {
    return scan.index().isSubtype(function.function(), type);
  }

  /**
   * Analyzes a call with an unknown target. The candidates are the functions that initializers have
   * stored, for example in an enum or a static map.
   */
  void callUnknown(MethodCall call, Visit from, @Nullable Nondeterminism each) {
    if (unknown.add(call.owner())) {
      grew |= written.values().stream().anyMatch(one -> is(one.function, call.owner()));
    }
    for (Written one : List.copyOf(written.values())) {
      if (one.quiet
          && !from.quiet()
          && kept.contains(one.function.site())
          && is(one.function, call.owner())) {
        call(one.function, call.arguments(), from, each);
      }
    }
  }

  /**
   * Analyzes a call of a function. The outcome identifies mutated captured values by their indexes.
   */
  Outcome call(
      Known.Lambda function, List<Value> arguments, Visit from, @Nullable Nondeterminism each) {
    Written place = written.get(function.site());
    if (place == null || from.depth() > Scan.MAX_DEPTH) {
      return Outcome.UNKNOWN;
    }
    Visit there =
        new Visit(
            scan,
            place.in,
            place.around,
            from,
            from.quiet(),
            from.allowed(),
            each,
            from.level(),
            from.isWarnOnly() || place.quiet);
    Frame held = new Frame();
    Map<Integer, Integer> indexes = new LinkedHashMap<>();
    List<Value> known = new ArrayList<>();
    for (Value value : function.captured()) {
      indexes.put(known.size(), known.size());
      held.local(known.size(), value);
      known.add(value);
    }
    for (int i = 0; i < arguments.size(); i++) {
      String declared = i < function.parameters().size() ? function.parameters().get(i) : "";
      known.add(ReturnedValues.typed(arguments.get(i).outside(), declared));
    }
    CallScan calls = new CallScan(there, new UnorderedLoops(List.of(), each), indexes);
    calls.captured(function, List.copyOf(indexes.keySet()));
    Outcome outcome = calls.perform(function, known, place.line, each, held);
    return outcome.unorderedArguments().isEmpty()
        ? new Outcome(outcome.result(), calls.unorderedArguments(), calls.left())
        : outcome;
  }
}
