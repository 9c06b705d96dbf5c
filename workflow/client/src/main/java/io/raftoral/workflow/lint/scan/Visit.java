package io.raftoral.workflow.lint.scan;

import io.raftoral.workflow.bytecode.ClassIndex.Declared;
import io.raftoral.workflow.lint.Rule;
import io.raftoral.workflow.lint.scan.Value.Nondeterminism;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A method, and how the workflow got there.
 *
 * @param in whose code it is
 * @param around the method that a lambda is written in; the method itself if it is none
 * @param caller null for the workflow's own entries
 * @param quiet whether this is no workflow code, but what prepares its static fields
 * @param allowed ids of rules that a caller answers for; a star for all of them
 * @param each what it is called for each element of, in no order; null if it is not
 * @param level the question for a log level that decides whether it is called; null if none does
 * @param isWarnOnly whether findings are at most warnings at registration, since release 0.1.0 would not have come here
 */
record Visit(
    Scan scan,
    Declared in,
    Declared around,
    @Nullable Visit caller,
    boolean quiet,
    Set<String> allowed,
    @Nullable Nondeterminism each,
    @Nullable String level,
    boolean isWarnOnly) {

  /** Callers that a message names at most. */
  private static final int SHOWN_CALLERS = 4;

  static Visit entry(Scan scan, Declared in, boolean quiet) {
    return new Visit(scan, in, in, null, quiet, Suppressions.forCallees(in, Set.of()), null, null, false);
  }

  String key() {
    return Scan.key(in);
  }

  int depth() {
    int depth = 0;
    for (Visit each = caller; each != null; each = each.caller) {
      depth++;
    }
    return depth;
  }

  /** The way from the workflow: {@code Prices.total, called by Checkout.run}; empty if this is the workflow's own entry. */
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

  /** The same with this method in front. */
  String wholePath() {
    return path().isEmpty() ? name() : name() + ", by " + path();
  }

  private String name() {
    String type = MethodCall.shown(in.owner().thisClass().asInternalName());
    String method = Suppressions.around(in.method());
    return method.startsWith("<") ? type : type + "." + method;
  }

  /** A rule is broken. */
  void report(Rule rule, String what, int line, boolean isWarnOnly) {
    if (!quiet) {
      scan.report(this, rule, what, line, isWarnOnly || this.isWarnOnly, "");
    }
  }

  /** Something random has consequences. */
  void report(Nondeterminism nondeterminism, String what, int line) {
    if (!quiet) {
      scan.report(this, nondeterminism.rule(), what, line, nondeterminism.isWarnOnly() || isWarnOnly, nondeterminism.origin());
    }
  }
}
