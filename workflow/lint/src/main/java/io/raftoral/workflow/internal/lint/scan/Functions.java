package io.raftoral.workflow.internal.lint.scan;

import io.raftoral.workflow.internal.bytecode.ClassIndex.Declared;
import io.raftoral.workflow.internal.lint.scan.MethodScan.Outcome;
import io.raftoral.workflow.internal.lint.scan.Value.Known;
import io.raftoral.workflow.internal.lint.scan.Value.Nondeterminism;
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
  private final Map<String, Declaration> declarations = new LinkedHashMap<>();

  /** Functions that were passed to unanalyzed code, which may call them. */
  private final Set<String> escaped = new HashSet<>();

  /** Functions in collections, and in fields that hold several. */
  private final Set<String> storedFunctions = new HashSet<>();

  /** Interfaces by which workflow code calls functions that are not known. */
  private final Set<String> unresolvedInterfaces = new HashSet<>();

  private boolean hasNewFacts;

  /** A function's declaration. {@code inInitializer} means that it is outside workflow code. */
  private record Declaration(
      Known.Lambda function,
      Declared in,
      Declared around,
      int line,
      boolean inInitializer,
      boolean isOriginal) {}

  Functions(Scan scan) {
    this.scan = scan;
  }

  /** Whether the analysis has learned anything since the last call. */
  boolean pollChanged() {
    boolean result = hasNewFacts;
    hasNewFacts = false;
    return result;
  }

  /** Records a function's declaration. */
  void recordDeclaration(Known.Lambda function, Visit visit, int line) {
    Declaration before = declarations.get(function.site());
    boolean inInitializer = visit.inInitializer() && (before == null || before.inInitializer);
    declarations.put(
        function.site(),
        new Declaration(
            function, visit.in(), visit.around(), line, inInitializer, visit.isOriginal()));
  }

  /** Records that a function is passed to code that cannot be analyzed. */
  void escapes(Known.@Nullable Lambda function) {
    hasNewFacts |= function != null && escaped.add(function.site());
  }

  /** Records that a function is stored with others, so that a later read may return any of them. */
  void keep(Known.@Nullable Lambda function) {
    hasNewFacts |= function != null && storedFunctions.add(function.site());
  }

  /** Whether workflow code may call a function, although no call was found. */
  boolean mayBeCalled(Known.Lambda function) {
    return escaped.contains(function.site())
        || unresolvedInterfaces.stream().anyMatch(each -> implementsType(function, each));
  }

  private boolean implementsType(Known.Lambda function, String type) {
    return scan.index().isSubtype(function.function(), type);
  }

  /**
   * Analyzes a call with an unknown target. The candidates are the functions that initializers have
   * stored, for example in an enum or a static map.
   */
  void callUnknown(MethodCall call, Visit from, @Nullable Nondeterminism each) {
    if (unresolvedInterfaces.add(call.owner())) {
      hasNewFacts |=
          declarations.values().stream()
              .anyMatch(candidate -> implementsType(candidate.function, call.owner()));
    }
    for (Declaration candidate : List.copyOf(declarations.values())) {
      if (candidate.inInitializer
          && !from.inInitializer()
          && storedFunctions.contains(candidate.function.site())
          && implementsType(candidate.function, call.owner())) {
        call(candidate.function, call.arguments(), from, each);
      }
    }
  }

  /**
   * Analyzes a call of a function. The outcome identifies mutated captured values by their indexes.
   */
  Outcome call(
      Known.Lambda function, List<Value> arguments, Visit from, @Nullable Nondeterminism each) {
    Declaration declaration = declarations.get(function.site());
    if (declaration == null || from.depth() > Scan.MAX_DEPTH) {
      return Outcome.UNKNOWN;
    }
    Visit declarationVisit =
        new Visit(
            scan,
            declaration.in,
            declaration.around,
            from,
            from.inInitializer(),
            from.allowed(),
            each,
            from.level(),
            declaration.isOriginal);
    scan.effectVisibility().checkFunction(declarationVisit, function, declaration.line);
    Frame frame = new Frame();
    Map<Integer, Integer> indexes = new LinkedHashMap<>();
    List<Value> operands = new ArrayList<>();
    for (Value value : function.captured()) {
      indexes.put(operands.size(), operands.size());
      frame.local(operands.size(), value);
      operands.add(value);
    }
    for (int i = 0; i < arguments.size(); i++) {
      String declared = i < function.parameters().size() ? function.parameters().get(i) : "";
      operands.add(ReturnedValues.typed(arguments.get(i).outside(), declared));
    }
    CallScan calls = new CallScan(declarationVisit, new UnorderedLoops(List.of(), each), indexes);
    calls.captured(function, List.copyOf(indexes.keySet()));
    Outcome outcome = calls.perform(function, operands, declaration.line, each, frame);
    return outcome.unorderedArguments().isEmpty()
        ? new Outcome(outcome.result(), calls.unorderedArguments(), calls.unorderedCaptures())
        : outcome;
  }
}
