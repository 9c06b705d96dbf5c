package io.raftoral.simulation.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.ClusterRecovery;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.RaftoralException;
import io.raftoral.workflow.ReplicatedVar;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.RunActivity;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunReplica;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunSummary;
import io.raftoral.workflow.ScheduleOptions;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.Tasks;
import io.raftoral.workflow.WorkflowCancelledException;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowHandle;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.engine.cluster.RetentionPolicy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** How the hold of a restored cluster combines with the other features. */
class HoldTest {
  private final List<String> keys = new ArrayList<>();
  private final WorkflowType<String, String> pay =
      WorkflowType.of(
          "pay",
          1,
          String.class,
          String.class,
          (context, _) ->
              context
                  .<String>sideEffect(
                      "pay",
                      String.class,
                      call -> {
                        keys.add(call.operationKey());
                        return "paid";
                      })
                  .withTimeout(Duration.ofHours(1))
                  .call());
  private final WorkflowType<String, String> approval =
      WorkflowType.of(
          "approval",
          1,
          String.class,
          String.class,
          (context, _) -> {
            ReplicatedVar<String> note = context.replicated("note", String.class, "");
            note.set("waiting");
            context.<String, String>onUpdate(
                "note",
                String.class,
                String.class,
                text -> {
                  note.set(text);
                  return text;
                });
            return context
                .receive("decision", String.class, Duration.ofHours(1))
                .orElse("too late");
          });
  private final WorkflowType<String, String> remote =
      WorkflowType.of(
          "remote",
          1,
          String.class,
          String.class,
          (context, input) ->
              context
                  .task(
                      TaskType.of("ship", String.class, String.class)
                          .withTimeout(Duration.ofDays(1))
                          .withRetry(RetryPolicy.exponential(3, Duration.ofMillis(10))),
                      input)
                  .call());

  private RestorableCluster cluster = new RestorableCluster(1, false, pay, approval, remote);
  private long seed = 1;

  private ClusterRecovery restore(boolean hold) {
    cluster.run(100);
    cluster = cluster.restore(++seed, cluster.backup(cluster.leader()), hold);
    return cluster.client.recovery();
  }

  private RunStatus status(String id) {
    return cluster.client.describe(id).summary().status();
  }

  private void awaitStatus(String id, RunStatus expected) {
    cluster.await(id + " is " + expected, () -> status(id) == expected);
  }

  @Test
  void resentMessagesPrecedeAnOverdueTimer() {
    cluster.start().client.start(approval, "a", "");
    ClusterRecovery recovery = restore(true);
    cluster.skip(Duration.ofHours(2));
    WorkflowHandle<String> run = cluster.client.handle("a", String.class);
    assertThatThrownBy(() -> run.update("note", "u1", String.class, "checked"))
        .isInstanceOf(RaftoralException.class);
    run.signal("decision", "approved");
    assertThat(run.query("note", String.class)).isEqualTo("waiting");
    assertThat(run.describe().activities()).extracting(RunActivity::kind).containsExactly("held");

    recovery.resumeExcept(List.of());

    assertThat(run.result()).isEqualTo("approved");
    assertThat(run.update("note", "u1", String.class, "checked")).isEqualTo("checked");
  }

  private String outlastTimeout(WorkflowContext context, String id) throws Exception {
    Callable<String> shielded = () -> context.shielded(() -> context.receive("go", String.class));
    Callable<String> shipping = () -> shielded.call() + book(context, id + " shipped");
    Callable<String> cleaning =
        () -> {
          try {
            return context.receive("never", String.class);
          } catch (WorkflowCancelledException _) {
            return shielded.call();
          }
        };
    return context.saga(saga -> {
      saga.compensateWith(() -> book(context, id + " refunded"));
      if (id.equals("parent")) {
        var _ = context.startChild(approval, "child", "");
      }
      return switch (id) {
        case "control", "single" -> cleaning.call();
        case "forked" -> context.all(List.of(cleaning, shipping)).toString();
        default -> shipping.call();
      };
    });
  }

  private boolean book(WorkflowContext context, String entry) {
    return context
        .sideEffect("book", Boolean.class, _ -> keys.add(entry))
        .withTimeout(Duration.ofHours(1))
        .call();
  }

  @Test
  void renewingTheKeysOfAHeldRunKeepsATimeoutThatHasReachedItsCodeOrChild() {
    var order = WorkflowType.of("order", 1, String.class, String.class, this::outlastTimeout);
    List<String> ids = List.of("control", "single", "forked", "parent", "unaware");
    cluster = new RestorableCluster(1, false, order, approval).start();
    for (String id : ids) {
      cluster.client.start(order, id, id, StartOptions.DEFAULT.withTimeout(Duration.ofSeconds(2)));
    }
    cluster.run(4_000);
    ClusterRecovery recovery = restore(true);
    recovery.resumeExcept(ids);

    for (String id : ids) {
      if (!id.equals("control")) {
        cluster.client.restart(id, cluster.client.describe(id).summary().checkpoints());
      }
      cluster.client.handle(id, String.class).signal("go", "");
      cluster.client.handle(id, String.class).signal("go", "");
      recovery.resume(List.of(id));
      awaitStatus(id, id.equals("unaware") ? RunStatus.COMPLETED : RunStatus.TIMED_OUT);
    }

    // A saga compensates even if its body has swallowed the timeout.
    assertThat(keys)
        .containsExactly(
            "control refunded",
            "single refunded",
            "forked refunded",
            "parent refunded",
            "unaware shipped");
  }

