package io.raftoral.spring.boot;

import io.raftoral.workflow.ConfigurationException;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.springframework.boot.context.properties.bind.BindException;
import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.diagnostics.AbstractFailureAnalyzer;
import org.springframework.boot.diagnostics.FailureAnalysis;

/** Says what to change in the application's properties when a node cannot start. */
final class RaftoralFailureAnalyzer extends AbstractFailureAnalyzer<ConfigurationException> {
  private static final Pattern MISSING_PROPERTY =
      Pattern.compile("(?m)^(raftoral\\.[\\w.-]+) is not set");
  private static final Pattern IDENTITY_MISMATCH =
      Pattern.compile(
          "belongs to node '(?<node>[^']+)' of cluster '(?<cluster>[^']+)', not to node '[^']+' of cluster '(?<wanted>[^']+)'");

  @Override
  protected FailureAnalysis analyze(Throwable root, ConfigurationException cause) {
    String problem = String.valueOf(cause.getMessage());
    BindException bindFailure = findCause(root, BindException.class);
    return new FailureAnalysis(
        "Raftoral: " + problem, bindFailure == null ? action(problem) : action(bindFailure), cause);
  }

  /** Returns the advice for an invalid property value. */
  private static String action(BindException bindFailure) {
    ConfigurationProperty property = bindFailure.getProperty();
    String where =
        property == null || property.getOrigin() == null ? "" : " (" + property.getOrigin() + ")";
    return "Change " + bindFailure.getName() + where + ", and start the application again.";
  }

  private static String action(String problem) {
    List<String> unset = MISSING_PROPERTY.matcher(problem).results().map(m -> m.group(1)).toList();
    if (!unset.isEmpty()) {
      return "Set "
          + String.join(" and ", unset)
          + ", or raftoral.enabled=false if this application is to run without Raftoral.";
    }
    if (problem.contains(" needs Java ")) {
      return "Start it with that Java, or set raftoral.mode=client and raftoral.client.addresses.";
    }
    Matcher mismatch = IDENTITY_MISMATCH.matcher(problem);
    if (!mismatch.find()) {
      return "Correct the setting named in the description, and start the application again.";
    }
    boolean renamed = !mismatch.group("cluster").equals(mismatch.group("wanted"));
    String setting =
        renamed
            ? "raftoral.cluster=" + mismatch.group("cluster")
            : "raftoral.node=" + mismatch.group("node");
    return "Set "
        + setting
        + (renamed ? " on every node" : "")
        + " if this is the same service under another name."
        + " If it is not, give it a raftoral.data-dir of its own.";
  }
}
