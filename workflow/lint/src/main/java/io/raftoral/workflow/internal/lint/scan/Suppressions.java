package io.raftoral.workflow.internal.lint.scan;

import io.raftoral.workflow.internal.bytecode.Annotated;
import io.raftoral.workflow.internal.bytecode.ClassIndex;
import io.raftoral.workflow.internal.bytecode.ClassIndex.Declared;
import io.raftoral.workflow.internal.bytecode.SourceNames;
import io.raftoral.workflow.lint.Rule;
import java.lang.classfile.Annotation;
import java.lang.classfile.AttributedElement;
import java.lang.classfile.ClassModel;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether {@code @AllowNondeterminism} suppresses a finding. The annotation may be on the
 * method, on a lambda's enclosing method, on an enclosing class, or on a caller.
 */
public final class Suppressions {
  private static final String ALL = "*";

  private Suppressions() {}

  /**
   * Tells the user how to suppress errors.
   *
   * @param where what to annotate, such as "the workflow class"
   */
  public static String advice(Stream<Rule> rules, String where) {
    List<String> ids = rules.distinct().sorted().map(each -> '"' + each.id() + '"').toList();
    return "To keep this code, for example until its open runs have finished, put"
        + " @AllowNondeterminism(reason = \"…\", rules = "
        + (ids.size() == 1 ? ids.getFirst() : "{" + String.join(", ", ids) + "}")
        + ") on "
        + where
        + " (docs/annotations.md#suppressing-findings)";
  }

  /** Like {@link #advice(Stream, String)}, for findings that name a place in the code. */
  public static String advice(Stream<Rule> rules) {
    return advice(rules, "the class that contains it");
  }

  /** Whether a rule is suppressed in the code that the scan is visiting. */
  static boolean allows(Visit visit, Rule rule) {
    return visit.allowed().contains(ALL)
        || visit.allowed().contains(rule.id())
        || allows(visit.around().method(), rule)
        || allows(visit.scan().index(), visit.in().owner(), rule);
  }

  /** Whether a class or an enclosing class suppresses the rule. */
  public static boolean allows(ClassIndex index, ClassModel type, Rule rule) {
    return withEnclosingClasses(type, index).stream().anyMatch(each -> allows(each, rule));
  }

  /** Whether a class or method suppresses the rule. */
  static boolean allows(AttributedElement element, Rule rule) {
    Annotation found = Annotated.find(element, "AllowNondeterminism");
    if (found == null) {
      return false;
    }
    List<String> rules = Annotated.strings(found, "rules");
    return rules.isEmpty() || rules.contains(rule.id());
  }

  /** Whether the method, an overload or an enclosing class suppresses the rule. */
  public static boolean allows(ClassIndex index, Declared in, Rule rule) {
    String name = SourceNames.method(in.method());
    return in.owner().methods().stream()
            .anyMatch(each -> each.methodName().equalsString(name) && allows(each, rule))
        || allows(index, in.owner(), rule);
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
      visit.report(Rule.SUPPRESSION, "@AllowNondeterminism without a reason", 0);
    }
    for (String each : Annotated.strings(annotation, "rules")) {
      if (Rule.find(each) == null) {
        visit.report(Rule.SUPPRESSION, "@AllowNondeterminism of \"" + each + "\"", 0);
      }
    }
  }
}
