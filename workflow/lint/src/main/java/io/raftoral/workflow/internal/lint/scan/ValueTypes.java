package io.raftoral.workflow.internal.lint.scan;

import io.raftoral.workflow.internal.bytecode.ClassIndex;
import io.raftoral.workflow.internal.bytecode.SourceNames;
import io.raftoral.workflow.internal.payload.ApplicationModules;
import io.raftoral.workflow.internal.payload.NonDataTypes;
import io.raftoral.workflow.internal.payload.UnwrittenFields;
import java.lang.classfile.AttributedElement;
import java.lang.classfile.Attributes;
import java.lang.classfile.ClassModel;
import java.lang.classfile.FieldModel;
import java.lang.classfile.MethodModel;
import java.lang.classfile.Signature;
import java.lang.classfile.attribute.RecordComponentInfo;
import java.lang.reflect.AccessFlag;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Finds types that do not survive a JSON round trip, from their class files. To avoid false
 * positives, it trusts classes that have Jackson annotations or cannot be analyzed.
 */
final class ValueTypes {
  private final ClassIndex index;
  private final Set<String> seen = new HashSet<>();

  private ValueTypes(ClassIndex index) {
    this.index = index;
  }

  /** Returns why a type does not survive a round trip, or null. */
  static @Nullable String problem(ClassIndex index, Signature type) {
    return new ValueTypes(index).of(type);
  }

  private @Nullable String of(Signature type) {
    return switch (type) {
      case Signature.ArrayTypeSig array -> of(array.componentSignature());
      case Signature.ClassTypeSig signature -> ofClass(signature);
      default -> null;
    };
  }

  private @Nullable String ofClass(Signature.ClassTypeSig type) {
    String descriptor = type.classDesc().descriptorString();
    String name = descriptor.substring(1, descriptor.length() - 1);
    List<Signature> arguments =
        type.typeArgs().stream()
            .filter(Signature.TypeArg.Bounded.class::isInstance)
            .map(each -> (Signature) ((Signature.TypeArg.Bounded) each).boundType())
            .toList();
    String promise = PayloadTypes.promise(name);
    if (!promise.isEmpty()) {
      return promise;
    }
    String problem =
        ClassIndex.isPlatform(name) ? ofPlatform(name, arguments) : ofApplication(name);
    for (int i = 0; problem == null && i < arguments.size(); i++) {
      problem = of(arguments.get(i));
    }
    return problem;
  }

  private @Nullable String ofPlatform(String name, List<Signature> arguments) {
    if (NonDataTypes.isBehavior(name)) {
      return SourceNames.type(name) + " is not serializable";
    }
    if (name.equals("java/util/Calendar") || name.equals("java/util/GregorianCalendar")) {
      return SourceNames.type(name) + " loses its zone in JSON; use ZonedDateTime";
    }
    if (name.equals("java/util/regex/Pattern")) {
      return "Pattern loses its flags in JSON; use a string with inline flags such as (?i)";
    }
    if (name.equals("java/util/Optional") && isClass(arguments, "java/util/Optional")) {
      return "a nested Optional is indistinguishable from an empty one in JSON";
    }
    if (name.endsWith("Map")
        && !arguments.isEmpty()
        && arguments.getFirst() instanceof Signature.ClassTypeSig key) {
      String keyClass = internal(key);
      ClassModel model = ClassIndex.isPlatform(keyClass) ? null : index.find(keyClass);
      if (model != null
          && !isTrusted(model)
          && !model.flags().has(AccessFlag.ENUM)
          && !declaresToString(model)) {
        return SourceNames.type(keyClass)
            + " cannot be a map key, which JSON writes as a string;"
            + " annotate its identifying property with @JsonKey and implement Comparable, or use a list of pairs";
      }
    }
    return null;
  }

  private static boolean isClass(List<Signature> arguments, String name) {
    return !arguments.isEmpty()
        && arguments.getFirst() instanceof Signature.ClassTypeSig type
        && internal(type).equals(name);
  }

  private static String internal(Signature.ClassTypeSig type) {
    String descriptor = type.classDesc().descriptorString();
    return descriptor.substring(1, descriptor.length() - 1);
  }

  /**
   * Whether the class declares {@code toString}. A record's generated one is recognized by being
   * final.
   */
  private boolean declaresToString(ClassModel model) {
    return model.flags().has(AccessFlag.INTERFACE)
        || index.lineage(model).stream()
            .flatMap(each -> each.methods().stream())
            .anyMatch(each ->
                each.methodName().equalsString("toString")
                    && each.methodType().equalsString("()Ljava/lang/String;")
                    && !(isRecord(model) && each.flags().has(AccessFlag.FINAL)));
  }

