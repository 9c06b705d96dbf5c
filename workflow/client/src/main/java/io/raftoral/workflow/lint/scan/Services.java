package io.raftoral.workflow.lint.scan;

import io.raftoral.workflow.bytecode.ClassIndex;
import io.raftoral.workflow.bytecode.PlatformValues;
import java.lang.classfile.Attributes;
import java.lang.classfile.ClassModel;
import java.lang.reflect.AccessFlag;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Which of the things that a workflow's constructor is given are values, and which are services:
 * code from elsewhere, that may depend on the outside world.
 */
final class Services {
  private static final Pattern CLASS_NAME = Pattern.compile("L([^;<]+)[;<]");
  private static final Pattern CONTAINER =
      Pattern.compile(
          "java/util/(.*(List|Map|Set|Collection|Deque|Queue|Iterator|Entry)|Optional|stream/Stream)|java/lang/Iterable"
              + "|\\[.*");

  private static final Pattern ATOMIC = Pattern.compile("java/util/concurrent/atomic/.*");

  /** What holds it that runs were given from outside. */
  static final String SHARED = "an object that all runs share";

  private final ClassIndex index;
  private final KnownCalls calls;
  private final Map<String, Boolean> values = new HashMap<>();

  Services(ClassIndex index, KnownCalls calls) {
    this.index = index;
    this.calls = calls;
  }

  /**
   * What is known of something that workflow code was given from outside, by its class and the
   * signature of the method. All runs share it.
   */
  Value parameter(String type, String signature) {
    Value value = isMutable(type) ? Value.ANY.typed(type).held(SHARED) : Value.ANY.typed(type);
    if (ATOMIC.matcher(type).matches()) {
      return value;
    }
    if (!CONTAINER.matcher(type).matches()) {
      return isValue(type) ? value : value.given(MethodCall.shown(type));
    }
    Matcher names = CLASS_NAME.matcher(signature);
    while (names.find()) {
      if (!CONTAINER.matcher(names.group(1)).matches() && !isValue(names.group(1))) {
        return value.given(MethodCall.shown(names.group(1)));
      }
    }
    return value;
  }

  /** After a cast: what came out of a collection with services may be none itself. */
  Value cast(Value value) {
    return value.given() != null
            && !CONTAINER.matcher(value.type()).matches()
            && isValue(value.type())
        ? value.given(null)
        : value;
  }

  /** Whether it holds others, and does nothing itself. */
  static boolean isContainer(String type) {
    return CONTAINER.matcher(type).matches();
  }

  /** Whether objects of a class only hold values. */
  boolean isValue(String type) {
    if (type.length() == 1 || type.startsWith("[") && !type.contains("L")) {
      return true;
    }
    Boolean known = values.get(type);
    if (known == null) {
      values.put(type, true);
      known = find(type);
      values.put(type, known);
    }
    return known;
  }

  private boolean find(String type) {
    if (calls.isPure(type, "", "()V")) {
      return true;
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
          .allMatch(each -> isValue(MethodScan.internal(each.descriptorSymbol())));
    }
    var permitted = model.findAttribute(Attributes.permittedSubclasses());
    return permitted.isPresent()
        && permitted.get().permittedSubclasses().stream()
            .allMatch(each -> isValue(each.asInternalName()));
  }

  /** Whether an object of a class may change while it is the same object. */
  boolean isMutable(String type) {
    ClassModel model =
        ClassIndex.isPlatform(type) || type.startsWith("[") ? null : index.find(type);
    return !isValue(type)
        || isContainer(type)
        || CallRules.isStateful(type)
        || model != null
            && model.fields().stream()
                .anyMatch(
                    each ->
                        !each.flags().has(AccessFlag.STATIC)
                            && !each.flags().has(AccessFlag.FINAL));
  }

  /**
   * Whether it is a class with code to look at, rather than an interface that any class may
   * implement.
   */
  boolean isConcrete(String type) {
    ClassModel model = index.find(type);
    return model != null
        && !model.flags().has(AccessFlag.ABSTRACT)
        && !model.flags().has(AccessFlag.INTERFACE);
  }
}
