package io.raftoral.simulation.properties;

import static io.raftoral.simulation.properties.StateReplica.JSON;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.IdReuse;
import io.raftoral.workflow.OverlapPolicy;
import io.raftoral.workflow.QueueDescription;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.internal.engine.state.codec.QueueKeys;
import io.raftoral.workflow.internal.engine.state.model.ChildPolicy;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.engine.state.model.Outcome.InboxEntry;
import io.raftoral.workflow.internal.engine.state.model.RunHead;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.engine.state.queue.ConcurrencyKeyState;
import io.raftoral.workflow.internal.engine.state.queue.ConcurrencyKeyTable;
import io.raftoral.workflow.internal.engine.state.queue.QueueState;
import io.raftoral.workflow.internal.wire.Holder;
import io.raftoral.workflow.internal.wire.Request.ChangeQueue.Kind;
import io.raftoral.workflow.internal.wire.Request.ChangeRecovery;
import io.raftoral.workflow.internal.wire.Schedule;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/** Generates workloads that exceed the applier's pages, scans, caches and budgets. */
final class Bursts {
  enum Burst {
    PARKED_EFFECTS,
    MANY_KEYS,
    LARGE_INPUTS,
    KEY_LIMITS,
    INBOX,
    HELD_INBOX,
    CHILDREN,
    BACKFILL
  }

  private static final String QUEUE = "burst";
  private static final byte[] LARGE = new byte[4_096];
  private static final Holder HOLDER = new Holder(2, 1);

  private final Random random;
  private final StateReplica state;
  private final Consumer<List<Command>> log;

  /** {@code log} applies commands to {@code state}, as one entry. */
  Bursts(Random random, StateReplica state, Consumer<List<Command>> log) {
    this.random = random;
    this.state = state;
    this.log = log;
  }

  /** May leave deferred work behind. */
  void run(Burst burst) {
    add(state.putQueue(QUEUE, QueueLimits.NONE));
    add(state.changeQueue(QUEUE, Kind.PAUSE));
    add(state.start("root"));
    switch (burst) {
      case PARKED_EFFECTS -> parkedEffects();
      case MANY_KEYS -> {
        // Also exceeds the cached permits, queue positions and values, and the waiters per command.
        int count = above(3 * ConcurrencyKeyTable.MAX_NUMBERED);
        RunInfo root = state.run("root");
        repeat(count, i -> requestPermit(root, i, "k" + i));
      }
      case KEY_LIMITS -> keyLimits();
      case HELD_INBOX -> heldInbox();
      case LARGE_INPUTS ->
          repeat(
              above(QueueState.MAX_WAITERS_PER_COMMAND),
              i ->
                  new Command.StartWithOptions(
                      new Command.Start(state.nowMs(), "b" + i, "t", 1, LARGE, 500_000, Map.of()),
                      "start",
                      IdReuse.NEVER,
                      "",
                      JSON,
                      false,
                      entry(),
                      false,
                      false));
      case INBOX -> {
        repeat(
            above(1_000),
            i -> new Command.Signal(state.nowMs(), "root", "b" + i, "s", new byte[1_000], false));
        add(state.checkpoint("root", List.of(StateReplica.continued(false))));
      }
      case CHILDREN -> {
        add(
            state.checkpoint(
                "root",
                IntStream.range(0, above(600))
                    .mapToObj(
                        i -> StateReplica.child("b" + i, ChildPolicy.CANCEL_WITH_PARENT, entry()))
                    .toList()));
        add(new Command.Cancel(state.nowMs(), "root", "stop", "why", random.nextBoolean()));
      }
      case BACKFILL -> {
        add(
            new Command.CreateSchedule(
                state.nowMs(),
                new Schedule(
                    "b",
                    "t",
                    LARGE,
                    ScheduleTiming.every(Duration.ofMinutes(1)),
                    OverlapPolicy.ALLOW,
                    60_000,
                    Map.of(),
                    5,
                    Schedule.Progress.NONE.versioned(1)),
                "create"));
        add(
            new Command.ChangeSchedule(
                state.nowMs(),
                "b",
                "fill",
                Command.ScheduleAction.BACKFILL,
                Schedule.NEVER,
                LongStream.range(0, 200).boxed().toList(),
                1,
                ""));
      }
    }
    add(state.changeQueue(QUEUE, Kind.RESUME));
  }

  /** Completes the work, and checks that none was lost. */
  void finish(Burst burst) {
    settle();
    QueueDescription queue = Objects.requireNonNull(state.reader.queue(QUEUE, state.nowMs()));
    assertThat(queue.waiting()).isZero();
    switch (burst) {
      case INBOX ->
          assertThat(state.reader.inbox(state.run("root")))
              .hasSizeGreaterThan(1_000)
              .hasSize((int) state.reader.head(state.run("root")).requests().pending());
      case CHILDREN, HELD_INBOX -> assertThat(queue.begun()).isZero();
      case BACKFILL ->
          assertThat(Objects.requireNonNull(state.reader.schedule("b")).progress().started())
              .isEqualTo(200);
      default -> assertThat(queue.begun()).isPositive();
    }
    add(new Command.RevokePermits(state.nowMs() + 3_600_000, List.of(HOLDER, Holder.NOBODY)));
    add(state.changeQueue(QUEUE, Kind.DELETE));
    if (queue.running() > ConcurrencyKeyTable.MAX_NUMBERED) {
      add(state.putQueue(QUEUE, QueueLimits.NONE));
      assertThat(state.reader.queue(QUEUE, state.nowMs()))
          .as("a queue during its deletion")
          .isNull();
      add(new Command.Cancel(state.nowMs(), "b0", "stop", "why", true));
    }
    settle();
    QueueKeys keys = StateReplica.KEYS.queueKeys(QUEUE);
    state.store.scan(
        keys.ticket(0),
        keys.numberedKeys().to(),
        (key, _) -> {
          throw new AssertionError("the deleted queue has left " + Arrays.toString(key));
        });
  }

