package io.raftoral.simulation.cluster;

import io.raftoral.node.MemberTable;
import io.raftoral.proto.Roster;
import io.raftoral.proto.v1.ServerProto;
import io.raftoral.raft.ProposalResult;
import io.raftoral.raft.driver.Group;
import io.raftoral.raft.driver.LogChecksum;
import io.raftoral.raft.driver.StateMachine;
import io.raftoral.raft.driver.StateMachine.SnapshotStaging;
import io.raftoral.raft.driver.StateMachine.SnapshotView;
import io.raftoral.raft.membership.ConfChange;
import io.raftoral.raft.membership.ConfState;
import io.raftoral.raft.message.Message;
import io.raftoral.raft.message.SnapshotMetadata;
import io.raftoral.server.ServerReplica;
import io.raftoral.server.internal.ReplicaHost;
import io.raftoral.simulation.plan.Fault;
import io.raftoral.simulation.trace.Trace.TraceLine;
import io.raftoral.simulation.world.SimRandom;
import io.raftoral.simulation.world.World;
import io.raftoral.simulation.world.World.EventKind;
import io.raftoral.storage.Identity;
import io.raftoral.transport.PeerAddress;
import io.raftoral.transport.RequestFailedException;
import io.raftoral.transport.RequestHandler;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Proxy;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Hosts the production {@link ServerReplica} in a simulated process, and reports what it applies to
 * the cluster's checks.
 */
final class SimServerReplica implements ReplicaHost {
  /** Checking the wake-ups of every batch would triple the tasks of the apply thread. */
  private static final double CHECKED_BATCH_CHANCE = 0.02;

  final ServerRequests requests;

  private final SimCluster cluster;
  private final ServerWorkload workload;
  private final SimGroup simGroup;
  private final SimNode node;
  private final SimProcess process;
  private final SimRandom random;
  private final ServerRegisters registers;
  private final ServerReplica replica;
  private final Deque<Runnable> snapshotTasks = new ArrayDeque<>();
  private final double snapshotTaskNanos;
  private @Nullable StateMachine machine;
  private @Nullable Group group;

