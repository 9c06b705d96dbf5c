package io.raftoral.workflow.internal.lint.scan;

import io.raftoral.workflow.internal.bytecode.ClassIndex;
import io.raftoral.workflow.internal.bytecode.ClassIndex.Declared;
import io.raftoral.workflow.internal.bytecode.DeclaredOptions;
import io.raftoral.workflow.internal.bytecode.SourceNames;
import io.raftoral.workflow.lint.Rule;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.reflect.AccessFlag;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/** The annotated side effects that workflow code calls as steps. */
final class CalledEffects {
  private final ClassIndex index;
  private final Set<Declared> effects = new LinkedHashSet<>();
  private final Map<Declared, LintMessage> unlimited = new LinkedHashMap<>();

  CalledEffects(ClassIndex index) {
    this.index = index;
  }

  /** Records a call, and returns whether it is the first one of that side effect. */
  boolean add(Visit caller, Declared effect, int line) {
    DeclaredOptions options = new DeclaredOptions(index, effect);
    // The validation of the workflow class covers its own and its inherited side effects.
    boolean isValidated =
        caller.scan().isWorkflow(ClassIndex.name(effect.owner()))
            && !effect.owner().flags().has(AccessFlag.INTERFACE);
    if (!isValidated && !options.hasTimeLimit() && !Suppressions.allows(caller, Rule.WAIT)) {
      String owner = ClassIndex.name(caller.in().owner());
      String name = effect.method().methodName().stringValue();
      String message =
          options.missingTimeLimit()
              + ". It is called in "
              + SourceNames.position(caller.in(), line);
      unlimited.putIfAbsent(effect, new LintMessage(Rule.WAIT, owner, line, name, message));
    }
    return effects.add(effect);
  }

  /** An earlier round may have taken the body of a side effect for workflow code. */
  void startRound() {
    unlimited.clear();
  }

  /** Returns the first call of each side effect that has no time limit. */
  List<LintMessage> unlimited() {
    return List.copyOf(unlimited.values());
  }

  Stream<Declared> all() {
    return effects.stream();
  }

  /** Whether a side effect takes or uses objects of an interface, which are then not steps. */
  boolean mayUse(String type) {
    return all()
        .flatMap(effect ->
            Stream.concat(
                DecodedClasses.namesIn(DecodedClasses.signature(effect)),
                effect.method().code().stream()
                    .flatMap(code -> code.elementStream())
                    .flatMap(each ->
                        each instanceof InvokeInstruction call
                            ? DecodedClasses.namesIn(
                                call.owner().asSymbol().descriptorString() + call.type())
                            : Stream.empty())))
        .anyMatch(each -> index.isSubtype(each, type));
  }
}
