package io.raftoral.simulation.cluster;

import com.google.protobuf.InvalidProtocolBufferException;
import io.raftoral.proto.v1.WorkflowProto;
import io.raftoral.raft.ProposalResult;
import io.raftoral.raft.Status;
import io.raftoral.raft.driver.Group;
import io.raftoral.raft.membership.ConfChange;
import io.raftoral.raft.message.Message;
import io.raftoral.simulation.check.Invariant;
import io.raftoral.simulation.plan.Fault;
import io.raftoral.simulation.workflow.EngineWorkload;
import io.raftoral.workflow.internal.engine.WorkflowEngine;
import io.raftoral.workflow.internal.engine.state.model.OwnerTable;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Holder;
import java.util.BitSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Wraps an engine's Raft group. Checks that commands for one term are appended only in that term,
 * and that a leader grants no owner lease to a process whose slots it is revoking. A slot is a
 * partition of the workflow IDs, and a {@link Holder} identifies the process that owns it.
 */
final class CheckedGroup implements Group {
  private final SimCluster cluster;
  private final int node;
  private final Group group;
  private final WorkflowEngine engine;

  /** Pending revocations, by current owner. */
  private final Map<Holder, Revocation> revocations = new HashMap<>();

  /** The last term in which a quorum confirmed this node's leadership. */
  private long confirmedTerm;

  /**
   * A revocation of slots.
   *
   * @param version the owner table version on which it is based
   */
  private record Revocation(long term, long version, BitSet slots) {}

  CheckedGroup(SimCluster cluster, int node, Group group, WorkflowEngine engine) {
    this.cluster = cluster;
    this.node = node;
    this.group = group;
    this.engine = engine;
  }

  /**
   * Checks the grant of an owner lease. One that can never take effect covers only its grace slots.
   */
  void checkLeaseGrant(Holder holder, Answer.Permit lease) {
    Revocation revocation = revocations.get(holder);
    OwnerTable owners = engine.ownership().owners();
    if (revocation != null
        && revocation.term == confirmedTerm
        && revocation.slots.stream()
            .filter(slot -> lease.version() != Long.MAX_VALUE || lease.grace().get(slot))
            .anyMatch(slot ->
                holder.equals(owners.owner(slot))
                    && !owners.epoch(slot).isAfterVersion(revocation.version))) {
      cluster
          .checks()
          .violated(
              Invariant.LEASE,
              node,
              "no owner lease for a process while its slots are being revoked",
              holder + " gets one");
    }
  }

  /** Returns the slots that these commands reassign, by current owner. */
  private Map<Holder, BitSet> reassignedSlots(List<byte[]> commands) {
    Map<Holder, BitSet> reassignedSlots = new LinkedHashMap<>();
    OwnerTable owners = engine.ownership().owners();
    for (byte[] bytes : owners.isInEffect() ? commands : List.<byte[]>of()) {
      for (WorkflowProto.Assign.Part part : parseAssignment(bytes).getPartsList()) {
        BitSet.valueOf(part.getSlots().toByteArray()).stream()
            .forEach(slot ->
                reassignedSlots.computeIfAbsent(owners.owner(slot), any -> new BitSet()).set(slot));
      }
    }
    return reassignedSlots;
  }

  private static WorkflowProto.Assign parseAssignment(byte[] command) {
    try {
      return WorkflowProto.Command.parseFrom(command).getAssign();
    } catch (InvalidProtocolBufferException malformed) {
      throw new IllegalStateException("malformed command: " + malformed.getMessage(), malformed);
    }
  }

