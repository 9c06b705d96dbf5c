package io.raftoral.workflow.node;

import io.raftoral.raft.driver.StateMachine.RoleChange;
import io.raftoral.raft.driver.StateMachine.SnapshotView;
import io.raftoral.workflow.NodeStatus;
import io.raftoral.workflow.RunReplica;
import io.raftoral.workflow.engine.state.StateImage;
import io.raftoral.workflow.wire.Answer;
import io.raftoral.workflow.wire.Request;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * This node's replica of the workflow group, as requests see it: a seam, so that the serving of requests is tested
 * without a cluster. Futures may complete on any thread, also one that must not be blocked.
 */
interface Replica {

  /** Who leads, as far as this node knows. */
  RoleChange role();

  /**
   * Carries out a command here, or fails with {@code NO_LEADER} if this node is not active. Reads the disk. The answer comes
   * when the command is applied.
   */
  CompletableFuture<Answer> execute(Request.Command command);

  /**
   * The node that acts for a workflow, whether there is one of this id or not; {@code Message.NOBODY} if that is not known, or if its
   * process has ended and another node takes over soon.
   */
  long owner(String workflowId);

  /** The node that carries out a command, likewise. */
  default long destination(Request.Command command) {
    return command.isForOwner() ? owner(command.workflowId()) : role().leader();
  }

  /** Whether {@link #destination} and {@link #nobodyFor} read the disk for a command. */
  default boolean looksUpDestination(Request.Command command) {
    return false;
  }

  /** Why {@link #destination} is nobody, if more is to be said than that; null otherwise. */
  default @Nullable String nobodyFor(Request.Command command) {
    return null;
  }

  /** Whether another node has to answer queries of a workflow, as this one lacks its code. Reads the disk. */
  default boolean lacksCode(String workflowId) {
    return false;
  }

  /** The type of a workflow's latest run; empty if there is none. Reads the disk. */
  default String workflowType(String workflowId) {
    return "";
  }

  /** Answers the process of another node that acts for workflows. */
  CompletableFuture<Answer> serve(Request.OfOwner request);

  /** Refuses a request whose JSON has fields that its type does not have. Reads the disk. */
  void checkFields(Request request);

  /** Answers from what is applied here. Reads the disk. */
  Answer read(Request.Read request);

  /** Completes when what is waited for is applied here. Reads the disk. Cancelling it stops the waiting. */
  CompletableFuture<Answer> await(Request.Wait wait);

  /** Who is a member, as it is applied here. */
  Answer.Members members();

  /** Completes when what is applied here is at least as new as everything that was acknowledged before this call. */
  CompletableFuture<@Nullable Void> readBarrier();

  /** Completes when everything is applied here that this node alone knows to be committed. */
  CompletableFuture<@Nullable Void> ownBarrier();

  /** Whether a run of this id is applied here. Reads the disk. */
  boolean exists(String id, long run);

  /** What this node does about a run, after carrying out the decision about it. Reads the disk. */
  RunReplica replica(Request.Replicas asked);

  /** The state as it is applied here, held still. */
  SnapshotView view();

  /** The cluster's random ID; empty if this node does not know it yet. */
  default String clusterId() {
    return "";
  }

  /** Digests the whole state as it is applied here. Reads the disk, for long. */
  StateImage.Digest digest();

  /** This node's view of itself, with that digest of its state. */
  CompletableFuture<NodeStatus> status(StateImage.Digest digest);
}
