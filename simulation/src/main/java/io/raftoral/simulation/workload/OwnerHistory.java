package io.raftoral.simulation.workload;

import com.google.protobuf.InvalidProtocolBufferException;
import io.raftoral.proto.v1.WorkflowProto;
import io.raftoral.raft.driver.StateMachine.Committed;
import io.raftoral.workflow.internal.engine.state.codec.KeyLayout;
import io.raftoral.workflow.internal.engine.state.model.OwnerTable;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * All versions of the owner table, derived independently from the commands in log order. The table
 * assigns each <i>slot</i>, a partition of the workflow IDs, to the process that executes its runs.
 * A slot's <i>epoch</i> is the table version that last assigned it.
 */
final class OwnerHistory {
  private static final Table NONE =
      new Table(
          new long[OwnerTable.SLOTS],
          new long[OwnerTable.SLOTS],
          new long[OwnerTable.SLOTS],
          List.of());

  /** The tables, by version. */
  private final TreeMap<Long, Table> tables = new TreeMap<>();

  /** The table version after each change, by log index. */
  private final TreeMap<Long, Long> versions = new TreeMap<>();

  /** The stored slot of each run. */
  private final Map<Long, Integer> slots = new HashMap<>();

  /**
   * One version of the table.
   *
   * @param nodes the owning node of each slot
   * @param epochs the epoch of each slot
   * @param types the types with dedicated slots, which follow the shared ones
   */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Table(
      long[] nodes, long[] generations, long[] epochs, List<WorkflowProto.TypeVersion> types) {}

  /** Records a new run's slot. */
  void begins(long run, byte[] info) {
    try {
      WorkflowProto.RunInfo runInfo = WorkflowProto.RunInfo.parseFrom(info);
      slots.put(
          run,
          runInfo.getOwnerSlot() == 0
              ? KeyLayout.slot(runInfo.getWorkflowId())
              : runInfo.getOwnerSlot());
    } catch (InvalidProtocolBufferException malformed) {
      throw new IllegalStateException("a run's record cannot be read", malformed);
    }
  }

  /**
   * Processes a command when the first node has applied it. Returns whether it has changed the
   * table.
   */
  boolean read(Committed entry, WorkflowProto.Command command) {
    int before = tables.size();
    if (command.hasAssign()) {
      assign(entry.term(), command.getAssign());
      if (inForce()) {
        addTypes(entry.term(), command.getAssign().getTypesList());
      }
    }
    if (tables.size() == before) {
      return false;
    }
    versions.put(entry.index(), tables.lastKey());
    return true;
  }

  private Table current() {
    return inForce() ? tables.lastEntry().getValue() : NONE;
  }

  private long nextVersion(long term) {
    return Math.max(inForce() ? tables.lastKey() + 1 : 1, term);
  }

  private void assign(long term, WorkflowProto.Assign assign) {
    Table before = current();
    long version = nextVersion(term);
    Table after =
        new Table(
            before.nodes.clone(), before.generations.clone(), before.epochs.clone(), before.types);
    boolean changed = false;
    for (WorkflowProto.Assign.Part part : assign.getPartsList()) {
      BitSet selectedSlots = BitSet.valueOf(part.getSlots().toByteArray());
      for (int slot = 0; slot < before.nodes.length; slot++) {
        boolean selected = selectedSlots.isEmpty() || selectedSlots.get(slot);
        boolean same =
            after.nodes[slot] == part.getTo().getNode()
                && after.generations[slot] == part.getTo().getLife();
        if (selected && after.epochs[slot] <= assign.getFrom() && !same) {
          after.nodes[slot] = part.getTo().getNode();
          after.generations[slot] = part.getTo().getLife();
          after.epochs[slot] = version;
          changed = true;
        }
      }
    }
    if (changed) {
      tables.put(version, after);
    }
  }

  /** Adds the slots of new types, initially without an owner. */
  private void addTypes(long term, List<WorkflowProto.TypeVersion> newTypes) {
    Table before = current();
    List<WorkflowProto.TypeVersion> types = new ArrayList<>(before.types);
    newTypes.stream().filter(type -> !types.contains(type)).forEach(types::add);
    if (types.size() > before.types.size()) {
      long version = nextVersion(term);
      int length = OwnerTable.SLOTS + types.size() * OwnerTable.SLOTS_PER_TYPE;
      long[] epochs = Arrays.copyOf(before.epochs, length);
      Arrays.fill(epochs, before.epochs.length, length, version);
      tables.put(
          version,
          new Table(
              Arrays.copyOf(before.nodes, length),
              Arrays.copyOf(before.generations, length),
              epochs,
              types));
    }
  }

  /** The newest version, and how many slots each node has. */
  @Override
  public String toString() {
    Map<Long, Integer> shares = new TreeMap<>();
    for (long node : current().nodes) {
      shares.merge(node, 1, Integer::sum);
    }
    return "version " + tables.lastKey() + ", " + shares;
  }

  /** Whether an owner table exists. Without one, the leader owns all workflows. */
  boolean inForce() {
    return !tables.isEmpty();
  }

  /** Returns the table version at a log index, or 0 if there is no table. */
  long version(long index) {
    Map.Entry<Long, Long> last = versions.floorEntry(index);
    return last == null ? 0 : last.getValue();
  }

  /** Returns the epoch that a run's outcomes must currently have. */
  long epoch(long run) {
    return current().epochs[slots.getOrDefault(run, 0)];
  }

  /**
   * Returns a run's owner in a table version: 0 if the version does not exist, -1 if the run had no
   * owner.
   */
  long owner(long version, long run) {
    Table table = tables.get(version);
    int slot = slots.getOrDefault(run, 0);
    return table == null
        ? 0
        : slot >= table.nodes.length || table.nodes[slot] == 0 ? -1 : table.nodes[slot];
  }
}
