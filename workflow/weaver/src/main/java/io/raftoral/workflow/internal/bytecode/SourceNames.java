package io.raftoral.workflow.internal.bytecode;

import java.lang.classfile.Attributes;
import java.lang.classfile.CodeModel;
import java.lang.classfile.MethodModel;
import java.lang.classfile.instruction.InvokeDynamicInstruction;
import java.lang.constant.DirectMethodHandleDesc;
import java.util.List;

/** Formats classes, calls and positions from class files as they appear in source code. */
public final class SourceNames {
  private SourceNames() {}

  /** Returns an internal class name without its package. */
  public static String type(String owner) {
    return owner.substring(owner.lastIndexOf('/') + 1).replace('$', '.');
  }

  /** Formats a call of a method or constructor. */
  public static String call(String owner, String name) {
    return name.equals("<init>") ? "new " + type(owner) + "()" : type(owner) + "." + name + "()";
  }

  /** Formats a position. An unknown file is empty, and an unknown line is 0. */
  public static String position(String owner, String method, String file, int line) {
    // A lambda in a field initializer has no enclosing method to name.
    return (method.startsWith("<") ? type(owner) : type(owner) + "." + method)
        + (file.isEmpty() ? "" : " (" + file + (line > 0 ? ":" + line : "") + ")");
  }

  /** Returns the name of a lambda's enclosing method, or the name of any other method. */
  public static String method(MethodModel method) {
    String name = method.methodName().stringValue();
    if (!name.startsWith("lambda$")) {
      // Kotlin names a lambda run$lambda$0.
      return name.contains("$lambda$") ? name.substring(0, name.indexOf("$lambda$")) : name;
    }
    int end = name.lastIndexOf('$');
    String enclosingName = end > 7 ? name.substring(7, end) : creatorOf(method);
    return enclosingName.equals("new")
        ? "<init>"
        : enclosingName.equals("static") ? "<clinit>" : enclosingName;
  }

  /** Formats a position in a method. */
  public static String position(ClassIndex.Declared in, int line) {
    String file =
        in.owner()
            .findAttribute(Attributes.sourceFile())
            .map(each -> each.sourceFile().stringValue())
            .orElse("");
    return position(ClassIndex.name(in.owner()), method(in.method()), file, line);
  }

  /** The Eclipse compiler only numbers its lambdas, so this searches for the enclosing method. */
  private static String creatorOf(MethodModel lambda) {
    String name = lambda.methodName().stringValue();
    for (MethodModel other : lambda.parent().orElseThrow().methods()) {
      for (var element : other.code().map(CodeModel::elementList).orElse(List.of())) {
        if (element instanceof InvokeDynamicInstruction link
            && !other.methodName().equalsString("$deserializeLambda$")
            && link.bootstrapArgs().stream()
                .anyMatch(each ->
                    each instanceof DirectMethodHandleDesc body
                        && body.methodName().equals(name))) {
          return method(other);
        }
      }
    }
    return name;
  }
}
