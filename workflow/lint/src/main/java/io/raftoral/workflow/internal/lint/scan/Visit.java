package io.raftoral.workflow.internal.lint.scan;

import io.raftoral.workflow.internal.bytecode.ClassIndex.Declared;
import io.raftoral.workflow.internal.bytecode.SourceNames;
import io.raftoral.workflow.internal.lint.scan.Value.Nondeterminism;
import io.raftoral.workflow.lint.Rule;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A method and the context in which the scan reached it.
 *
 * @param in the method being scanned
 * @param around a lambda's enclosing method; otherwise the method itself
 * @param caller null for the workflow's entry points
 * @param inInitializer whether this is initialization code, as opposed to workflow code
 * @param allowed the IDs of the rules that callers suppress; a star for all
 * @param each the enclosing unordered iteration, or null
 * @param level the log level check that guards the call, or null
 * @param isOriginal whether the code executes in its original class, although that has a woven copy
 */
record Visit(
    Scan scan,
    Declared in,
    Declared around,
    @Nullable Visit caller,
    boolean inInitializer,
    Set<String> allowed,
    @Nullable Nondeterminism each,
    @Nullable String level,
    boolean isOriginal) {

  /** The maximum number of callers in a message. */
  private static final int SHOWN_CALLERS = 4;

  static Visit entry(Scan scan, Declared in, boolean inInitializer) {
    return new Visit(
        scan,
        in,
        in,
        null,
        inInitializer,
        Suppressions.forCallees(in, Set.of()),
        null,
        null,
        false);
  }

  String key() {
    return in.key();
  }

  int depth() {
    int depth = 0;
    for (Visit each = caller; each != null; each = each.caller) {
      depth++;
    }
    return depth;
  }

  /**
   * Returns the call path: {@code Prices.total, called by Checkout.run}; empty if this is the
   * workflow's own entry.
   */
  String path() {
    List<String> callers = new ArrayList<>();
    String last = name();
    for (Visit each = caller; each != null; each = each.caller) {
      if (!each.name().equals(last)) {
        last = each.name();
        callers.add(last);
      }
    }
    if (callers.size() > SHOWN_CALLERS) {
      callers.subList(SHOWN_CALLERS - 1, callers.size() - 1).clear();
      callers.set(SHOWN_CALLERS - 2, callers.get(SHOWN_CALLERS - 2) + ", …");
    }
    return String.join(", by ", callers);
  }

  /** Like {@link #path}, starting with this method. */
  String wholePath() {
    return path().isEmpty() ? name() : name() + ", by " + path();
  }

  private String name() {
    String type = MethodCall.shown(in.owner().thisClass().asInternalName());
    String method = SourceNames.method(in.method());
    return method.startsWith("<") ? type : type + "." + method;
  }

  /** Reports a rule violation. */
  void report(Rule rule, String what, int line) {
    if (!inInitializer) {
      scan.report(this, rule, what, line, "");
    }
  }

  /** Reports the use of a nondeterministic value. */
  void report(Nondeterminism nondeterminism, String what, int line) {
    if (!inInitializer) {
      scan.report(this, nondeterminism.rule(), what, line, nondeterminism.origin());
    }
  }
}
