package io.raftoral.simulation.properties;

import com.google.protobuf.ByteString;
import io.raftoral.proto.Roster;
import io.raftoral.proto.v1.WorkflowProto;
import io.raftoral.workflow.IdReuse;
import io.raftoral.workflow.OverlapPolicy;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.RunDivergence;
import io.raftoral.workflow.RunProblem;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.internal.engine.state.codec.OutcomeCodec;
import io.raftoral.workflow.internal.engine.state.model.Announcement;
import io.raftoral.workflow.internal.engine.state.model.BranchPath;
import io.raftoral.workflow.internal.engine.state.model.ChildPolicy;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.engine.state.model.Epoch;
import io.raftoral.workflow.internal.engine.state.model.ExecutionRecord;
import io.raftoral.workflow.internal.engine.state.model.ExpiryPartition;
import io.raftoral.workflow.internal.engine.state.model.ExportPosition;
import io.raftoral.workflow.internal.engine.state.model.ExportProgress;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.engine.state.model.Outcome.Author;
import io.raftoral.workflow.internal.engine.state.model.Outcome.ChildStart;
import io.raftoral.workflow.internal.engine.state.model.Outcome.InboxEntry;
import io.raftoral.workflow.internal.engine.state.model.RunHead;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.engine.state.store.ExpiryReader;
import io.raftoral.workflow.internal.engine.state.store.StateReader;
import io.raftoral.workflow.internal.wire.Format;
import io.raftoral.workflow.internal.wire.Holder;
import io.raftoral.workflow.internal.wire.PauseQueues;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.internal.wire.Result;
import io.raftoral.workflow.internal.wire.Schedule;
import io.raftoral.workflow.internal.wire.TypeVersion;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import org.jspecify.annotations.Nullable;

/** Generates commands of every kind, most of which are valid in a replica's current state. */
final class RandomCommands {
  private static final byte[] JSON = {'1'};

  private final Random random;
  private final StateReplica state;
  private final StateReader reader;
  private long nowMs;

  RandomCommands(Random random, StateReplica state) {
    this.random = random;
    this.state = state;
    reader = state.reader;
  }

  Command next() {
    // Sometimes skip minutes, so that request IDs and permits expire.
    nowMs = state.nowMs() + random.nextInt(random.nextInt(10) == 0 ? 400_000 : 50);
    Command command = null;
    while (command == null) {
      command = has(7) && random.nextInt(4) == 0 ? rareCommand() : commonCommand();
    }
    return command;
  }

  private boolean has(int format) {
    return state.applier.meta().format() >= format;
  }

  private <T> T any(T[] values) {
    return values[random.nextInt(values.length)];
  }

  private static Command.RunRef ref(RunInfo run) {
    return new Command.RunRef(run.run(), run.slot());
  }

