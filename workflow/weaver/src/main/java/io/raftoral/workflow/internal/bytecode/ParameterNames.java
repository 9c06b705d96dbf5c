package io.raftoral.workflow.internal.bytecode;

import io.raftoral.workflow.internal.support.ClassSource;
import java.lang.classfile.Attributes;
import java.lang.classfile.ClassFile;
import java.lang.classfile.attribute.LocalVariableInfo;
import java.lang.invoke.MethodType;
import java.lang.reflect.Method;
import java.lang.reflect.Parameter;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;

/**
 * Reads the parameter names of a method that was compiled with {@code -parameters} or {@code -g}.
 */
public final class ParameterNames {
  private ParameterNames() {}

  /** Returns the names in order; empty if the class file lacks them. */
  public static List<String> of(Method method) {
    if (Arrays.stream(method.getParameters()).allMatch(Parameter::isNamePresent)) {
      return Arrays.stream(method.getParameters()).map(Parameter::getName).toList();
    }
    Class<?> owner = method.getDeclaringClass();
    byte[] bytes = ClassSource.of(owner.getClassLoader()).bytes(owner.getName().replace('.', '/'));
    if (bytes == null) {
      return List.of();
    }
    String descriptor =
        MethodType.methodType(method.getReturnType(), method.getParameterTypes())
            .toMethodDescriptorString();
    List<String> names =
        ClassFile.of().parse(bytes).methods().stream()
            .filter(each ->
                each.methodName().equalsString(method.getName())
                    && each.methodType().equalsString(descriptor))
            .flatMap(each -> each.code().stream())
            .flatMap(code -> code.findAttributes(Attributes.localVariableTable()).stream())
            .flatMap(table -> table.localVariables().stream())
            .filter(local -> local.startPc() == 0 && !local.name().equalsString("this"))
            .sorted(Comparator.comparingInt(LocalVariableInfo::slot))
            .map(local -> local.name().stringValue())
            .toList();
    return names.size() == method.getParameterCount() ? names : List.of();
  }
}
