package io.raftoral.workflow.internal.lint.scan;

import io.raftoral.workflow.internal.bytecode.CatchFlow;
import java.lang.classfile.ClassFile;
import java.lang.classfile.CodeElement;
import java.lang.classfile.Label;
import java.lang.classfile.Opcode;
import java.lang.classfile.instruction.BranchInstruction;
import java.lang.classfile.instruction.LabelTarget;
import java.lang.constant.ClassDesc;
import java.lang.constant.ConstantDescs;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;

/**
 * Moves loop conditions before their bodies, which is the layout that {@link UnorderedLoops} knows.
 * The Eclipse compiler emits {@code goto test; body: …; test: …; if true goto body}. The result is
 * only for analysis: its exception ranges are not adjusted.
 */
final class LoopRotation {
  /** The jumps that end the conditions of iterating and draining loops. */
  private static final Map<Opcode, Opcode> NEGATED =
      Map.of(Opcode.IFNE, Opcode.IFEQ, Opcode.IFEQ, Opcode.IFNE, Opcode.IFNONNULL, Opcode.IFNULL);

  private LoopRotation() {}

  static List<CodeElement> conditionsFirst(List<CodeElement> original) {
    List<CodeElement> code = new ArrayList<>(original);
    for (int end = 0; end < code.size(); end++) {
      if (code.get(end) instanceof BranchInstruction back && NEGATED.containsKey(back.opcode())) {
        Map<Label, Integer> labels = CatchFlow.labelsOf(code);
        int body = labels.getOrDefault(back.target(), 0);
        if (body > 0
            && code.get(body - 1) instanceof BranchInstruction entry
            && entry.opcode() == Opcode.GOTO) {
          int test = labels.getOrDefault(entry.target(), 0);
          if (body < test && test < end) {
            LabelTarget exit = newLabel();
            code.set(end, BranchInstruction.of(NEGATED.get(back.opcode()), exit.label()));
            Collections.rotate(code.subList(body, end + 1), body - test);
            code.addAll(end + 1, List.of(entry, exit));
            code.remove(body - 1);
          }
        }
      }
    }
    return code;
  }

  /** The class file API creates label targets only when it parses code. */
  private static LabelTarget newLabel() {
    byte[] file =
        ClassFile.of()
            .build(
                ClassDesc.of("Loop"),
                type ->
                    type.withMethodBody(
                        "loop",
                        ConstantDescs.MTD_void,
                        0,
                        code -> code.goto_(code.newBoundLabel())));
    return (LabelTarget)
        ClassFile.of()
            .parse(file)
            .methods()
            .getFirst()
            .code()
            .orElseThrow()
            .elementStream()
            .filter(LabelTarget.class::isInstance)
            .findFirst()
            .orElseThrow();
  }
}
