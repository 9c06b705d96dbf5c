package io.raftoral.workflow.internal.engine.state.apply;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.raft.driver.StateMachine.Committed;
import io.raftoral.storage.memory.MemoryDisk;
import io.raftoral.storage.memory.MemoryStateStore;
import io.raftoral.workflow.IdReuse;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.internal.engine.state.codec.CommandCodec;
import io.raftoral.workflow.internal.engine.state.codec.KeyLayout;
import io.raftoral.workflow.internal.engine.state.codec.QueueKeys;
import io.raftoral.workflow.internal.engine.state.model.Applied;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.engine.state.model.Epoch;
import io.raftoral.workflow.internal.engine.state.model.RunHead;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.engine.state.queue.ConcurrencyKeyState;
import io.raftoral.workflow.internal.engine.state.queue.ConcurrencyKeyTable;
import io.raftoral.workflow.internal.engine.state.queue.EffectPermitTable;
import io.raftoral.workflow.internal.engine.state.queue.LiveQueue;
import io.raftoral.workflow.internal.engine.state.queue.QueueState;
import io.raftoral.workflow.internal.engine.state.store.StateImage;
import io.raftoral.workflow.internal.engine.state.store.StateReader;
import io.raftoral.workflow.internal.wire.Format;
import io.raftoral.workflow.internal.wire.Holder;
import io.raftoral.workflow.internal.wire.Request;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests queues with more concurrency keys, round-robin positions and waiting entries (tickets) than
 * the applier caches. One applier applies commands individually. Another applies them in batches,
 * is sometimes reopened, and must reach the same state.
 */
class ManyKeysTest {
  private static final long NOW_MS = 1_000;
  private static final Holder HOLDER = new Holder(1, 1);

  private final KeyLayout keys = new KeyLayout(1);
  private final MemoryStateStore store = new MemoryStateStore(new MemoryDisk());
  private final MemoryStateStore otherStore = new MemoryStateStore(new MemoryDisk());
  private final Applier single = new Applier(keys, store);
  private Applier batched = new Applier(keys, otherStore);
  private final List<Committed> batch = new ArrayList<>();
  private final Random random = new Random(1);
  private long index;

  /** The key of each unreleased permit request, by request number. */
  private final Map<Long, String> keysByRequest = new HashMap<>();

  /** The granted requests, in grant order. */
  private final Deque<Long> granted = new ArrayDeque<>();

  private long lastRequestNumber;

  @BeforeEach
  void enableQueues() {
    apply(new Command.RaiseFormat(NOW_MS, Format.NEWEST, "id"));
  }

  @AfterEach
  void bothHaveTheSameState() {
    batched.apply(batch);
    assertThat(StateImage.digest(keys, otherStore)).isEqualTo(StateImage.digest(keys, store));
  }

  private void apply(Command command) {
    Committed entry = new Committed.Commands(++index, 1, List.of(CommandCodec.encode(command)));
    for (Applied event : single.apply(List.of(entry))) {
      if (event instanceof Applied.PermitDecision decision && decision.granted()) {
        granted.add(decision.number());
      }
    }
    batch.add(entry);
    if (random.nextInt(20) == 0) {
      batched.apply(batch);
      batch.clear();
      batched = random.nextInt(10) == 0 ? new Applier(keys, otherStore) : batched;
    }
  }

  /** Replaces the batching applier, which empties its caches. */
  private void reopen() {
    batched.apply(batch);
    batch.clear();
    batched = new Applier(keys, otherStore);
  }

  private void put(QueueLimits limits) {
    apply(new Command.PutQueue(NOW_MS, new Request.PutQueue("q", limits, false, "r" + index)));
  }

  private void change(Request.ChangeQueue.Kind kind) {
    apply(new Command.ChangeQueue(NOW_MS, new Request.ChangeQueue("q", kind, "r" + index)));
  }

  private long requestPermit(String key) {
    keysByRequest.put(++lastRequestNumber, key);
    apply(
        new Command.RequestPermit(
            NOW_MS,
            HOLDER,
            lastRequestNumber,
            QueueEntry.in("q").withKey(key),
            new Command.RunRef(99, 1),
            "e",
            List.of()));
    return lastRequestNumber;
  }

