package io.raftoral.workflow.internal.lint.scan;

import io.raftoral.workflow.internal.bytecode.ClassIndex;
import io.raftoral.workflow.internal.lint.scan.Value.Degree;
import io.raftoral.workflow.internal.lint.scan.Value.Identity;
import io.raftoral.workflow.internal.lint.scan.Value.Nondeterminism;
import io.raftoral.workflow.lint.Rule;
import java.lang.constant.MethodTypeDesc;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Computes the abstract {@link Value} that a call returns, for the determinism lint's {@link Scan}.
 */
final class ReturnedValues {
  private static final Set<String> COLLECTIONS =
      Set.of(
          "java/util/List",
          "java/util/Set",
          "java/util/Map",
          "java/util/Collections",
          "java/util/Arrays",
          "java/util/Optional");

  /** Matches methods that return their argument or a view of it. */
  private static final Pattern PASS_THROUGH =
      Pattern.compile("unmodifiable.*|synchronized.*|checked.*|requireNonNull.*");

  private final Scan scan;
  private final UnorderedLoops loops;

  ReturnedValues(Scan scan, UnorderedLoops loops) {
    this.scan = scan;
    this.loops = loops;
  }

  /** A value of which only the descriptor is known. */
  static Value typed(String descriptor) {
    boolean isClass = descriptor.startsWith("L");
    String type = isClass ? descriptor.substring(1, descriptor.length() - 1) : descriptor;
    return Value.known(descriptor.equals("J") || descriptor.equals("D"))
        .typed(type.length() > 1 ? type : "");
  }

  /** Returns the result of an application method or constructor, given the scan of its code. */
  Value ofApplication(MethodCall call, Value result, Value inferredValue) {
    if (call.name().equals("<init>")) {
      Nondeterminism inside = null;
      for (Value each : call.arguments()) {
        Nondeterminism nondeterminism = each.nondeterminism();
        inside =
            Nondeterminism.join(
                inside,
                nondeterminism == null || nondeterminism.degree() == Degree.BAG
                    ? null
                    : nondeterminism.as(Degree.CHOICE));
      }
      return ClassIndex.isThrowable(call.owner())
          ? result
          : result.nondeterminism(inside).with(scan.identityOfRecord(call)).at(place(call));
    }
    if (inferredValue.wide() != result.wide()) {
      return result;
    }
    if (call.name().equals("toString")
        && call.receiver() != null
        && inferredValue.nondeterminism() == null) {
      // A generated record method, which uses the components.
      Nondeterminism text = text(call.receiver());
      return result.nondeterminism(text);
    }
    boolean isMoreExact =
        !inferredValue.type().isEmpty() && !scan.services().isConcrete(result.type());
    return (isMoreExact ? inferredValue : inferredValue.typed(result.type())).at(place(call));
  }

  /** Returns the result of a JDK or library method or constructor. */
  Value ofPlatform(MethodCall call, Value result) {
    Value inferredValue =
        Nested.result(
            call, call.name().equals("<init>") ? created(call, result) : returned(call, result));
    Finding taint = call.receiver() == null ? null : call.receiver().taint();
    for (Value each : call.arguments()) {
      taint = taint == null ? each.taint() : taint;
    }
    return inferredValue.tainted(taint).at(place(call));
  }

  private static Value created(MethodCall call, Value result) {
    // Exception messages are only diagnostic.
    Value inferredValue =
        ClassIndex.isThrowable(call.owner()) ? result : IterationOrder.created(call);
    return call.owner().equals("java/lang/Object")
        ? inferredValue.with(new Identity("Object", "Object"))
        : inferredValue;
  }

  private Value returned(MethodCall call, Value result) {
    if (PASS_THROUGH.matcher(call.name()).matches()) {
      Value same = call.argument(0);
      return same.type().isEmpty() ? same.typed(result.type()) : same;
    }
    Value inferredValue =
        result.nondeterminism(IterationOrder.result(call)).known(IterationOrder.known(call));
    for (Value each : CallRules.stringifiedValues(call)) {
      boolean isVarargs = !call.name().equals("valueOf") && each.type().startsWith("[");
      inferredValue =
          inferredValue.nondeterminism(
              Nondeterminism.join(
                  inferredValue.nondeterminism(), text(isVarargs ? each.typed("") : each)));
    }
    if (call.returned().length() == 1) {
      return inferredValue;
    }
    boolean isCollection = COLLECTIONS.contains(call.owner());
    for (Value each : isCollection ? call.arguments() : List.<Value>of()) {
      inferredValue =
          inferredValue.with(
              inferredValue
                  .identity()
                  .join(each.type().startsWith("[") ? each.identity() : scan.identity(each)));
      inferredValue =
          inferredValue.injectedType() == null
              ? inferredValue.injectedType(each.injectedType())
              : inferredValue;
    }
    Value receiver = call.receiver();
    return receiver != null && receiver.injectedType() != null && Services.isContainer(call.owner())
        ? inferredValue.injectedType(receiver.injectedType())
        : inferredValue;
  }

  /** Returns the nondeterminism of a value's string form. */
  @Nullable Nondeterminism text(Value value) {
    Nondeterminism nondeterminism = value.nondeterminism();
    if (nondeterminism != null) {
      return nondeterminism.as(Degree.CHOICE);
    }
    String reason = scan.identity(value).text();
    return reason.isEmpty()
        ? null
        : new Nondeterminism(Rule.IDENTITY, Degree.CHOICE, "the string form of " + reason, "");
  }

  /** Returns the result of a string concatenation. */
  Value concatenated(MethodTypeDesc type, List<Value> values) {
    Value text = Value.ANY.typed("java/lang/String");
    String place = "";
    for (int i = 0; i < values.size(); i++) {
      Value value = typed(values.get(i), ClassIndex.internal(type.parameterType(i)));
      text =
          text.nondeterminism(Nondeterminism.join(text.nondeterminism(), text(value)))
              .tainted(text.taint() == null ? value.taint() : text.taint());
      place = UnorderedLoops.combine(place, value.place(), ' ');
    }
    return text.at(loops.together(values, place));
  }

  /** A value with its declared type, if nothing better is known. */
  static Value typed(Value value, String declared) {
    return value.type().isEmpty() && declared.length() > 1 ? value.typed(declared) : value;
  }

  /** Returns the {@linkplain Value#place place} of a call's result, combined from its operands. */
  private String place(MethodCall call) {
    char sign =
        switch (call.name()) {
          case "add", "plus", "sum", "addExact", "subtract", "minus" -> '+';
          case "max" -> '>';
          case "min" -> '<';
          case "multiply" -> '*';
          default -> ' ';
        };
    if (call.name().equals("compareTo") || call.name().equals("compare")) {
      loops.compare(call.receiver() == null ? call.argument(1) : call.receiver(), call.argument(0));
    }
    if (call.name().equals("valueOf") && call.arguments().size() == 1) {
      return call.argument(0).place();
    }
    String place = call.receiver() == null ? "" : call.receiver().place();
    for (Value each : call.arguments()) {
      place = UnorderedLoops.combine(place, each.place(), sign);
    }
    return call.name().equals("<init>") ? loops.together(call.arguments(), place) : place;
  }
}
