package io.raftoral.workflow.internal.payload;

import io.raftoral.workflow.internal.support.ClassSource;
import java.lang.classfile.ClassFile;
import java.lang.classfile.Instruction;
import java.lang.classfile.MethodModel;
import java.lang.classfile.Opcode;
import java.lang.classfile.TypeKind;
import java.lang.classfile.instruction.FieldInstruction;
import java.lang.classfile.instruction.IncrementInstruction;
import java.lang.classfile.instruction.LoadInstruction;
import java.lang.classfile.instruction.StoreInstruction;
import java.lang.reflect.RecordComponent;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Finds records whose own code may change a component between the constructor and an accessor. */
public final class RecordCode {
  private RecordCode() {}

  /**
   * Returns whether the canonical constructor stores its arguments, and the accessors return them.
   * The constructor may also validate them. Returns false if the class file is unavailable.
   */
  public static boolean keepsComponents(Class<?> record) {
    byte[] bytes =
        ClassSource.of(record.getClassLoader()).bytes(record.getName().replace('.', '/'));
    if (bytes == null) {
      return false;
    }
    Map<String, Integer> parameterSlots = new HashMap<>();
    int slot = 1;
    for (RecordComponent component : record.getRecordComponents()) {
      parameterSlots.put(component.getName(), slot);
      slot += TypeKind.from(component.getType()).slotSize();
    }
    for (MethodModel method : ClassFile.of().parse(bytes).methods()) {
      String name = method.methodName().stringValue();
      if (name.equals("<init>") && !storesParameters(instructions(method), parameterSlots)) {
        return false;
      }
      if (parameterSlots.containsKey(name)
          && method.methodTypeSymbol().parameterCount() == 0
          && !returnsField(instructions(method), name)) {
        return false;
      }
    }
    return true;
  }

  /** Other constructors delegate to the canonical one, so they assign no field. */
  private static boolean storesParameters(List<Instruction> code, Map<String, Integer> slots) {
    for (int i = 0; i < code.size(); i++) {
      Instruction instruction = code.get(i);
      if (instruction instanceof StoreInstruction || instruction instanceof IncrementInstruction) {
        return false;
      }
      if (instruction instanceof FieldInstruction field
          && field.opcode() == Opcode.PUTFIELD
          && !(code.get(i - 2).opcode() == Opcode.ALOAD_0
              && code.get(i - 1) instanceof LoadInstruction load
              && load.slot() == slots.getOrDefault(field.name().stringValue(), -1))) {
        return false;
      }
    }
    return true;
  }

  private static boolean returnsField(List<Instruction> code, String name) {
    return code.size() == 3
        && code.get(1) instanceof FieldInstruction field
        && field.name().equalsString(name);
  }

  private static List<Instruction> instructions(MethodModel method) {
    return method.code().stream()
        .flatMap(code -> code.elementStream())
        .filter(Instruction.class::isInstance)
        .map(Instruction.class::cast)
        .toList();
  }
}
