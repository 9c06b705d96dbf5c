package io.raftoral.simulation.server;

import io.raftoral.workflow.internal.analysis.Application;
import io.raftoral.workflow.internal.analysis.PlainCode;
import io.raftoral.workflow.internal.bytecode.ClassIndex;
import io.raftoral.workflow.internal.lint.scan.Finding;
import io.raftoral.workflow.internal.lint.scan.KnownCalls;
import io.raftoral.workflow.internal.lint.scan.Scan;
import io.raftoral.workflow.internal.support.ClassSource;
import io.raftoral.workflow.lint.Rule;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Runs the determinism lint on a state machine. All simulated servers share one JVM, clock and
 * environment, so they would often agree on what real servers disagree on.
 */
final class StateMachineLint {
  /** The scan's words for the receiver, which workflow code must not change, unlike this code. */
  private static final String OWN_STATE = "an object that all runs share";

  private static final String IN_COMMAND = "let the client put the value into its command";

  /**
   * The rules that apply, with their remedies. A state machine may use locks, threads and files.
   */
  private static final Map<Rule, String> REMEDIES =
      Map.of(
          Rule.CLOCK,
          "use CommandContext.time()",
          Rule.RANDOM,
          IN_COMMAND,
          Rule.ENVIRONMENT,
          IN_COMMAND,
          Rule.NETWORK,
          IN_COMMAND,
          Rule.IDENTITY,
          Rule.IDENTITY.instead(),
          Rule.UNORDERED,
          Rule.UNORDERED.instead(),
          Rule.COLLECTOR,
          Rule.COLLECTOR.instead(),
          Rule.STATIC_STATE,
          "keep it in a field of the state machine, and in its snapshot");

  /** The names and descriptors of the methods that change the state. */
  private static final List<List<String>> METHODS =
      List.of(
          List.of("apply", "([B)[B"),
          List.of("apply", "([BLio/raftoral/server/CommandContext;)[B"),
          List.of("restore", "(Ljava/io/InputStream;)V"));

  private static final ClassValue<List<Finding>> FINDINGS =
      new ClassValue<>() {
        @Override
        protected List<Finding> computeValue(Class<?> type) {
          return scan(type);
        }
      };

  private StateMachineLint() {}

  /**
   * Throws an {@link AssertionError} that lists the findings, if there are any.
   *
   * @param allowed the methods whose findings are suppressed, each as {@code Class.method}
   */
  static void check(Class<?> type, Set<String> allowed) {
    List<Finding> findings =
        FINDINGS.get(type).stream().filter(each -> !allowed.contains(method(each))).toList();
    if (!findings.isEmpty()) {
      throw new AssertionError(
          "state machine "
              + type.getName()
              + " is not deterministic:\n"
              + findings.stream().map(StateMachineLint::line).collect(Collectors.joining())
              + "If a finding affects neither the state nor a result, add allowNondeterminism(\""
              + method(findings.getFirst())
              + "\") to the simulation");
    }
  }

  private static List<Finding> scan(Class<?> type) {
    String name = type.getName().replace('.', '/');
    ClassIndex index = new ClassIndex(ClassSource.of(type.getClassLoader()));
    return METHODS.stream()
        .map(method -> index.resolve(name, method.getFirst(), method.getLast()))
        .filter(Objects::nonNull)
        .flatMap(method ->
            Scan.of(
                index,
                new PlainCode("", method, List.of(name)),
                Application.loadedWith(type, name),
                KnownCalls.SHIPPED)
                .stream())
        .filter(finding -> REMEDIES.containsKey(finding.rule()))
        .filter(finding -> !finding.what().contains(OWN_STATE))
        .collect(
            Collectors.toMap(
                StateMachineLint::line, each -> each, (first, _) -> first, TreeMap::new))
        .values()
        .stream()
        .toList();
  }

  private static String method(Finding finding) {
    return finding.owner().replaceFirst(".*[/$]", "") + "." + finding.method();
  }

  private static String line(Finding finding) {
    return "  - [%s] %s in %s(%s:%s): %s\n"
        .formatted(
            finding.rule().id(),
            finding.what(),
            method(finding),
            finding.file(),
            finding.line(),
            REMEDIES.get(finding.rule()));
  }
}
