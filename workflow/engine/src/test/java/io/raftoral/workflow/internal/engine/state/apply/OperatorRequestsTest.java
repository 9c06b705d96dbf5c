package io.raftoral.workflow.internal.engine.state.apply;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.raft.driver.StateMachine.Committed;
import io.raftoral.storage.memory.MemoryDisk;
import io.raftoral.storage.memory.MemoryStateStore;
import io.raftoral.workflow.OverlapPolicy;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.internal.engine.state.codec.CommandCodec;
import io.raftoral.workflow.internal.engine.state.codec.KeyLayout;
import io.raftoral.workflow.internal.engine.state.model.Applied;
import io.raftoral.workflow.internal.engine.state.model.Applied.RequestStatus;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.wire.Format;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.internal.wire.Request.ChangeQueue;
import io.raftoral.workflow.internal.wire.Schedule;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** An operator's request takes effect at most once, however late a copy of it arrives. */
class OperatorRequestsTest {
  private static final KeyLayout KEYS = new KeyLayout(1);

  private static final class Replica {
    final MemoryStateStore store = new MemoryStateStore(new MemoryDisk());
    Applier applier = new Applier(KEYS, store);

    Replica(int format) {
      apply(List.of(new Command.RaiseFormat(0, format, "cluster")));
    }

    List<Applied> apply(List<? extends Command> commands) {
      List<byte[]> encoded = commands.stream().map(CommandCodec::encode).toList();
      return applier.apply(
          List.of(new Committed.Commands(applier.applied().index() + 1, 1, encoded)));
    }

    RequestStatus ask(Command command) {
      return apply(List.of(command)).stream()
          .filter(Applied.RequestHandled.class::isInstance)
          .map(event -> ((Applied.RequestHandled) event).status())
          .findFirst()
          .orElseThrow();
    }

    Map<String, String> queuesAndSchedules() {
      Map<String, String> records = new TreeMap<>();
      for (KeyLayout.Range range : List.of(KEYS.queues(), KEYS.schedules())) {
        store.scan(
            range.from(),
            range.to(),
            (key, value) -> {
              records.put(HexFormat.of().formatHex(key), HexFormat.of().formatHex(value));
              return true;
            });
      }
      return records;
    }
  }

  private static Command pauseType(boolean resume, String id) {
    return new Command.PauseType(0, new Request.PauseType("order", resume, 0, 1_000, id));
  }

  private static Command anyRequest(Random random, String id) {
    return switch (random.nextInt(5)) {
      case 0 -> pauseType(random.nextBoolean(), id);
      case 1 ->
          new Command.PutQueue(
              0,
              new Request.PutQueue(
                  "q", QueueLimits.atMost(random.nextInt(1, 4)), random.nextBoolean(), id));
      case 2 ->
          new Command.ChangeQueue(
              0,
              new ChangeQueue("q", List.of(ChangeQueue.Kind.values()).get(random.nextInt(5)), id));
      case 3 ->
          new Command.CreateSchedule(
              0,
              new Schedule(
                  "s",
                  "order",
                  new byte[] {'1'},
                  ScheduleTiming.every(Duration.ofHours(random.nextInt(1, 4))),
                  OverlapPolicy.SKIP,
                  1_000,
                  Map.of(),
                  0,
                  Schedule.Progress.NONE.due(5_000)),
              id,
              random.nextBoolean(),
              "");
      default -> {
        List<Command.ScheduleAction> actions =
            List.of(
                Command.ScheduleAction.PAUSE,
                Command.ScheduleAction.RESUME,
                Command.ScheduleAction.DELETE);
        yield new Command.ChangeSchedule(
            0, "s", id, actions.get(random.nextInt(3)), 5_000, List.of(), 0, "");
      }
    };
  }

  private static RequestStatus whenRepeated(RequestStatus first) {
    return first == RequestStatus.ACCEPTED ? RequestStatus.KNOWN : first;
  }

  @Test
  void aStaleCopyChangesNothingAndGetsTheFirstResponseEvenAfterARestart() {
    Random random = new Random(1);
    Replica replica = new Replica(Format.ELEVENTH);
    List<Command> sent = new ArrayList<>();
    List<RequestStatus> responses = new ArrayList<>();
    for (int i = 0; i < 1_000; i++) {
      sent.add(anyRequest(random, "r" + i));
      responses.add(replica.ask(sent.getLast()));
      if (random.nextInt(10) == 0) {
        replica.applier = new Applier(KEYS, replica.store);
      }
      Map<String, String> before = replica.queuesAndSchedules();
      int stale = random.nextInt(sent.size());

      assertThat(replica.ask(sent.get(stale))).isEqualTo(whenRepeated(responses.get(stale)));
      assertThat(replica.queuesAndSchedules()).as("%s", sent.get(stale)).isEqualTo(before);
    }
    assertThat(responses).contains(RequestStatus.ACCEPTED, RequestStatus.NO_QUEUE);
  }

  @Test
  void aLogOfFormatTenIsAppliedAsItsReleaseDid() {
    Replica replica = new Replica(Format.TENTH);
    replica.apply(List.of(pauseType(false, "a"), pauseType(true, "b"), pauseType(false, "c")));
    assertThat(replica.ask(pauseType(true, "b"))).isEqualTo(RequestStatus.ACCEPTED);
  }

  @Test
  @Tag("long")
  void onlyTheLatestRequestsAreRemembered() {
    Replica replica = new Replica(Format.ELEVENTH);
    replica.apply(List.of(pauseType(false, "a"), pauseType(true, "b")));
    replica.apply(
        IntStream.range(1, OperatorRequests.MAX_REMEMBERED)
            .mapToObj(i -> pauseType(true, "r" + i))
            .toList());

    assertThat(replica.ask(pauseType(true, "b"))).isEqualTo(RequestStatus.KNOWN);
    assertThat(replica.ask(pauseType(false, "a"))).isEqualTo(RequestStatus.ACCEPTED);
  }
}
