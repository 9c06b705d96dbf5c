package io.raftoral.simulation.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.raftoral.server.NotAppliedException;
import io.raftoral.server.NotAppliedException.Reason;
import io.raftoral.server.ServerReplica;
import io.raftoral.simulation.check.Invariant;
import io.raftoral.simulation.check.Marks.Mark;
import io.raftoral.simulation.cluster.KvState.KvCommand;
import io.raftoral.simulation.linearizability.Register.Input;
import io.raftoral.simulation.workflow.SimRuntime;
import io.raftoral.simulation.world.SimRandom;
import io.raftoral.simulation.world.World;
import io.raftoral.simulation.world.World.EventKind;
import java.nio.ByteBuffer;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Submits the simulated clients' requests to one {@code RaftServer} process, and checks that each
 * request ends in time. It randomly adds bursts of commands, retries, local reads and the requests
 * of a remote client.
 */
final class ServerRequests {
  /** More than the interval at which a server expires requests. */
  private static final long GRACE_NANOS = 50_000_000;

  /**
   * How many grace periods a late request gets. There are several, so that the server's own timer
   * runs first after a pause.
   */
  private static final int GRACE_STEPS = 2;

  private final SimCluster cluster;
  private final ServerWorkload workload;
  private final ServerReplica replica;
  private final SimRuntime.Host host;
  private final SimRandom random;
  private final int node;
  private final long session;
  private final SimRemoteClient remote;

  /** The pending commands that have no request ID, and are therefore submitted only once. */
  private final Set<KvCommand> unanswered = new LinkedHashSet<>();

  private int pending;

  ServerRequests(
      SimCluster cluster,
      ServerWorkload workload,
      ServerReplica replica,
      SimRuntime.Host host,
      SimRandom random,
      int node,
      SimRemoteClient remote) {
    this.remote = remote;
    this.cluster = cluster;
    this.workload = workload;
    this.replica = replica;
    this.host = host;
    this.random = random;
    this.node = node;
    session = random.nextLong();
  }

  int pending() {
    return pending;
  }

  void request(History.Call call, SimClient.Answer answer) {
    boolean hasClient = !answer.equals(SimClient.Answer.NOBODY);
    byte[] key = ByteBuffer.allocate(Integer.BYTES).putInt(call.input().key()).array();
    KvCommand command =
        new KvCommand(
            call.client(),
            call.sequence(),
            hasClient ? 0 : cluster.clients().nextProposal(),
            call.input());
    boolean read = call.input() instanceof Input.Read;
    whenDone(
        read ? checkRead(replica.read(key)) : submit(command),
        (bytes, _) -> {
          if (bytes == null) {
            answer.refused(0, read ? Mark.READ_FAILED : Mark.COMMAND_REFUSED);
          } else {
            ServerRegisters.RegisterResult result = ServerRegisters.RegisterResult.decode(bytes);
            answer.done(result.output(), History.after(ServerRegisters.indexOf(result.sequence())));
          }
        });
    if (!hasClient) {
      return;
    }
    if (random.chance(workload.extraChance)) {
      if (read) {
        var _ = checkRead(replica.readLocal(key, workload.ledger.newestSequence()));
      } else if (!cluster.healed()) {
        host.after(
            random.between(0, 400_000_000),
            EventKind.CLIENT,
            () -> {
              var _ = submit(command);
            });
      }
    }
    if (pending < 50 && random.chance(workload.extraChance)) {
      for (int remaining = random.pick(2, 4, 24); remaining > 0; remaining--) {
        // The burst submits reads as commands, so that it changes no register.
        var _ = submit(new KvCommand(0, 1, cluster.clients().nextProposal(), new Input.Read(0)));
      }
    }
    if (!cluster.healed() && pending < 50 && random.chance(workload.extraChance / 20)) {
      overflowRequestIds();
    }
    if (workload.maxClientSessions > 0 && !cluster.healed() && pending < 50 && random.chance(0.2)) {
      requestRemotely(key);
    }
    if (random.chance(0.01)) {
      var _ = replica.snapshot();
    }
  }

  private void requestRemotely(byte[] key) {
    checkFreshness(remote.reads.add(key));
    for (int remaining = random.pick(1, 3, 12); remaining > 0; remaining--) {
      KvCommand command = new KvCommand(0, 1, cluster.clients().nextProposal(), new Input.Read(0));
      workload.ledger.submitted(command, ~session);
      pending++;
      whenDone(
          remote.commands.add(command.encode(0)),
          (bytes, failure) -> {
            pending--;
            workload.ledger.completed(node, command, bytes, failure);
          });
    }
  }

  /**
   * Submits more new request IDs than the smallest deduplication table holds, and then retries the
   * first command.
   */
  private void overflowRequestIds() {
    List<KvCommand> commands =
        Stream.generate(
                () -> new KvCommand(0, cluster.clients().nextProposal(), 0, new Input.Read(0)))
            .limit(44)
            .toList();
    for (KvCommand command : commands) {
      var _ = submit(command);
    }
    var _ = submit(commands.getFirst());
  }