  private static boolean isRecord(ClassModel model) {
    return model.findAttribute(Attributes.record()).isPresent();
  }

  private @Nullable String ofApplication(String name) {
    ClassModel model = index.find(name);
    if (model == null
        || !seen.add(name)
        || model.flags().has(AccessFlag.ENUM)
        || isTrusted(model)
        || hasOwnMapping(index, name)) {
      return null;
    }
    var permitted = model.findAttribute(Attributes.permittedSubclasses());
    if (permitted.isPresent()) {
      return permitted.get().permittedSubclasses().stream()
          .map(each -> ofApplication(each.asInternalName()))
          .filter(each -> each != null)
          .findFirst()
          .orElse(null);
    }
    if (model.flags().has(AccessFlag.ABSTRACT)) {
      return SourceNames.type(name)
          + " is "
          + (model.flags().has(AccessFlag.INTERFACE) ? "an interface" : "abstract")
          + ", so its concrete class is unknown on deserialization; make it sealed, or annotate it with @JsonTypeInfo"
          + UnwrittenFields.LIBRARY_ADVICE;
    }
    var components = model.findAttribute(Attributes.record());
    if (components.isPresent()) {
      for (RecordComponentInfo each : components.get().components()) {
        String problem = isTrusted(each) ? null : of(type(each, each.descriptor().stringValue()));
        if (problem != null) {
          return within(name, each.name().stringValue(), problem);
        }
      }
      return null;
    }
    return ofBean(model);
  }

  /**
   * Whether a class is a JSON tree, a protobuf message or an exception, or a Jackson module may
   * read it.
   */
  static boolean hasOwnMapping(ClassIndex index, String name) {
    return index.isSubtype(name, "tools/jackson/databind/JsonNode")
        || index.isSubtype(name, "com/google/protobuf/Message")
        || index.isSubtype(name, "java/lang/Exception")
        || index.source().hasUnloadedJacksonModules()
        || ApplicationModules.reads(name.replace('/', '.'));
  }

  /** Checks a bean's properties. */
  private @Nullable String ofBean(ClassModel model) {
    for (ClassModel each : index.lineage(model)) {
      for (FieldModel field : each.fields()) {
        boolean isSerialized =
            !field.flags().has(AccessFlag.STATIC)
                && !field.flags().has(AccessFlag.TRANSIENT)
                && !isTrusted(field)
                && (field.flags().has(AccessFlag.PUBLIC)
                    || hasGetter(model, field.fieldName().stringValue()));
        String problem = isSerialized ? of(type(field, field.fieldType().stringValue())) : null;
        if (problem != null) {
          return within(ClassIndex.name(each), field.fieldName().stringValue(), problem);
        }
      }
    }
    return null;
  }

  private boolean hasGetter(ClassModel model, String field) {
    String getter = "get" + Character.toUpperCase(field.charAt(0)) + field.substring(1);
    return index.lineage(model).stream()
        .flatMap(each -> each.methods().stream())
        .anyMatch(each ->
            each.methodName().equalsString(getter)
                && each.flags().has(AccessFlag.PUBLIC)
                && !isTrusted(each));
  }

  private static String within(String owner, String member, String problem) {
    return SourceNames.type(owner) + "." + member + ": " + problem;
  }

  private static Signature type(AttributedElement element, String descriptor) {
    return element
        .findAttribute(Attributes.signature())
        .map(signature -> signature.asTypeSignature())
        .orElseGet(() -> Signature.parseFrom(descriptor));
  }

  /** Whether the element has a Jackson annotation. */
  private static boolean isTrusted(AttributedElement element) {
    boolean annotated =
        element
            .findAttribute(Attributes.runtimeVisibleAnnotations())
            .map(all ->
                all.annotations().stream()
                    .map(each -> each.className().stringValue())
                    .anyMatch(each ->
                        each.startsWith("Lcom/fasterxml/jackson/")
                            || each.startsWith("Ltools/jackson/")))
            .orElse(false);
    return annotated
        || element instanceof ClassModel model
            && (model.methods().stream().anyMatch((MethodModel each) -> isTrusted(each))
                || isRecord(model)
                    && model.fields().stream().anyMatch((FieldModel each) -> isTrusted(each)));
  }
}
