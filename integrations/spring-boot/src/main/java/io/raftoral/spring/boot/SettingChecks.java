package io.raftoral.spring.boot;

import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.internal.base.Durations;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName.Form;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.context.properties.source.IterableConfigurationPropertySource;
import org.springframework.core.env.Environment;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.util.ClassUtils;

/**
 * Detects misspelt properties and durations without a unit. Spring ignores unknown names, so {@code
 * raftoral.encryption-key} would leave values unencrypted, and it reads a bare number as
 * milliseconds and {@code 1M} as one minute.
 */
final class SettingChecks {
  private static final ConfigurationPropertyName ROOT_PREFIX =
      ConfigurationPropertyName.of("raftoral");

  /**
   * Matches the environment variables of the CLI, and those that Kubernetes sets for a Service
   * named raftoral.
   */
  private static final Pattern UNRELATED_VARIABLES =
      Pattern.compile(
          "raftoral\\.((.*\\.)?(service\\.(host|port)|port)(\\W.*)?|java\\.opts|no\\.build|tls)");

  /** Loaded by name, because its artifact is optional and depends on this one. */
  private static final String AI_PROPERTIES_CLASS = "io.raftoral.spring.ai.RaftoralAiProperties";

  /** The type of every valid property, by name. */
  private final Map<ConfigurationPropertyName, Class<?>> propertyTypes = new LinkedHashMap<>();

  private final List<Pattern> elementDurations = new ArrayList<>();
  private final List<String> ambiguous = new ArrayList<>();
  private final Environment environment;

  private SettingChecks(Environment environment) {
    this.environment = environment;
    add(ROOT_PREFIX, RaftoralProperties.class);
    add(ROOT_PREFIX.append("export"), ExportProperties.class);
    add(ROOT_PREFIX, MembershipProperties.class);
    add(ROOT_PREFIX, AccessProperties.class);
    add(ROOT_PREFIX.append("ssl"), IdentityProperties.class);
    add(ROOT_PREFIX.append("transactions"), TransactionsProperties.class);
    add(ROOT_PREFIX.append("worker"), WorkerProperties.class);
    add(ROOT_PREFIX.append("payload-store"), PayloadStoreProperties.class);
    if (ClassUtils.isPresent(AI_PROPERTIES_CLASS, SettingChecks.class.getClassLoader())) {
      add(
          ROOT_PREFIX.append("ai"),
          ClassUtils.resolveClassName(AI_PROPERTIES_CLASS, SettingChecks.class.getClassLoader()));
    }
  }

  private void add(ConfigurationPropertyName prefix, Class<?> type) {
    for (RecordComponent each : type.getRecordComponents()) {
      ConfigurationPropertyName name =
          prefix.append(each.getName().replaceAll("([A-Z])", "-$1").toLowerCase(Locale.ROOT));
      if (each.getType().isRecord()) {
        add(name, each.getType());
      } else {
        propertyTypes.put(name, each.getType());
      }
      if (each.getGenericType() instanceof ParameterizedType generic
          && List.of(generic.getActualTypeArguments()).getLast() instanceof Class<?> element
          && element.isRecord()) {
        Stream.of(element.getRecordComponents())
            .filter(inner -> inner.getType() == Duration.class)
            .map(inner -> withoutSeparators(name) + ".+" + inner.getName().toLowerCase(Locale.ROOT))
            .forEach(pattern -> elementDurations.add(Pattern.compile(pattern)));
      }
    }
  }

  /**
   * Returns a message for each misspelt property.
   *
   * @throws ConfigurationException if a duration is ambiguous
   */
  static List<String> of(Environment environment) {
    SettingChecks checks = new SettingChecks(environment);
    List<String> problems = new ArrayList<>();
    for (ConfigurationPropertySource source : ConfigurationPropertySources.get(environment)) {
      if (source instanceof IterableConfigurationPropertySource iterable) {
        boolean isEnvironmentVariable =
            source.getUnderlyingSource() instanceof SystemEnvironmentPropertySource;
        iterable.stream()
            .filter(ROOT_PREFIX::isAncestorOf)
            .forEach(name -> checks.check(source, name, isEnvironmentVariable, problems));
      }
    }
    if (!checks.ambiguous.isEmpty()) {
      throw new ConfigurationException(String.join("; ", checks.ambiguous));
    }
    return problems;
  }

