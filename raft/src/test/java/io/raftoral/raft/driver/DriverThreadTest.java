package io.raftoral.raft.driver;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.raft.ProposalResult;
import io.raftoral.raft.RaftConfig;
import io.raftoral.raft.Status;
import io.raftoral.raft.driver.DriverThread.LentThread;
import io.raftoral.raft.driver.Group.ProposalListener;
import io.raftoral.raft.driver.LogStore.GroupLog;
import io.raftoral.raft.driver.LogStore.LogWrite;
import io.raftoral.raft.driver.StateMachine.Committed;
import io.raftoral.raft.driver.StateMachine.RoleChange;
import io.raftoral.raft.driver.StateMachine.SnapshotStaging;
import io.raftoral.raft.driver.StateMachine.SnapshotView;
import io.raftoral.raft.message.Message;
import io.raftoral.raft.message.SnapshotMetadata;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests the production driver host with real threads and clocks. The disk and the network are in
 * memory.
 */
@Timeout(60)
class DriverThreadTest {
  private static final List<Long> MEMBERS = List.of(1L, 2L, 3L);

  private final SortedMap<Long, ThreadedNode> nodes = new ConcurrentSkipListMap<>();

  @AfterEach
  void stopAll() {
    nodes.values().forEach(node -> node.host.kill());
  }

  @Test
  @Tag("long")
  void replicatesAndSurvivesTheDeathOfTheLeader() throws Exception {
    startAll();
    ThreadedNode leader = awaitLeader();
    int total = 5_000;
    proposeAndAwait(leader, 0, total);
    leader.host.kill();
    int sentWhenDead = leader.sends.get();
    nodes.remove(leader.id);
    ThreadedNode successor = awaitLeader();
    proposeAndAwait(successor, total, total + 1000);
    for (ThreadedNode node : nodes.values()) {
      await(() -> node.machine.commands.size() == total + 1000);
      assertThat(node.machine.commands).startsWith("0", "1", "2").endsWith("" + (total + 999));
    }
    assertThat(leader.sends.get()).as("a dead node sends nothing").isEqualTo(sentWhenDead);
    assertThat(nodes.values()).allMatch(node -> node.failures.isEmpty());
  }

  @Test
  @Tag("long")
  void handsLeadershipOverWhenItIsClosed() throws Exception {
    startAll();
    ThreadedNode leader = awaitLeader();
    proposeAndAwait(leader, 0, 10);
    leader.host.close();
    assertThat(leader.transferredLeadership).isTrue();
    nodes.remove(leader.id);
    ThreadedNode successor = awaitLeader();
    assertThat(successor.id).isNotEqualTo(leader.id);
    proposeAndAwait(successor, 10, 20);
    CompletableFuture<ProposalResult.Reason> refused = new CompletableFuture<>();
    leader.group.propose(new byte[1], refusedListener(refused));
    assertThat(refused).isCompletedWithValue(ProposalResult.Reason.STOPPED);
  }

  @Test
  void tellsItsOwnerWhenTheDriverFails() throws Exception {
    ThreadedNode soleVoter = new ThreadedNode(1, List.of(1L));
    nodes.put(1L, soleVoter);
    soleVoter.host.start(soleVoter.driver);
    awaitLeader();
    soleVoter.failWrites = true;
    soleVoter.group.propose(new byte[1], ProposalListener.IGNORE);
    assertThat(soleVoter.failed.await(60, TimeUnit.SECONDS)).isTrue();
    assertThat(soleVoter.failures.getFirst()).hasMessageContaining("writing the log failed");
    soleVoter.host.close();
  }

  @Test
  void tasksNeedNoNewThread() {
    ThreadedNode soleVoter = new ThreadedNode(1, List.of(1L));
    nodes.put(1L, soleVoter);
    soleVoter.host.start(soleVoter.driver);
    Set<Thread> existing = Thread.getAllStackTraces().keySet();
    CompletableFuture<Thread> apply = new CompletableFuture<>();
    CompletableFuture<Thread> background = new CompletableFuture<>();

    soleVoter.host.runApply(1, () -> apply.complete(Thread.currentThread()));
    soleVoter.host.runBackground(1, () -> background.complete(Thread.currentThread()));

    assertThat(existing).contains(apply.join(), background.join());
  }

