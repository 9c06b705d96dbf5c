package io.raftoral.workflow.internal.node;

import io.raftoral.proto.Roster;
import io.raftoral.transport.RequestChannel;
import io.raftoral.transport.RequestHandler;
import io.raftoral.workflow.NodeStatus;
import io.raftoral.workflow.RunReplica;
import io.raftoral.workflow.internal.engine.WorkflowEngine;
import io.raftoral.workflow.internal.engine.state.store.StateImage;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Runs a {@link RequestServer} for an engine on the clock, executor and network of the simulator.
 * It does not support status, membership, backup, export or payload store requests.
 */
public final class HostedRequestServer implements RequestHandler {
  /** The simulated process. Its executor must not run a task inside another. */
  public interface Host extends RequestClock, Executor {
    RequestChannel channel(long node);

    /** Completes when the engine has applied every command that was acknowledged before. */
    CompletableFuture<@Nullable Void> readBarrier();
  }

  private final RequestThreads threads;
  private final RequestServer server;

  /** Creates the server of the node with the ID {@code self}. */
  public HostedRequestServer(WorkflowEngine engine, long self, Roster roster, Host host) {
    Members members =
        new Members("simulated", "", self, Map.of(), roster, host::channel, host::channel);
    members.setClock(host::nanoTime);
    String name = members.self().name();
    threads = new RequestThreads(name, host, host);
    server =
        new RequestServer(
            new HostedReplica(engine, roster, host),
            members,
            new NodeAccess(members, null, NodeAudit.bestEffort(name)),
            threads,
            Integer.MAX_VALUE,
            Integer.MAX_VALUE,
            engine.latencies());
  }

  /**
   * Serves a client's request. The future completes within the timeout, never exceptionally.
   *
   * @param local whether this node must respond without forwarding the request
   */
  public CompletableFuture<Answer> serve(Request request, boolean local, long timeoutMs) {
    return server.serve(request, local, threads.deadlineAfter(timeoutMs));
  }

  @Override
  public void handle(byte[] body, long timeoutMs, Reply reply) {
    server.handle(body, timeoutMs, reply);
  }

  /** Whether a response reports an exception that the node did not expect. */
  public static boolean isInternalError(Answer answer) {
    return answer instanceof Answer.Refused refused
        && refused.message().contains(RequestThreads.INTERNAL_ERROR);
  }

  private static final class HostedReplica extends AbstractEngineReplica {
    private final Roster roster;
    private final Host host;

    HostedReplica(WorkflowEngine engine, Roster roster, Host host) {
      super(engine, host);
      this.roster = roster;
      this.host = host;
    }

    @Override
    public Answer read(Request.Read request) {
      return engine.views().answer(request);
    }

    @Override
    public Answer.Members members() {
      return new Answer.Members(roster, Map.of(), "");
    }

    @Override
    public RunReplica replica(Request.Replicas request) {
      return engine.views().replica(request.workflowId());
    }

    @Override
    public CompletableFuture<@Nullable Void> readBarrier() {
      return host.readBarrier();
    }

    @Override
    public CompletableFuture<@Nullable Void> localBarrier() {
      throw new UnsupportedOperationException("backups are not simulated");
    }

    @Override
    public CompletableFuture<NodeStatus> status(StateImage.Digest digest) {
      throw new UnsupportedOperationException("a node's status is not simulated");
    }
  }
}