  private void check(
      ConfigurationPropertySource source,
      ConfigurationPropertyName name,
      boolean isEnvironmentVariable,
      List<String> problems) {
    ConfigurationProperty property = source.getConfigurationProperty(name);
    if (property == null
        || isEnvironmentVariable && UNRELATED_VARIABLES.matcher(name.toString()).matches()) {
      return;
    }
    String origin = property.getOrigin() == null ? "" : " (" + property.getOrigin() + ")";
    Class<?> type = type(name, isEnvironmentVariable);
    if (type == null) {
      ConfigurationPropertyName closestName =
          propertyTypes.keySet().stream()
              .min(
                  Comparator.comparingInt(
                      each -> distance(withoutSeparators(each), withoutSeparators(name))))
              .orElseThrow();
      problems.add(
          name
              + origin
              + " is not a Raftoral property, and is ignored"
              + (distance(withoutSeparators(closestName), withoutSeparators(name))
                      <= Math.max(
                          1,
                          (withoutSeparators(name).length() - ROOT_PREFIX.toString().length()) / 4)
                  ? ": write " + closestName
                  : ""));
    } else if (type == Duration.class || isDurationOfElement(name)) {
      String value = environment.resolvePlaceholders(String.valueOf(property.getValue()));
      String problem =
          value.strip().matches("[1-9]\\d*")
              ? "has no unit: write one, as in 30s or 30d"
              : Durations.monthsProblem(value);
      if (problem != null) {
        ambiguous.add(name + "=" + value + origin + " " + problem);
      }
    }
  }

  /** Whether this is a duration in an element of a list or map, such as a retention rule. */
  private boolean isDurationOfElement(ConfigurationPropertyName name) {
    String text = withoutSeparators(name);
    return elementDurations.stream().anyMatch(each -> each.matcher(text).matches());
  }

  /**
   * The type of a setting, null if there is none of this name. In environment variables,
   * underscores stand for dots and dashes.
   */
  private @Nullable Class<?> type(ConfigurationPropertyName name, boolean isEnvironmentVariable) {
    for (Map.Entry<ConfigurationPropertyName, Class<?>> each : propertyTypes.entrySet()) {
      boolean isCollection = each.getValue() == Map.class || each.getValue() == List.class;
      boolean isElement = isCollection && each.getKey().isAncestorOf(name);
      if (each.getKey().equals(name)
          || isElement
          || isEnvironmentVariable
              && withoutSeparators(each.getKey()).equals(withoutSeparators(name))) {
        return each.getValue();
      }
    }
    return null;
  }

  private static String withoutSeparators(ConfigurationPropertyName name) {
    StringBuilder text = new StringBuilder();
    for (int i = 0; i < name.getNumberOfElements(); i++) {
      text.append(name.getElement(i, Form.UNIFORM));
    }
    return text.toString();
  }

  /** Returns the edit distance. */
  private static int distance(String one, String other) {
    int[] row = new int[other.length() + 1];
    for (int j = 0; j <= other.length(); j++) {
      row[j] = j;
    }
    for (int i = 1; i <= one.length(); i++) {
      int diagonal = row[0];
      row[0] = i;
      for (int j = 1; j <= other.length(); j++) {
        int substitutionCost = diagonal + (one.charAt(i - 1) == other.charAt(j - 1) ? 0 : 1);
        diagonal = row[j];
        row[j] = Math.min(substitutionCost, 1 + Math.min(row[j], row[j - 1]));
      }
    }
    return row[other.length()];
  }
}
