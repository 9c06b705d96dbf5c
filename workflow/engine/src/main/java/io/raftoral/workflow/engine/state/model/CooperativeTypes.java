package io.raftoral.workflow.engine.state.model;

import io.raftoral.workflow.wire.TypeVersion;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Determines which workflow types use the cooperative scheduler for new runs. Each node announces
 * the types for which it selects that scheduler, and all members that have a type must agree.
 */
public final class CooperativeTypes {
  private static final String PREFIX = "#cooperative ";

  private CooperativeTypes() {}

  /** Returns the entry with which a node selects the cooperative scheduler for a type. */
  public static TypeVersion announcement(TypeVersion type) {
    return new TypeVersion(PREFIX + type.type(), type.version());
  }

  /** Returns the types that are cooperative on every member that has them. */
  public static Set<TypeVersion> agreedBy(List<Command.NodeTypes> members) {
    Set<TypeVersion> agreed = new HashSet<>();
    Set<TypeVersion> declined = new HashSet<>();
    for (Command.NodeTypes member : members) {
      Set<TypeVersion> entries = new HashSet<>(member.types());
      for (TypeVersion type : member.types()) {
        (entries.contains(announcement(type)) ? agreed : declined).add(type);
      }
    }
    agreed.removeAll(declined);
    return agreed;
  }
}