  private @Nullable Command rareCommand() {
    String id = "w" + random.nextInt(6);
    String request = "r" + random.nextInt(60);
    RunInfo run = reader.info(id);
    if (run == null) {
      return null;
    }
    Author author = state.author(run);
    long next = reader.head(run).main().next();
    String task = "task" + random.nextInt(4);
    Holder holder = new Holder(1, 1 + random.nextInt(2));
    Schedule schedule = reader.schedule("s0");
    ExportProgress export = state.applier.exporters().getOrDefault("e", ExportProgress.INITIAL);
    return switch (random.nextInt(20)) {
      case 0 -> new Command.Wake(nowMs, run.run(), run.slot());
      case 1 ->
          new Command.Intent(nowMs, run.run(), run.slot(), BranchPath.MAIN, author, next - 1, next);
      case 2 ->
          new Command.Progress(
              nowMs, run.run(), run.slot(), BranchPath.MAIN, author.epoch(), next, next, JSON);
      case 3 ->
          new Command.RecordExecution(
              nowMs,
              author.epoch(),
              holder,
              new ExecutionRecord(
                  task,
                  ref(run),
                  run.ownerSlot(),
                  BranchPath.MAIN,
                  next,
                  "e",
                  "worker",
                  100,
                  nowMs,
                  RunHead.NEVER,
                  random.nextInt(20)));
      case 4 -> new Command.EndExecution(nowMs, author.epoch(), task, random.nextBoolean());
      case 5 ->
          new Command.Diverged(
              nowMs,
              id,
              run.run(),
              new RunDivergence(
                  "n1", Instant.EPOCH, RunProblem.of(RunProblem.Kind.ENGINE_FAILURE, "why")),
              request);
      case 6 -> new Command.Delete(nowMs, id, run.run(), request);
      case 7 ->
          new Command.DecideStep(
              nowMs,
              WorkflowProto.DecideStep.newBuilder()
                  .setWorkflowId(id)
                  .setRun(run.run())
                  .setRequestId(request)
                  .build());
      case 8 ->
          new Command.AssignSlots(
              nowMs,
              state.applier.owners().version(),
              List.of(new Command.AssignSlots.Assignment(new BitSet(), holder)));
      case 9 ->
          new Command.UpdateRoster(
              nowMs, new Roster(state.applier.roster().revision() + random.nextInt(2), List.of()));
      case 10 ->
          new Command.Announce(
              nowMs,
              new Command.NodeTypes(
                  1,
                  "n1",
                  List.of(
                      Announcement.exporterEntry("e"),
                      new TypeVersion("t", 1 + random.nextInt(2)))),
              request);
      case 11 ->
          new Command.AdvanceExport(nowMs, "e", export.watermark(), new ExportPosition(nowMs, 0));
      case 12 ->
          new Command.ChangeExporter(
              nowMs,
              new Request.ChangeExporter(
                  "e", any(Request.ChangeExporter.Kind.values()), id, run.run(), request));
      case 13 ->
          new Command.ChangeRecovery(
              nowMs,
              new Request.ChangeRecovery(
                  any(Request.ChangeRecovery.Kind.values()), List.of(id, request), request));
      case 14 ->
          schedule == null
              ? null
              : new Command.RetimeSchedule(nowMs, "s0", schedule.progress().nextMs(), nowMs + 30);
      case 15 -> new Command.MigrateFinished(nowMs, 2);
      case 16 -> has(Format.ELEVENTH) ? reportBug(run, next - 1) : null;
      case 17 ->
          has(Format.ELEVENTH)
              ? new Command.AcceptChange(nowMs, new Request.AcceptChange("t", "e", request))
              : null;
      default ->
          has(8)
              ? new Command.ContinueWork(nowMs, state.applier.nextStep() + random.nextInt(2))
              : null;
    };
  }

  /** Some reports withdraw the bug, and some are outdated. */
  private Command reportBug(RunInfo run, long position) {
    WorkflowProto.Bug.Builder bug =
        WorkflowProto.Bug.newBuilder()
            .setSlot(run.slot())
            .setRun(run.run())
            .setDecisions(random.nextInt(2))
            .setPosition(position);
    if (random.nextBoolean()) {
      bug.setStep(WorkflowProto.WaitingStep.newBuilder().setType("t").setEffect("e"));
    }
    return new Command.ReportBug(nowMs, bug.build());
  }

