package io.raftoral.workflow.internal.payload;

import io.raftoral.workflow.internal.support.ClassSource;
import java.lang.classfile.ClassFile;
import java.lang.classfile.CodeModel;
import java.lang.classfile.MethodModel;
import java.lang.classfile.Opcode;
import java.lang.classfile.instruction.FieldInstruction;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Finds the methods that can observe a private field. */
public final class FieldReaders {
  private FieldReaders() {}

  /** Returns the names of the methods that read a field, or null if they cannot be determined. */
  public static @Nullable Set<String> of(Field field) {
    if (!Modifier.isPrivate(field.getModifiers())) {
      return null;
    }
    Class<?> owner = field.getDeclaringClass();
    Set<String> readers = new HashSet<>();
    for (Class<?> nestmate : owner.getNestMembers()) {
      byte[] file =
          ClassSource.of(owner.getClassLoader()).bytes(nestmate.getName().replace('.', '/'));
      if (file == null) {
        return null;
      }
      for (MethodModel method : ClassFile.of().parse(file).methods()) {
        if (method.code().stream()
            .flatMap(CodeModel::elementStream)
            .anyMatch(each ->
                each instanceof FieldInstruction use
                    && use.opcode() == Opcode.GETFIELD
                    && use.name().equalsString(field.getName())
                    && use.owner()
                        .asSymbol()
                        .descriptorString()
                        .equals(owner.descriptorString()))) {
          readers.add(method.methodName().stringValue());
        }
      }
    }
    return readers;
  }
}
