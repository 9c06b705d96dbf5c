package io.raftoral.workflow.internal.lint.scan;

import io.raftoral.workflow.internal.bytecode.Annotated;
import io.raftoral.workflow.internal.bytecode.ClassIndex;
import io.raftoral.workflow.internal.bytecode.ClassIndex.Declared;
import io.raftoral.workflow.internal.bytecode.SourceNames;
import io.raftoral.workflow.internal.lint.scan.Value.Known;
import io.raftoral.workflow.internal.weave.ServiceCalls;
import io.raftoral.workflow.internal.weave.WeavingGroup;
import io.raftoral.workflow.lint.Rule;
import java.lang.classfile.ClassModel;
import java.lang.classfile.FieldModel;
import java.lang.classfile.MethodModel;
import java.lang.classfile.Opcode;
import java.lang.classfile.constantpool.InvokeDynamicEntry;
import java.lang.classfile.instruction.FieldInstruction;
import java.lang.classfile.instruction.InvokeDynamicInstruction;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.classfile.instruction.LineNumber;
import java.lang.constant.DirectMethodHandleDesc;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;

/**
 * Detects two misuses of {@code @SideEffect}. In a class that is not woven (whose bytecode Raftoral
 * does not rewrite), the method runs on every node. In a woven class, its assignments to plain
 * fields are visible only on the node that executes it.
 */
final class EffectVisibility {
  private final ClassIndex index;
  private final String workflow;
  private final boolean weavesCalls;
  private final boolean isWovenByBuild;
  private @Nullable Set<String> wovenClasses;

  private @Nullable Map<String, AssignedField> assignedFields;

  /**
   * A field that side effects assign.
   *
   * @param effect the name of one such side effect
   * @param in the assigning methods, which workflow code may also call
   */
  private record AssignedField(String effect, Set<String> in) {}

  /**
   * Creates the check for one workflow.
   *
   * @param workflow its class, empty for code of the plain API, where nothing is woven
   */
  EffectVisibility(ClassIndex index, String workflow) {
    this.index = index;
    this.workflow = workflow;
    ClassModel model = workflow.isEmpty() ? null : index.find(workflow);
    weavesCalls = model != null;
    isWovenByBuild = model != null && WeavingGroup.isWoven(model);
  }

  /** Whether woven code may call the side effects of any class. Plain API code cannot. */
  boolean weavesCalls() {
    return weavesCalls;
  }

  /** Reports the calls and method references in a method that bypass a side effect's annotation. */
  void checkCalls(Visit visit) {
    int line = 0;
    for (var element : visit.scan().code(visit.in())) {
      line = element instanceof LineNumber number ? number.line() : line;
      InvokeInstruction call = ServiceCalls.callOf(element);
      Declared callee =
          call == null || ClassIndex.isPlatform(call.owner().asInternalName())
              ? null
              : index.resolve(
                  call.owner().asInternalName(),
                  call.name().stringValue(),
                  call.type().stringValue());
      boolean isBody =
          element instanceof InvokeDynamicInstruction reference
              && reference.typeSymbol().returnType().displayName().equals("EffectBody");
      if (call == null || callee == null || isBody) {
        continue;
      }
      String what =
          "@SideEffect "
              + SourceNames.call(call.owner().asInternalName(), call.name().stringValue());
      if (visit.scan().isEffect(callee) && isMissedByBuild(visit.in(), callee)) {
        visit.report(Rule.IO, what + Advice.MISSED_BY_BUILD, line);
      }
      if (isWoven(callee)) {
        continue;
      }
      if (!visit.scan().isEffect(callee)) {
        if (!isRewritten(visit.in()) && !isRewritten(callee) && suppliesDefaultsToEffect(callee)) {
          visit.report(Rule.IO, what.replace("$default", "") + Advice.UNWOVEN_CALLER, line);
        }
        if (overridesEffect(callee.owner(), callee.method())) {
          visit.report(Rule.IO, what + Advice.NOT_ON_DECLARED_TYPE, line);
        }
      } else if (!isRewritten(visit.in()) && !suppliesDefaultsToEffect(visit.in())
          || call.opcode() == Opcode.INVOKESPECIAL) {
        visit.report(Rule.IO, what + Advice.UNWOVEN_CALLER, line);
      }
    }
  }

  /**
   * Whether the build has woven the workflow class, but neither a side effect nor its call.
   * Registration then weaves nothing, not even a superclass from another module.
   */
  private boolean isMissedByBuild(Declared caller, Declared effect) {
    return isWovenByBuild
        && !(WeavingGroup.isWoven(effect.owner()) && effect.method().code().isPresent())
        && !suppliesDefaultsToEffect(caller)
        && StreamSupport.stream(caller.owner().constantPool().spliterator(), false)
            .noneMatch(each ->
                each instanceof InvokeDynamicEntry site
                    && site.name().equalsString(effect.method().methodName().stringValue())
                    && site.asSymbol().bootstrapMethod() instanceof DirectMethodHandleDesc link
                    && link.methodName().equals("service"));
  }

  /** Whether registration makes a woven copy of a method's class. */
  boolean isCopied(Declared method) {
    return isWoven(method)
        && !WeavingGroup.isWoven(method.owner())
        && !ServiceCalls.isRewritten(method.owner());
  }

