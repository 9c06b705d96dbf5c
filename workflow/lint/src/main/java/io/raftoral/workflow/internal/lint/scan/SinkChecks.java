package io.raftoral.workflow.internal.lint.scan;

import io.raftoral.workflow.internal.bytecode.ClassIndex;
import io.raftoral.workflow.internal.bytecode.ClassIndex.Declared;
import io.raftoral.workflow.internal.lint.scan.Value.Degree;
import io.raftoral.workflow.internal.lint.scan.Value.Known;
import io.raftoral.workflow.internal.lint.scan.Value.Nondeterminism;
import io.raftoral.workflow.lint.Rule;
import java.lang.classfile.Opcode;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reports where a value that is not deterministic has an effect: in calls, branch conditions and
 * results. Data flow analysis calls these uses <em>sinks</em>.
 */
final class SinkChecks {
  private final Visit visit;
  private final Scan scan;
  private final UnorderedLoops loops;

  SinkChecks(Visit visit, UnorderedLoops loops) {
    this.visit = visit;
    this.loops = loops;
    scan = visit.scan();
  }

  /** Checks a call's receiver and arguments. */
  void call(MethodCall call, Opcode opcode, int line) {
    CallRules.check(visit, call, line);
    if (ContinueArguments.isContinuation(call.owner(), call.name())) {
      scan.onContinuation(visit);
    }
    checkHashCode(call, opcode, line);
    checkInjectedObject(call, line);
    Value receiver = call.receiver();
    if (receiver != null
        && receiver.sharedByBranches()
        && CallRules.isChange(call)
        && !CallRules.isSafeToShare(receiver, call)) {
      visit.report(Rule.THREAD, call.shown() + " on an object that parallel branches share", line);
    }
  }

  private void checkHashCode(MethodCall call, Opcode opcode, int line) {
    Value receiver = call.receiver();
    boolean hashesReceiver =
        call.name().equals("hashCode")
            && call.descriptor().equals("()I")
            && opcode != Opcode.INVOKESPECIAL;
    if (hashesReceiver && receiver != null) {
      boolean isUnknown = receiver.type().isEmpty() || receiver.type().equals("java/lang/Object");
      String reason = scan.identity(isUnknown ? receiver.typed(call.owner()) : receiver).hash();
      if (!reason.isEmpty()) {

        visit.report(Rule.IDENTITY, call.shown() + " of " + reason, line);
      }
    }
    boolean hashesArguments =
        call.owner().equals("java/util/Objects") && call.name().startsWith("hash")
            || call.isOf("java/util/Arrays", "hashCode");
    for (Value each : hashesArguments ? call.arguments() : List.<Value>of()) {
      String reason =
          each.type().startsWith("[") ? each.identity().hash() : scan.identity(each).hash();
      if (!reason.isEmpty()) {
        visit.report(Rule.IDENTITY, call.shown() + " of " + reason, line);
      }
    }
  }

  /** Checks a call on an injected object. */
  private void checkInjectedObject(MethodCall call, int line) {
    Value clock = call.argument(0);
    if (clock.injectedType() != null
        && clock.type().equals("java/time/Clock")
        && call.name().equals("now")) {
      visit.report(Rule.CLOCK, call.shown() + " of a clock" + Advice.ON_INJECTED_OBJECT, line);
    }
    Value receiver = call.receiver();
    if (receiver == null || receiver.injectedType() == null || isHarmless(call)) {
      return;
    }
    Declared found = scan.index().resolve(call.owner(), call.name(), call.descriptor());
    boolean isScannable =
        found != null
            && scan.isApplication(ClassIndex.name(found.owner()))
            && scan.services().isConcrete(call.owner());
    var declaredType = scan.index().find(call.owner());
    boolean isAllowed =
        found != null
            && (Suppressions.allows(found.method(), Rule.IO)
                || scan.isEffect(found) && scan.effectVisibility().weavesCalls()
                || Suppressions.allows(found.owner(), Rule.IO)
                || declaredType != null && Suppressions.allows(declaredType, Rule.IO));
    if (!isScannable && !isAllowed) {
      Rule rule =
          call.owner().matches("java/time/(Clock|InstantSource)")
              ? Rule.CLOCK
              : call.owner().matches("java/util/(Random|SplittableRandom|random/.*)")
                  ? Rule.RANDOM
                  : Rule.IO;
      visit.report(rule, call.shown() + Advice.ON_INJECTED_OBJECT, line);
    }
  }

  private boolean isHarmless(MethodCall call) {
    return call.name().matches("<init>|equals|hashCode|toString|getClass")
        || Services.isContainer(call.owner())
        || scan.services().isValue(call.owner())
        || scan.calls().isPure(call.owner(), call.name(), call.descriptor());
  }

  /**
   * Checks a side effect or another observable operation.
   *
   * @param each the enclosing unordered iteration, or null
   */
  void effect(MethodCall call, int line, @Nullable Nondeterminism each) {
    if (each != null) {
      visit.report(each, call.shown() + " for each element of " + each.source(), line);
      return;
    }
    for (Value argument : call.arguments()) {
      Nondeterminism nondeterminism = argument.nondeterminism();
      if (nondeterminism != null && nondeterminism.degree() != Degree.BAG) {
        visit.report(
            nondeterminism,
            call.shown() + " with a value that depends on " + nondeterminism.source(),
            line);
        return;
      }
    }
  }

  /** Checks a branch condition. */
  void checkCondition(Value value, int line) {
    Nondeterminism nondeterminism = value.nondeterminism();
    if (nondeterminism != null && nondeterminism.degree() == Degree.CHOICE) {
      visit.report(nondeterminism, "decision that depends on " + nondeterminism.source(), line);
    }
  }

  /**
   * Checks a return value. One that is returned from inside an unordered loop depends on the order.
   */
  Value returned(Value value, int line) {
    Nondeterminism each = loops.each();
    boolean isElement =
        !UnorderedLoops.isLoopIndependent(value.place())
            && !(value.known() instanceof Known.Constant);
    Value result =
        each != null && loops.isInside() && isElement
            ? value.nondeterminism(each.as(Degree.CHOICE))
            : value;
    Nondeterminism nondeterminism = result.nondeterminism();
    if (visit.caller() == null && nondeterminism != null && nondeterminism.degree() != Degree.BAG) {
      visit.report(nondeterminism, "result that depends on " + nondeterminism.source(), line);
    }
    return result;
  }
}
