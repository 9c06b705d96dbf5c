package io.raftoral.workflow.engine.index;

import io.raftoral.workflow.RunSearch;
import io.raftoral.workflow.engine.state.RunHead;
import io.raftoral.workflow.engine.state.RunInfo;
import io.raftoral.workflow.engine.state.StateReader;
import io.raftoral.workflow.payload.SearchValues;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * What runs are found by besides their ids: values that their types name. They are read from variables, headers and inputs, which the
 * state has anyway. Any thread.
 */
public final class Searchable {
  private final StateReader reader;
  private final Function<String, List<String>> names;
  private final Collection<String> allNames;

  /**
   * Reads values from the state.
   *
   * @param names of what the runs of a type are found by
   * @param allNames those of all types
   */
  public Searchable(StateReader reader, Function<String, List<String>> names, Collection<String> allNames) {
    this.reader = reader;
    this.names = names;
    this.allNames = allNames;
  }

  /** Whether all runs are found by their ids alone. */
  boolean isEmpty() {
    return allNames.isEmpty();
  }

  /** Whether any type names it, or it is {@link RunSearch#RELEASE}. A condition on it is about the runs of these types alone. */
  public boolean has(String name) {
    return name.equals(RunSearch.RELEASE) || allNames.contains(name);
  }

  /** Whether the runs of a type are found by it. */
  boolean has(String type, String name) {
    return names.apply(type).contains(name);
  }

  /** Those of a run, as JSON by name. */
  public Map<String, String> of(RunInfo info) {
    List<String> wanted = names.apply(info.type());
    if (wanted.isEmpty()) {
      return Map.of();
    }
    Map<String, String> input = null;
    Map<String, String> found = new LinkedHashMap<>();
    for (String name : wanted) {
      byte[] variable = reader.variable(info, name);
      String header = info.origin().headers().get(name);
      String value;
      if (variable != null) {
        value = SearchValues.of(variable);
      } else if (header != null) {
        value = SearchValues.ofText(header);
      } else {
        input = input == null ? inputFields(info, wanted) : input;
        value = input.get(name);
      }
      if (value != null) {
        found.put(name, value);
      }
    }
    return found;
  }

  private Map<String, String> inputFields(RunInfo info, List<String> wanted) {
    RunInfo complete = info.hasInput() ? info : reader.info(info.slot(), info.run());
    return complete == null ? Map.of() : SearchValues.fields(complete.input(), wanted);
  }

  /** One of them, null if the run has none of that name. */
  public @Nullable String of(RunInfo info, String name) {
    if (name.equals(RunSearch.RELEASE)) {
      RunHead head = reader.headOrNull(info.slot(), info.run());
      return head == null || head.release().isEmpty() ? null : SearchValues.ofText(head.release());
    }
    return has(info.type(), name) ? of(info).get(name) : null;
  }
}
