package io.raftoral.workflow.internal.node;

import io.raftoral.raft.driver.StateMachine.RoleChange;
import io.raftoral.raft.driver.StateMachine.SnapshotView;
import io.raftoral.raft.message.Message;
import io.raftoral.workflow.BuildStatus;
import io.raftoral.workflow.ImpairedNode;
import io.raftoral.workflow.internal.access.RequestKind;
import io.raftoral.workflow.internal.engine.WorkflowEngine;
import io.raftoral.workflow.internal.engine.owners.Ownership;
import io.raftoral.workflow.internal.engine.read.QueryTask;
import io.raftoral.workflow.internal.engine.state.store.StateImage;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Holder;
import io.raftoral.workflow.internal.wire.Request;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** The part of a {@link Replica} that needs only the engine. Real and simulated nodes share it. */
abstract class AbstractEngineReplica implements Replica {
  final WorkflowEngine engine;

  /** Runs tasks that read the disk. */
  final Executor workers;

  private volatile boolean announced;

  AbstractEngineReplica(WorkflowEngine engine, Executor workers) {
    this.engine = engine;
    this.workers = workers;
  }

  @Override
  public @Nullable CompletableFuture<Answer> execute(Request.Command command, boolean caughtUp) {
    return engine.requests().execute(command, caughtUp);
  }

  @Override
  public RoleChange role() {
    return engine.leadership().role();
  }

  @Override
  public boolean isAnnounced() {
    if (!announced && engine.views().isAnnounced()) {
      announced = true;
    }
    return announced;
  }

  @Override
  public long owner(String workflowId) {
    return owner(engine.requests().ownerSlot(workflowId));
  }

  private long owner(int slot) {
    Ownership ownership = engine.ownership();
    Holder owner = ownership.owners().owner(slot);
    if (owner == null) {
      return role().leader();
    }
    boolean ownedByOtherGeneration =
        owner.node() == ownership.self().node() && !owner.equals(ownership.self());
    return ownedByOtherGeneration ? Message.NOBODY : owner.node();
  }

  @Override
  public long destination(Request.Command command) {
    return engine.requests().isForOwner(command)
        ? owner(engine.requests().ownerSlot(command))
        : role().leader();
  }

  @Override
  public boolean needsDiskToRoute(Request.Command command) {
    return RequestKind.isForOwner(command) && !engine.ownership().owners().types().isEmpty();
  }

  @Override
  public @Nullable String noDestinationReason(Request.Command command) {
    return engine.requests().noOwnerReason(command);
  }

  @Override
  public boolean lacksCode(String workflowId) {
    return engine.views().lacksCode(workflowId);
  }

  @Override
  public String workflowType(String workflowId) {
    return engine.views().workflowType(workflowId);
  }

  @Override
  public CompletableFuture<Answer> serve(Request.OfOwner request) {
    return engine.serve(request);
  }

  @Override
  public CompletableFuture<Answer> serve(Request.OfWorker request) {
    return engine.requests().tasks().serve(request);
  }

  @Override
  public void checkFields(Request request) {
    engine.views().strictJson().check(request);
  }

  @Override
  public void checkStart(Request.Start start) {
    engine.requests().checkStart(start);
  }

  @Override
  public QueryTask beginQuery(Request.Query query) {
    return engine.views().beginQuery(query);
  }

  @Override
  public CompletableFuture<Answer> await(Request.Wait wait) {
    return engine.waits().await(wait);
  }

  @Override
  public boolean exists(String id, long run) {
    return engine.isAwake(id, run) || engine.views().exists(id);
  }

  @Override
  public void acceptBuild() {
    engine.replayGate().accept();
  }

  @Override
  public long relay() {
    return engine.ownership().slowNodes().relay();
  }

  @Override
  public boolean avoidsSlowNodes() {
    return engine.ownership().slowNodes().isAvoidanceEnabled();
  }

  @Override
  public List<ImpairedNode> impairedNodes() {
    return engine.ownership().slowNodes().impaired();
  }

  @Override
  public boolean isGated() {
    return engine.replayGate().status().gated();
  }

  @Override
  public long substitute() {
    return engine.replayGate().substitute();
  }

  @Override
  public boolean isCheckingBuild() {
    return engine.replayGate().status().replayCheck().equals(BuildStatus.CHECKING);
  }

  @Override
  public @Nullable String clientMismatch() {
    return isGated() ? engine.replayGate().definitions().findReorderedParameters() : null;
  }

  @Override
  public SnapshotView openSnapshotView() {
    return engine.backupView();
  }

  @Override
  public String clusterId() {
    return engine.clusterId();
  }

  @Override
  public StateImage.Digest digest() {
    return engine.stateDigest();
  }
}
