package io.raftoral.workflow.internal.lint.scan;

import io.raftoral.workflow.internal.bytecode.ClassIndex;
import io.raftoral.workflow.internal.bytecode.ClassIndex.Declared;
import io.raftoral.workflow.internal.lint.scan.Value.Identity;
import java.lang.classfile.Attributes;
import java.lang.classfile.ClassModel;
import java.lang.classfile.attribute.RecordAttribute;
import java.lang.classfile.attribute.RecordComponentInfo;
import java.lang.classfile.instruction.InvokeDynamicInstruction;
import java.lang.reflect.AccessFlag;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Finds classes whose {@code hashCode} or {@code toString} depends on object identity, directly or
 * through a component.
 */
final class Identities {
  private static final Pattern FUNCTION =
      Pattern.compile(
          "java/util/function/.*|java/lang/Runnable|java/util/concurrent/Callable|java/util/Comparator");
  private static final Pattern CLASS_NAME = Pattern.compile("L([^;<]+)[;<]");
  private static final Pattern TYPE_VARIABLE = Pattern.compile("(^|[<;*+-])T[^;]+;");
  private static final String HASH_CODE = "hashCode()I";
  private static final String TO_STRING = "toString()Ljava/lang/String;";

  private final ClassIndex index;
  private final Map<String, String> cachedReasons = new HashMap<>();

  Identities(ClassIndex index) {
    this.index = index;
  }

  /**
   * Returns why a class's hash code depends on identity; empty if it does not or that is unknown.
   */
  String hash(String type) {
    return reason(type, HASH_CODE);
  }

  /** Like {@link #hash}, for {@code toString}. */
  String text(String type) {
    return reason(type, TO_STRING);
  }

  /** Returns the identity dependence that a new record gets from its generic components. */
  Identity ofRecord(String type, List<Identity> components) {
    ClassModel model = index.find(type);
    List<RecordComponentInfo> declared =
        model == null
            ? List.of()
            : model
                .findAttribute(Attributes.record())
                .map(RecordAttribute::components)
                .orElse(List.of());
    if (model == null || declared.size() != components.size()) {
      return Identity.NONE;
    }
    String hash = "";
    String text = "";
    for (int i = 0; i < declared.size(); i++) {
      if (TYPE_VARIABLE.matcher(signature(declared.get(i))).find()) {
        hash = hash.isEmpty() ? components.get(i).hash() : hash;
        text = text.isEmpty() ? components.get(i).text() : text;
      }
    }
    return new Identity(
        propagateReason(model, HASH_CODE, hash), propagateReason(model, TO_STRING, text));
  }

  /** Propagates a component's reason to the record, if the record's method uses its components. */
  private String propagateReason(ClassModel type, String method, String reason) {
    Declared declared = reason.isEmpty() ? null : resolve(ClassIndex.name(type), method);
    return declared == null || !isGenerated(declared)
        ? ""
        : reason + " in " + MethodCall.shown(ClassIndex.name(type));
  }

  private String reason(String type, String method) {
    String key = type + "." + method;
    String found = cachedReasons.get(key);
    if (found == null) {
      // Ends the recursion for a record that contains itself.
      cachedReasons.put(key, "");
      found = find(type, method);
      cachedReasons.put(key, found);
    }
    return found;
  }

  private String find(String type, String method) {
    if (type.startsWith("[")) {
      return "an array";
    }
    if (FUNCTION.matcher(type).matches()) {
      return "a function";
    }
    ClassModel model = type.isEmpty() || type.equals("java/lang/Object") ? null : index.find(type);
    if (model == null) {
      return "";
    }
    boolean isEnum =
        model.flags().has(AccessFlag.ENUM) || "java/lang/Enum".equals(ClassIndex.superName(model));
    if (isEnum) {
      return method.equals(HASH_CODE) ? "enum " + MethodCall.shown(type) : "";
    }
    if (model.flags().has(AccessFlag.ABSTRACT) || model.flags().has(AccessFlag.INTERFACE)) {
      return "";
    }
    Declared declared = resolve(type, method);
    if (declared == null) {
      return "";
    }
    if (ClassIndex.name(declared.owner()).equals("java/lang/Object")) {
      return MethodCall.shown(type);
    }
    return isGenerated(declared) ? components(model, method) : "";
  }

  private @Nullable Declared resolve(String type, String method) {
    int open = method.indexOf('(');
    return index.resolve(type, method.substring(0, open), method.substring(open));
  }

  /** Whether this is a compiler-generated record method. */
  private static boolean isGenerated(Declared declared) {
    return declared.owner().findAttribute(Attributes.record()).isPresent()
        && declared.method().code().isPresent()
        && declared
            .method()
            .code()
            .get()
            .elementStream()
            .anyMatch(each ->
                each instanceof InvokeDynamicInstruction dynamic
                    && dynamic
                        .bootstrapMethod()
                        .owner()
                        .descriptorString()
                        .contains("ObjectMethods"));
  }

  private static String signature(RecordComponentInfo component) {
    return component
        .findAttribute(Attributes.signature())
        .map(signature -> signature.signature().stringValue())
        .orElseGet(() -> component.descriptor().stringValue());
  }

  private String components(ClassModel type, String method) {
    for (RecordComponentInfo each :
        type.findAttribute(Attributes.record()).orElseThrow().components()) {
      String declared = signature(each);
      String reason = declared.contains("[") ? "an array" : "";
      Matcher names = CLASS_NAME.matcher(declared);
      while (reason.isEmpty() && names.find()) {
        reason = reason(names.group(1), method);
      }
      if (!reason.isEmpty()) {
        return reason + " in " + MethodCall.shown(ClassIndex.name(type));
      }
    }
    return "";
  }
}
