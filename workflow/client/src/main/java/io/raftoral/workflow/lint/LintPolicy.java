package io.raftoral.workflow.lint;

import io.raftoral.workflow.ConfigurationException;
import java.util.Arrays;
import java.util.Collections;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * What findings do.
 *
 * @param severities by rule; all of them
 * @param strict rules whose errors were asked for: they refuse at registration what an older
 *     release accepted
 */
public record LintPolicy(Map<Rule, Severity> severities, Set<Rule> strict) {
  /** Every rule as the table has it. */
  public static final LintPolicy DEFAULT = new LintPolicy(Map.of(), Set.of());

  /** Nothing is looked for. */
  public static final LintPolicy NONE = DEFAULT.withAll(Severity.OFF);

  /** Gives rules that are not named their usual severity, and copies the map. */
  public LintPolicy {
    EnumMap<Rule, Severity> all = new EnumMap<>(Rule.class);
    for (Rule rule : Rule.values()) {
      Severity given = severities.get(rule);
      all.put(rule, given == null ? rule.severity() : given);
    }
    severities = Collections.unmodifiableMap(all);
    strict = Set.copyOf(strict);
  }

  /** Severities by rule, none of them asked for. */
  public LintPolicy(Map<Rule, Severity> severities) {
    this(severities, Set.of());
  }

  /** What a finding of this rule does. */
  public Severity severity(Rule rule) {
    return severities.getOrDefault(rule, rule.severity());
  }

  /**
   * What a finding does when a class is registered: at most a warning if release 0.1.0 did not see
   * it, unless errors were asked for. A service that runs comes up after an upgrade.
   *
   * @param isRecent whether that release did not see it
   */
  public Severity atRegistration(Rule rule, boolean isRecent) {
    Severity severity = severity(rule);
    return severity == Severity.ERROR && isRecent && !strict.contains(rule)
        ? Severity.WARNING
        : severity;
  }

  /** The same for all rules. */
  public LintPolicy withAll(Severity severity) {
    return new LintPolicy(
        Arrays.stream(Rule.values()).collect(Collectors.toMap(rule -> rule, rule -> severity)),
        severity == Severity.ERROR ? EnumSet.allOf(Rule.class) : Set.of());
  }

  /** No errors, only warnings. */
  public LintPolicy warningsOnly() {
    EnumMap<Rule, Severity> changed = new EnumMap<>(severities);
    changed.replaceAll(
        (rule, severity) -> severity == Severity.ERROR ? Severity.WARNING : severity);
    return new LintPolicy(changed);
  }

  /** Another severity for one rule. */
  public LintPolicy with(Rule rule, Severity severity) {
    EnumMap<Rule, Severity> changed = new EnumMap<>(severities);
    changed.put(rule, severity);
    Set<Rule> asked = new HashSet<>(strict);
    asked.remove(rule);
    if (severity == Severity.ERROR) {
      asked.add(rule);
    }
    return new LintPolicy(changed, asked);
  }

  /**
   * Settings as text: {@code off}, {@code warning} or {@code error} for all rules, or {@code
   * rule=severity}, several of them separated by commas.
   *
   * @throws ConfigurationException if it is something else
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