  @Test
  void aHeldRunDoesNotTimeOut() {
    cluster
        .start()
        .client
        .start(remote, "a", "", StartOptions.DEFAULT.withTimeout(Duration.ofMinutes(5)));
    ClusterRecovery recovery = restore(true);
    cluster.skip(Duration.ofDays(1));
    recovery.resumeExcept(List.of("a"));
    cluster.skip(Duration.ofDays(1));
    assertThat(status("a")).isEqualTo(RunStatus.RUNNING);

    recovery.resume(List.of("a"));
    awaitStatus("a", RunStatus.TIMED_OUT);
  }

  @Test
  void aSignalThatIsResentDuringTheHoldPrecedesAnOverdueTimer() {
    var notifying =
        WorkflowType.of(
            "notifying",
            1,
            String.class,
            String.class,
            (context, _) -> {
              String decision =
                  context.receive("decision", String.class, Duration.ofHours(1)).orElse("too late");
              context.sleep(Duration.ofSeconds(1));
              return decision;
            });
    cluster = new RestorableCluster(1, false, notifying);
    cluster.start().client.start(notifying, "a", "");
    ClusterRecovery recovery = restore(true);
    cluster.skip(Duration.ofDays(1));
    cluster.client.handle("a").signal("decision", "approved");
    recovery.resumeExcept(List.of());
    awaitStatus("a", RunStatus.COMPLETED);
    assertThat(cluster.client.handle("a", String.class).result()).isEqualTo("approved");
  }

  @Test
  void aRestartRenewsAnOverdueTimeoutAndKeepsPendingSignals() {
    cluster
        .start()
        .client
        .start(approval, "a", "", StartOptions.DEFAULT.withTimeout(Duration.ofMinutes(5)));
    ClusterRecovery recovery = restore(true);
    cluster.skip(Duration.ofDays(1));
    cluster.client.handle("a").signal("decision", "approved");
    cluster.client.restart("a", cluster.client.describe("a").summary().checkpoints());
    recovery.resumeExcept(List.of());
    assertThat(cluster.client.handle("a", String.class).result()).isEqualTo("approved");
  }

  @Test
  void aHeldRunOffersNoTaskAndDefersItsCancellation() {
    cluster.start().client.start(remote, "task", "");
    cluster.client.start(approval, "cancelled", "");
    ClusterRecovery recovery = restore(true);
    cluster.client.handle("cancelled").cancel("no");
    cluster.run(1_000);
    assertThat(cluster.engine(cluster.leader()).requests().tasks().isEmpty()).isTrue();
    assertThat(status("cancelled")).isEqualTo(RunStatus.RUNNING);

    recovery.resumeExcept(List.of());
    awaitStatus("cancelled", RunStatus.CANCELLED);
    assertThat(cluster.engine(cluster.leader()).requests().tasks().isEmpty()).isFalse();
  }

  @Test
  void aTaskThatRanDuringTheBackupIsRepeatedWithItsKey() {
    cluster.start().client.start(remote, "a", "");
    Tasks.Execution lost = takeTask();
    cluster.run(3_000);
    ClusterRecovery recovery = restore(true);
    cluster.run(20_000);
    recovery.resumeExcept(List.of());
    cluster.run(20_000);
    assertThat(takeTask().effect().operationKey()).isEqualTo(lost.effect().operationKey());
  }

  private Tasks.Execution takeTask() {
    cluster.run(100);
    return cluster
        .client
        .tasks()
        .take(
            "worker",
            List.of("ship"),
            1,
            Duration.ofSeconds(10),
            Duration.ofSeconds(20),
            () -> true)
        .getFirst();
  }

  @Test
  void aNodeLearnsOfAResumptionFromASnapshot() {
    cluster.start().client.start(approval, "a", "");
    ClusterRecovery recovery = restore(true);
    int lagging = cluster.leader() % 3 + 1;
    cluster.control.kill(lagging);
    recovery.resumeExcept(List.of());
    cluster.run(2_000);
    for (int i = 0; i < 40; i++) {
      cluster.client.start(pay, "p" + i, "").result();
    }
    cluster.run(2_000);
    cluster.control.restart(lagging);
    cluster.await("a snapshot", () -> cluster.engine(lagging).snapshotsInstalled() > 0);
    assertThat(cluster.engine(lagging).views().replica("a").state())
        .isEqualTo(RunReplica.State.SHADOW);
  }

