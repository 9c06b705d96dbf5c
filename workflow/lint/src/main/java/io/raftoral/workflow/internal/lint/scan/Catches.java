package io.raftoral.workflow.internal.lint.scan;

import io.raftoral.workflow.internal.bytecode.ClassIndex;
import io.raftoral.workflow.internal.bytecode.ClassIndex.Declared;
import io.raftoral.workflow.internal.bytecode.DataClasses;
import io.raftoral.workflow.internal.bytecode.SourceNames;
import io.raftoral.workflow.internal.payload.ApplicationModules;
import io.raftoral.workflow.internal.payload.PlatformValues;
import io.raftoral.workflow.lint.Rule;
import java.lang.classfile.Attributes;
import java.lang.classfile.ClassModel;
import java.lang.classfile.FieldModel;
import java.lang.classfile.MethodModel;
import java.lang.reflect.AccessFlag;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Finds catch blocks around side effects whose exception cannot be rebuilt. The journal records an
 * exception's message and its fields as JSON. An exception that holds a connection or a response
 * loses data, and often its type.
 */
final class Catches {
  private final Scan scan;
  private final ClassIndex index;

  /** The methods that call side effects, directly or indirectly. */
  private final Set<String> effectCallers = new HashSet<>();

  private final Set<LintMessage> found = new LinkedHashSet<>();

  Catches(Scan scan) {
    this.scan = scan;
    index = scan.index();
  }

  List<LintMessage> found() {
    return List.copyOf(found);
  }

  /**
   * Called after a call and its callees have been scanned.
   *
   * @param caught the exceptions that are caught there
   */
  void afterCall(Visit visit, MethodCall call, int line, List<String> caught) {
    Declared callee = index.resolve(call.owner(), call.name(), call.descriptor());
    if (callee != null && (scan.isEffect(callee) || effectCallers.contains(callee.key()))) {
      effectCallers.add(visit.key());
      caught.forEach(exception -> checkCaughtType(visit.in(), exception, line, callee));
    }
  }

  private void checkCaughtType(Declared in, String exception, int line, Declared callee) {
    ClassModel model = ClassIndex.isPlatform(exception) ? null : index.find(exception);
    boolean isRaftoralException = exception.matches("io/raftoral/workflow/[A-Za-z]+");
    if (model == null || isRaftoralException || model.flags().has(AccessFlag.ABSTRACT)) {
      return;
    }
    // A module may store the field. Registration loads the modules, and repeats this check.
    FieldModel field =
        index.source().hasUnloadedJacksonModules() ? null : lostField(index, exception);
    if (field != null && !Suppressions.allows(index, in, Rule.VALUE)) {
      String simple = simple(exception);
      found.add(
          new LintMessage(
              Rule.VALUE,
              ClassIndex.name(in.owner()),
              line,
              callee.method().methodName().stringValue(),
              "catch ("
                  + simple
                  + ") around "
                  + callee.method().methodName()
                  + "(…) in "
                  + simple(ClassIndex.name(in.owner()))
                  + "."
                  + SourceNames.method(in.method())
                  + ": side effect exceptions are rebuilt from the journal, which cannot store field "
                  + field.fieldName()
                  + " of "
                  + simple
                  + ", a "
                  + simple(field.fieldType().stringValue())
                  + "; catch SideEffectFailedException and test isA("
                  + simple
                  + ".class), or throw your own exception with serializable fields from the @SideEffect method"));
    }
  }

  /** Returns a field of an exception that the journal cannot store, or null. */
  static @Nullable FieldModel lostField(ClassIndex index, String exception) {
    ClassModel model = index.find(exception);
    return model == null
        ? null
        : index.lineage(model).stream()
            .flatMap(each -> each.fields().stream())
            .filter(field ->
                DataClasses.isState(field.flags().flagsMask())
                    && !field.flags().has(AccessFlag.SYNTHETIC)
                    && !isValue(index, field.fieldType().stringValue(), 0))
            .findFirst()
            .orElse(null);
  }

  /** Returns the unqualified name for an internal class name or a class descriptor. */
  private static String simple(String name) {
    return name.replaceAll("^\\[*L(.*);$", "$1").replaceAll(".*/", "").replace('$', '.');
  }

  /** Whether a field of this type survives a JSON round trip, judging by its class file. */
  private static boolean isValue(ClassIndex index, String descriptor, int depth) {
    String element = descriptor.replaceAll("^\\[+", "");
    if (!element.startsWith("L")) {
      return true;
    }
    String name = element.substring(1, element.length() - 1);
    if (ClassIndex.isPlatform(name)) {
      return PlatformValues.contains(name);
    }
    ClassModel model = index.find(name);
    // Classes that cannot be analyzed are not reported.
    if (model == null
        || model.flags().has(AccessFlag.ENUM)
        || model.findAttribute(Attributes.record()).isPresent()
        || ApplicationModules.reads(name.replace('/', '.'))) {
      return true;
    }
    var permitted = model.findAttribute(Attributes.permittedSubclasses());
    if (permitted.isPresent()) {
      return depth < 8
          && permitted.get().permittedSubclasses().stream()
              .allMatch(each -> isValue(index, "L" + each.asInternalName() + ";", depth + 1));
    }
    return !model.flags().has(AccessFlag.ABSTRACT)
        && model.methods().stream().anyMatch(Catches::isPlainConstructor);
  }

  private static boolean isPlainConstructor(MethodModel method) {
    return method.methodName().equalsString("<init>") && method.methodType().equalsString("()V");
  }
}