  private CompletableFuture<byte[]> submit(KvCommand command) {
    workload.ledger.submitted(command, session);
    boolean hasId = ServerLedger.hasRequestId(command);
    String id = hasId ? command.client() + "." + command.sequence() : "";
    CompletableFuture<byte[]> result =
        replica.submit(id.getBytes(UTF_8), command.encode(hasId ? cluster.valueBytes() : 0));
    whenDone(result, (bytes, failure) -> workload.ledger.completed(node, command, bytes, failure));
    if (!hasId) {
      unanswered.add(command);
      whenDone(result, (_, _) -> unanswered.remove(command));
    }
    return watch(result);
  }

  /**
   * Starts a read that waits for an index which the server is about to reach. Returns a check that
   * this read and the commands up to that index have ended. Without it, the next entry or a timeout
   * would hide a lost wake-up.
   */
  Runnable expectCompletionAt(long index) {
    CompletableFuture<byte[]> read =
        replica.readLocal(new byte[Integer.BYTES], ServerRegisters.firstSequenceOf(index));
    return () -> {
      List<KvCommand> late =
          unanswered.stream().filter(each -> workload.ledger.isAppliedBy(each, index)).toList();
      if (!read.isDone() || !late.isEmpty()) {
        cluster.violated(
            Invariant.TIMELY,
            node,
            "requests to end once their server has applied index " + index,
            "still pending: " + (late.isEmpty() ? "a read" : late));
      }
    };
  }

  private CompletableFuture<byte[]> checkRead(CompletableFuture<byte[]> read) {
    checkFreshness(read);
    return watch(read);
  }

  private void checkFreshness(CompletableFuture<byte[]> read) {
    long requiredSequence = workload.ledger.newestSequence();
    whenDone(
        read,
        (bytes, _) -> {
          long readSequence =
              bytes == null
                  ? requiredSequence
                  : ServerRegisters.RegisterResult.decode(bytes).sequence();
          workload.ledger.require(
              readSequence >= requiredSequence,
              node,
              "a read to see sequence number " + requiredSequence,
              "a read at " + readSequence);
        });
  }

  /**
   * Checks that a request ends by its timeout, and that it does not time out on a cluster that has
   * been stable and has no backlog.
   */
  private CompletableFuture<byte[]> watch(CompletableFuture<byte[]> request) {
    long startNanos = cluster.nowNanos();
    pending++;
    long dueNanos = host.nanoTime() + workload.requestTimeout.toNanos();
    World.Event deadline =
        host.after(
            workload.requestTimeout.toNanos(),
            EventKind.CLIENT,
            () -> checkEnded(request, dueNanos, GRACE_STEPS));
    whenDone(
        request,
        (_, failure) -> {
          pending--;
          deadline.cancel();
          long tookMs = (cluster.nowNanos() - startNanos) / 1_000_000;
          boolean unavailable =
              failure instanceof NotAppliedException rejection
                  && rejection.reason() == Reason.UNAVAILABLE;
          if (failure != null
              && (unavailable || tookMs >= workload.requestTimeout.toMillis() - 1)
              && cluster.health().responsiveMs() > tookMs) {
            cluster.violated(
                Invariant.TIMELY,
                node,
                "a healthy cluster to complete every request",
                failure.toString());
          }
          checkResumed(tookMs);
        });
    return request;
  }

  /** Checks that a request, even one that began during a fault, has not outlasted the recovery. */
  private void checkResumed(long tookMs) {
    long healthyMs = Math.min(tookMs, cluster.health().responsiveMs());
    if (healthyMs
        > 2 * cluster.electionTimeoutMs() + cluster.health().latencyBoundNanos() / 1_000_000) {
      cluster.violated(
          Invariant.TIMELY,
          node,
          "a pending request to end soon after the cluster has recovered",
          "one has waited for " + healthyMs + " ms on a healthy cluster");
    }
  }

  private void checkEnded(CompletableFuture<byte[]> request, long dueNanos, int stepsLeft) {
    if (request.isDone()) {
      return;
    }
    // A timer fires early if the clock has slowed down since it was set.
    long lateNanos = host.nanoTime() - dueNanos;
    if (stepsLeft == 0) {
      cluster.violated(
          Invariant.TIMELY,
          node,
          "a request to end by its timeout",
          "one is pending " + lateNanos / 1_000_000 + " ms later");
    } else {
      host.after(
          GRACE_NANOS,
          EventKind.CLIENT,
          () -> checkEnded(request, dueNanos, lateNanos < 0 ? stepsLeft : stepsLeft - 1));
    }
  }

  /**
   * Runs a check when a future completes, and reports any exception from the check, which the
   * future would otherwise swallow.
   */
  private void whenDone(
      CompletableFuture<byte[]> future, BiConsumer<byte @Nullable [], @Nullable Throwable> check) {
    var _ =
        future.whenComplete((bytes, failure) -> {
          try {
            check.accept(bytes, failure);
          } catch (RuntimeException e) {
            cluster.violated(Invariant.NO_CRASH, node, "a valid result", e.toString());
          }
        });
  }
}
