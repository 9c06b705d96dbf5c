package io.raftoral.simulation.properties;

import static io.raftoral.simulation.properties.StateReplica.JSON;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.raft.driver.StateMachine.Committed;
import io.raftoral.workflow.QueueDescription;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.internal.engine.state.model.Applied;
import io.raftoral.workflow.internal.engine.state.model.ChildPolicy;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.engine.state.model.RunHead;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.engine.state.queue.QueueState;
import io.raftoral.workflow.internal.engine.state.store.DeferredWork;
import io.raftoral.workflow.internal.wire.CompletionToken;
import io.raftoral.workflow.internal.wire.Format;
import io.raftoral.workflow.internal.wire.Request.ChangeQueue.Kind;
import io.raftoral.workflow.internal.wire.Result;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.ShrinkingMode;
import net.jqwik.api.Tag;
import net.jqwik.api.lifecycle.AddLifecycleHook;

/** The state depends only on the log, and one command does a bounded amount of work. */
@AddLifecycleHook(Tries.class)
class StateProperties {
  private static final long SMALL_STEP_BYTES = 4L * DeferredWork.RUN_BYTES;
  private static final String RESPONSE = new CompletionToken("root", "c", new UUID(0, 0)).signal();

  @Property(tries = 3, shrinking = ShrinkingMode.OFF)
  @Tag("long")
  void replicasAgreeOnEveryKindOfCommand(@ForAll long seed) {
    Replicas replicas = new Replicas(seed, DeferredWork.RUN_BYTES);
    for (int format :
        List.of(Format.FIRST, 2 + replicas.random.nextInt(Format.NEWEST - 2), Format.NEWEST)) {
      replicas.raiseFormat(format);
      replicas.addRandom(format == Format.NEWEST ? 800 : 300);
    }
    List<Class<?>> all = List.of(Command.class.getPermittedSubclasses());
    for (int i = 0; i < 5_000 && !replicas.kinds.containsAll(all); i++) {
      replicas.addRandom(1);
    }
    replicas.compare();
    assertThat(replicas.kinds).as("the commands that RandomCommands generates").containsAll(all);
  }

  @Property(tries = 1, shrinking = ShrinkingMode.OFF)
  @Tag("long")
  void replicasAgreeAndCommandsStaySmallUnderBursts(@ForAll long seed) {
    for (Bursts.Burst burst : Bursts.Burst.values()) {
      runBurst(seed, Format.NEWEST, burst);
    }
  }

  @Property(tries = 5, shrinking = ShrinkingMode.OFF)
  void longPerKeyQueuesHaveOneOrderInEveryFormat(@ForAll long seed) {
    runBurst(seed, new Random(seed).nextInt(3, Format.NEWEST + 1), Bursts.Burst.PARKED_EFFECTS);
  }

  private static void runBurst(long seed, int format, Bursts.Burst burst) {
    Replicas replicas = new Replicas(seed, SMALL_STEP_BYTES);
    replicas.raiseFormat(format);
    replicas.addRandom(30);
    if (burst == Bursts.Burst.HELD_INBOX) {
      replicas.holdAll();
    }
    Bursts bursts = new Bursts(replicas.random, replicas.reference, replicas::add);
    bursts.run(burst);
    replicas.addRandom(100);
    bursts.finish(burst);
    replicas.compare();
  }

  /** The oracle is an applier whose budget is never exceeded. */
  @Property(tries = 25, shrinking = ShrinkingMode.OFF)
  @Tag("long")
  void workInStepsHasTheSameResultsAsAtomicWork(@ForAll long seed) {
    Random random = new Random(seed);
    StateReplica atomic = new StateReplica(Integer.MAX_VALUE);
    StateReplica stepped = new StateReplica(DeferredWork.RUN_BYTES);
    Consumer<Command> both =
        command -> {
          List<Applied> expected = atomic.apply(command);
          assertThat(responses(stepped.apply(command)))
              .as("%s", command)
              .isEqualTo(responses(expected));
          while (stepped.isDue("q")) {
            stepped.apply(stepped.dispatch("q"));
          }
          assertThat(permitsGranted(stepped)).as("%s", command).isEqualTo(permitsGranted(atomic));
        };
    both.accept(new Command.RaiseFormat(1_000, Format.NEWEST, "id"));
    both.accept(atomic.putQueue("q", QueueLimits.NONE));
    both.accept(atomic.changeQueue("q", Kind.PAUSE));
    both.accept(atomic.start("root"));
    List<String> ids = new ArrayList<>(List.of("root"));
    for (int i = 0; i < 200; i++) {
      String id =
          ids.get(random.nextInt(random.nextBoolean() ? Math.min(3, ids.size()) : ids.size()));
      Command command = familyCommand(random, atomic, id, i);
      while (command instanceof Command.Checkpoint
              && DeferredWork.awaitsInbox(stepped.reader, stepped.run(id))
          || random.nextInt(15) == 0) {
        stepped.restart();
        stepped.apply(stepped.step());
      }
      both.accept(command);
      if (atomic.reader.hasWorkflow("c" + i)) {
        ids.add("c" + i);
      }
    }
    while (stepped.hasDeferredWork()) {
      stepped.apply(stepped.step());
    }
    for (String id : ids) {
      assertThat(describe(stepped, id)).isEqualTo(describe(atomic, id));
    }
  }

