package io.raftoral.proto;

import io.raftoral.proto.v1.WorkflowProto;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * The replicated names and addresses of the cluster's nodes, which Raft knows only by ID. A change
 * replaces the whole roster, with a compare-and-set on its revision. The Raft configuration, not
 * the roster, determines which nodes vote.
 *
 * @param revision 0 if the membership has never changed; nothing is stored then, and the initial
 *     member list applies
 * @param nodes sorted by ID, including removed nodes
 */
public record Roster(long revision, List<Node> nodes) {
  /** The roster of a cluster whose membership has never changed. */
  public static final Roster NONE = new Roster(0, List.of());

  /**
   * A current or former member.
   *
   * @param id its Raft ID, which is never reused
   * @param address its advertised {@code host:port}
   * @param standing its intended role
   * @param moved whether the address was changed explicitly, so that it takes precedence over peer
   *     lists
   * @param drained whether an operator keeps work away from it
   */
  public record Node(
      long id, String name, String address, Standing standing, boolean moved, boolean drained) {
    /** Creates a node that is not drained. */
    public Node(long id, String name, String address, Standing standing, boolean moved) {
      this(id, name, address, standing, moved, false);
    }

    /** Creates a node that has not moved. */
    public Node(long id, String name, String address, Standing standing) {
      this(id, name, address, standing, false);
    }

    /** Returns a copy with another standing. */
    public Node withStanding(Standing changed) {
      return new Node(id, name, address, changed, moved, drained);
    }

    /** Returns a copy that is drained, or no longer is. */
    public Node withDrained(boolean changed) {
      return new Node(id, name, address, standing, moved, changed);
    }
  }

  /** A node's intended role. It is sent by name, and older releases know only these constants. */
  public enum Standing {
    /** The node votes, or will as soon as it has caught up. */
    VOTER,
    /** The node replicates the log, but does not vote until it is promoted. */
    LEARNER,
    /** The node was removed. Its entry remains so that its ID is not reused. */
    REMOVED
  }

  /** Sorts the nodes. */
  public Roster {
    nodes = nodes.stream().sorted(Comparator.comparingLong(Node::id)).toList();
  }

  /** The member that has this name. */
  public Optional<Node> member(String name) {
    return nodes.stream()
        .filter(node -> node.standing() != Standing.REMOVED && node.name().equals(name))
        .findFirst();
  }

  /** Returns the node with this ID, even if it was removed. */
  public Optional<Node> node(long id) {
    return nodes.stream().filter(node -> node.id() == id).findFirst();
  }

  /**
   * Returns the ID of the latest node with this name, even if it was removed; 0 if there is none.
   */
  public long latestId(String name) {
    return nodes.stream()
        .filter(node -> node.name().equals(name))
        .mapToLong(Node::id)
        .max()
        .orElse(0);
  }

  /** Returns the nodes that have not been removed. */
  public List<Node> members() {
    return nodes.stream().filter(node -> node.standing() != Standing.REMOVED).toList();
  }

  /** Returns the ID for the next node that joins. */
  public long nextId() {
    return nodes.stream().mapToLong(Node::id).max().orElse(0) + 1;
  }

  /** Returns the next revision, in which {@code node} replaces any entry with its ID. */
  public Roster with(Node node) {
    List<Node> changed = new ArrayList<>(nodes);
    changed.removeIf(known -> known.id() == node.id());
    changed.add(node);
    return new Roster(revision + 1, changed);
  }

  public WorkflowProto.Roster encode() {
    WorkflowProto.Roster.Builder out = WorkflowProto.Roster.newBuilder().setRevision(revision);
    for (Node node : nodes) {
      out.addNodes(
          WorkflowProto.Roster.Node.newBuilder()
              .setId(node.id())
              .setName(node.name())
              .setAddress(node.address())
              .setMoved(node.moved())
              .setDrained(node.drained())
              .setStanding(
                  switch (node.standing()) {
                    case VOTER -> WorkflowProto.Roster.Standing.STANDING_VOTER;
                    case LEARNER -> WorkflowProto.Roster.Standing.STANDING_LEARNER;
                    case REMOVED -> WorkflowProto.Roster.Standing.STANDING_REMOVED;
                  }));
    }
    return out.build();
  }

  /**
   * Decodes a roster.
   *
   * @param unknown creates the exception for a value that only a later release knows
   */
  public static Roster decode(WorkflowProto.Roster in, Function<String, RuntimeException> unknown) {
    List<Node> nodes = new ArrayList<>();
    for (WorkflowProto.Roster.Node node : in.getNodesList()) {
      Standing standing =
          switch (node.getStanding()) {
            case STANDING_VOTER -> Standing.VOTER;
            case STANDING_LEARNER -> Standing.LEARNER;
            case STANDING_REMOVED -> Standing.REMOVED;
            case UNRECOGNIZED -> throw unknown.apply("the standing of node " + node.getName());
          };
      nodes.add(
          new Node(
              node.getId(),
              node.getName(),
              node.getAddress(),
              standing,
              node.getMoved(),
              node.getDrained()));
    }
    return new Roster(in.getRevision(), nodes);
  }
}
