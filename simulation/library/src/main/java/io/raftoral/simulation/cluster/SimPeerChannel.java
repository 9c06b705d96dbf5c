package io.raftoral.simulation.cluster;

import io.raftoral.simulation.plan.Fault;
import io.raftoral.simulation.world.World;
import io.raftoral.simulation.world.World.EventKind;
import io.raftoral.workflow.internal.engine.WorkflowEngine;
import io.raftoral.workflow.internal.engine.owners.PeerChannel;
import io.raftoral.workflow.internal.engine.owners.PeerConnections;
import io.raftoral.workflow.internal.support.Futures;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;

/** Carries an engine's requests to its peers, over the same faulty links as Raft messages. */
final class SimPeerChannel implements PeerChannel, PeerConnections {
  private final SimCluster cluster;
  private final SimNetwork network;
  private final World world;
  private final int node;
  private final int generation;

  SimPeerChannel(SimCluster cluster, SimNetwork network, World world, SimNode node) {
    this.cluster = cluster;
    this.network = network;
    this.world = world;
    this.node = node.id;
    this.generation = node.incarnation;
  }

  @Override
  public CompletableFuture<Answer> send(long peer, Request.OfOwner request) {
    int to = (int) peer;
    CompletableFuture<Answer> responseFuture = new CompletableFuture<>();
    world.after(
        cluster.knobs().electionTimeoutMs()
            * (request instanceof Request.Probe ? 3_000_000 : 500_000),
        node,
        EventKind.CLIENT,
        () ->
            onRequester(() ->
                responseFuture.completeExceptionally(
                    new TimeoutException("no answer of node " + to))));
    long sentNanos = cluster.nanoTime(node);
    network.carry(
        node,
        to,
        () ->
            cluster.onNode(
                to,
                engine ->
                    serve(
                        to,
                        engine,
                        request,
                        response -> receive(response, sentNanos, responseFuture))));
    return responseFuture;
  }

  private void serve(
      int to, WorkflowEngine engine, Request.OfOwner request, Consumer<Answer> respond) {
    long arrivedNanos = world.nowNanos();
    Futures.whenDone(
        engine.serve(request),
        response -> {
          CheckedGroup peerGroup = cluster.node(to).watched;
          if (peerGroup != null && response instanceof Answer.Permit lease) {
            peerGroup.checkLeaseGrant(request.holder(), lease);
            EngineChecks checks = cluster.engineChecks();
            if (checks != null) {
              checks.owners.onGranted(to, request.holder(), arrivedNanos, lease);
            }
          }
          network.carry(
              to, node, Fault.Traffic.RESPONSES, () -> onRequester(() -> respond.accept(response)));
        },
        failure -> {});
  }

  private void receive(
      Answer response, long sentLocalNanos, CompletableFuture<Answer> responseFuture) {
    EngineChecks checks = cluster.engineChecks();
    if (responseFuture.complete(response)
        && response instanceof Answer.Permit lease
        && checks != null) {
      cluster.onNode(
          node,
          engine -> {
            checks.owners.onRenewed(engine.ownership().self(), lease.version(), sentLocalNanos);
            checks.owners.checkLease(node, engine.ownership());
          });
    }
  }

  @Override
  public boolean isGone(long other) {
    return cluster.peerExits().appearsGone(node, (int) other);
  }

  @Override
  public int disconnectedPeers() {
    int count = 0;
    for (int other = 1; other <= cluster.nodes(); other++) {
      count += isGone(other) ? 1 : 0;
    }
    return count;
  }

  /** Runs an action in the requesting process, if it is still alive. */
  private void onRequester(Runnable action) {
    if (cluster.node(node).incarnation == generation) {
      cluster.onNode(node, engine -> action.run());
    }
  }
}