  @Test
  void theHoldCoversLaterRunsOfAnId() {
    cluster.start();
    ClusterRecovery recovery = restore(true);
    recovery.resumeExcept(List.of("a"));
    cluster.client.start(pay, "a", "");
    cluster.run(1_000);
    assertThat(keys).isEmpty();
    cluster.client.handle("a").terminate("reviewed");
    cluster.client.restart("a", 0);
    cluster.run(1_000);
    assertThat(keys).isEmpty();

    recovery.resume(List.of("a"));
    awaitStatus("a", RunStatus.COMPLETED);
    assertThat(keys).hasSize(1);
  }

  @Test
  void queuesKeepTheirRateAndTimeoutsAcrossTheHold() {
    cluster.start().client.queues().put("q", QueueLimits.NONE.withRate(1, Duration.ofMinutes(1)));
    ClusterRecovery recovery = restore(true);
    for (String id : List.of("a", "b", "c")) {
      cluster.client.start(
          pay, id, "", StartOptions.DEFAULT.withQueue("q").withTimeout(Duration.ofMinutes(1)));
      cluster.skip(Duration.ofMinutes(5));
    }
    recovery.resumeExcept(List.of());
    awaitStatus("a", RunStatus.COMPLETED);
    assertThat(cluster.client.queues().describe("q").waiting()).isEqualTo(2);
  }

  @Test
  void schedulesAndRetentionWaitWhileExportsContinue() {
    cluster.settings = (_, config) -> config.withRetention(new RetentionPolicy(30_000, List.of()));
    cluster.start().client.start(pay, "finished", "").result();
    cluster
        .client
        .schedules()
        .create("s", ScheduleTiming.every(Duration.ofMinutes(1)), pay, "", ScheduleOptions.DEFAULT);
    AtomicInteger exported = new AtomicInteger();
    cluster.exporters = Map.of("db", runs -> exported.addAndGet(runs.size()));
    ClusterRecovery recovery = restore(true);
    cluster.skip(Duration.ofMinutes(2));
    cluster.await("the export", () -> exported.get() > 0);
    cluster.run(10_000);
    assertThat(cluster.client.stream(RunFilter.ALL))
        .extracting(RunSummary::workflowId)
        .containsExactly("finished");

    recovery.resumeExcept(List.of());
    cluster.await("a scheduled run", () -> keys.size() > 1);
    cluster.await("the expiry", () -> !cluster.engine(1).views().exists("finished"));
  }

  @Test
  void restoresOfOneBackupShareNoKeyAndNoId() {
    byte[] backup = cluster.start().backup(1);
    cluster.client.start(pay, "a", "").result();
    Set<String> restoreIds = new HashSet<>();
    for (int i = 0; i < 2; i++) {
      cluster = cluster.restore(++seed, backup, true);
      cluster.client.recovery().resumeExcept(List.of());
      cluster.client.start(pay, "a", "").result();
      restoreIds.add(cluster.engine(1).recovery().getRestoreId());
    }
    assertThat(keys).hasSize(3).doesNotHaveDuplicates();
    assertThat(restoreIds).hasSize(2).doesNotContain("");
  }

  @Test
  void aBackupKeepsWhatIsHeldButNotTheConfirmation() {
    cluster.start();
    ClusterRecovery.Status first = restore(true).status();
    cluster.client.recovery().confirmOriginalGone();
    assertThat(cluster.client.recovery().status().originalGone()).isTrue();
    assertThat(restore(true).status()).isEqualTo(first);

    cluster.client.recovery().resumeExcept(List.of("a"));
    assertThat(restore(false).heldIds()).containsExactly("a");
    ClusterRecovery recovery = restore(true);
    assertThat(recovery.status().stateTime()).isAfter(first.stateTime());
    recovery.resumeExcept(List.of("b"));
    assertThat(recovery.heldIds()).containsExactly("a", "b");
    assertThat(cluster.engine(1).recovery().getEarlierRestoreIdsList()).hasSize(3);
  }

  @Test
  void aHoldOnlyShrinksAndEveryStepCanBeRepeated() {
    List<String> ids = IntStream.range(1_000, 2_100).mapToObj(i -> "ü" + i).toList();
    assertThatThrownBy(() -> cluster.start().client.recovery().resumeExcept(ids))
        .hasMessageContaining("may already be running");
    ClusterRecovery recovery = restore(true);
    assertThatThrownBy(() -> recovery.resumeExcept(List.of("")))
        .isInstanceOf(RaftoralException.class);
    assertThatThrownBy(() -> recovery.resume(ids)).hasMessageContaining("all workflows are held");

    recovery.resumeExcept(ids);
    recovery.resumeExcept(ids);
    assertThat(recovery.heldIds().toList()).isEqualTo(ids);
    recovery.resume(List.of("ü1000", "ü1000", "unknown"));
    assertThatThrownBy(() -> recovery.resumeExcept(ids))
        .hasMessageContaining("may already be running");
    assertThat(recovery.status().heldIds()).isEqualTo(ids.size() - 1);
  }
}