  private void release(long number) {
    keysByRequest.remove(number);
    granted.remove(number);
    apply(new Command.ReleasePermits(NOW_MS, HOLDER, List.of(number)));
  }

  private void start(String id, String key) {
    Command.Start start =
        new Command.Start(NOW_MS, id, "t", 1, new byte[] {'1'}, 500_000, Map.of());
    apply(
        new Command.StartWithOptions(
            start,
            id,
            IdReuse.NEVER,
            "",
            new byte[] {'1'},
            false,
            QueueEntry.in("q").withKey(key),
            false,
            false));
  }

  /** Releases permits until none is held, and returns the requests in grant order. */
  private List<Long> drain() {
    List<Long> order = new ArrayList<>();
    while (!granted.isEmpty()) {
      assertThat(granted.stream().map(keysByRequest::get)).doesNotHaveDuplicates();
      order.add(granted.getFirst());
      release(order.getLast());
    }
    return order;
  }

  /** Counts the queue's keys in the store, excluding its main record. */
  private int recordsOfTheQueue() {
    int[] records = {0};
    QueueKeys queueKeys = keys.queueKeys("q");
    store.scan(
        queueKeys.ticket(0), queueKeys.numberedKeys().to(), (key, value) -> ++records[0] > 0);
    return records[0];
  }

  @ParameterizedTest
  @ValueSource(
      ints = {3, LiveQueue.MAX_CACHED_POSITIONS + 20, ConcurrencyKeyTable.MAX_NUMBERED + 50})
  @Tag("long")
  void keysAreServedRoundRobinAndLeaveNoData(int count) {
    put(QueueLimits.atMost(2).withRunningPerKey(1));
    for (int i = 0; i < 2 * count; i++) {
      requestPermit("key-" + i % count);
    }

    assertThat(drain()).isEqualTo(LongStream.rangeClosed(1, 2L * count).boxed().toList());
    assertThat(recordsOfTheQueue()).isZero();
  }

  @Test
  void releasingUncachedPermitsOfADeletedQueueFreesNoneInItsReplacement() {
    put(QueueLimits.NONE);
    List<Long> oldPermits =
        LongStream.range(0, EffectPermitTable.MAX_CACHED_PERMITS + 50)
            .mapToObj(i -> requestPermit("former-" + i))
            .toList();
    change(Request.ChangeQueue.Kind.DELETE);
    put(QueueLimits.atMost(1));
    long first = requestPermit("first");
    long second = requestPermit("second");

    oldPermits.forEach(this::release);

    assertThat(granted).containsExactly(first);
    assertThat(drain()).containsExactly(first, second);
    assertThat(recordsOfTheQueue()).isZero();
  }

  @Test
  void permitRequestsOfADeadProcessAreRevokedInBatches() {
    put(QueueLimits.atMost(1));
    for (int i = 0; i < 2 * QueueState.MAX_WAITERS_PER_COMMAND + 10; i++) {
      requestPermit("");
    }
    StateReader reader = new StateReader(keys, store);
    for (int remaining : new int[] {QueueState.MAX_WAITERS_PER_COMMAND + 10, 10, 0}) {
      apply(new Command.RevokePermits(NOW_MS + 60_000, List.of(HOLDER)));
      assertThat(reader.permitsRequestedBy(HOLDER)).hasSize(remaining);
    }
    assertThat(recordsOfTheQueue()).isZero();
  }

  @Test
  void anUnresponsiveProcessKeepsItsOriginalPermitTimeoutAfterItIsLowered() {
    put(QueueLimits.atMost(1));
    long running = requestPermit("");
    requestPermit("");
    requestPermit("");
    long laterMs = NOW_MS + 10_000;
    apply(
        new Command.PutQueue(
            laterMs,
            new Request.PutQueue(
                "q", QueueLimits.atMost(2).withKeptFor(Duration.ofSeconds(5)), false, "less")));
    StateReader reader = new StateReader(keys, store);

    apply(new Command.RevokePermits(laterMs + 1_999, List.of(HOLDER)));
    assertThat(reader.permitsRequestedBy(HOLDER)).hasSize(3);
    for (long atMs : new long[] {laterMs + 2_000, NOW_MS + 59_999}) {
      apply(new Command.RevokePermits(atMs, List.of(HOLDER)));
      assertThat(reader.permitsRequestedBy(HOLDER)).containsOnlyKeys(running);
    }
    apply(new Command.RevokePermits(NOW_MS + 60_000, List.of(HOLDER)));
    assertThat(reader.permitsRequestedBy(HOLDER)).isEmpty();
  }

