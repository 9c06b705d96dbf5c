package io.raftoral.workflow.internal.lint.scan;

import io.raftoral.workflow.internal.bytecode.Annotated;
import io.raftoral.workflow.internal.bytecode.ClassIndex;
import io.raftoral.workflow.internal.lint.scan.Value.Degree;
import io.raftoral.workflow.internal.lint.scan.Value.Nondeterminism;
import io.raftoral.workflow.lint.Rule;
import java.lang.classfile.ClassModel;
import java.lang.classfile.FieldModel;
import java.lang.classfile.MethodModel;
import java.lang.classfile.Opcode;
import java.lang.classfile.instruction.FieldInstruction;
import java.lang.reflect.AccessFlag;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the abstract values of fields. The analysis is flow-insensitive: it merges all
 * assignments. {@link Scan} defines the terms, such as origin and taint.
 */
final class Fields {
  private final Scan scan;
  private final ClassIndex index;
  private final Map<String, Value> contents = new HashMap<>();
  private final Map<String, Boolean> reassignedStatics = new HashMap<>();
  private final List<String> origins = new ArrayList<>();

  /** Fields with formats that are given a time zone somewhere. */
  private final Set<String> fieldsWithZone = new HashSet<>();

  private boolean hasNewFacts;

  Fields(Scan scan, ClassIndex index) {
    this.scan = scan;
    this.index = index;
  }

  /** Whether the analysis has learned anything since the last call. */
  boolean pollChanged() {
    boolean result = hasNewFacts;
    hasNewFacts = false;
    return result;
  }

  /** Returns the origin that identifies a field. It is negative, unlike local variable slots. */
  int origin(String owner, String name) {
    FieldModel field = scan.isApplication(owner) ? index.field(owner, name) : null;
    if (field == null) {
      return -1;
    }
    String key = ClassIndex.name(ClassIndex.ownerOf(field)) + "." + name;
    if (!origins.contains(key)) {
      origins.add(key);
    }
    return -2 - origins.indexOf(key);
  }

  /** Records that the format in this field is given a time zone. */
  void markZoneSet(int origin) {
    hasNewFacts |= origin <= -2 && fieldsWithZone.add(origins.get(-2 - origin));
  }

  /** Updates the abstract value of the collection in this field. */
  void change(int origin, UnaryOperator<Value> change) {
    Value before = origin <= -2 ? contents.get(origins.get(-2 - origin)) : null;
    if (before != null) {
      Value after = change.apply(before);
      hasNewFacts |= !after.equals(before);
      contents.put(origins.get(-2 - origin), after);
    }
  }

  private void put(String key, Value value) {
    Value before = contents.get(key);
    Value after = before == null ? value.outside().at("") : before.join(value.outside().at(""));
    if (after.lambda() == null) {
      scan.functions().keep(value.lambda());
      scan.functions().keep(before == null ? null : before.lambda());
    }
    if (!after.equals(before)) {
      contents.put(key, after);
      hasNewFacts |= before != null || !after.equals(Value.ANY.typed(after.type()));
    }
  }

  /** Analyzes a field read, and returns the value. */
  Value read(
      Visit visit,
      String owner,
      String name,
      String descriptor,
      @Nullable Value receiver,
      int line) {
    String type =
        descriptor.startsWith("L") ? descriptor.substring(1, descriptor.length() - 1) : descriptor;
    boolean isWide = descriptor.equals("J") || descriptor.equals("D");
    boolean isObject = type.length() > 1;
    Value unknownValue = Value.known(isWide).typed(isObject ? type : "");
    if (owner.equals("java/lang/System") && name.equals("in")) {
      visit.report(Rule.IO, "System.in", line);
    } else if (owner.equals("java/io/File")) {
      visit.report(Rule.ENVIRONMENT, "File." + name, line);
    }
    FieldModel field = scan.isApplication(owner) ? index.field(owner, name) : null;
    if (field == null) {
      return unknownValue;
    }
    ClassModel declaring = ClassIndex.ownerOf(field);
    String key = ClassIndex.name(declaring) + "." + name;
    String displayName = MethodCall.shown(ClassIndex.name(declaring)) + "." + name;
    // Enum constants are created by the static initializer.
    scan.initialize(visit, declaring, receiver == null || declaring.flags().has(AccessFlag.ENUM));
    Value content = contents.getOrDefault(key, unknownValue);
    Value value = content.wide() == isWide ? content.typed(isObject ? type : "") : unknownValue;
    value =
        DefaultZone.isCauseOf(value.nondeterminism()) && fieldsWithZone.contains(key)
            ? value.nondeterminism(null)
            : value;
    if (!content.type().isEmpty() && isObject && !scan.services().isConcrete(type)) {
      value = value.typed(content.type());
    }
    value =
        reportTaint(
            visit,
            value,
            receiver == null ? "static field " + displayName : "field " + displayName);
    if (receiver == null) {
      return readStatic(
          visit, declaring, field, value, "static field " + displayName, isObject, line);
    }
    // Another object may be a side effect's result. StateLint finds changes of the run's own
    // objects.
    boolean mayBeResult = !scan.isWorkflow(ClassIndex.name(declaring)) && receiver.holder() == null;
    String effect =
        visit.inInitializer() || Annotated.has(field, "Replicated") || mayBeResult
            ? null
            : scan.effectVisibility().assigns(field, visit.in());
    if (effect != null) {
      visit.report(
          Rule.REPLICATED,
          "read of field " + displayName + Advice.OF_EFFECT + effect + "() assigns",
          line);
    }
    value = isObject && receiver.holder() != null ? value.heldBy(receiver.holder()) : value;
    value = receiver.sharedByBranches() ? value.shared() : value;
    return receiver.injectedType() != null && isObject && !scan.services().isValue(type)
        ? value.injectedType(MethodCall.shown(type))
        : value;
  }

