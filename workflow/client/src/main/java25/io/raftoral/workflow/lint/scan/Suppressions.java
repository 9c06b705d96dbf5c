package io.raftoral.workflow.lint.scan;

import io.raftoral.workflow.bytecode.Annotated;
import io.raftoral.workflow.bytecode.ClassIndex;
import io.raftoral.workflow.bytecode.ClassIndex.Declared;
import io.raftoral.workflow.bytecode.SourceNames;
import io.raftoral.workflow.lint.Rule;
import java.lang.classfile.Annotation;
import java.lang.classfile.AttributedElement;
import java.lang.classfile.ClassModel;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether {@code @AllowNondeterminism} suppresses a finding. The annotation may be on the
 * method, on a lambda's enclosing method, on an enclosing class, or on a caller.
 */
public final class Suppressions {
  private static final String ALL = "*";

  private Suppressions() {}

  /** Whether a finding is suppressed. */
  enum Coverage {
    NONE,
    /** Suppressed only in release 0.1.0, which applied an annotation to all overloads. */
    LEGACY_OVERLOAD,
    FULL
  }

  static Coverage of(Visit visit, Rule rule) {
    if (visit.allowed().contains(ALL) || visit.allowed().contains(rule.id())) {
      return Coverage.FULL;
    }
    ClassModel owner = visit.in().owner();
    if (allows(visit.around().method(), rule)
        || withEnclosingClasses(owner, visit.scan().index()).stream()
            .anyMatch(each -> allows(each, rule))) {
      return Coverage.FULL;
    }
    String name = SourceNames.method(visit.in().method());
    return owner.methods().stream()
            .anyMatch(each -> each.methodName().equalsString(name) && allows(each, rule))
        ? Coverage.LEGACY_OVERLOAD
        : Coverage.NONE;
  }

  /** Whether a class or method suppresses the rule. */
  public static boolean allows(AttributedElement element, Rule rule) {
    Annotation found = Annotated.find(element, "AllowNondeterminism");
    if (found == null) {
      return false;
    }
    List<String> rules = Annotated.strings(found, "rules");
    return rules.isEmpty() || rules.contains(rule.id());
  }

  /** Whether the method, an overload or an enclosing class suppresses the rule. */
  static boolean allows(ClassIndex index, Declared in, Rule rule) {
    String name = SourceNames.method(in.method());
    return in.owner().methods().stream()
            .anyMatch(each -> each.methodName().equalsString(name) && allows(each, rule))
        || withEnclosingClasses(in.owner(), index).stream().anyMatch(each -> allows(each, rule));
  }

  /** Returns a class and its enclosing classes. */
  private static List<ClassModel> withEnclosingClasses(ClassModel type, ClassIndex index) {
    List<ClassModel> all = new ArrayList<>(List.of(type));
    String name = ClassIndex.name(type);
    while (name.lastIndexOf('$') > name.lastIndexOf('/') + 1) {
      name = name.substring(0, name.lastIndexOf('$'));
      ClassModel outer = index.find(name);
      if (outer != null) {
        all.add(outer);
      }
    }
    return all;
  }

  /** Returns the rules that are suppressed in a method's callees, by it or by its callers. */
  static Set<String> forCallees(Declared method, Set<String> allowed) {
    Annotation found = Annotated.find(method.method(), "AllowNondeterminism");
    if (found == null || !Annotated.isTrue(found, "callees")) {
      return allowed;
    }
    Set<String> all = new HashSet<>(allowed);
    List<String> rules = Annotated.strings(found, "rules");
    all.addAll(rules.isEmpty() ? List.of(ALL) : rules);
    return all;
  }

  /** Reports invalid suppressions on a method and its enclosing classes. */
  static void check(Visit visit) {
    check(visit, Annotated.find(visit.in().method(), "AllowNondeterminism"));
    for (ClassModel each : withEnclosingClasses(visit.in().owner(), visit.scan().index())) {
      check(visit, Annotated.find(each, "AllowNondeterminism"));
    }
  }

  private static void check(Visit visit, @Nullable Annotation annotation) {
    if (annotation == null) {
      return;
    }
    if (Annotated.string(annotation, "reason", "").isBlank()) {
      visit.report(Rule.SUPPRESSION, "@AllowNondeterminism without a reason", 0, false);
    }
    for (String each : Annotated.strings(annotation, "rules")) {
      if (Rule.find(each) == null) {
        visit.report(Rule.SUPPRESSION, "@AllowNondeterminism of \"" + each + "\"", 0, true);
      }
    }
  }
}
