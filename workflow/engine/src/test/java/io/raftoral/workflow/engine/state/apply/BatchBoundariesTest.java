package io.raftoral.workflow.engine.state.apply;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.raftoral.raft.driver.StateMachine.Committed;
import io.raftoral.storage.memory.MemoryDisk;
import io.raftoral.storage.memory.MemoryStateStore;
import io.raftoral.workflow.IdReuse;
import io.raftoral.workflow.OverlapPolicy;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.engine.state.codec.CommandCodec;
import io.raftoral.workflow.engine.state.codec.KeyLayout;
import io.raftoral.workflow.engine.state.codec.OutcomeCodec;
import io.raftoral.workflow.engine.state.codec.RecordCodec;
import io.raftoral.workflow.engine.state.model.BranchPath;
import io.raftoral.workflow.engine.state.model.ChildPolicy;
import io.raftoral.workflow.engine.state.model.Command;
import io.raftoral.workflow.engine.state.model.Epoch;
import io.raftoral.workflow.engine.state.model.ExpiryPartition;
import io.raftoral.workflow.engine.state.model.Outcome;
import io.raftoral.workflow.engine.state.model.Outcome.Author;
import io.raftoral.workflow.engine.state.model.Outcome.ChildStart;
import io.raftoral.workflow.engine.state.model.Outcome.InboxEntry;
import io.raftoral.workflow.engine.state.model.RunHead;
import io.raftoral.workflow.engine.state.model.RunInfo;
import io.raftoral.workflow.engine.state.store.ExpiryReader;
import io.raftoral.workflow.engine.state.store.StateImage;
import io.raftoral.workflow.engine.state.store.StateReader;
import io.raftoral.workflow.wire.Format;
import io.raftoral.workflow.wire.Holder;
import io.raftoral.workflow.wire.Request;
import io.raftoral.workflow.wire.Result;
import io.raftoral.workflow.wire.Schedule;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The state does not depend on how a node batches the log. One applier applies random commands
 * individually, and another applies the same commands in batches.
 */
class BatchBoundariesTest {
  private static final int COMMANDS = 2_000;
  private static final Author AUTHOR = new Author(Epoch.of(1), 1);
  private static final byte[] JSON = {'1'};

  private final KeyLayout keys = new KeyLayout(1);
  private final MemoryStateStore store = new MemoryStateStore(new MemoryDisk());
  private final MemoryStateStore otherStore = new MemoryStateStore(new MemoryDisk());
  private final StateReader reader = new StateReader(keys, store);
  private long nowMs = 1_000;