  private boolean isUnwoven(Visit visit) {
    return visit.isOriginal() || !isWoven(visit.in());
  }

  /** Whether a call reaches the original of a copied method. Only copies refer to other copies. */
  boolean callsOriginal(Visit caller, Declared callee) {
    return ClassIndex.isStatic(callee.method()) && isUnwoven(caller) && isCopied(callee);
  }

  /** Whether a side effect would be a step only if a woven copy made the call. */
  boolean bypassesCopy(Visit caller, Declared effect) {
    return callsOriginal(caller, effect) || weavesCalls && caller.isOriginal() && !isWoven(effect);
  }

  /** Reports a function that expects an instance of the original workflow class. */
  void checkFunction(Visit declaration, Known.Lambda function, int line) {
    ClassModel model = function.parameters().contains(workflow) ? index.find(workflow) : null;
    if (model != null && !WeavingGroup.isWoven(model) && isUnwoven(declaration)) {
      declaration.report(
          Rule.IO, "a function that takes the workflow object" + Advice.IN_ORIGINAL, line);
    }
  }

  private boolean isRewritten(Declared caller) {
    return isWoven(caller) || ServiceCalls.isRewritten(caller.owner());
  }

  private boolean suppliesDefaultsToEffect(Declared method) {
    InvokeInstruction call = ServiceCalls.callAfterDefaults(method.method());
    Declared callee =
        call == null
            ? null
            : index.resolve(
                call.owner().asInternalName(),
                call.name().stringValue(),
                call.type().stringValue());
    return callee != null && Annotated.has(callee.method(), "SideEffect") && !isWoven(callee);
  }

  private boolean overridesEffect(ClassModel type, MethodModel method) {
    return Stream.concat(type.superclass().stream(), type.interfaces().stream())
        .flatMap(each ->
            Stream.ofNullable(
                index.resolve(
                    each.asInternalName(),
                    method.methodName().stringValue(),
                    method.methodType().stringValue())))
        .anyMatch(each ->
            Annotated.has(each.method(), "SideEffect") || overridesEffect(each.owner(), method));
  }

  /** Whether the side effect's class is woven, without which the annotation has no effect. */
  boolean isWoven(Declared effect) {
    if (WeavingGroup.isWoven(effect.owner())) {
      return true;
    }
    if (wovenClasses == null) {
      wovenClasses = workflow.isEmpty() ? Set.of() : WeavingGroup.of(index, workflow);
    }
    return wovenClasses.contains(ClassIndex.name(effect.owner()));
  }

  /**
   * Returns the side effect that assigns a plain field of the workflow object. Returns null if
   * there is none, or if the reader also assigns the field, as in lazy initialization.
   */
  @Nullable String assigns(FieldModel field, Declared reader) {
    ClassModel model = workflow.isEmpty() ? null : index.find(workflow);
    if (assignedFields == null) {
      assignedFields = new HashMap<>();
      for (ClassModel each : model == null ? List.<ClassModel>of() : index.lineage(model)) {
        for (MethodModel method : each.methods()) {
          if (Annotated.has(method, "SideEffect")) {
            collect(new Declared(each, method), method.methodName().stringValue(), new HashSet<>());
          }
        }
      }
    }
    AssignedField found =
        assignedFields.get(ClassIndex.name(ClassIndex.ownerOf(field)) + "." + field.fieldName());
    return found == null || found.in.contains(reader.key()) ? null : found.effect;
  }

  /** Follows an effect's body through the workflow's own methods. */
  private void collect(Declared in, String effect, Set<String> seen) {
    if (!index.isSubtype(workflow, ClassIndex.name(in.owner()))
        || in.method().code().isEmpty()
        || !seen.add(in.key())) {
      return;
    }
    for (var element : in.method().code().get()) {
      switch (element) {
        case FieldInstruction put when put.opcode() == Opcode.PUTFIELD -> {
          FieldModel field = index.field(put.owner().asInternalName(), put.name().stringValue());
          if (field != null && assignedFields != null) {
            String key = ClassIndex.name(ClassIndex.ownerOf(field)) + "." + put.name();
            assignedFields
                .computeIfAbsent(key, any -> new AssignedField(effect, new HashSet<>()))
                .in
                .add(in.key());
          }
        }
        case InvokeInstruction call ->
            follow(
                call.owner().asInternalName(),
                call.name().stringValue(),
                call.type().stringValue(),
                effect,
                seen);
        case InvokeDynamicInstruction dynamic -> {
          for (var argument : dynamic.bootstrapArgs()) {
            if (argument instanceof DirectMethodHandleDesc handle) {
              follow(
                  ClassIndex.internal(handle.owner()),
                  handle.methodName(),
                  handle.lookupDescriptor(),
                  effect,
                  seen);
            }
          }
        }
        default -> {}
      }
    }
  }

  private void follow(
      String owner, String name, String descriptor, String effect, Set<String> seen) {
    Declared found =
        index.isSubtype(workflow, owner) ? index.resolve(owner, name, descriptor) : null;
    if (found != null) {
      collect(found, effect, seen);
    }
  }
}
