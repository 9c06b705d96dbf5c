package io.raftoral.workflow.internal.node;

import io.raftoral.raft.driver.StateMachine.RoleChange;
import io.raftoral.raft.driver.StateMachine.SnapshotView;
import io.raftoral.workflow.ImpairedNode;
import io.raftoral.workflow.NodeStatus;
import io.raftoral.workflow.RunReplica;
import io.raftoral.workflow.internal.access.RequestKind;
import io.raftoral.workflow.internal.engine.read.QueryTask;
import io.raftoral.workflow.internal.engine.state.store.StateImage;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * This node's replica of the workflow group, as seen by request handlers. It is an interface so
 * that request handling can be tested without a cluster. Futures may complete on any thread,
 * including threads that must not block.
 */
interface Replica {

  /** Whether this node has applied the announcement of this process's workflow types. */
  default boolean isAnnounced() {
    return true;
  }

  /** Returns this node's role and the leader that it knows. */
  RoleChange role();

  /**
   * Executes a command on this node, or fails with {@code NO_LEADER} if the node is not active.
   * Reads the disk. The future completes when the command is applied.
   *
   * @param caughtUp whether a {@link #readBarrier} has passed since the request arrived
   * @return null if the command depends on this node's state, and has to wait for a barrier
   */
  @Nullable CompletableFuture<Answer> execute(Request.Command command, boolean caughtUp);

  /**
   * Returns the node that owns a workflow ID, whether or not the workflow exists. Returns {@code
   * Message.NOBODY} if the owner is unknown, or if its process has ended and another is about to
   * take over.
   */
  long owner(String workflowId);

  /**
   * Returns the node that executes a command; {@code Message.NOBODY} if there is none at present.
   */
  default long destination(Request.Command command) {
    return RequestKind.isForOwner(command) ? owner(command.workflowId()) : role().leader();
  }

  /** Whether {@link #destination} and {@link #noDestinationReason} read the disk for a command. */
  default boolean needsDiskToRoute(Request.Command command) {
    return false;
  }

  /** Explains why a command has no {@link #destination}; null if there is no specific reason. */
  default @Nullable String noDestinationReason(Request.Command command) {
    return null;
  }

  /**
   * Whether this node lacks a workflow's code, so that another node must serve its queries. Reads
   * the disk.
   */
  default boolean lacksCode(String workflowId) {
    return false;
  }

  /** The type of a workflow's latest run; empty if there is none. Reads the disk. */
  default String workflowType(String workflowId) {
    return "";
  }

  /** Serves a request from an owner on another node. */
  CompletableFuture<Answer> serve(Request.OfOwner request);

  /**
   * Serves a worker's request about this node's tasks. Does not block. Cancelling the future ends a
   * long poll.
   */
  default CompletableFuture<Answer> serve(Request.OfWorker request) {
    return CompletableFuture.completedFuture(
        new Answer.Refused(Answer.Refusal.UNAVAILABLE, request.node() + " has no tasks"));
  }

  /** Rejects a request whose JSON has fields that its type does not declare. Reads the disk. */
  void checkFields(Request request);

  /** Rejects a start whose ID belongs to a run with another type or input. Reads the disk. */
  default void checkStart(Request.Start start) {}

  /** Serves a read from the locally applied state. Reads the disk. */
  Answer read(Request.Read request);

  /** Starts a query that has passed its read barrier. */
  QueryTask beginQuery(Request.Query query);

  /**
   * Completes when the awaited event is applied locally. Reads the disk. Cancelling the future ends
   * the wait.
   */
  CompletableFuture<Answer> await(Request.Wait wait);

  /** Returns the members according to the locally applied state. */
  Answer.Members members();

  /** Like {@link #members}, but only from the applied state, for linearizable reads. */
  default Answer.Members appliedMembers() {
    return members();
  }

  /** Completes when this node has applied every command that was acknowledged before this call. */
  CompletableFuture<@Nullable Void> readBarrier();

  /**
   * Completes when this node has applied its log up to its own commit index, without contacting the
   * leader.
   */
  CompletableFuture<@Nullable Void> localBarrier();

  /** Whether the locally applied state has a run with this ID. Reads the disk. */
  boolean exists(String id, long run);

  /**
   * Applies the request's retry or skip decision, if any, and describes the local replica of the
   * run. Reads the disk.
   */
  RunReplica replica(Request.Replicas request);

  /** Opens a point-in-time view of the locally applied state. */
  SnapshotView openSnapshotView();

  /** The cluster's random ID; empty if this node does not know it yet. */
  default String clusterId() {
    return "";
  }

  /** Computes a digest of the locally applied state. Slow: it reads the whole state from disk. */
  StateImage.Digest digest();

  /** Returns this node's status, including the given digest. */
  CompletableFuture<NodeStatus> status(StateImage.Digest digest);

  /**
   * Lets this node take work even if it failed its replay check, which verifies that its build can
   * replay the open runs.
   */
  default void acceptBuild() {}

  /** An up-to-date member if this node is cut off from the leader or stalled; otherwise 0. */
  default long relay() {
    return 0;
  }

  /** Whether every member has enabled {@code NodeBuilder.avoidSlowNodes}. */
  default boolean avoidsSlowNodes() {
    return false;
  }

  default List<ImpairedNode> impairedNodes() {
    return List.of();
  }

  /** Whether the replay check keeps work away from this node. */
  default boolean isGated() {
    return false;
  }

  /** An ungated member that can serve reads while this node is gated; 0 if none is known. */
  default long substitute() {
    return 0;
  }

  /**
   * Explains why other nodes would misread the arguments that this process's embedded client sends,
   * because this build has reordered parameters; null if they would not.
   */
  default @Nullable String clientMismatch() {
    return null;
  }

  /** Whether the replay check has no result yet, so that the gate may open by itself. */
  default boolean isCheckingBuild() {
    return false;
  }
}
