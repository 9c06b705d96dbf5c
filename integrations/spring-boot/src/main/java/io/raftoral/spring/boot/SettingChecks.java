package io.raftoral.spring.boot;

import java.lang.reflect.RecordComponent;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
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
 * milliseconds.
 */
final class SettingChecks {
  private static final ConfigurationPropertyName ALL = ConfigurationPropertyName.of("raftoral");

  /**
   * Matches the environment variables of the CLI, and those that Kubernetes sets for a Service
   * named raftoral.
   */
  private static final Pattern OF_OTHERS =
      Pattern.compile(
          "raftoral\\.((.*\\.)?(service\\.(host|port)|port)(\\W.*)?|java\\.opts|no\\.build|tls)");

  /** Loaded by name, because its artifact is optional and depends on this one. */
  private static final String OF_AGENTS = "io.raftoral.spring.ai.RaftoralAiProperties";

  /** Types by names. */
  private final Map<ConfigurationPropertyName, Class<?>> known = new LinkedHashMap<>();

  private SettingChecks() {
    add(ALL, RaftoralProperties.class);
    add(ALL.append("export"), ExportProperties.class);
    add(ALL, MembershipProperties.class);
    add(ALL, AccessProperties.class);
    add(ALL.append("transactions"), TransactionsProperties.class);
    add(ALL.append("worker"), WorkerProperties.class);
    add(ALL.append("payload-store"), PayloadStoreProperties.class);
    if (ClassUtils.isPresent(OF_AGENTS, SettingChecks.class.getClassLoader())) {
      add(
          ALL.append("ai"),
          ClassUtils.resolveClassName(OF_AGENTS, SettingChecks.class.getClassLoader()));
    }
  }

  private void add(ConfigurationPropertyName prefix, Class<?> type) {
    for (RecordComponent each : type.getRecordComponents()) {
      ConfigurationPropertyName name =
          prefix.append(each.getName().replaceAll("([A-Z])", "-$1").toLowerCase(Locale.ROOT));
      if (each.getType().isRecord()) {
        add(name, each.getType());
      } else {
        known.put(name, each.getType());
      }
    }
  }

  /** Returns a message for each problem. */
  static List<String> of(Environment environment) {
    SettingChecks checks = new SettingChecks();
    List<String> wrong = new ArrayList<>();
    for (ConfigurationPropertySource source : ConfigurationPropertySources.get(environment)) {
      if (source instanceof IterableConfigurationPropertySource iterable) {
        boolean isShell = source.getUnderlyingSource() instanceof SystemEnvironmentPropertySource;
        iterable.stream()
            .filter(ALL::isAncestorOf)
            .forEach(name -> checks.check(source, name, isShell, wrong));
      }
    }
    return wrong;
  }

  private void check(
      ConfigurationPropertySource source,
      ConfigurationPropertyName name,
      boolean isShell,
      List<String> wrong) {
    ConfigurationProperty property = source.getConfigurationProperty(name);
    if (property == null || isShell && OF_OTHERS.matcher(name.toString()).matches()) {
      return;
    }
    String place = property.getOrigin() == null ? "" : " (" + property.getOrigin() + ")";
    Class<?> type = type(name, isShell);
    if (type == null) {
      ConfigurationPropertyName near =
          known.keySet().stream()
              .min(Comparator.comparingInt(each -> distance(text(each), text(name))))
              .orElseThrow();
      wrong.add(
          name
              + place
              + " is not a Raftoral property, and is ignored"
              + (distance(text(near), text(name))
                      <= Math.max(1, (text(name).length() - ALL.toString().length()) / 4)
                  ? ": write " + near
                  : ""));
    } else if (type == Duration.class
        && String.valueOf(property.getValue()).strip().matches("[1-9]\\d*")) {
      wrong.add(
          name
              + "="
              + property.getValue()
              + place
              + " has no unit, and means milliseconds: write one, as in 30s or 30d");
    }
  }

  /**
   * The type of a setting, null if there is none of this name. In a shell, underscores stand for
   * dots and dashes.
   */
  private @Nullable Class<?> type(ConfigurationPropertyName name, boolean isShell) {
    for (Map.Entry<ConfigurationPropertyName, Class<?>> each : known.entrySet()) {
      boolean isCollection = each.getValue() == Map.class || each.getValue() == List.class;
      boolean isPart = isCollection && each.getKey().isAncestorOf(name);
      if (each.getKey().equals(name)
          || isPart
          || isShell && text(each.getKey()).equals(text(name))) {
        return each.getValue();
      }
    }
    return null;
  }

  private static String text(ConfigurationPropertyName name) {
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
        int changed = diagonal + (one.charAt(i - 1) == other.charAt(j - 1) ? 0 : 1);
        diagonal = row[j];
        row[j] = Math.min(changed, 1 + Math.min(row[j], row[j - 1]));
      }
    }
    return row[other.length()];
  }
}