  @Test
  void reportsTheDeathOfAWorkerThread() throws Exception {
    assertReportsOutOfMemory(node ->
        node.host.runApply(
            1,
            () -> {
              throw new OutOfMemoryError("injected");
            }));
  }

  @Test
  void reportsAFailureThatTheLoopHadNoMemoryToDescribe() throws Exception {
    Error error =
        new OutOfMemoryError() {
          @Override
          public String getMessage() {
            throw new OutOfMemoryError("injected");
          }
        };
    assertReportsOutOfMemory(node ->
        node.group.status(status -> {
          throw error;
        }));
  }

  private void assertReportsOutOfMemory(Consumer<ThreadedNode> fault) throws Exception {
    ThreadedNode soleVoter = new ThreadedNode(1, List.of(1L));
    nodes.put(1L, soleVoter);
    soleVoter.host.start(soleVoter.driver);
    fault.accept(soleVoter);
    assertThat(soleVoter.failed.await(60, TimeUnit.SECONDS)).isTrue();
    assertThat(soleVoter.failures.getFirst())
        .hasMessageContaining("has died")
        .hasRootCauseMessage("injected");
  }

  @Test
  void lentThreadRunsTheLoopIterationItself() throws Exception {
    ThreadedNode soleVoter = new ThreadedNode(1, List.of(1L));
    nodes.put(1L, soleVoter);
    soleVoter.host.start(soleVoter.driver);
    awaitLeader();
    Set<Thread> appendedOn = ConcurrentHashMap.newKeySet();
    LentThread lent = LentThread.current();
    // Retry, because the dedicated thread may be running the loop for a tick.
    await(() -> {
      lent.lend();
      soleVoter.group.propose(
          new byte[1], appendedListener(() -> appendedOn.add(Thread.currentThread())));
      lent.giveBack();
      return appendedOn.contains(Thread.currentThread());
    });
  }

  @Test
  @Tag("long")
  void lentThreadsShareTheLoopWithTheDedicatedThread() throws Exception {
    startAll();
    ThreadedNode leader = awaitLeader();
    int commandsPerClient = 2_000;
    List<Thread> clients = new ArrayList<>();
    for (int client = 0; client < 4; client++) {
      boolean lends = client % 2 == 0;
      clients.add(
          Thread.ofPlatform()
              .start(() -> {
                for (int i = 0; i < commandsPerClient; i++) {
                  if (lends) {
                    LentThread.current().lend();
                  }
                  leader.group.propose(("" + i).getBytes(UTF_8), ProposalListener.IGNORE);
                  LentThread.current().giveBack();
                }
              }));
    }
    for (Thread client : clients) {
      client.join();
    }
    for (ThreadedNode node : nodes.values()) {
      await(() -> node.machine.commands.size() == clients.size() * commandsPerClient);
    }
    assertThat(nodes.values()).allMatch(node -> node.failures.isEmpty());
    leader.host.kill();
    int sentWhenDead = leader.sends.get();
    LentThread.current().lend();
    leader.group.propose(new byte[1], ProposalListener.IGNORE);
    LentThread.current().giveBack();
    assertThat(leader.sends.get()).as("a dead node sends nothing").isEqualTo(sentWhenDead);
  }

  /**
   * Starts all nodes, and waits until each may vote. An initial member that did not vote for the
   * first leader must be readmitted first, and the other two can commit thousands of commands
   * before that.
   */
  private void startAll() throws InterruptedException {
    for (long id : MEMBERS) {
      nodes.put(id, new ThreadedNode(id, MEMBERS));
    }
    nodes.values().forEach(node -> node.host.start(node.driver));
    await(() -> nodes.values().stream().allMatch(ThreadedNode::mayVote));
  }

  private ThreadedNode awaitLeader() throws InterruptedException {
    ThreadedNode[] leader = new ThreadedNode[1];
    await(() -> {
      for (ThreadedNode node : nodes.values()) {
        if (node.machine.leads) {
          leader[0] = node;
        }
      }
      return leader[0] != null;
    });
    return leader[0];
  }

  /** Proposes numbers as commands, and waits until the node has applied them. */
  private static void proposeAndAwait(ThreadedNode node, int from, int to) throws Exception {
    for (int i = from; i < to; i++) {
      CompletableFuture<ProposalResult.Reason> refused = new CompletableFuture<>();
      node.group.propose(("" + i).getBytes(UTF_8), refusedListener(refused));
      if (refused.isDone()) {
        throw new AssertionError("refused: " + refused.get());
      }
    }
    await(() -> node.machine.commands.size() >= to);
  }