  SimServerReplica(
      SimCluster cluster,
      ServerWorkload workload,
      SimGroup simGroup,
      SimNode node,
      SimProcess process,
      SimRandom random,
      Function<StateMachine, Group> openGroup) {
    this.cluster = cluster;
    this.workload = workload;
    this.simGroup = simGroup;
    this.node = node;
    this.process = process;
    this.random = random;
    snapshotTaskNanos = random.pick(1e5, 5e6);
    ServerWorkload.ServerDisk disk = workload.disk(node.id);
    registers = new ServerRegisters(cluster, workload.ledger, node.id, disk, random);
    Identity identity = workload.identity(node.id);
    try {
      replica =
          ServerReplica.open(
              identity,
              new MemberTable(identity.cluster(), "", node.id, Map.of(), disk.roster),
              random.nextLong(),
              registers,
              disk.snapshots,
              this,
              workload.options,
              workload.requestTimeout,
              adapter -> {
                machine = new ReportingMachine(adapter);
                group = openGroup.apply(machine);
                return new ServerReplica.OpenGroup(intercept(group), process);
              });
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    requests =
        new ServerRequests(
            cluster,
            workload,
            replica,
            process,
            random,
            node.id,
            new SimRemoteClient(this, node.id, random.nextLong()));
    replica.start();
  }

  /** Injects refusals of commands, and tells the liveness checks about requested transfers. */
  private Group intercept(Group target) {
    return (Group)
        Proxy.newProxyInstance(
            Group.class.getClassLoader(),
            new Class<?>[] {Group.class},
            (_, method, arguments) -> {
              if (method.getName().equals("transferLeadership")) {
                node.onTransferRequested();
              } else if (method.getName().equals("proposeChange")) {
                ((ConfChange) arguments[0]).changes().forEach(this::checkChange);
                cluster.health().disturb(0);
              } else if (method.getName().equals("propose")
                  && arguments[0] instanceof List<?> commands
                  && cluster.triggers().refuses()) {
                commands.forEach(_ ->
                    ((Group.ProposalListener) arguments[2])
                        .refused(ProposalResult.Reason.OVERLOADED, Message.NOBODY));
                return null;
              }
              return method.invoke(target, arguments);
            });
  }

  private void checkChange(ConfChange.Change change) {
    workload.ledger.require(
        change.kind() != ConfChange.Kind.ADD_VOTER
            || cluster.node((int) change.nodeId()).incarnation > 0,
        node.id,
        "a learner to have started before it is promoted",
        change);
  }

  StateMachine machine() {
    return Objects.requireNonNull(machine);
  }

  Group group() {
    return Objects.requireNonNull(group);
  }

  boolean isAlive() {
    return process.equals(node.process);
  }

  CompletableFuture<?> administer(ServerProto.Admin.Kind kind, String name, String address) {
    cluster.trace(TraceLine.Kind.CLIENT, node.id, kind + " " + name);
    return replica.administer(kind, name, address);
  }

  @Override
  public void schedule(long delayMs, Runnable task) {
    process.after(delayMs * 1_000_000, EventKind.CLIENT, task);
  }

  @Override
  public long nanoTime() {
    return process.nanoTime();
  }

  @Override
  public void runSnapshotTask(Runnable task) {
    snapshotTasks.add(task);
    process.after(
        random.exponential(snapshotTaskNanos),
        EventKind.DISK_SYNC,
        () -> snapshotTasks.remove().run());
  }

  @Override
  public void snapshotFailed(Exception cause) {
    if (cause instanceof ServerRegisters.InjectedSnapshotFailure) {
      cluster.health().disturb(0);
    } else {
      process.failed(cause);
    }
  }

  @Override
  public CompletableFuture<byte[]> request(long member, byte[] body, long timeoutMs) {
    int to = (int) member;
    CompletableFuture<byte[]> response = new CompletableFuture<>();
    if (!cluster.node(to).isUp() && random.chance(0.8)) {
      schedule(
          1,
          () ->
              response.completeExceptionally(
                  new RequestFailedException(
                      RequestFailedException.Reason.UNREACHABLE, "connection refused", false)));
      return response;
    }
    World.Event timeout =
        process.after(
            timeoutMs * 1_000_000,
            EventKind.CLIENT,
            () ->
                response.completeExceptionally(
                    new RequestFailedException(
                        RequestFailedException.Reason.TIMED_OUT, "timed out", true)));
    RequestHandler.Reply reply =
        bytes ->
            cluster
                .network()
                .carry(
                    to,
                    node.id,
                    Fault.Traffic.RESPONSES,
                    () ->
                        schedule(
                            0,
                            () -> {
                              timeout.cancel();
                              response.complete(bytes);
                            }));
    // The transport sends a request once, over TCP, so a rejection proves that it had no effect.
    AtomicBoolean delivered = new AtomicBoolean();
    cluster
        .network()
        .carry(
            node.id,
            to,
            () -> {
              SimProcess receiverProcess = cluster.node(to).process;
              SimServerReplica receiver =
                  receiverProcess == null ? null : receiverProcess.group(SimCluster.GROUP).server();
              if (receiver != null && !delivered.getAndSet(true)) {
                receiver.schedule(
                    0, () -> receiver.replica.requestHandler().handle(body, timeoutMs, reply));
              }
            });
    return response;
  }

  @Override
  public void membersChanged(Roster roster, SortedMap<Long, PeerAddress> peers) {
    workload.disk(node.id).roster = roster;
    workload.onRoster(roster);
  }

  @Override
  public int maxClientSessions() {
    return workload.maxClientSessions;
  }

  @Override
  public void leadershipChanged() {}

  @Override
  public void removed() {
    workload.ledger.require(
        !cluster.isMember(node.id, SimCluster.GROUP),
        node.id,
        "only a removed server to close itself",
        "a member");
    node.stop(false, "was removed");
    node.retired = true;
  }

  private final class ReportingMachine implements StateMachine {
    private final StateMachine adapter;
    private long stagedIndex;

    ReportingMachine(StateMachine adapter) {
      this.adapter = adapter;
    }

    @Override
    public @Nullable LogChecksum checksum() {
      return adapter.checksum();
    }

    @Override
    public long previouslyAppliedIndex() {
      return adapter.previouslyAppliedIndex();
    }

    @Override
    public boolean allowsEarlyApply() {
      return adapter.allowsEarlyApply() && !simGroup.isRolledBack();
    }

    @Override
    public void apply(List<Committed> batch) {
      cluster.configs().applying(node.id, batch);
      long last = batch.getLast().index();
      if (random.chance(CHECKED_BATCH_CHANCE)) {
        advanceAndCheck(last, () -> adapter.apply(batch));
      } else {
        adapter.apply(batch);
      }
      batch.forEach(
          entry -> simGroup.applied(entry, entry.index() == last ? registers.digestAt(last) : 0));
    }

    @Override
    public void restore(SnapshotStaging staging) {
      advanceAndCheck(stagedIndex, () -> adapter.restore(staging));
      simGroup.restored(applied(), registers.digestAt(applied().index()));
    }

    private void advanceAndCheck(long index, Runnable advance) {
      Runnable check = requests.expectCompletionAt(index);
      advance.run();
      // The reads that were woken are ahead in this queue.
      process.runApply(SimCluster.GROUP, check);
    }

    @Override
    public void roleChanged(RoleChange change) {
      simGroup.roleChanged(change);
      adapter.roleChanged(change);
    }

    @Override
    public SnapshotMetadata applied() {
      return adapter.applied();
    }

    @Override
    public void founded(ConfState members) {
      adapter.founded(members);
    }

    @Override
    public SnapshotView view() {
      return adapter.view();
    }

    @Override
    public void openView(Consumer<SnapshotView> opened) {
      adapter.openView(opened);
    }

    @Override
    public SnapshotStaging stage(SnapshotMetadata metadata) {
      stagedIndex = metadata.index();
      return adapter.stage(metadata);
    }

    @Override
    public long durableIndex() {
      return adapter.durableIndex();
    }

    @Override
    public void requestDurable(LongConsumer durable) {
      adapter.requestDurable(durable);
    }
  }
}