  /** The first 120 commands only add children and signals. */
  private static Command familyCommand(Random random, StateReplica state, String id, int number) {
    ChildPolicy policy =
        random.nextBoolean()
            ? ChildPolicy.CANCEL_WITH_PARENT
            : List.of(ChildPolicy.values()).get(random.nextInt(ChildPolicy.values().length));
    return switch (random.nextInt(number < 120 ? 3 : 9)) {
      case 0, 1 ->
          state.checkpoint(
              id,
              List.of(
                  StateReplica.child(
                      "c" + number, policy, random.nextInt(3) == 0 ? QueueEntry.in("q") : null)));
      case 2 ->
          new Command.Signal(
              state.nowMs(),
              id,
              "r" + number,
              random.nextInt(5) == 0 ? RESPONSE : "s",
              new byte[6_000],
              false);
      case 3, 4 ->
          new Command.Cancel(
              state.nowMs(), id, "r" + number, "why" + number, random.nextInt(3) == 0);
      case 5, 6 ->
          state.checkpoint(
              id,
              List.of(
                  StateReplica.continued(
                      random.nextBoolean(),
                      state.run(id).origin().startInput() == null
                          ? Map.of(1L + random.nextInt(8), JSON)
                          : Map.of())));
      case 7 ->
          state.checkpoint(
              id,
              List.of(
                  Outcome.Ended.of(
                      random.nextBoolean()
                          ? new Result.Value(JSON)
                          : new Result.Failure("type", "failed", List.of()))));
      default -> state.changeQueue("q", random.nextBoolean() ? Kind.PAUSE : Kind.RESUME);
    };
  }

  private static List<Applied> responses(List<Applied> events) {
    return events.stream()
        .filter(each -> each instanceof Applied.RequestHandled || each instanceof Applied.Rejected)
        .toList();
  }

  private static long permitsGranted(StateReplica state) {
    return state.reader.queues(state.nowMs()).stream().mapToLong(QueueDescription::begun).sum();
  }

  private static List<?> describe(StateReplica state, String id) {
    RunInfo run = state.run(id);
    RunHead head = state.reader.head(run);
    return Arrays.asList(
        run,
        head.status(),
        head.isAsleep(),
        head.requests().cancelReason(),
        head.status().ended()
            ? state.reader.result(run, head) instanceof Result.Failure failure ? failure : ""
            : head.requests().pending(),
        state.reader.inbox(run).stream()
            .map(each -> each.requestId() + ":" + each.value().length)
            .toList());
  }

  /** A reference that writes after every entry, and followers that keep their batches open. */
  private static final class Replicas {
    private static final Pattern IDENTITY = Pattern.compile("@\\p{XDigit}+");

    final Random random;
    final StateReplica reference;
    final Set<Class<?>> kinds = new HashSet<>();
    private final List<Follower> followers;

    private record Follower(
        StateReplica state, int meanBatch, List<Committed> batch, List<String> expected) {}

    Replicas(long seed, long stepBytes) {
      random = new Random(seed);
      reference = new StateReplica(stepBytes);
      followers =
          IntStream.of(2, 12, 150)
              .mapToObj(mean ->
                  new Follower(
                      new StateReplica(stepBytes), mean, new ArrayList<>(), new ArrayList<>()))
              .toList();
    }

    void raiseFormat(int format) {
      add(List.of(new Command.RaiseFormat(reference.nowMs(), format, "id")));
    }

    void holdAll() {
      compare();
      reference.holdAll();
      followers.forEach(follower -> follower.state.holdAll());
    }

    void addRandom(int count) {
      RandomCommands commands = new RandomCommands(random, reference);
      for (int i = 0; i < count; i++) {
        add(List.of(commands.next()));
      }
    }

    void add(List<Command> commands) {
      commands.forEach(command -> kinds.add(command.getClass()));
      Committed.Commands entry = reference.entry(commands);
      long before = reference.writtenBytes;
      List<Applied> events = reference.applier.apply(List.of(entry));
      assertThat(reference.writtenBytes - before)
          .as("the bytes that %s writes", commands.getFirst())
          .isLessThan(20 * SMALL_STEP_BYTES + 8L * entry.sizeBytes());
      assertThat(events.stream().filter(Applied.Ended.class::isInstance).count())
          .as("the runs that %s ends", commands.getFirst())
          .isLessThan(QueueState.MAX_WAITERS_PER_COMMAND + 50);
      List<String> results = results(events);
      for (Follower follower : followers) {
        follower.batch.add(entry);
        follower.expected.addAll(results);
        if (random.nextInt(follower.meanBatch) == 0) {
          catchUp(follower);
        }
      }
    }

    void compare() {
      followers.forEach(this::catchUp);
    }

    private void catchUp(Follower follower) {
      if (random.nextInt(40) == 0) {
        follower.state.installSnapshotOf(reference);
      } else {
        assertThat(results(follower.state.applier.apply(follower.batch)))
            .isEqualTo(follower.expected);
      }
      assertThat(follower.state.table.digest())
          .as("the digest at %s", reference.applier.applied())
          .isEqualTo(reference.table.digest());
      follower.batch.clear();
      follower.expected.clear();
      if (random.nextInt(4) == 0) {
        follower.state.cacheBytes = 1L << random.nextInt(26);
        follower.state.restart();
      }
    }

    /** Omits heartbeats, because a restarted applier reports an unchanged one again. */
    private static List<String> results(List<Applied> events) {
      return events.stream()
          .filter(each -> !(each instanceof Applied.HolderHeartbeat))
          .map(each -> IDENTITY.matcher(each.toString()).replaceAll(""))
          .toList();
    }
  }
}
