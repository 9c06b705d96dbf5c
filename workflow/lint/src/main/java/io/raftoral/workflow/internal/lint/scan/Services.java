package io.raftoral.workflow.internal.lint.scan;

import io.raftoral.workflow.internal.bytecode.ClassIndex;
import io.raftoral.workflow.internal.payload.PlatformValues;
import java.lang.classfile.Attributes;
import java.lang.classfile.ClassModel;
import java.lang.reflect.AccessFlag;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Classifies a workflow's constructor arguments as plain values or as services, which may depend on
 * external state.
 */
final class Services {
  private static final Pattern CLASS_NAME = Pattern.compile("L([^;<]+)[;<]");
  private static final Pattern CONTAINER =
      Pattern.compile(
          "java/util/(.*(List|Map|Set|Collection|Deque|Queue|Iterator|Entry)|Optional|stream/Stream)|java/lang/Iterable"
              + "|\\[.*");

  private static final Pattern ATOMIC = Pattern.compile("java/util/concurrent/atomic/.*");

  /** Describes the holder of an injected object in messages. */
  static final String SHARED = "an object that all runs share";

  private final ClassIndex index;
  private final KnownCalls calls;
  private final Map<String, Boolean> values = new HashMap<>();

  Services(ClassIndex index, KnownCalls calls) {
    this.index = index;
    this.calls = calls;
  }

  /** Returns the abstract value of an injected argument, which all runs share. */
  Value parameter(String type, String signature) {
    Value value = isMutable(type) ? Value.ANY.typed(type).heldBy(SHARED) : Value.ANY.typed(type);
    if (ATOMIC.matcher(type).matches()) {
      return value;
    }
    if (!CONTAINER.matcher(type).matches()) {
      return isValue(type) ? value : value.injectedType(MethodCall.shown(type));
    }
    Matcher names = CLASS_NAME.matcher(signature);
    while (names.find()) {
      if (!CONTAINER.matcher(names.group(1)).matches() && !isValue(names.group(1))) {
        return value.injectedType(MethodCall.shown(names.group(1)));
      }
    }
    return value;
  }

  /** Refines a value after a cast, which may show that it is not a service. */
  Value cast(Value value) {
    return value.injectedType() != null
            && !CONTAINER.matcher(value.type()).matches()
            && isValue(value.type())
        ? value.injectedType(null)
        : value;
  }

  /** Whether the class is a plain container. */
  static boolean isContainer(String type) {
    return CONTAINER.matcher(type).matches();
  }

  /** Whether objects of a class only hold values. */
  boolean isValue(String type) {
    if (type.length() == 1 || type.startsWith("[") && !type.contains("L")) {
      return true;
    }
    Boolean cached = values.get(type);
    if (cached == null) {
      values.put(type, true);
      cached = computeIsValue(type);
      values.put(type, cached);
    }
    return cached;
  }

  private boolean computeIsValue(String type) {
    if (calls.isPure(type, "", "()V")) {
      return !CallRules.isAgentPart(type);
    }
    if (ClassIndex.isPlatform(type)) {
      return !type.matches("java/time/(Clock|InstantSource)")
          && (PlatformValues.contains(type) || type.matches("java/lang/(Object|Class)"));
    }
    ClassModel model = index.find(type);
    if (model == null) {
      return false;
    }
    if (model.flags().has(AccessFlag.ENUM)) {
      return true;
    }
    var components = model.findAttribute(Attributes.record());
    if (components.isPresent()) {
      return components.get().components().stream()
          .allMatch(each -> isValue(ClassIndex.internal(each.descriptorSymbol())));
    }
    var permitted = model.findAttribute(Attributes.permittedSubclasses());
    return permitted.isPresent()
        && permitted.get().permittedSubclasses().stream()
            .allMatch(each -> isValue(each.asInternalName()));
  }

  /** Whether instances of a class are mutable. */
  boolean isMutable(String type) {
    ClassModel model =
        ClassIndex.isPlatform(type) || type.startsWith("[") ? null : index.find(type);
    return !isValue(type)
        || isContainer(type)
        || CallRules.isStateful(type)
        || model != null
            && model.fields().stream()
                .anyMatch(each ->
                    !each.flags().has(AccessFlag.STATIC) && !each.flags().has(AccessFlag.FINAL));
  }

  /** Whether this is a concrete class, whose code can be analyzed. */
  boolean isConcrete(String type) {
    ClassModel model = index.find(type);
    return model != null
        && !model.flags().has(AccessFlag.ABSTRACT)
        && !model.flags().has(AccessFlag.INTERFACE);
  }
}
