package io.raftoral.workflow.internal.weave;

import java.lang.classfile.CodeBuilder;
import java.lang.classfile.CodeElement;
import java.lang.classfile.CodeModel;
import java.lang.classfile.CodeTransform;
import java.lang.classfile.Instruction;
import java.lang.classfile.Label;
import java.lang.classfile.MethodModel;
import java.lang.classfile.instruction.ExceptionCatch;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.classfile.instruction.LabelTarget;
import java.lang.classfile.instruction.StoreInstruction;
import java.lang.constant.ClassDesc;
import java.lang.constant.ConstantDescs;
import java.lang.constant.MethodTypeDesc;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Inserts the call of {@link FinallyHook} into one method, after each cleanup handler has stored
 * its exception.
 */
final class FinallyInserter implements CodeTransform {
  private static final int NO_SLOT = -1;

  private final Set<Label> handlers = new HashSet<>();

  /**
   * The ranges that cover the current instruction. A handler that covers itself, as for a
   * synchronized block, gets no call: it would loop if the call threw.
   */
  private final Set<ExceptionCatch> openRanges = new HashSet<>();

  private final List<ExceptionCatch> ranges;
  private @Nullable Label currentHandler;
  private int slot = NO_SLOT;

  FinallyInserter(MethodModel method) {
    ranges = method.code().map(CodeModel::exceptionHandlers).orElse(List.of());
    // Try-with-resources catches Throwable, and differs from a catch block in calling
    // addSuppressed.
    boolean closesResources =
        !ranges.isEmpty()
            && method
                .code()
                .orElseThrow()
                .elementStream()
                .anyMatch(each ->
                    each instanceof InvokeInstruction call
                        && call.name().equalsString("addSuppressed"));
    for (ExceptionCatch range : ranges) {
      if (range
          .catchType()
          .map(type -> closesResources && type.asSymbol().equals(ConstantDescs.CD_Throwable))
          .orElse(true)) {
        handlers.add(range.handler());
      }
    }
  }

  @Override
  public void accept(CodeBuilder code, CodeElement element) {
    if (element instanceof LabelTarget target) {
      openRanges.removeIf(range -> range.tryEnd().equals(target.label()));
      ranges.stream()
          .filter(range -> range.tryStart().equals(target.label()))
          .forEach(openRanges::add);
      if (handlers.contains(target.label())) {
        currentHandler = target.label();
      }
    } else if (currentHandler != null
        && slot == NO_SLOT
        && element instanceof StoreInstruction store) {
      slot = store.slot();
    } else if (currentHandler != null && element instanceof Instruction) {
      if (slot != NO_SLOT
          && openRanges.stream().noneMatch(range -> range.handler().equals(currentHandler))) {
        code.aload(slot)
            .invokestatic(
                ClassDesc.of(FinallyHook.class.getName()),
                "entered",
                MethodTypeDesc.of(ConstantDescs.CD_void, ConstantDescs.CD_Throwable));
      }
      currentHandler = null;
      slot = NO_SLOT;
    }
    code.with(element);
  }
}
