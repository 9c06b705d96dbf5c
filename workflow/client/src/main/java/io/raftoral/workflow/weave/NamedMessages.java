package io.raftoral.workflow.weave;

import io.raftoral.workflow.bytecode.ClassIndex;
import io.raftoral.workflow.bytecode.ClassSource;
import java.lang.classfile.ClassModel;
import java.lang.classfile.CodeElement;
import java.lang.classfile.CodeModel;
import java.lang.classfile.instruction.ConstantInstruction;
import java.lang.classfile.instruction.InvokeInstruction;

/** Finds the signals and updates that a workflow class takes through the plain API. */
public final class NamedMessages {
  private NamedMessages() {}

  /** Whether the class or a superclass takes a message by its constant name. */
  public static boolean isTaken(Class<?> type, String message) {
    ClassIndex index = new ClassIndex(ClassSource.of(type.getClassLoader()));
    ClassModel model = index.find(type.getName().replace('.', '/'));
    return model != null
        && index.lineage(model).stream()
            .flatMap(owner -> owner.methods().stream())
            .flatMap(method -> method.code().stream())
            .anyMatch(code -> takes(code, message));
  }

  private static boolean takes(CodeModel code, String message) {
    String lastLiteral = "";
    for (CodeElement element : code) {
      if (element instanceof ConstantInstruction load
          && load.constantValue() instanceof String literal) {
        lastLiteral = literal;
      } else if (element instanceof InvokeInstruction call
          && lastLiteral.equals(message)
          && call.owner().asInternalName().matches("io/raftoral/workflow/Workflow(Context)?")
          && call.name().stringValue().matches("onSignal|onUpdate|receive|poll")) {
        return true;
      }
    }
    return false;
  }
}
