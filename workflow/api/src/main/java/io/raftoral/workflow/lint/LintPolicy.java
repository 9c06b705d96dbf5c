package io.raftoral.workflow.lint;

import io.raftoral.workflow.ConfigurationException;
import java.util.Arrays;
import java.util.Collections;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Sets the severity of each rule of the determinism lint: whether its findings are ignored, logged
 * or rejected.
 *
 * @param severities the severity of every rule
 */
public record LintPolicy(Map<Rule, Severity> severities) {
  /** The policy in which every rule has its default severity. */
  public static final LintPolicy DEFAULT = new LintPolicy(Map.of());

  /** The policy that disables all rules. */
  public static final LintPolicy NONE = DEFAULT.withAll(Severity.OFF);

  /**
   * Creates a policy in which the rules that are missing from the map have their default severity.
   */
  public LintPolicy {
    EnumMap<Rule, Severity> all = new EnumMap<>(Rule.class);
    for (Rule rule : Rule.values()) {
      Severity given = severities.get(rule);
      all.put(rule, given == null ? rule.severity() : given);
    }
    severities = Collections.unmodifiableMap(all);
  }

  /** Returns the severity of a rule's findings. */
  public Severity severity(Rule rule) {
    return severities.getOrDefault(rule, rule.severity());
  }

  /** Returns a policy that gives all rules the same severity. */
  public LintPolicy withAll(Severity severity) {
    return new LintPolicy(
        Arrays.stream(Rule.values()).collect(Collectors.toMap(rule -> rule, rule -> severity)));
  }

  /** Returns a copy in which all errors are downgraded to warnings. */
  public LintPolicy warningsOnly() {
    EnumMap<Rule, Severity> changed = new EnumMap<>(severities);
    changed.replaceAll(
        (rule, severity) -> severity == Severity.ERROR ? Severity.WARNING : severity);
    return new LintPolicy(changed);
  }

  /** Returns a copy with the given severity for one rule. */
  public LintPolicy with(Rule rule, Severity severity) {
    EnumMap<Rule, Severity> changed = new EnumMap<>(severities);
    changed.put(rule, severity);
    return new LintPolicy(changed);
  }

  /**
   * Parses a policy from a comma-separated list of settings. Each setting is either {@code
   * rule=severity}, or one of {@code off}, {@code warning} and {@code error} for all rules.
   *
   * @throws ConfigurationException if a rule or severity is unknown
   */
  public static LintPolicy parse(String text) {
    LintPolicy policy = DEFAULT;
    for (String part : text.split(",", -1)) {
      int equals = part.indexOf('=');
      if (equals < 0) {
        Severity severity = severity(part);
        policy = severity == Severity.WARNING ? policy.warningsOnly() : policy.withAll(severity);
      } else {
        policy = policy.with(rule(part.substring(0, equals)), severity(part.substring(equals + 1)));
      }
    }
    return policy;
  }

  private static Rule rule(String id) {
    Rule found = Rule.find(id.strip());
    if (found == null) {
      throw new ConfigurationException(
          "lint: unknown rule \"" + id.strip() + "\"; the rules are " + Rule.ids());
    }
    return found;
  }

  private static Severity severity(String name) {
    try {
      return Severity.valueOf(name.strip().toUpperCase(Locale.ROOT));
    } catch (IllegalArgumentException e) {
      throw new ConfigurationException(
          "lint: \"" + name.strip() + "\" is not a valid severity; write off, warning or error", e);
    }
  }
}