  @Override
  public void propose(List<byte[]> commands, long term, ProposalListener listener) {
    if (cluster.triggers().refuses()) {
      commands.forEach(_ -> listener.refused(ProposalResult.Reason.OVERLOADED, Message.NOBODY));
      return;
    }
    Map<Holder, BitSet> reassignedSlots = reassignedSlots(commands);
    reassignedSlots.keySet().stream()
        .filter(holder -> !holder.equals(Holder.NOBODY))
        .forEach(holder -> {
          cluster.triggers().reached(node, Fault.Moment.SLOTS_ASSIGNED);
          cluster.triggers().reached((int) holder.node(), Fault.Moment.SLOTS_ASSIGNED);
        });
    Map<Holder, BitSet> revokedSlots =
        new HashMap<>(listener.origin() == Message.NOBODY ? reassignedSlots : Map.of());
    revokedSlots.remove(engine.ownership().self());
    EngineChecks checks = cluster.engineChecks();
    if (checks != null) {
      revokedSlots.forEach((holder, slots) -> checks.owners.onRevoking(node, term, holder, slots));
    }
    revokedSlots.forEach((holder, slots) ->
        revocations.put(
            holder, new Revocation(term, engine.ownership().owners().version(), slots)));
    group.propose(
        commands,
        term,
        new ProposalListener() {
          @Override
          public long origin() {
            return listener.origin();
          }

          @Override
          public void appended(long appendTerm, long index) {
            if (term != ANY_TERM && appendTerm != term) {
              cluster
                  .checks()
                  .violated(
                      Invariant.PROPOSALS,
                      node,
                      "commands for term " + term + " to be appended in that term or nowhere",
                      "they are in term " + appendTerm + " at " + index);
            }
            EngineWorkload workload = cluster.workload();
            if (workload != null) {
              reassignedSlots.remove(Holder.NOBODY);
              reassignedSlots.forEach(
                  (holder, slots) -> workload.onHandoff((int) holder.node(), slots));
              reassignedSlots.clear();
            }
            listener.appended(appendTerm, index);
          }

          @Override
          public void refused(ProposalResult.Reason reason, long leader) {
            revocations.keySet().removeAll(revokedSlots.keySet());
            cluster.health().onOverload();
            listener.refused(reason, leader);
          }
        });
  }

  @Override
  public long id() {
    return group.id();
  }

  @Override
  public void propose(byte[] command, ProposalListener listener) {
    if (cluster.triggers().refuses()) {
      listener.refused(ProposalResult.Reason.OVERLOADED, Message.NOBODY);
      return;
    }
    group.propose(
        command,
        new ProposalListener() {
          @Override
          public long origin() {
            return listener.origin();
          }

          @Override
          public void appended(long term, long index) {
            listener.appended(term, index);
          }

          @Override
          public void refused(ProposalResult.Reason reason, long leader) {
            cluster.health().onOverload();
            listener.refused(reason, leader);
          }
        });
  }

  @Override
  public void proposeChange(ConfChange change, ProposalListener listener) {
    group.proposeChange(change, listener);
  }

  @Override
  public void read(ReadListener listener) {
    group.read(listener);
  }

  @Override
  public void confirmLeadership(long term, ReadListener listener) {
    long requestNanos = cluster.nowNanos();
    long requestLocalNanos = cluster.nanoTime(node);
    group.confirmLeadership(
        term,
        new ReadListener() {
          @Override
          public void confirmed(long index) {
            confirmedTerm = term;
            EngineChecks checks = cluster.engineChecks();
            if (checks != null) {
              cluster
                  .rules(group.id())
                  .checkConfirmed(node, requestNanos, "a confirmation of leadership");
              // The leader renews its own lease without a message.
              checks.owners.onRenewed(engine.ownership().self(), 0, requestLocalNanos);
            }
            listener.confirmed(index);
          }

          @Override
          public void failed() {
            listener.failed();
          }
        });
  }

  @Override
  public void transferLeadership(long successor, long term) {
    cluster.node(node).onTransferRequested();
    group.transferLeadership(successor, term);
  }

  @Override
  public long leaseUntilNanos(long term) {
    return group.leaseUntilNanos(term);
  }

  @Override
  public void announceCommit() {
    group.announceCommit();
  }

  @Override
  public long logSyncNanos() {
    return group.logSyncNanos();
  }

  @Override
  public void waiveLease() {
    group.waiveLease();
  }

  @Override
  public void requestElectionGrace(long graceMs) {
    group.requestElectionGrace(graceMs);
  }

  @Override
  public void fail(String what, Throwable cause) {
    group.fail(what, cause);
  }

  @Override
  public void status(Consumer<Status> consumer) {
    group.status(consumer);
  }
}