  @Test
  void aLongQueueKeepsItsOrderDespiteRemovals() {
    put(QueueLimits.NONE.withRunningPerKey(1));
    List<Long> expectedOrder = new ArrayList<>();
    for (int i = 0; i < 5 * ConcurrencyKeyState.MAX_INLINE_TICKETS; i++) {
      expectedOrder.add(requestPermit("long"));
      release(requestPermit("other"));
      if (i % 3 == 2) {
        release(expectedOrder.remove(1 + random.nextInt(expectedOrder.size() - 1)));
      }
    }

    assertThat(drain()).isEqualTo(expectedOrder);
    assertThat(recordsOfTheQueue()).isZero();
  }

  @Test
  void aGrantWakesTheRunSuspendedOnTheRequestEvenIfAnotherRunMadeIt() {
    put(QueueLimits.atMost(1));
    long first = requestPermit("");
    long waitingRequest = requestPermit("");
    apply(new Command.Start(NOW_MS, "heir", "t", 1, new byte[] {'1'}, 500_000, Map.of()));
    RunInfo sleepingRun = Objects.requireNonNull(single.reader(store).info("heir"));
    apply(
        new Command.Sleep(
            NOW_MS,
            sleepingRun.run(),
            sleepingRun.slot(),
            Epoch.of(1),
            single.reader(store).head(sleepingRun).revision(),
            RunHead.NEVER,
            List.of(),
            HOLDER,
            List.of(waitingRequest)));
    apply(
        new Command.TransferPermit(
            NOW_MS, HOLDER, waitingRequest, new Command.RunRef(7, 7), "late", 0));
    assertThat(single.meta().asleepRuns()).isOne();

    release(first);
    assertThat(single.meta().asleepRuns()).isZero();
  }

  @Test
  void anImmediateGrantStoresOnlyThePermit() {
    put(QueueLimits.NONE.withRunningPerKey(1));
    long first = requestPermit("account");

    assertThat(granted).containsExactly(first);
    assertThat(recordsOfTheQueue()).isOne();
  }

  @Test
  void runsAndEffectsOfOneKeyShareItsLimit() {
    put(QueueLimits.NONE.withRunningPerKey(2));
    start("run", "account");
    long first = requestPermit("account");
    reopen();
    long second = requestPermit("account");
    start("later", "account");
    assertThat(granted).containsExactly(first);

    release(first);
    assertThat(granted).containsExactly(second);
    assertThat(single.waitingRuns()).isOne();

    release(second);
    assertThat(single.waitingRuns()).isZero();
  }

  @Test
  void aNewPerKeyLimitCountsEffectsAlreadyRunning() {
    put(QueueLimits.NONE);
    long first = requestPermit("account");
    long second = requestPermit("account");
    put(QueueLimits.NONE.withRunningPerKey(1));
    reopen();
    long third = requestPermit("account");
    release(first);
    assertThat(granted).containsExactly(second);

    release(second);
    assertThat(granted).containsExactly(third);
  }

  @Test
  void aRecreatedQueueDoesNotCountItsPredecessorsPermits() {
    put(QueueLimits.NONE.withRunningPerKey(1));
    start("run", "customer");
    long before = requestPermit("account");
    change(Request.ChangeQueue.Kind.DELETE);
    assertThat(recordsOfTheQueue()).isZero();

    put(QueueLimits.NONE.withRunningPerKey(1));
    long first = requestPermit("account");
    requestPermit("account");
    release(before);
    assertThat(granted).containsExactly(first);
  }
}
