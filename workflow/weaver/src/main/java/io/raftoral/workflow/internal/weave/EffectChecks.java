package io.raftoral.workflow.internal.weave;

import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.internal.base.Durations;
import io.raftoral.workflow.internal.bytecode.Annotated;
import io.raftoral.workflow.internal.bytecode.ClassIndex;
import io.raftoral.workflow.internal.bytecode.DeclaredOptions;
import io.raftoral.workflow.internal.bytecode.KotlinCode;
import io.raftoral.workflow.internal.support.CommitGuard;
import java.lang.classfile.Annotation;
import java.lang.classfile.Attributes;
import java.lang.classfile.ClassModel;
import java.lang.classfile.CodeModel;
import java.lang.classfile.MethodModel;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.reflect.AccessFlag;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Validates the {@code @SideEffect} declarations of a workflow class and its superclasses. */
final class EffectChecks {
  private static final List<String> DURATIONS =
      List.of("timeout", "totalTimeout", "heartbeatTimeout");
  private static final Map<String, String> BOXES =
      Map.of(
          "V", "Ljava/lang/Void;",
          "Z", "Ljava/lang/Boolean;",
          "B", "Ljava/lang/Byte;",
          "C", "Ljava/lang/Character;",
          "S", "Ljava/lang/Short;",
          "I", "Ljava/lang/Integer;",
          "J", "Ljava/lang/Long;",
          "F", "Ljava/lang/Float;",
          "D", "Ljava/lang/Double;");

  private final Problems problems;
  private final Set<String> referencedMethods = new HashSet<>();

  private EffectChecks(Problems problems) {
    this.problems = problems;
  }

  /**
   * Validates all side effects.
   *
   * @return the names and descriptors of their verifiers and key methods, which are not entry
   *     methods
   */
  static Set<String> check(List<ClassModel> lineage, Problems problems) {
    EffectChecks checks = new EffectChecks(problems);
    for (ClassModel owner : lineage) {
      for (MethodModel method : owner.methods()) {
        Annotation annotation =
            Annotated.sideEffect(lineage.subList(lineage.indexOf(owner), lineage.size()), method);
        if (annotation != null && !isBody(method)) {
          checks.check(owner, method, annotation);
        }
      }
    }
    return checks.referencedMethods;
  }

  /**
   * Requires a time limit on each side effect of a workflow class that is not overridden. A bridge
   * method is a side effect too, with the defaults of its own class.
   */
  static void checkTimeLimits(ClassIndex index, List<ClassModel> lineage, Problems problems) {
    Set<String> inSubclasses = new HashSet<>();
    Set<String> reported = new HashSet<>();
    for (ClassModel owner : lineage) {
      for (MethodModel method : owner.methods()) {
        String name = method.methodName().stringValue();
        boolean isVirtual = !ClassIndex.isStatic(method) && !method.flags().has(AccessFlag.PRIVATE);
        boolean isOverridden = isVirtual && !inSubclasses.add(name + method.methodType());
        if (Annotated.has(method, "SideEffect") && !isOverridden && !isBody(method)) {
          DeclaredOptions options =
              new DeclaredOptions(index, new ClassIndex.Declared(owner, method));
          if (!options.hasTimeLimit() && reported.add(options.missingTimeLimit())) {
            problems.add(owner, name, options.missingTimeLimit());
          }
        }
      }
    }
  }

  /** Whether this is a side effect body that the weaver has generated. */
  static boolean isBody(MethodModel method) {
    return EntryCandidates.isBody(method.methodType().stringValue());
  }

  private void check(ClassModel owner, MethodModel method, Annotation annotation) {
    String effectLabel =
        "@SideEffect " + WorkflowShape.simple(ClassIndex.name(owner)) + "." + method.methodName();
    for (String element : DURATIONS) {
      String text = Annotated.string(annotation, element, "");
      try {
        if (!text.isEmpty()) {
          var _ = Durations.parse(text);
        }
      } catch (IllegalArgumentException error) {
        problem(owner, method, effectLabel + ", " + element + ": " + error.getMessage());
      }
    }
    if (Annotated.isTrue(annotation, "finishOnCancel")
        && Annotated.string(annotation, "timeout", "").isEmpty()) {
      problem(owner, method, effectLabel + EffectSite.FINISH_WITHOUT_TIMEOUT);
    }
    checkLimit(owner, method, annotation, effectLabel);
    String verify = Annotated.string(annotation, "verify", "");
    if (Annotated.isTrue(annotation, "readOnly")) {
      if (!verify.isEmpty()) {
        problem(owner, method, effectLabel + EffectSite.READ_WITH_VERIFIER);
      }
      if (callsOnce(method)) {
        problem(owner, method, effectLabel + CommitGuard.READ_WITH_COMMIT);
      }
    }
    if (!verify.isEmpty()) {
      String error = verifierProblem(owner, method, verify);
      if (error != null) {
        problem(owner, method, effectLabel + ": verify = \"" + verify + "\" " + error);
      }
      if (!Annotated.constant(annotation, "delivery", "").equals("AT_MOST_ONCE")) {
        problem(
            owner,
            method,
            effectLabel
                + " has a verifier, which is called only for at-most-once side effects: add delivery ="
                + " Delivery.AT_MOST_ONCE, or remove verify");
      }
    }
  }