  private @Nullable Command commonCommand() {
    String id = "w" + random.nextInt(6);
    String request = "r" + random.nextInt(60);
    RunInfo info = reader.info(id);
    Command.Start start = new Command.Start(nowMs, id, "t", 1, JSON, 500_000, Map.of());
    int kind = random.nextInt(26);
    if (kind > 21 && formatSupportsQueues()) {
      return queue(request);
    }
    if (kind < 4) {
      return switch (kind) {
        case 0 -> start;
        case 1 ->
            new Command.StartWithOptions(
                start,
                request,
                any(IdReuse.values()),
                random.nextBoolean() ? "" : "s",
                JSON,
                false,
                entry(),
                false,
                false);
        case 2 -> randomRetentionCommand();
        default -> schedule(request);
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
              randomTargetRun(info),
              random.nextBoolean(),
              random.nextBoolean() ? "mia" : "",
              false);
      case 8 ->
          new Command.Cancel(
              nowMs,
              id,
              request,
              "why",
              random.nextInt(3) == 0,
              randomTargetRun(info),
              random.nextBoolean() ? "mia" : "",
              false);
      case 9 ->
          new Command.Expire(
              nowMs, info.run(), info.slot(), random.nextBoolean(), Epoch.NONE, false, List.of());
      case 10 ->
          new Command.Sleep(
              nowMs,
              info.run(),
              info.slot(),
              state.author(info).epoch(),
              head.revision(),
              nowMs + 50,
              List.of(),
              Holder.NOBODY,
              List.of());
      case 11 ->
          new Command.Restart(
              nowMs,
              id,
              info.run(),
              1,
              List.of(
                  new Command.Restart.BranchPrefix(
                      BranchPath.MAIN, List.of(assigned()), List.of())),
              reader.inbox(info),
              head.status().ended() ? Command.Restart.SOURCE_ENDED : head.requests().signals(),
              request);
      default -> head.status().ended() ? null : randomCheckpoint(info, request);
    };
  }

  private long randomTargetRun(RunInfo newest) {
    return random.nextInt(3) > 0 ? Command.ANY_RUN : Math.max(1, newest.run() - random.nextInt(20));
  }

