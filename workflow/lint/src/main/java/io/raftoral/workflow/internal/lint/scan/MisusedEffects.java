package io.raftoral.workflow.internal.lint.scan;

import io.raftoral.workflow.internal.bytecode.CatchFlow;
import io.raftoral.workflow.internal.bytecode.ClassIndex;
import io.raftoral.workflow.internal.bytecode.ClassIndex.Declared;
import io.raftoral.workflow.internal.bytecode.SourceNames;
import io.raftoral.workflow.lint.Rule;
import java.lang.classfile.ClassModel;
import java.lang.classfile.CodeElement;
import java.lang.classfile.Instruction;
import java.lang.classfile.Label;
import java.lang.classfile.MethodModel;
import java.lang.classfile.Opcode;
import java.lang.classfile.instruction.ExceptionCatch;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.classfile.instruction.LineNumber;
import java.lang.classfile.instruction.StackInstruction;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Finds plain API side effects that are built but never run, and catch blocks around side effects
 * that never match.
 */
final class MisusedEffects {
  private static final String EFFECT = "io/raftoral/workflow/Effect";

  private final ClassModel checkedClass;
  private final List<LintMessage> found = new ArrayList<>();

  private MisusedEffects(ClassModel checkedClass) {
    this.checkedClass = checkedClass;
  }

  /** Checks one class. */
  static List<LintMessage> in(ClassIndex index, ClassModel model) {
    MisusedEffects effects = new MisusedEffects(model);
    for (MethodModel method : model.methods()) {
      List<CodeElement> code = method.code().map(each -> each.elementList()).orElse(List.of());
      boolean hasEffects =
          code.stream()
              .anyMatch(each ->
                  each instanceof InvokeInstruction call
                      && call.type().stringValue().endsWith(")L" + EFFECT + ";"));
      if (hasEffects && !Suppressions.allows(index, new Declared(model, method), Rule.IO)) {
        effects.checkNeverCalled(method, code);
        effects.checkCatchBlocks(method, code);
      }
    }
    return effects.found;
  }

  private void checkNeverCalled(MethodModel method, List<CodeElement> code) {
    int line = 0;
    InvokeInstruction last = null;
    for (CodeElement each : code) {
      if (each instanceof LineNumber number) {
        line = number.line();
      } else if (each instanceof InvokeInstruction call) {
        last = call;
      } else if (each instanceof Instruction) {
        boolean isDropped = each instanceof StackInstruction stack && stack.opcode() == Opcode.POP;
        if (isDropped && last != null && last.type().stringValue().endsWith(")L" + EFFECT + ";")) {
          add(
              method,
              line,
              last.name().stringValue(),
              "builds a side effect that is never called: add .call()");
        }
        last = null;
      }
    }
  }

  /**
   * Reports catches of application exceptions around code that only runs side effects. Those never
   * match, because a side effect wraps its exception in a {@code SideEffectFailedException}.
   */
  private void checkCatchBlocks(MethodModel method, List<CodeElement> code) {
    Map<Label, Integer> labels = CatchFlow.labelsOf(code);
    for (CodeElement each : code) {
      String type =
          each instanceof ExceptionCatch caught && caught.catchType().isPresent()
              ? caught.catchType().get().asInternalName()
              : "";
      if (each instanceof ExceptionCatch caught && !type.isEmpty() && !mayBeThrownUnwrapped(type)) {
        int from = labels.getOrDefault(caught.tryStart(), 0);
        int line = line(code, from, labels.getOrDefault(caught.tryEnd(), 0));
        if (line > 0) {
          String simple = MethodCall.shown(type);
          add(
              method,
              line,
              "call",
              "is in a try whose catch ("
                  + simple
                  + ") never matches: a failed side effect throws"
                  + " SideEffectFailedException, so catch that and test isA("
                  + simple
                  + ".class)");
        }
      }
    }
  }

  private static boolean mayBeThrownUnwrapped(String exception) {
    return ClassIndex.isPlatform(exception) || exception.startsWith("io/raftoral/");
  }

  /**
   * The line of the effect's call; 0 if there is none, or if something else is called that may
   * throw anything.
   */
  private static int line(List<CodeElement> code, int from, int to) {
    int line = 0;
    int found = 0;
    for (int i = 0; i < to; i++) {
      if (code.get(i) instanceof LineNumber number) {
        line = number.line();
      } else if (i >= from && code.get(i) instanceof InvokeInstruction call) {
        String owner = call.owner().asInternalName();
        if (!owner.startsWith("io/raftoral/workflow/") && !ClassIndex.isPlatform(owner)) {
          return 0;
        }
        found = owner.equals(EFFECT) && call.name().equalsString("call") ? line : found;
      }
    }
    return found;
  }

  private void add(MethodModel method, int line, String member, String what) {
    String className = MethodCall.shown(ClassIndex.name(checkedClass));
    String methodName = SourceNames.method(method);
    found.add(
        new LintMessage(
            Rule.IO,
            ClassIndex.name(checkedClass),
            line,
            member,
            member
                + "(…) in "
                + (methodName.startsWith("<") ? className : className + "." + methodName)
                + " "
                + what));
  }
}
