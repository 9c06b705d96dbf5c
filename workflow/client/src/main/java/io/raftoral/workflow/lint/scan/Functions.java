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
 * Lambdas and references to methods, from where they are written to where workflow code calls them: a helper may hand its elements
 * to one, an enum or a map may hold them, and the body of a side effect may call what workflow code never does.
 *
 * <p>A function is looked into where it is called, with what it is given there. Where it is not known which one that is, those count
 * that may be meant.
 */
final class Functions {
  private final Scan scan;
  private final Map<String, Written> written = new LinkedHashMap<>();

  /** Functions that left the sight of the scan: a library may call them. */
  private final Set<String> escaped = new HashSet<>();

  /** Functions in collections, and in fields that hold several. */
  private final Set<String> kept = new HashSet<>();

  /** Interfaces by which workflow code calls functions that are not known. */
  private final Set<String> unknown = new HashSet<>();

  private boolean grew;

  /** Where a function is written; quiet if that is no workflow code. */
  private record Written(Known.Lambda function, Declared in, Declared around, int line, boolean quiet) {}

  Functions(Scan scan) {
    this.scan = scan;
  }

  /** Whether more is known than when this was last asked. */
  boolean grew() {
    boolean did = grew;
    grew = false;
    return did;
  }

  /** The code of a method makes one. */
  void written(Known.Lambda function, Visit visit, int line) {
    Written before = written.get(function.site());
    boolean quiet = visit.quiet() && (before == null || before.quiet);
    written.put(function.site(), new Written(function, visit.in(), visit.around(), line, quiet));
  }

  /** Something is called that may call it, and cannot be looked into. */
  void escapes(Known.@Nullable Lambda function) {
    grew |= function != null && escaped.add(function.site());
  }

  /** It is put where others are, so that it will not be known which of them is taken out. */
  void keep(Known.@Nullable Lambda function) {
    grew |= function != null && kept.add(function.site());
  }

  /** Whether workflow code may call it for which no call was found. */
  boolean mayBeCalled(Known.Lambda function) {
    return escaped.contains(function.site()) || unknown.stream().anyMatch(each -> is(function, each));
  }

  private boolean is(Known.Lambda function, String type) {
    return scan.index().isSubtype(function.function(), type);
  }

  /** Workflow code calls one of those that were kept where no workflow code runs: an enum's, or those in a static map. */
  void callUnknown(MethodCall call, Visit from, @Nullable Nondeterminism each) {
    if (unknown.add(call.owner())) {
      grew |= written.values().stream().anyMatch(one -> is(one.function, call.owner()));
    }
    for (Written one : List.copyOf(written.values())) {
      if (one.quiet && !from.quiet() && kept.contains(one.function.site()) && is(one.function, call.owner())) {
        call(one.function, call.arguments(), from, each);
      }
    }
  }

  /** Workflow code calls it. What it has filled in a random order is told by the indexes of what it holds on to. */
  Outcome call(Known.Lambda function, List<Value> arguments, Visit from, @Nullable Nondeterminism each) {
    Written place = written.get(function.site());
    if (place == null || from.depth() > Scan.MAX_DEPTH) {
      return Outcome.UNKNOWN;
    }
    Visit there =
        new Visit(
            scan, place.in, place.around, from, from.quiet(), from.allowed(), each, from.level(), from.isWarnOnly() || place.quiet);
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
    return outcome.spoiled().isEmpty() ? new Outcome(outcome.result(), calls.spoiled(), calls.left()) : outcome;
  }
}