  private static <T> T any(Random random, T[] values) {
    return values[random.nextInt(values.length)];
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void replicasHaveTheSameStateRegardlessOfBatchBoundaries(long seed) {
    Random random = new Random(seed);
    Applier single = new Applier(keys, store);
    Applier batched = new Applier(keys, otherStore);
    List<Committed> batch = new ArrayList<>();
    for (long index = 1; index <= COMMANDS; ) {
      // Sometimes skip minutes, so that the request IDs kept for deduplication expire.
      nowMs += random.nextInt(5) == 0 ? random.nextInt(400_000) : random.nextInt(50);
      Command command =
          index == COMMANDS / 2
              ? new Command.RaiseFormat(nowMs, Format.NEWEST, "id")
              : randomCommand(random);
      if (command == null) {
        continue;
      }
      Committed entry = new Committed.Commands(index++, 1, List.of(CommandCodec.encode(command)));
      single.apply(List.of(entry));
      batch.add(entry);
      if (random.nextInt(8) == 0) {
        batched.apply(batch);
        batch.clear();
        assertThat(StateImage.digest(keys, otherStore))
            .as("after %s", command)
            .isEqualTo(StateImage.digest(keys, store));
      }
    }
    assertThat(single.meta().nextRun()).as("runs that have begun").isGreaterThan(50);
  }

  @ParameterizedTest
  @ValueSource(longs = {4, 5})
  void applierCachesDoNotAffectTheState(long seed) {
    Random random = new Random(seed);
    Applier cachingApplier = new Applier(keys, store);
    for (long index = 1; index <= COMMANDS; ) {
      nowMs += random.nextInt(5) == 0 ? random.nextInt(400_000) : random.nextInt(50);
      Command command =
          index == 1 ? new Command.RaiseFormat(nowMs, Format.NEWEST, "id") : randomCommand(random);
      if (command != null) {
        List<Committed> entry =
            List.of(new Committed.Commands(index++, 1, List.of(CommandCodec.encode(command))));
        cachingApplier.apply(entry);
        new Applier(keys, otherStore).apply(entry);
        if (index % 20 == 0) {
          assertThat(StateImage.digest(keys, otherStore))
              .as("after %s", command)
              .isEqualTo(StateImage.digest(keys, store));
        }
      }
    }
    assertThat(cachingApplier.meta().nextRun()).as("runs that have begun").isGreaterThan(50);
  }

  private Command queuedStart(String id) {
    Command.Start start = new Command.Start(nowMs, id, "t", 1, JSON, 500_000, Map.of());
    return new Command.StartWithOptions(
        start, id, IdReuse.NEVER, "", JSON, false, QueueEntry.in("q"));
  }

  private Command change(Request.ChangeQueue.Kind kind) {
    return new Command.ChangeQueue(nowMs, new Request.ChangeQueue("q", kind, "" + kind));
  }

  @Test
  void aRecreatedQueueLeavesNoStaleDataRegardlessOfBatchBoundaries() {
    Command put =
        new Command.PutQueue(nowMs, new Request.PutQueue("q", QueueLimits.NONE, false, "p"));
    List<Command> commands =
        List.of(
            new Command.RaiseFormat(nowMs, Format.NEWEST, "id"),
            put,
            change(Request.ChangeQueue.Kind.PAUSE),
            queuedStart("w1"),
            change(Request.ChangeQueue.Kind.PURGE),
            change(Request.ChangeQueue.Kind.DELETE),
            put,
            queuedStart("w2"));
    List<Committed> entries = new ArrayList<>();
    for (Command command : commands) {
      entries.add(
          new Committed.Commands(entries.size() + 1, 1, List.of(CommandCodec.encode(command))));
    }
    Applier single = new Applier(keys, store);
    entries.forEach(entry -> single.apply(List.of(entry)));
    Applier batched = new Applier(keys, otherStore);
    batched.apply(entries.subList(0, 4));
    batched.apply(entries.subList(4, entries.size()));
    assertThat(StateImage.digest(keys, otherStore)).isEqualTo(StateImage.digest(keys, store));
  }

  @Test
  void aRunIsNotMistakenForAnEffectWithTheSameTicketInARecreatedQueue() {
    Command put =
        new Command.PutQueue(nowMs, new Request.PutQueue("q", QueueLimits.NONE, false, "p"));
    // Run 1 had ticket 1 in the deleted queue, and node 1 now requests a permit.
    List<Command> commands =
        List.of(
            new Command.RaiseFormat(nowMs, Format.NEWEST, "id"),
            put,
            queuedStart("w1"),
            change(Request.ChangeQueue.Kind.DELETE),
            put,
            change(Request.ChangeQueue.Kind.PAUSE),
            new Command.RequestPermit(
                nowMs,
                new Holder(1, 1),
                1,
                QueueEntry.in("q"),
                new Command.RunRef(7, 1),
                "e",
                List.of()));
    new Applier(keys, store)
        .apply(
            List.of(
                new Committed.Commands(
                    1, 1, commands.stream().map(CommandCodec::encode).toList())));

    assertThat(reader.isQueued(Objects.requireNonNull(reader.info("w1")))).isFalse();
  }

  private @Nullable Command randomCommand(Random random) {
    String id = "w" + random.nextInt(6);
    String request = "r" + random.nextInt(60);
    RunInfo info = reader.info(id);
    Command.Start start = new Command.Start(nowMs, id, "t", 1, JSON, 500_000, Map.of());
    int kind = random.nextInt(26);
    if (kind > 21 && formatSupportsQueues()) {
      return queue(random, request);
    }
    if (kind < 4) {
      return switch (kind) {
        case 0 -> start;
        case 1 ->
            new Command.StartWithOptions(
                start,
                request,
                any(random, IdReuse.values()),
                random.nextBoolean() ? "" : "s",
                JSON,
                false,
                entry(random));
        case 2 -> randomRetentionCommand(random);
        default -> schedule(random, request);
      };
    }
    if (info == null) {
      return null;
    }
    RunHead head = reader.head(info);
    return switch (kind) {
      case 4, 5, 6, 7 ->
          new Command.Signal(
              nowMs,
              id,
              request,
              "s",
              JSON,
              random.nextBoolean(),
              randomTargetRun(random, info),
              random.nextBoolean(),
              random.nextBoolean() ? "mia" : "");
      case 8 ->
          new Command.Cancel(
              nowMs,
              id,
              request,
              "why",
              random.nextInt(3) == 0,
              randomTargetRun(random, info),
              random.nextBoolean() ? "mia" : "");
      case 9 ->
          new Command.Expire(nowMs, info.run(), info.slot(), random.nextBoolean(), Epoch.NONE);
      case 10 ->
          new Command.Sleep(
              nowMs, info.run(), info.slot(), Epoch.of(1), head.revision(), nowMs + 50, List.of());
      case 11 ->
          new Command.Restart(
              nowMs,
              id,
              info.run(),
              1,
              List.of(new Command.Restart.BranchPrefix(BranchPath.MAIN, List.of(assigned()))),
              reader.inbox(info),
              head.status().ended() ? Command.Restart.SOURCE_ENDED : head.requests().signals(),
              request);
      default -> head.status().ended() ? null : randomCheckpoint(random, info, request);
    };
  }

  private static long randomTargetRun(Random random, RunInfo newest) {
    return random.nextInt(3) > 0 ? Command.ANY_RUN : Math.max(1, newest.run() - random.nextInt(20));
  }

  private Command randomRetentionCommand(Random random) {
    ExpiryReader expiry = new ExpiryReader(reader);
    List<ExpiryPartition> partitions = List.copyOf(expiry.watermarks().keySet());
    if (expiry.needsMigration() && random.nextBoolean()) {
      return new Command.MigrateFinished(nowMs, 1 + random.nextInt(3));
    }
    if (!partitions.isEmpty() && random.nextInt(3) > 0) {
      return new Command.ExpireFinished(
          nowMs,
          partitions.get(random.nextInt(partitions.size())),
          nowMs - random.nextInt(100),
          1 + random.nextInt(6),
          1 + random.nextInt(4));
    }
    List<Command.RunRef> runs = new ArrayList<>();
    reader.scanRuns(
        0,
        0,
        (info, head) ->
            random.nextInt(3) == 0 || runs.add(new Command.RunRef(info.run(), info.slot())));
    return new Command.RemoveFinished(
        nowMs, nowMs - random.nextInt(100), random.nextBoolean(), runs, List.of());
  }

  private @Nullable Command schedule(Random random, String request) {
    String id = "s" + random.nextInt(3);
    Schedule existingSchedule = reader.schedule(id);
    if (existingSchedule == null) {
      Schedule.Progress progress = Schedule.Progress.NONE.due(nowMs + 50).versioned(1);
      ScheduleTiming timing = ScheduleTiming.every(Duration.ofMinutes(1));
      OverlapPolicy overlap = any(random, OverlapPolicy.values());
      return new Command.CreateSchedule(
          nowMs,
          new Schedule(id, "t", JSON, timing, overlap, 60_000, Map.of(), 5, progress)
              .withQueue(entry(random)),
          request);
    }
    long dueMs = existingSchedule.progress().nextMs();
    if (dueMs != Schedule.NEVER && random.nextInt(3) > 0) {
      return new Command.ScheduleDue(
          Math.max(nowMs, dueMs), id, dueMs, Math.max(nowMs, dueMs) + 20, 1);
    }
    Command.ScheduleAction action = any(random, Command.ScheduleAction.values());
    return new Command.ChangeSchedule(
        nowMs, id, request, action, nowMs + 10, List.of(nowMs - 7, nowMs - 3), 1, "");
  }

  private boolean formatSupportsQueues() {
    byte[] meta = store.get(keys.meta());
    return meta != null && RecordCodec.meta(meta).format() >= Format.THIRD;
  }

  private @Nullable QueueEntry entry(Random random) {
    return !formatSupportsQueues() || random.nextInt(3) == 0
        ? null
        : new QueueEntry(
            "q" + random.nextInt(2),
            any(random, new String[] {"", "a", "b"}),
            1 + random.nextInt(3),
            random.nextInt(3) > 0 ? "" : "d");
  }

  private @Nullable QueueEntry childsEntry(Random random) {
    QueueEntry entry = entry(random);
    return entry == null ? null : entry.withDeduplicationKey("");
  }

  private Command queue(Random random, String request) {
    String name = "q" + random.nextInt(2);
    QueueLimits limits =
        new QueueLimits(
            random.nextInt(3),
            random.nextInt(3),
            random.nextInt(2) * 10,
            Duration.ofSeconds(1),
            1 + random.nextInt(3),
            5,
            Duration.ofSeconds(5),
            Duration.ofSeconds(random.nextInt(3)));
    Holder holder = new Holder(1, 1 + random.nextInt(2));
    QueueEntry entry =
        new QueueEntry(name, any(random, new String[] {"", "a", "b"}), 1 + random.nextInt(3), "");
    return switch (random.nextInt(12)) {
      case 0 -> new Command.QueueDue(nowMs, List.of(name));
      case 4, 5, 6 ->
          new Command.RequestPermit(
              nowMs,
              holder,
              random.nextInt(20),
              entry,
              new Command.RunRef(1, 1),
              "e",
              randomPermitNumbers(random));
      case 7, 8 -> new Command.ReleasePermits(nowMs, holder, randomPermitNumbers(random));
      case 11 ->
          new Command.TransferPermit(
              nowMs, holder, random.nextInt(20), new Command.RunRef(2, 1), "f", random.nextInt(5));
      case 9 -> new Command.RenewPermits(nowMs, holder);
      case 10 -> new Command.RevokePermits(nowMs, List.of(holder));
      case 1 ->
          new Command.ChangeQueue(
              nowMs,
              new Request.ChangeQueue(
                  name, any(random, Request.ChangeQueue.Kind.values()), request));
      default ->
          new Command.PutQueue(
              nowMs, new Request.PutQueue(name, limits, random.nextBoolean(), request));
    };
  }

  private static List<Long> randomPermitNumbers(Random random) {
    return random.longs(random.nextInt(3), 0, 20).boxed().toList();
  }

  private static ByteString encoded(Outcome outcome) {
    return ByteString.copyFrom(OutcomeCodec.encode(outcome));
  }

  private static ByteString assigned() {
    return encoded(new Outcome.Assigned("v", new Result.Value(JSON)));
  }

  private Command randomCheckpoint(Random random, RunInfo run, String request) {
    BranchPath branch =
        random.nextInt(3) > 0 ? BranchPath.MAIN : BranchPath.MAIN.child(1 + random.nextInt(4), 0);
    Queue<InboxEntry> inbox = new ArrayDeque<>(reader.inbox(run));
    List<ByteString> outcomes = new ArrayList<>();
    for (int remaining = random.nextInt(3); remaining >= 0; remaining--) {
      InboxEntry signal = inbox.poll();
      outcomes.add(
          switch (random.nextInt(remaining == 0 ? 10 : 8)) {
            case 0 -> assigned();
            case 1 -> encoded(new Outcome.TimerSet(5, nowMs + 5));
            case 2 -> encoded(new Outcome.Answered(request, new Result.Value(JSON)));
            case 3 -> encoded(new Outcome.Forked(Outcome.Join.ALL, 1));
            case 4 -> {
              ChildPolicy policy = any(random, ChildPolicy.values());
              yield encoded(
                  new Outcome.ChildStarted(
                      new ChildStart(
                          "w" + random.nextInt(6),
                          "t",
                          1,
                          JSON,
                          500_000,
                          policy,
                          childsEntry(random))));
            }
            case 5, 6, 7 -> signal == null ? assigned() : encoded(new Outcome.Received(signal));
            case 8 -> encoded(Outcome.Ended.of(new Result.Value(JSON)));
            default ->
                encoded(new Outcome.Ended(RunStatus.CONTINUED_AS_NEW, new Result.Value(JSON)));
          });
    }
    long next = reader.branch(run, branch).next();
    return new Command.Checkpoint(
        nowMs, run.run(), run.slot(), branch, AUTHOR, next - 1, next, outcomes);
  }
}
