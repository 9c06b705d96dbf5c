package io.raftoral.workflow.internal.engine;

import io.raftoral.workflow.NodeProblem;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The health checks of one node. A failing check appears in {@code RaftoralNode.health()}, the
 * Spring health indicator, the warnings of {@code cluster status} and the console, and the gauge
 * {@code raftoral.health.problem}. Thread-safe.
 */
public final class HealthChecks {
  private final List<Check> checks = new CopyOnWriteArrayList<>();

  private record Check(
      String kind, NodeProblem.Severity severity, Supplier<@Nullable String> message) {}

  /**
   * The result of one check.
   *
   * @param message null if the check passes
   */
  public record CheckResult(String kind, NodeProblem.Severity severity, @Nullable String message) {}

  /**
   * Adds a check. Call this while the node is being assembled: meters are created only for the
   * checks that exist when they are bound.
   *
   * @param kind a unique, stable identifier in lower case with hyphens; list it in {@code
   *     docs/metrics.md}
   * @param message returns what is wrong and what to do, or null if the check passes. It is called
   *     on any thread for every health request, also after the node has closed, so it must be fast
   *     and must not block.
   */
  public void register(
      String kind, NodeProblem.Severity severity, Supplier<@Nullable String> message) {
    checks.add(new Check(kind, severity, message));
  }

  /** Runs every check, in the order of registration. */
  public List<CheckResult> results() {
    return checks.stream()
        .map(check -> new CheckResult(check.kind, check.severity, check.message.get()))
        .toList();
  }

  /** Runs every check and returns those that fail. */
  public List<NodeProblem> problems() {
    return results().stream()
        .filter(result -> result.message != null)
        .map(result ->
            new NodeProblem(result.kind, result.severity, Objects.requireNonNull(result.message)))
        .toList();
  }
}