  private void settle() {
    while (state.hasDeferredWork() || state.isDue(QUEUE)) {
      add(state.hasDeferredWork() ? state.step() : state.dispatch(QUEUE));
    }
  }

  /** A run holds a permit of every key, and side effects wait behind some of them. */
  private void keyLimits() {
    int count = above(ConcurrencyKeyTable.MAX_NUMBERED + 300);
    RunInfo root = state.run("root");
    add(state.changeQueue(QUEUE, Kind.RESUME));
    repeat(
        count,
        i ->
            new Command.StartWithOptions(
                new Command.Start(state.nowMs(), "b" + i, "t", 1, JSON),
                "start",
                IdReuse.NEVER,
                "",
                JSON,
                false,
                QueueEntry.in(QUEUE).withKey("k" + i),
                false,
                false));
    add(state.changeQueue(QUEUE, Kind.PAUSE));
    repeat(400, i -> requestPermit(root, i, "k" + (count - 1 - i)));
    add(state.putQueue(QUEUE, QueueLimits.NONE.withRunningPerKey(1)));
    assertThat(state.hasDeferredWork()).isTrue();
    add(state.changeQueue(QUEUE, Kind.RESUME));
    settle();
    assertThat(Objects.requireNonNull(state.reader.queue(QUEUE, state.nowMs())).waiting())
        .isEqualTo(400);
    add(state.putQueue(QUEUE, QueueLimits.NONE));
  }

  /** Needs a state in which all workflows are held. */
  private void heldInbox() {
    List<String> ids =
        new ArrayList<>(IntStream.range(0, above(200)).mapToObj(i -> "b" + i).toList());
    repeat(ids.size(), i -> new Command.Signal(state.nowMs(), "root", "b" + i, "s", LARGE, false));
    Collections.shuffle(ids, random);
    changeRecovery(ChangeRecovery.Kind.REQUEUE_MESSAGES, ids);
    add(new Command.Signal(state.nowMs(), "root", "new", "s", JSON, false));
    ids.add("new");
    changeRecovery(ChangeRecovery.Kind.RESUME_OTHERS, List.of());
    assertThat(state.applier.recovery().getAllHeld()).isTrue();
    settle();
    changeRecovery(ChangeRecovery.Kind.DISCARD_MESSAGES, ids.subList(50, 150));
    ids.subList(50, 150).clear();
    settle();
    RunInfo root = state.run("root");
    assertThat(state.reader.inbox(root))
        .map(InboxEntry::requestId)
        .isEqualTo(ids)
        .hasSize((int) state.reader.head(root).requests().pending());
  }

  private void changeRecovery(ChangeRecovery.Kind kind, List<String> requestIds) {
    List<String> ids = new ArrayList<>(requestIds);
    ids.addFirst("root");
    add(
        new Command.ChangeRecovery(
            state.nowMs(), new ChangeRecovery(kind, ids, state.newRequestId())));
  }

  /** A run that falls asleep rewrites its waiter's record, in the middle of a per-key queue. */
  private void parkedEffects() {
    int count = above(6 * ConcurrencyKeyState.MAX_INLINE_TICKETS);
    repeat(count, i -> state.start("b" + i));
    repeat(count, i -> requestPermit(state.run("b" + i), i, entry().key()));
    for (int i = 0; i < count; i += 1 + random.nextInt(20)) {
      RunInfo run = state.run("b" + i);
      add(
          new Command.Sleep(
              state.nowMs(),
              run.run(),
              run.slot(),
              state.author(run).epoch(),
              0,
              RunHead.NEVER,
              List.of(),
              HOLDER,
              List.of(i + 1L)));
    }
  }

  private Command requestPermit(RunInfo run, int index, String key) {
    return new Command.RequestPermit(
        state.nowMs(),
        HOLDER,
        index + 1L,
        QueueEntry.in(QUEUE).withKey(key),
        new Command.RunRef(run.run(), run.slot()),
        "e",
        List.of());
  }

  private QueueEntry entry() {
    return QueueEntry.in(QUEUE).withKey(List.of("", "a", "b").get(random.nextInt(3)));
  }

  private int above(int limit) {
    return limit + 1 + random.nextInt(40);
  }

  private void add(Command command) {
    log.accept(List.of(command));
  }

  private void repeat(int count, IntFunction<Command> command) {
    for (int from = 0; from < count; from += 40) {
      log.accept(IntStream.range(from, Math.min(count, from + 40)).mapToObj(command).toList());
    }
  }
}