  /** Finds direct calls. {@code once} itself rejects the others when it is called. */
  private static boolean callsOnce(MethodModel method) {
    return method.code().stream()
        .flatMap(CodeModel::elementStream)
        .anyMatch(each ->
            each instanceof InvokeInstruction call
                && call.name().equalsString("once")
                && call.owner().name().equalsString("io/raftoral/transactions/Transactions"));
  }

  private void checkLimit(
      ClassModel owner, MethodModel effect, Annotation annotation, String effectLabel) {
    String queue = Annotated.string(annotation, "limit", "");
    String key = Annotated.string(annotation, "limitKey", "");
    int priority = Annotated.number(annotation, "limitPriority", QueueEntry.DEFAULT_PRIORITY);
    try {
      var _ = EffectSite.entry(effectLabel, queue, key, priority);
    } catch (ConfigurationException error) {
      problem(owner, effect, String.valueOf(error.getMessage()));
    }
    if (key.isEmpty()) {
      return;
    }
    List<MethodModel> found = limitKeys(owner, effect);
    found.forEach(each ->
        referencedMethods.add(each.methodName().stringValue() + each.methodType().stringValue()));
    String messagePrefix = effectLabel + ": limitKey = \"" + key + "\" ";
    if (found.size() != 1) {
      problem(
          owner,
          effect,
          messagePrefix
              + noUniqueMethodMessage(found, effect)
              + ", returns a String, and is not a side effect");
    } else if (!returnType(found.getFirst()).equals("Ljava/lang/String;")) {
      problem(
          owner,
          effect,
          messagePrefix + "must return a String: convert a number or ID with String.valueOf");
    }
  }

  /**
   * Returns the candidates for a side effect's {@code limitKey} method. A valid key has exactly
   * one, and a method without a key has none.
   */
  static List<MethodModel> limitKeys(ClassModel owner, MethodModel effect) {
    Annotation annotation = Annotated.find(effect, "SideEffect");
    String name = annotation == null ? "" : Annotated.string(annotation, "limitKey", "");
    if (name.isEmpty()) {
      return List.of();
    }
    return owner.methods().stream()
        .filter(each -> KotlinCode.isNamed(each.methodName().stringValue(), name))
        .filter(each -> hasCompatibleSignature(effect, each) && !Annotated.has(each, "SideEffect"))
        .toList();
  }

  private static String noUniqueMethodMessage(List<MethodModel> found, MethodModel effect) {
    return "names "
        + (found.isEmpty() ? "no method" : "several methods")
        + " of the class: it must name one method that takes the same parameters or none"
        + (ClassIndex.isStatic(effect) ? ", static like the effect" : "");
  }

  /** What is wrong with the verifier that an effect names; null if nothing is. */
  private @Nullable String verifierProblem(ClassModel owner, MethodModel effect, String name) {
    List<MethodModel> found =
        owner.methods().stream()
            .filter(each ->
                each.methodName().equalsString(name) && hasCompatibleSignature(effect, each))
            .toList();
    if (found.size() != 1) {
      return noUniqueMethodMessage(found, effect);
    }
    MethodModel verifier = found.getFirst();
    referencedMethods.add(name + verifier.methodType().stringValue());
    String outcome = returnType(effect);
    return returnType(verifier)
            .equals("Lio/raftoral/workflow/Verified<" + BOXES.getOrDefault(outcome, outcome) + ">;")
        ? null
        : "must return a Verified of the effect's return type, such as Verified<Receipt>, Verified<Integer> for an int, and"
            + " Verified<Void> for a void method";
  }

  private static boolean hasCompatibleSignature(MethodModel effect, MethodModel other) {
    String parameters = parameters(other);
    return (parameters.equals("()") || parameters.equals(parameters(effect)))
        && !other.flags().has(AccessFlag.SYNTHETIC)
        && (!ClassIndex.isStatic(effect) || ClassIndex.isStatic(other));
  }

  private static String parameters(MethodModel method) {
    String type = method.methodType().stringValue();
    return type.substring(0, type.indexOf(')') + 1);
  }

  /** Returns a method's generic return type. */
  private static String returnType(MethodModel method) {
    String type =
        method
            .findAttribute(Attributes.signature())
            .map(signature -> signature.signature().stringValue())
            .orElse(method.methodType().stringValue());
    int thrown = type.indexOf('^');
    return type.substring(type.indexOf(')') + 1, thrown < 0 ? type.length() : thrown);
  }

  private void problem(ClassModel owner, MethodModel method, String message) {
    problems.add(owner, method.methodName().stringValue(), message);
  }
}
