package io.raftoral.workflow.internal.engine.state.model;

import io.raftoral.workflow.internal.wire.TypeVersion;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * A property of a workflow type that determines the {@link ExecutionRules} of its new runs. Each
 * node announces the traits of its types, and a trait applies once all members that have the type
 * agree.
 */
public enum TypeTrait {
  COOPERATIVE,

  /** Edition 2 or a later one. This release announces all traits for every type. */
  EDITION_2,
  EDITION_3;

  /** Returns the traits of code that declares an edition, on a node with this newest format. */
  public static List<TypeTrait> ofEdition(int edition, int format) {
    return List.of(EDITION_2, EDITION_3).subList(0, Math.min(edition, newestEdition(format)) - 1);
  }

  /** Returns the newest edition that a run can have in a format. */
  public static int newestEdition(int format) {
    return OldLogRule.EDITION_3.isIn(format) ? 3 : OldLogRule.EDITIONS.isIn(format) ? 2 : 1;
  }

  /** Returns the oldest edition that the members declare for each type, unless that is 1. */
  public static Map<TypeVersion, Integer> agreedEditions(List<Command.NodeTypes> members) {
    Map<TypeVersion, Integer> editions = new HashMap<>();
    EDITION_2.agreedBy(members).forEach(type -> editions.put(type, 2));
    EDITION_3.agreedBy(members).forEach(type -> editions.put(type, 3));
    return editions;
  }

  /** Returns the types that have this trait on every member that has them. */
  public Set<TypeVersion> agreedBy(List<Command.NodeTypes> members) {
    Set<TypeVersion> agreed = new HashSet<>();
    Set<TypeVersion> declined = new HashSet<>();
    for (Command.NodeTypes member : members) {
      for (TypeVersion type : member.types()) {
        (member.announcement().has(this, type) ? agreed : declined).add(type);
      }
    }
    agreed.removeAll(declined);
    return agreed;
  }
}
