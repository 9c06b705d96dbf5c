package io.raftoral.workflow.engine.state.model;

import io.raftoral.workflow.wire.TypeVersion;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * A property of a workflow type that determines the {@link ExecutionRules} of its new runs. Each
 * node announces the traits of its types, and a trait applies once all members that have the type
 * agree.
 */
public enum TypeTrait {
  COOPERATIVE,
  EDITION_2;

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
