package io.raftoral.workflow.engine.state.model;

import io.raftoral.workflow.wire.TypeVersion;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The schemas of one workflow type that have been deployed on all members, oldest first. The schema
 * of a build that reached only some members, such as an aborted canary, is not recorded. Schemas
 * are opaque to the applier. Stored since format 5; immutable.
 */
public record SchemaHistory(List<Deployed> entries) {
  public static final SchemaHistory EMPTY = new SchemaHistory(List.of());

  private static final String PREFIX = "#schema ";

  /** The limits on superseded schemas. They must be the same on every node. */
  private static final int MAX_ENTRIES = 64;

  private static final int MAX_CHARS = 256 << 10;

  /** A schema of one version, and when the last member received it. */
  public record Deployed(int version, String schema, Rollouts.Since since) {}

  /** Returns the pseudo-type with which a node announces a schema. */
  public static TypeVersion toAnnouncement(TypeVersion type, String schema) {
    return new TypeVersion(PREFIX + type.type() + " " + schema, type.version());
  }

  /** Returns the schemas in a node's announcement. */
  public static Map<TypeVersion, String> fromAnnouncement(List<TypeVersion> announced) {
    Map<TypeVersion, String> schemas = new TreeMap<>(Build.TYPE_ORDER);
    for (TypeVersion entry : announced) {
      int end = entry.type().indexOf(' ', PREFIX.length());
      if (entry.type().startsWith(PREFIX) && end > 0) {
        schemas.put(
            new TypeVersion(entry.type().substring(PREFIX.length(), end), entry.version()),
            entry.type().substring(end + 1));
      }
    }
    return schemas;
  }

  /**
   * Returns the history after the members' announcements have changed.
   *
   * @param announced the distinct schemas that the members have, by version
   */
  public SchemaHistory update(SortedMap<Integer, Set<String>> announced, Rollouts.Since now) {
    List<Deployed> updated = new ArrayList<>(entries);
    Set<Deployed> current = new HashSet<>();
    announced.forEach(
        (version, schemas) -> {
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
