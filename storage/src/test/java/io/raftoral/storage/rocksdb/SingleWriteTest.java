package io.raftoral.storage.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.raft.ProposalResult.Reason;
import io.raftoral.raft.RaftConfig;
import io.raftoral.raft.driver.DriverConfig;
import io.raftoral.raft.driver.DriverThread;
import io.raftoral.raft.driver.DriverThread.LentThread;
import io.raftoral.raft.driver.Group;
import io.raftoral.raft.driver.Group.ProposalListener;
import io.raftoral.raft.driver.GroupConfig;
import io.raftoral.raft.driver.RaftDriver;
import io.raftoral.raft.driver.StateMachine;
import io.raftoral.raft.message.Entry;
import io.raftoral.raft.message.Message;
import io.raftoral.raft.message.SnapshotMetadata;
import io.raftoral.storage.LogLayout;
import io.raftoral.storage.disk.DiskLogStore;
import java.nio.file.Path;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests that only the log's own thread waits for the disk, even if a caller is a {@link
 * LentThread}.
 */
class SingleWriteTest {
  private static final long LEADER = 2;

  /** An election timeout so long that no follower campaigns during a test. */
  private static final int ELECTION_TICKS = 10_000;

  @TempDir private Path directory;

  private final Set<String> syncingThreadNames = ConcurrentHashMap.newKeySet();

  /** The threads that have sent acknowledgements of entries. */
  private final Queue<Thread> acknowledgingThreads = new ConcurrentLinkedQueue<>();

  /** A test body that uses the node's driver and group. */
  @FunctionalInterface
  private interface TestBody {
    void run(RaftDriver driver, Group group) throws Exception;
  }

  private void withNode(LogLayout layout, List<Long> members, TestBody body) throws Exception {
    try (DiskLogStore log = DiskLogStore.open(directory, layout)) {
      log.onSync(_ -> syncingThreadNames.add(Thread.currentThread().getName()));
      DriverConfig config = DriverConfig.defaults(1);
      DriverThread host = new DriverThread("n1", config, 1, cause -> {});
      RaftDriver driver = new RaftDriver(config, log, this::sent, host);
      Group group =
          driver.open(
              1,
              GroupConfig.of(
                      RaftConfig.defaults(1).withTicks(ELECTION_TICKS, 3), members, new Random(1))
                  .withMayHaveLostData(false),
              new NoOpStateMachine());
      host.start(driver);
      try {
        body.run(driver, group);
      } finally {
        host.kill();
      }
    }
  }

  private void sent(long group, List<Message> messages) {
    if (messages.stream().anyMatch(message -> message instanceof Message.AppendAccepted)) {
      acknowledgingThreads.add(Thread.currentThread());
    }
  }

  @ParameterizedTest
  @EnumSource
  void aFollowerWritesOnlyOnTheLogThread(LogLayout layout) throws Exception {
    withNode(
        layout,
        List.of(1L, LEADER, 3L),
        (driver, group) -> {
          for (int index = 1; index <= 50; index++) {
            int next = index;

            LentThread.current().lend();
            driver.received(
                1,
                new Message.AppendRequest(
                    LEADER,
                    1,
                    1,
                    next - 1,
                    next == 1 ? 0 : 1,
                    0,
                    List.of(Entry.Normal.blank(1, next))));
            LentThread.current().giveBack();
            await(() -> acknowledgingThreads.size() == next);
          }
          assertThat(syncingThreadNames).containsExactly("raftoral-log");
        });
  }

  @Test
  void aLeaderWritesOnlyOnTheLogThread() throws Exception {
    withNode(
        LogLayout.ROCKSDB,
        List.of(1L),
        (driver, group) -> {
          CountDownLatch appended = new CountDownLatch(20);
          await(() -> {
            LentThread.current().lend();
            group.propose(
                new byte[1],
                new ProposalListener() {
                  @Override
                  public void appended(long term, long index) {
                    appended.countDown();
                  }

                  @Override
                  public void refused(Reason reason, long leader) {}
                });
            LentThread.current().giveBack();
            return appended.getCount() == 0;
          });
          assertThat(syncingThreadNames).containsExactly("raftoral-log");
        });
  }

  private static void await(BooleanSupplier condition) {
    CountDownLatch never = new CountDownLatch(1);
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(30);
    while (!condition.getAsBoolean()) {
      assertThat(System.nanoTime()).as("the condition holds within 30 s").isLessThan(deadline);
      try {
        assertThat(never.await(1, TimeUnit.MILLISECONDS)).isFalse();
      } catch (InterruptedException e) {
        throw new AssertionError(e);
      }
    }
  }

  /** Applies nothing, and needs no snapshot. */
  private static final class NoOpStateMachine implements StateMachine {
    @Override
    public SnapshotMetadata applied() {
      return SnapshotMetadata.EMPTY;
    }

    @Override
    public void apply(List<Committed> batch) {}

    @Override
    public void roleChanged(RoleChange change) {}

    @Override
    public SnapshotView view() {
      throw new AssertionError("nobody asks for one here");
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
    public long durableIndex() {
      return 0;
    }
  }
}
