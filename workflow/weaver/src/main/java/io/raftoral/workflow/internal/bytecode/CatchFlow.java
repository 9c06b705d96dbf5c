package io.raftoral.workflow.internal.bytecode;

import java.lang.classfile.CodeElement;
import java.lang.classfile.CodeModel;
import java.lang.classfile.Label;
import java.lang.classfile.instruction.BranchInstruction;
import java.lang.classfile.instruction.ExceptionCatch;
import java.lang.classfile.instruction.LabelTarget;
import java.lang.classfile.instruction.LineNumber;
import java.lang.classfile.instruction.LookupSwitchInstruction;
import java.lang.classfile.instruction.ReturnInstruction;
import java.lang.classfile.instruction.SwitchCase;
import java.lang.classfile.instruction.TableSwitchInstruction;
import java.lang.classfile.instruction.ThrowInstruction;
import java.util.ArrayDeque;
import java.util.BitSet;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntPredicate;
import java.util.stream.Stream;

/** The control flow around a method's exception handlers. Code elements are identified by index. */
public final class CatchFlow {
  public final List<CodeElement> code;
  public final List<ExceptionCatch> catches;
  private final Map<Label, Integer> labels;

  public CatchFlow(CodeModel method) {
    code = method.elementList();
    catches = method.exceptionHandlers();
    labels = labelsOf(code);
  }

  /** The index of each label in a method's code. */
  public static Map<Label, Integer> labelsOf(List<CodeElement> code) {
    Map<Label, Integer> found = new HashMap<>();
    for (int i = 0; i < code.size(); i++) {
      if (code.get(i) instanceof LabelTarget target) {
        found.put(target.label(), i);
      }
    }
    return found;
  }

  public int indexOf(Label label) {
    return labels.getOrDefault(label, code.size());
  }

  public boolean covers(ExceptionCatch caught, int element) {
    return indexOf(caught.tryStart()) <= element && element < indexOf(caught.tryEnd());
  }

  /** Returns the catch clauses of the same {@code try} block, including this one, in order. */
  public Stream<ExceptionCatch> clauses(ExceptionCatch caught) {
    return catches.stream()
        .filter(each ->
            each.catchType().isPresent()
                && each.tryStart().equals(caught.tryStart())
                && each.tryEnd().equals(caught.tryEnd()));
  }

  /** Returns the code that runs only after the handler was entered. */
  public BitSet block(ExceptionCatch caught) {
    int handler = indexOf(caught.handler());
    BitSet block = reachable(handler, false, _ -> false);
    block.andNot(reachable(0, true, each -> each == handler));
    return block;
  }

  /** Whether every path from an element of a block ends in a {@code throw} inside it. */
  public boolean alwaysThrows(int from, BitSet block) {
    return reachable(from, false, _ -> false).stream()
        .allMatch(each -> block.get(each) && !(code.get(each) instanceof ReturnInstruction));
  }

  /** Returns the elements that can follow an element without passing a barrier. */
  public BitSet reachable(int from, boolean throughExceptions, IntPredicate isBarrier) {
    BitSet reached = new BitSet();
    Deque<Integer> pending = new ArrayDeque<>(List.of(from));
    while (!pending.isEmpty()) {
      int at = pending.pop();
      if (at < code.size() && !reached.get(at) && !isBarrier.test(at)) {
        reached.set(at);
        pending.addAll(successors(at));
        if (throughExceptions) {
          catches.stream()
              .filter(each -> covers(each, at))
              .forEach(each -> pending.add(indexOf(each.handler())));
        }
      }
    }
    return reached;
  }

  private List<Integer> successors(int at) {
    return switch (code.get(at)) {
      case ReturnInstruction _, ThrowInstruction _ -> List.of();
      case BranchInstruction jump when jump.opcode().name().startsWith("GOTO") ->
          List.of(indexOf(jump.target()));
      case BranchInstruction jump -> List.of(at + 1, indexOf(jump.target()));
      case LookupSwitchInstruction choice -> targets(choice.cases(), choice.defaultTarget());
      case TableSwitchInstruction choice -> targets(choice.cases(), choice.defaultTarget());
      default -> List.of(at + 1);
    };
  }

  private List<Integer> targets(List<SwitchCase> cases, Label otherwise) {
    return Stream.concat(cases.stream().map(SwitchCase::target), Stream.of(otherwise))
        .map(this::indexOf)
        .toList();
  }

  /** Returns an element's source line, or 0. */
  public int line(int element) {
    for (CodeElement each : code.subList(0, element + 1).reversed()) {
      if (each instanceof LineNumber number) {
        return number.line();
      }
    }
    return 0;
  }
}
