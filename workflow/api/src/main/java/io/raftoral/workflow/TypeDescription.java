package io.raftoral.workflow;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Describes a workflow type registered on the responding node, and the messages that its runs
 * accept.
 *
 * @param versions the registered versions, newest first
 * @param input the JSON Schema of the input; empty if unknown
 * @param signals the JSON Schema of each signal that all runs of the newest version handle, by
 *     name. Workflows without annotations declare signals only at runtime, so for them this lists
 *     what the node has observed since it started
 * @param updates the JSON Schema of each update's argument, by name, determined in the same way as
 *     {@code signals}
 * @param queries the JSON Schema of each query's argument, by name
 * @param searchable the names of the search attributes; see {@link WorkflowType#withSearchable}
 */
public record TypeDescription(
    String name,
    List<Integer> versions,
    String input,
    Map<String, String> signals,
    Map<String, String> updates,
    Map<String, String> queries,
    List<String> searchable) {
  /** Copies the collections. */
  public TypeDescription {
    versions = List.copyOf(versions);
    signals = Collections.unmodifiableMap(new TreeMap<>(signals));
    updates = Collections.unmodifiableMap(new TreeMap<>(updates));
    queries = Collections.unmodifiableMap(new TreeMap<>(queries));
    searchable = List.copyOf(searchable);
  }
}
