package io.raftoral.workflow.internal.node;

import io.raftoral.node.ClusterLocator;
import io.raftoral.node.MemberChangeException;
import io.raftoral.node.MemberChanges;
import io.raftoral.node.MembershipRefresher;
import io.raftoral.node.NodeIdentity;
import io.raftoral.proto.Roster;
import io.raftoral.proto.log.QueuedLog;
import io.raftoral.transport.NettyTransport;
import io.raftoral.transport.NetworkAddress;
import io.raftoral.transport.PeerAddress;
import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.NodeListener;
import io.raftoral.workflow.RaftoralException;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.internal.client.Certificates;
import io.raftoral.workflow.internal.client.ClientCodec;
import io.raftoral.workflow.internal.client.Deadline;
import io.raftoral.workflow.internal.client.RemoteClient;
import io.raftoral.workflow.internal.client.Requester;
import io.raftoral.workflow.internal.spi.NodeSettings;
import io.raftoral.workflow.internal.support.Futures;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/** Connects the shared membership code to the workflow node's request protocol. */
record MembershipRequests(
    NodeSettings settings,
    NodeListener listener,
    Members members,
    NettyTransport transport,
    RequestServer server,
    RequestThreads threads,
    RosterFile rosterFile)
    implements MembershipRefresher.Node, ClusterLocator.Environment {
  private static final Logger log = QueuedLog.of(MembershipRequests.class);

  /**
   * Determines this node's identity from its settings, its data directory or the cluster that it
   * joins.
   *
   * @throws ConfigurationException if the cluster to join does not know this node or does not
   *     respond
   */
  static NodeIdentity identity(NodeSettings settings) throws IOException {
    Roster stored = RosterFile.read(settings.dataDir());
    return settings.join().isEmpty()
        ? NodeIdentity.ofPeers(
            settings.cluster(),
            settings.name(),
            Members.addresses(settings.peers()),
            settings.dataDir(),
            stored)
        : NodeIdentity.ofJoiningNode(
            settings.cluster(),
            settings.name(),
            settings.dataDir(),
            stored,
            (linearizable, timeout) -> discover(settings, linearizable, timeout),
            settings.clientTimeout());
  }

  private static NodeIdentity.ClusterInfo discover(
      NodeSettings settings, boolean linearizable, Duration timeout) {
    Deadline deadline = Deadline.after(timeout);
    String problem = "";
    try (Requester cluster =
        RemoteClient.requester(
            settings.join(),
            settings.cluster(),
            Certificates.security(settings.tls(), settings.insecure()))) {
      // The responding node may not have applied the addition yet.
      do {
        Answer answer = cluster.ask(new Request.AskMembers(linearizable), deadline);
        if (answer instanceof Answer.Members membership
            && membership.roster().member(settings.name()).isPresent()) {
          return new NodeIdentity.ClusterInfo(
              membership.roster(), membership.founders(), membership.origin());
        }
        problem =
            "it has no member named "
                + settings.name()
                + ": add it first, with `raftoral cluster add "
                + settings.name()
                + "="
                + settings.advertise()
                + "` or RaftoralClient.addNode";
        Thread.sleep(100);
      } while (!deadline.isOver());
    } catch (RaftoralException e) {
      // An earlier response is more informative than the timeout of the last request.
      problem = problem.isEmpty() ? String.valueOf(e.getMessage()) : problem;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      problem = "the thread that started the node was interrupted";
    }
    throw new ConfigurationException(
        "node "
            + settings.name()
            + " cannot join the cluster at "
            + settings.join()
            + ": "
            + problem);
  }

  /**
   * Executes a membership change on the leader. Fails with a {@link RefusedException} whose code
   * says whether to retry.
   */
  static CompletableFuture<Answer> execute(MemberChanges changes, Request.ChangeMember change) {
    CompletableFuture<@Nullable Void> done =
        switch (change.kind()) {
          case ADD ->
              changes.add(change.node(), change.memberId(), change.address(), change.vote());
          case PROMOTE -> changes.promote(change.node());
          case REMOVE -> changes.remove(change.node(), change.memberId());
          case DRAIN ->
              changes.setDrained(change.node(), change.memberId(), change.nextRevision(), true);
          case UNDRAIN ->
              changes.setDrained(change.node(), change.memberId(), change.nextRevision(), false);
          case MOVE ->
              changes.move(
                  change.node(), change.memberId(), change.nextRevision(), change.address());
        };
    CompletableFuture<Answer> answer = new CompletableFuture<>();
    Futures.whenDone(
        done,
        _ -> answer.complete(new Answer.Accepted()),
        failure ->
            answer.completeExceptionally(
                failure instanceof MemberChangeException e ? refusal(e) : failure));
    return answer;
  }

  private static RefusedException refusal(MemberChangeException rejected) {
    RefusedException.Code code =
        switch (rejected.kind()) {
          case BAD_REQUEST -> RefusedException.Code.BAD_REQUEST;
          case NO_LEADER -> RefusedException.Code.NO_LEADER;
          case UNAVAILABLE -> RefusedException.Code.UNAVAILABLE;
          case OVERLOADED -> RefusedException.Code.OVERLOADED;
        };
    return new RefusedException(code, String.valueOf(rejected.getMessage()));
  }

  @Override
  public CompletableFuture<NodeIdentity.ClusterInfo> fetchRoster(long member, long timeoutMs) {
    return members
        .request(member, new Request.AskMembers(false), timeoutMs)
        .thenApply(MembershipRequests::clusterInfo);
  }

  @Override
  public void updatePeers(SortedMap<Long, PeerAddress> peers) {
    rosterFile.write(members.replicatedRoster());
    transport.updatePeers(peers);
  }

  @Override
  public CompletableFuture<NodeIdentity.ClusterInfo> fetch(
      NetworkAddress address, boolean linearizable, Duration timeout) {
    byte[] request =
        ClientCodec.encode(new ClientCodec.Call(new Request.AskMembers(linearizable), false));
    return transport
        .requestOnce(address, request, timeout)
        .thenApply(Members::decodeAnswer)
        .thenApply(MembershipRequests::clusterInfo);
  }

  private static NodeIdentity.ClusterInfo clusterInfo(Answer answer) {
    if (answer instanceof Answer.Members membership) {
      return new NodeIdentity.ClusterInfo(
          membership.roster(), membership.founders(), membership.origin());
    }
    throw new RefusedException(RefusedException.Code.UNAVAILABLE, answer.toString());
  }

  @Override
  public void markSuperseded(String reason) {
    rosterFile.directory().markSuperseded(reason);
  }

  @Override
  public void removed(List<String> remainingMembers) {
    String message =
        "node "
            + settings.name()
            + " was removed from cluster "
            + settings.cluster()
            + ", whose members are now "
            + String.join(", ", remainingMembers)
            + ": connect to one of them, and stop this node; its data directory "
            + settings.dataDir()
            + " cannot be used again. To reuse its name, add it and start it with join and a new directory";
    log.warn("This {}", message);
    server.stop(message);
    listener.removed(settings.name());
    threads.close();
  }
}
