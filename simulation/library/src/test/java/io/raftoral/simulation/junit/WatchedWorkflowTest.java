package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.Change;
import io.raftoral.workflow.IdReuse;
import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.ReplicatedList;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.StillRunningException;
import io.raftoral.workflow.TypeRef;
import io.raftoral.workflow.TypedRun;
import io.raftoral.workflow.Watchable;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.WorkflowFailedException;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.Signal;
import io.raftoral.workflow.internal.base.OldRules;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class WatchedWorkflowTest {
  private static final Duration HOUR = Duration.ofHours(1);

  record Price(int cents, String currency) {}

  record Cents(int cents) {}

  record Weight(int grams) {}

  /** Performs the steps of its input, and assigns those that it does not know. */
  @DistributedWorkflow
  public static class Steps {
    @Replicated private String status = "NEW";
    @Replicated private int count;
    @Replicated private Price price = new Price(0, "");
    private final ReplicatedList<String> notes = new ReplicatedList<>("remarks");
    private boolean plain;

    public void run(String script) {
      String[] runs = script.split("/", 2);
      for (String step : runs[0].split(" ", -1)) {
        switch (step) {
          case "sleep" -> Workflow.sleep(Duration.ofMinutes(25));
          case "wait" -> Workflow.await(() -> plain);
          case "note" -> notes.add(status);
          case "count" -> {
            while (count < 2_500) {
              count++;
            }
          }
          case "price" -> price = new Price(++count, price.currency());
          case "fail" -> throw new IllegalStateException("declined");
          default -> status = step;
        }
      }
      if (runs.length > 1) {
        Workflow.continueAsNew(runs[1]);
      }
    }

    @Signal
    public void proceed() {
      plain = true;
    }
  }

  @DistributedWorkflow
  public static class Threaded {
    public void run() {}
  }

  @RegisterExtension
  final SimulatedCluster cluster =
      SimulatedCluster.of(3)
          .register(Steps.class)
          .register(WorkflowType.of(Threaded.class).withOldRules(OldRules.THREADS))
          .build();

  private TypedRun<Steps, ?> start(String script) {
    return cluster.start(Steps::run, "w", script);
  }

  private static List<String> values(Watchable run, String cursor) {
    return run.watch("status", String.class, cursor)
        .map(change -> (change.restarted() ? "!" : "") + change.value())
        .toList();
  }

  private static String awaitStatus(Watchable run, String wanted) {
    return run.awaitValue("status", String.class, wanted::equals, HOUR);
  }

  @Test
  void everyKindOfHandleAwaitsAValue() {
    var run = start("sleep PAID wait");
    RaftoralClient client = cluster.client();
    assertThat(
            List.of(
                run,
                client.find(Steps.class, "w"),
                client.handle("w"),
                client.start(Steps::run, "other", "sleep PAID SHIPPED")))
        .map(handle -> awaitStatus(handle, "PAID"))
        .containsOnly("PAID");
  }

  @Test
  void everyCursorResumesAfterItsValueThroughFailoversAndContinuations() {
    var run = start("a a sleep b/note/c sleep/d");
    List<Change<String>> changes = new ArrayList<>();
    run.watch("status", String.class, "")
        .forEach(change -> {
          changes.add(change);
          cluster.restart(cluster.killLeader());
        });
    List<String> all = List.of("a", "a", "b", "c", "d");
    assertThat(changes).map(Change::value).isEqualTo(all);
    for (int i = 0; i < all.size(); i++) {
      assertThat(values(run, changes.get(i).cursor())).isEqualTo(all.subList(i + 1, all.size()));
    }
    assertThat(values(run, "")).isEqualTo(all);
    assertThat(values(cluster.client().handle("w"), "")).containsExactly("d");
  }

  @Test
  void aFinishedRunIsReadToItsLastPage() {
    var run = start("a count b");
    run.result();
    assertThat(run.watch("count", Integer.class, "").map(Change::value))
        .isEqualTo(IntStream.rangeClosed(1, 2_500).boxed().toList());
    assertThat(values(run, "")).containsExactly("a", "b");
    assertThat(values(run, Change.LATEST)).containsExactly("b");
    assertThatThrownBy(() -> awaitStatus(run, "a")).hasMessageContaining("has completed");
  }

  @Test
  void aFailureFollowsTheLastValue() {
    var run = start("a fail");
    var changes = run.watch("status", String.class, "").iterator();
    assertThat(changes.next().value()).isEqualTo("a");
    assertThatThrownBy(changes::next).isInstanceOf(WorkflowFailedException.class);
    assertThatThrownBy(() -> awaitStatus(run, "b"))
        .hasMessageContaining("declined")
        .hasFieldOrPropertyWithValue("code", RefusedException.Code.RUN_ENDED);
  }

  @Test
  void otherValuesDoNotExtendTheTimeout() {
    var run = start("a sleep b sleep c sleep d");
    assertThatThrownBy(() -> awaitStatus(run, "d")).isInstanceOf(StillRunningException.class);
    assertThat(run.awaitValue("status", String.class, _ -> true, Duration.ZERO)).isEqualTo("c");
  }

  @Test
  void aRestartRepeatsTheStreamButAwaitsOnlyFromItsLastCopy() {
    var run = start("a b c wait d");
    awaitStatus(run, "c");
    List<String> tested = new ArrayList<>();
    run.awaitValue(
        "status",
        String.class,
        value -> {
          if (tested.isEmpty()) {
            cluster.client().restart("w", 2);
            run.signal(Steps::proceed);
          }
          tested.add(value);
          return value.equals("d");
        },
        HOUR);
    assertThat(tested).containsExactly("c", "b", "c", "d");
    assertThat(values(run, "")).containsExactly("a", "b", "c", "!a", "b", "c", "d");
  }

  @Test
  void aReusedIdIsNotFollowedAndADeletedRunIsNoGap() {
    var run = start("a/b/c");
    run.result();
    cluster
        .client()
        .with(StartOptions.DEFAULT.withIdReuse(IdReuse.IF_ENDED))
        .start(Steps::run, "w", "x")
        .result();
    assertThat(values(run, "")).containsExactly("a", "b", "c");
    assertThat(cluster.client().delete("w", run.startedRun() + 1)).isTrue();
    assertThatThrownBy(() -> values(run, "")).hasMessageContaining("was deleted");
  }

  @Test
  void theRunsBeforeADeletedNewestRunAreStillRead() {
    var run = start("a/b/c");
    run.result();
    cluster.client().delete("w");
    var changes = run.watch("status", String.class, "").map(Change::value).iterator();
    assertThat(List.of(changes.next(), changes.next())).containsExactly("a", "b");
    assertThatThrownBy(changes::next).hasMessageContaining("was deleted");
  }

  @Test
  void aTypeMayReadPartOfAValueButNotMisreadIt() {
    var run = start("price");
    assertThat(run.awaitValue("price", Cents.class, _ -> true, HOUR)).isEqualTo(new Cents(1));
    assertThatThrownBy(() -> run.awaitValue("price", Weight.class, _ -> true, HOUR))
        .isInstanceOf(PayloadException.class);
    assertThatThrownBy(() -> run.awaitValue("count", Boolean.class, _ -> true, HOUR))
        .isInstanceOf(PayloadException.class);
  }

  @Test
  void aCollectionIsWatchedByItsVariableName() {
    var run = start("sleep note a note");
    assertThatThrownBy(() -> run.watch("notes", List.class, ""))
        .hasMessageContaining("[count, price, remarks, status]");
    assertThat(run.watch("remarks", new TypeRef<List<String>>() {}, "").map(Change::value))
        .containsExactly(List.of("NEW"), List.of("NEW", "a"));
  }

  @Test
  void whatCouldNeverDeliverIsRefused() {
    var run = start("wait");
    for (String name : List.of("staus", "plain", "")) {
      assertThatThrownBy(() -> run.watch(name, String.class, ""))
          .hasMessageContaining("@Replicated");
    }
    assertThatThrownBy(() -> values(cluster.client().handle("nobody"), ""))
        .hasMessageContaining("no workflow has the id");
  }

  @Test
  void aStoredThreadsRunCannotBeWatched() {
    assertThatThrownBy(() -> values(cluster.start(Threaded::run, "t"), ""))
        .hasMessageContaining("THREADS");
  }

  @Test
  void damagedAndForeignCursorsAreRefused() {
    var run = start("a sleep b");
    run.result();
    String cursor = run.watch("status", String.class, "").findFirst().orElseThrow().cursor();
    assertThatThrownBy(() -> run.watch("count", Integer.class, cursor))
        .hasMessageContaining("does not belong");
    Random random = new Random(1);
    for (int i = 0; i < 1_000; i++) {
      StringBuilder damaged = new StringBuilder(cursor);
      int at = random.nextInt(cursor.length());
      damaged.setCharAt(at, (char) (cursor.charAt(at) ^ random.nextInt(1, 128)));
      damaged.setLength(random.nextBoolean() ? at + 1 : cursor.length());
      assertThatThrownBy(() -> values(run, damaged.toString()))
          .isInstanceOf(RefusedException.class);
    }
  }
}