  private Command randomRetentionCommand() {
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
        0, 0, (info, head) -> random.nextInt(3) == 0 || runs.add(ref(info)) && runs.size() < 40);
    return new Command.RemoveFinished(
        nowMs, nowMs - random.nextInt(100), random.nextBoolean(), runs, List.of());
  }

  private @Nullable Command schedule(String request) {
    String id = "s" + random.nextInt(3);
    Schedule existingSchedule = reader.schedule(id);
    if (existingSchedule == null) {
      Schedule.Progress progress = Schedule.Progress.NONE.due(nowMs + 50).versioned(1);
      ScheduleTiming timing = ScheduleTiming.every(Duration.ofMinutes(1));
      OverlapPolicy overlap = any(OverlapPolicy.values());
      return new Command.CreateSchedule(
          nowMs,
          new Schedule(id, "t", JSON, timing, overlap, 60_000, Map.of(), 5, progress)
              .withQueue(entry()),
          request);
    }
    long dueMs = existingSchedule.progress().nextMs();
    if (dueMs != Schedule.NEVER && random.nextInt(3) > 0) {
      return new Command.ScheduleDue(
          Math.max(nowMs, dueMs), id, dueMs, Math.max(nowMs, dueMs) + 20, 1, dueMs, 0, false);
    }
    Command.ScheduleAction action = any(Command.ScheduleAction.values());
    return new Command.ChangeSchedule(
        nowMs,
        id,
        request,
        action,
        action == Command.ScheduleAction.BACKFILL && random.nextBoolean()
            ? Schedule.NEVER
            : nowMs + 10,
        List.of(nowMs - 7, nowMs - 3),
        1,
        "");
  }

  private boolean formatSupportsQueues() {
    return has(3);
  }

  private @Nullable QueueEntry entry() {
    return !formatSupportsQueues() || random.nextInt(3) == 0
        ? null
        : new QueueEntry(
            "q" + random.nextInt(2),
            any(new String[] {"", "a", "b"}),
            1 + random.nextInt(3),
            random.nextInt(3) > 0 ? "" : "d");
  }

  private @Nullable QueueEntry childsEntry() {
    QueueEntry entry = entry();
    return entry == null ? null : entry.withDeduplicationKey("");
  }

  private Command queue(String request) {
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
    boolean pauses = has(Format.TENTH);
    QueueEntry entry =
        pauses && random.nextInt(4) == 0
            ? QueueEntry.in(PauseQueues.nameOf("t"))
            : new QueueEntry(name, any(new String[] {"", "a", "b"}), 1 + random.nextInt(3), "");
    return switch (random.nextInt(pauses ? 13 : 12)) {
      case 0 -> new Command.QueueDue(nowMs, List.of(entry.queue()));
      case 12 ->
          new Command.PauseType(
              nowMs,
              new Request.PauseType("t", random.nextBoolean(), random.nextInt(3), 1_000, request));
      case 4, 5, 6 ->
          new Command.RequestPermit(
              nowMs,
              holder,
              random.nextInt(20),
              entry,
              new Command.RunRef(1, 1),
              "e",
              randomPermitNumbers());
      case 7, 8 -> new Command.ReleasePermits(nowMs, holder, randomPermitNumbers());
      case 11 ->
          new Command.TransferPermit(
              nowMs, holder, random.nextInt(20), new Command.RunRef(2, 1), "f", random.nextInt(5));
      case 9 -> new Command.RenewPermits(nowMs, holder);
      case 10 -> new Command.RevokePermits(nowMs, List.of(holder, Holder.NOBODY, new Holder(0, 2)));
      case 1 ->
          new Command.ChangeQueue(
              nowMs,
              new Request.ChangeQueue(name, any(Request.ChangeQueue.Kind.values()), request));
      default ->
          new Command.PutQueue(
              nowMs, new Request.PutQueue(name, limits, random.nextBoolean(), request));
    };
  }

  private List<Long> randomPermitNumbers() {
    return random.longs(random.nextInt(3), 0, 20).boxed().toList();
  }

  private static ByteString encoded(Outcome outcome) {
    return ByteString.copyFrom(OutcomeCodec.encode(outcome));
  }

  private static ByteString assigned() {
    return encoded(new Outcome.Assigned("v", new Result.Value(JSON)));
  }

  private Command randomCheckpoint(RunInfo run, String request) {
    BranchPath branch =
        random.nextInt(3) > 0 ? BranchPath.MAIN : BranchPath.MAIN.child(1 + random.nextInt(4), 0);
    Queue<InboxEntry> inbox = new ArrayDeque<>(reader.inbox(run));
    List<ByteString> outcomes = new ArrayList<>();
    for (int remaining = random.nextInt(3); remaining >= 0; remaining--) {
      InboxEntry signal = inbox.poll();
      outcomes.add(
          switch (random.nextInt(remaining == 0 ? 10 : 8)) {
            case 0 ->
                has(5) && random.nextBoolean()
                    ? encoded(
                        new Outcome.MessageSent(
                            "w" + random.nextInt(6),
                            random.nextBoolean() ? "s" : Outcome.MessageSent.CANCEL,
                            JSON,
                            false,
                            null))
                    : assigned();
            case 1 -> encoded(new Outcome.TimerSet(5, nowMs + 5));
            case 2 -> encoded(new Outcome.Answered(request, new Result.Value(JSON)));
            case 3 -> encoded(new Outcome.Forked(Outcome.Join.ALL, 1));
            case 4 -> {
              ChildPolicy policy = any(ChildPolicy.values());
              yield encoded(
                  new Outcome.ChildStarted(
                      new ChildStart(
                          "w" + random.nextInt(6), "t", 1, JSON, 500_000, policy, childsEntry())));
            }
            case 5, 6, 7 -> signal == null ? assigned() : encoded(new Outcome.Received(signal));
            case 8 -> encoded(Outcome.Ended.of(new Result.Value(JSON)));
            default -> encoded(StateReplica.continued(random.nextBoolean()));
          });
    }
    long next = reader.branch(run, branch).next();
    return new Command.Checkpoint(
        nowMs, run.run(), run.slot(), branch, state.author(run), next - 1, next, outcomes);
  }
}