  private static Value reportTaint(Visit visit, Value value, String displayName) {
    Finding taint = value.taint();
    if (taint == null || visit.inInitializer()) {
      return value;
    }
    visit.scan().report(visit, taint, displayName);
    return value.tainted(null);
  }

  private Value readStatic(
      Visit visit,
      ClassModel declaring,
      FieldModel field,
      Value value,
      String displayName,
      boolean isObject,
      int line) {
    boolean isInitializer =
        visit.inInitializer() || visit.in().method().methodName().equalsString("<clinit>");
    if (!field.flags().has(AccessFlag.FINAL) && isChanged(declaring, field) && !isInitializer) {
      visit.report(Rule.STATIC_STATE, "read of " + displayName + ", which is not final", line);
    }
    Nondeterminism nondeterminism = value.nondeterminism();
    Value known =
        nondeterminism == null || DefaultZone.isCauseOf(nondeterminism)
            ? value
            : value.nondeterminism(nondeterminism.named(displayName));
    return isObject && scan.services().isMutable(known.type()) ? known.heldBy(displayName) : known;
  }

  /** Whether anything but its initializer assigns a static field, or may. */
  private boolean isChanged(ClassModel owner, FieldModel field) {
    String name = field.fieldName().stringValue();
    return reassignedStatics.computeIfAbsent(
        ClassIndex.name(owner) + "." + name, key -> findChange(owner, field, name));
  }

  private static boolean findChange(ClassModel owner, FieldModel field, String name) {
    for (MethodModel method : owner.methods()) {
      if (!method.methodName().equalsString("<clinit>") && method.code().isPresent()) {
        for (var element : method.code().get()) {
          if (element instanceof FieldInstruction put
              && put.opcode() == Opcode.PUTSTATIC
              && put.name().equalsString(name)
              && put.owner().asInternalName().equals(ClassIndex.name(owner))) {
            return true;
          }
        }
      }
    }
    return !field.flags().has(AccessFlag.PRIVATE) && !field.flags().has(AccessFlag.SYNTHETIC);
  }

  /** Analyzes a field assignment, which is in an unordered iteration if {@code each} is set. */
  void write(
      Visit visit,
      String owner,
      String name,
      @Nullable Value receiver,
      Value value,
      int line,
      @Nullable Nondeterminism each) {
    FieldModel field = scan.isApplication(owner) ? index.field(owner, name) : null;
    String displayName = MethodCall.shown(owner) + "." + name;
    boolean isInitializer = visit.in().method().methodName().equalsString("<clinit>");
    boolean isConstructor = visit.in().method().methodName().equalsString("<init>");
    boolean isReplicated = field != null && Annotated.has(field, "Replicated");
    if (receiver == null) {
      if (!isInitializer && field != null) {
        visit.report(Rule.STATIC_STATE, "assignment to static field " + displayName, line);
      }
    } else if (field != null
        && isReplicated
        && !scan.isWorkflow(ClassIndex.name(ClassIndex.ownerOf(field)))) {
      visit.report(Rule.REPLICATED, "assignment to " + displayName, line);
    } else if (receiver.holder() != null) {
      String holder = receiver.holder();
      visit.report(Rule.STATIC_STATE, "assignment to field " + name + " of " + holder, line);
    } else if (receiver.sharedByBranches() && !isConstructor) {
      visit.report(
          Rule.THREAD, "assignment to field " + name + ", which parallel branches share", line);
    } else if (isReplicated && !isConstructor && each != null) {
      visit.report(
          each, "assignment to " + displayName + " for each element of " + each.source(), line);
    } else if (isReplicated
        && value.nondeterminism() != null
        && value.nondeterminism().degree() != Degree.BAG) {
      visit.report(
          value.nondeterminism(),
          "assignment to "
              + displayName
              + " of a value that depends on "
              + value.nondeterminism().source(),
          line);
    }
    if (field != null) {
      // Objects without a known constructor call come from JSON, which fills their fields.
      boolean isFromJson =
          isConstructor
              && visit.inInitializer()
              && visit.caller() != null
              && !visit.caller().inInitializer();
      Value storedValue = isFromJson ? value.tainted(null) : value;
      put(ClassIndex.name(ClassIndex.ownerOf(field)) + "." + name, storedValue);
    }
  }

  /** Whether a field of the workflow is replicated. */
  boolean isReplicated(String owner, String name) {
    FieldModel field = scan.isWorkflow(owner) ? index.field(owner, name) : null;
    return field != null && Annotated.has(field, "Replicated");
  }

  /** Taints a field whose content was mutated depending on a rule violation. */
  void markTainted(String place, Finding taint) {
    int dot = place.lastIndexOf('.');
    FieldModel field = index.field(place.substring(0, dot), place.substring(dot + 1));
    if (field != null) {
      put(
          ClassIndex.name(ClassIndex.ownerOf(field)) + place.substring(dot),
          Value.ANY.tainted(taint));
    }
  }

  /**
   * Records that a field's collection was filled in a nondeterministic order.
   *
   * @param place the class and the field's name
   */
  void markUnordered(String place, Nondeterminism nondeterminism) {
    int dot = place.lastIndexOf('.');
    FieldModel field = index.field(place.substring(0, dot), place.substring(dot + 1));
    if (field != null) {
      put(
          ClassIndex.name(ClassIndex.ownerOf(field)) + place.substring(dot),
          Value.ANY.nondeterminism(nondeterminism));
    }
  }
}
