package io.raftoral.workflow.internal.engine.state.model;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;

/**
 * The schemas of one workflow type that have been deployed on all members, oldest first. The schema
 * of a build that reached only some members, such as an aborted canary, is not recorded. Schemas
 * are opaque to the applier. Stored since format 5; immutable.
 */
public record SchemaHistory(List<Deployed> entries) {
  public static final SchemaHistory EMPTY = new SchemaHistory(List.of());

  /** The limits on superseded schemas. They must be the same on every node. */
  private static final int MAX_ENTRIES = 64;

  private static final int MAX_CHARS = 256 << 10;

  /** A schema of one version, and when the last member received it. */
  public record Deployed(int version, String schema, Rollouts.Since since) {}

  /**
   * Returns the history after the members' announcements have changed.
   *
   * @param announced the distinct schemas that the members have, by version
   */
  public SchemaHistory update(SortedMap<Integer, Set<String>> announced, Rollouts.Since now) {
    List<Deployed> updated = new ArrayList<>(entries);
    Set<Deployed> current = new HashSet<>();
    announced.forEach((version, schemas) -> {
      Deployed last =
          entries.reversed().stream()
              .filter(each -> each.version == version)
              .findFirst()
              .orElse(null);
      if (schemas.size() == 1 && (last == null || !schemas.contains(last.schema))) {
        last = new Deployed(version, schemas.iterator().next(), now);
        updated.add(last);
      }
      if (last != null) {
        current.add(last);
      }
    });
    List<Deployed> kept = new ArrayList<>();
    long chars = 0;
    for (Deployed entry : updated.reversed()) {
      chars += entry.schema.length();
      if (current.contains(entry) || kept.size() < MAX_ENTRIES && chars <= MAX_CHARS) {
        kept.add(entry);
      }
    }
    return new SchemaHistory(List.copyOf(kept.reversed()));
  }
}