  private static ProposalListener appendedListener(Runnable action) {
    return new ProposalListener() {
      @Override
      public void appended(long term, long index) {
        action.run();
      }

      @Override
      public void refused(ProposalResult.Reason reason, long leader) {}
    };
  }

  private static ProposalListener refusedListener(
      CompletableFuture<ProposalResult.Reason> refused) {
    return new ProposalListener() {
      @Override
      public void appended(long term, long index) {}

      @Override
      public void refused(ProposalResult.Reason reason, long leader) {
        refused.complete(reason);
      }
    };
  }

  private static void await(BooleanSupplier condition) throws InterruptedException {
    CountDownLatch never = new CountDownLatch(1);
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(60);
    while (!condition.getAsBoolean()) {
      assertThat(System.nanoTime())
          .as("the condition holds before the deadline")
          .isLessThan(deadline);
      never.await(1, TimeUnit.MILLISECONDS);
    }
  }

  /** One node with real threads. */
  private final class ThreadedNode implements Transport, LogStore {
    final long id;
    final DriverThread host;
    final RaftDriver driver;
    final Group group;
    final CountingMachine machine;
    final AtomicInteger sends = new AtomicInteger();
    final List<Throwable> failures = new ArrayList<>();
    final CountDownLatch failed = new CountDownLatch(1);
    private final SortedMap<Long, TestDisk.LogImage> logs = new TreeMap<>();
    volatile boolean failWrites;
    volatile boolean transferredLeadership;

    ThreadedNode(long id, List<Long> members) {
      this.id = id;
      DriverConfig config = DriverConfig.defaults(id).withTick(Duration.ofMillis(5));
      this.host =
          new DriverThread(
              "n" + id,
              config,
              1,
              cause -> {
                failures.add(cause);
                failed.countDown();
              });
      this.driver = new RaftDriver(config, this, this, host);
      this.machine = new CountingMachine();
      // A delayed thread drops its missed ticks, so a pause of the process does not count towards
      // the election timeout.
      RaftConfig raft = RaftConfig.defaults(id).withTicks(400, 3).withLeaderLease(true);
      this.group = driver.open(1, GroupConfig.of(raft, members, new Random(id)), machine);
    }

    boolean mayVote() {
      CompletableFuture<Status> status = new CompletableFuture<>();
      group.status(status::complete);
      return !status.join().amnesic();
    }

    @Override
    public void send(long group, List<Message> messages) {
      sends.incrementAndGet();
      for (Message message : messages) {
        if (message instanceof Message.TimeoutNow) {
          transferredLeadership = true;
        }
        ThreadedNode to = nodes.get(message.to());
        if (to != null) {
          to.driver.received(group, message);
        }
      }
    }

    @Override
    public GroupLog open(long group) {
      return logs.computeIfAbsent(group, _ -> new TestDisk.LogImage());
    }

    @Override
    public void write(List<LogWrite> writes, Completion done) {
      if (failWrites) {
        done.failed(new IllegalStateException("the disk is gone"));
      } else {
        done.written();
      }
    }

    @Override
    public void compact(long group, long index) {}
  }

  /** Records applied commands in a thread-safe list. */
  private static final class CountingMachine implements StateMachine {
    final List<String> commands = Collections.synchronizedList(new ArrayList<>());
    volatile boolean leads;

    @Override
    public SnapshotMetadata applied() {
      return SnapshotMetadata.EMPTY;
    }

    @Override
    public void apply(List<Committed> batch) {
      for (Committed entry : batch) {
        if (entry instanceof Committed.Commands commandEntry) {
          commandEntry.commands().forEach(command -> commands.add(new String(command, UTF_8)));
        }
      }
    }

    @Override
    public void roleChanged(RoleChange change) {
      leads = change.leads();
    }

    @Override
    public SnapshotStaging stage(SnapshotMetadata metadata) {
      throw new AssertionError("nobody falls behind here");
    }

    @Override
    public void restore(SnapshotStaging staging) {
      throw new AssertionError("nobody falls behind here");
    }

    @Override
    public SnapshotView view() {
      throw new AssertionError("nobody asks for one here");
    }

    @Override
    public long durableIndex() {
      return 0;
    }
  }
}
