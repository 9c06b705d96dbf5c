package io.raftoral.workflow.internal.lint.scan;

import io.raftoral.workflow.internal.lint.scan.Value.Degree;
import io.raftoral.workflow.internal.lint.scan.Value.Known;
import io.raftoral.workflow.internal.lint.scan.Value.Nondeterminism;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Tracks nested collections. A sorted map may hold unordered sets, which matters once one is
 * retrieved.
 */
final class Nested {
  private static final Pattern ELEMENT_ACCESSORS =
      Pattern.compile(
          "get|getOrDefault|getValue|getFirst|getLast|remove|removeFirst|removeLast|next|nextElement|element|poll.*|pop|peek.*"
              + "|compute.*|merge|putIfAbsent|orElse.*|.*(first|last|floor|ceiling|higher|lower)Entry");

  /** Matches calls whose results do not contain the nested collections. */
  private static final Pattern WITHOUT_NESTED_RESULT =
      Pattern.compile("keySet|getKey|.*Key|map|mapTo.*|mapMulti.*|flatMap.*|reduce");

  private Nested() {}

  /** Whether a call returns an element of its receiver. */
  static boolean returnsElement(MethodCall call) {
    return call.owner().startsWith("java/util/")
        && !call.owner().startsWith("java/util/stream/")
        && ELEMENT_ACCESSORS.matcher(call.name()).matches();
  }

  /** Returns the nested nondeterminism that a collection gains from this element, or null. */
  static @Nullable Nondeterminism gainedFrom(Value element) {
    Nondeterminism nondeterminism = element.nondeterminism();
    return nondeterminism == null
            || nondeterminism.degree() == Degree.CHOICE
            || DefaultZone.isCauseOf(nondeterminism)
        ? element.inner()
        : Nondeterminism.join(element.inner(), nondeterminism);
  }

  /** What a call returns, with what is known of the collections in it. */
  static Value result(MethodCall call, Value result) {
    Value receiver = call.receiver();
    Nondeterminism inner = receiver == null ? null : receiver.inner();
    boolean isCopy = receiver == null || call.name().equals("<init>");
    for (Value each : isCopy ? call.arguments() : List.<Value>of()) {
      inner = Nondeterminism.join(inner, each.inner());
    }
    if (call.name().equals("collect") && call.last().known() instanceof Known.Collects collector) {
      return result
          .containing(inner)
          .containing(collector.inside(receiver == null ? null : receiver.nondeterminism()));
    }
    if (inner == null || WITHOUT_NESTED_RESULT.matcher(call.name()).matches()) {
      return result;
    }
    return returnsElement(call) ? taken(result, inner) : result.containing(inner);
  }

  /**
   * Returns a retrieved element with {@code inner}, the nondeterminism that its collection tracks
   * for its elements.
   */
  static Value taken(Value element, @Nullable Nondeterminism inner) {
    return inner == null
        ? element
        : element
            .containing(inner)
            .nondeterminism(Nondeterminism.join(element.nondeterminism(), inner));
  }

  /** Refines a value after a cast, which may show that it is not a collection. */
  static Value cast(Value value) {
    boolean isCollection = value.type().matches("java/util/.*|java/lang/Iterable|\\[.*");
    Nondeterminism nondeterminism = value.nondeterminism();
    return value.inner() == null
            || nondeterminism == null
            || isCollection
            || nondeterminism.degree() == Degree.CHOICE
        ? value
        : value.nondeterminism(null);
  }
}
