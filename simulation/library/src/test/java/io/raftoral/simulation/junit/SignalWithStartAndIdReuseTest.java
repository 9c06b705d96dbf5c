package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.IdReuse;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowFailedException;
import io.raftoral.workflow.WorkflowHandle;
import io.raftoral.workflow.WorkflowType;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Signal-with-start, and reuse of the IDs of finished runs. */
class SignalWithStartAndIdReuseTest {
  /** Adds two signalled numbers, and fails on a negative one. */
  private static final WorkflowType<String, Integer> SUM =
      type((context, input) -> {
        int first = context.receive("add", Integer.class);
        if (first < 0) {
          throw new IllegalArgumentException("a negative number");
        }
        return first + context.receive("add", Integer.class);
      });

  private static WorkflowType<String, Integer> type(WorkflowCode<String, Integer> code) {
    return WorkflowType.of("sum", 1, String.class, Integer.class, code);
  }

  /** Starts a child, and reads its result after a signal. */
  private static final WorkflowType<String, Integer> PARENT =
      WorkflowType.of(
          "parent",
          1,
          String.class,
          Integer.class,
          (context, input) -> {
            var child = context.startChild(SUM, "child", "");
            context.receive("go", String.class);
            return child.result();
          });

  private final SimulatedCluster cluster =
      SimulatedCluster.of(3).register(SUM, PARENT).build().open();
  private final RaftoralClient client = cluster.client();

  @AfterEach
  void close() {
    cluster.close();
  }

  private WorkflowHandle<Integer> start(StartOptions options) {
    return client.start(SUM, "s", "", options);
  }

  private static StartOptions add(int number) {
    return StartOptions.DEFAULT.withSignal("add", number);
  }

  @Test
  void signalWithStartReachesANewOrExistingRun() {
    start(add(1));
    WorkflowHandle<Integer> run = start(add(2));

    assertThat(run.result()).isEqualTo(3);
  }

  @Test
  void aRepeatedRequestDeliversOneSignal() {
    start(add(1).withRequestId("first"));
    start(add(1).withRequestId("first"));
    WorkflowHandle<Integer> run = start(add(5).withRequestId("second"));

    assertThat(run.result()).isEqualTo(6);
  }

  @Test
  void aSignalForARunThatHasEndedIsRefused() {
    start(add(1));
    start(add(2).withRequestId("last")).result();

    assertThatThrownBy(() -> start(add(3)))
        .isInstanceOfSatisfying(
            RefusedException.class,
            refused -> assertThat(refused.code()).isEqualTo(RefusedException.Code.RUN_ENDED));
    // That request was accepted, but its client may have missed the response.
    assertThat(start(add(2).withRequestId("last")).result()).isEqualTo(3);
  }

  @Test
  void anIdCanBeReusedAfterItsRunHasEnded() {
    start(add(1));
    start(add(2)).result();
    StartOptions reuseId = add(10).withIdReuse(IdReuse.IF_ENDED).withRequestId("anew");

    start(reuseId);
    start(reuseId);
    WorkflowHandle<Integer> run = start(add(20).withIdReuse(IdReuse.IF_ENDED));

    assertThat(run.result()).isEqualTo(30);
    // A repeated start request finds its original run, even if that has ended.
    assertThat(start(reuseId).result()).isEqualTo(30);
  }

  @Test
  void theIdOfAFailedRunCanBeReusedWhileACompletedRunIsKept() {
    StartOptions reuseIfFailed = StartOptions.DEFAULT.withIdReuse(IdReuse.IF_FAILED);
    WorkflowHandle<Integer> failed = start(add(-1));
    assertThatThrownBy(failed::result).isInstanceOf(WorkflowFailedException.class);

    WorkflowHandle<Integer> run = start(reuseIfFailed);
    run.signal("add", 3);
    run.signal("add", 4);
    assertThat(run.result()).isEqualTo(7);

    assertThat(start(reuseIfFailed).result()).isEqualTo(7);
  }

  @Test
  void aChildIsKeptWhileItsParentMayReadItsResult() {
    WorkflowHandle<Integer> parent = client.start(PARENT, "p", "");
    cluster.advance(Duration.ofSeconds(1));
    WorkflowHandle<Integer> child = client.handle("child", Integer.class);
    child.signal("add", 1);
    child.signal("add", 2);
    assertThat(child.result()).isEqualTo(3);

    StartOptions reuseId = StartOptions.DEFAULT.withIdReuse(IdReuse.IF_ENDED);
    assertThat(client.start(SUM, "child", "", reuseId).result(Duration.ofMinutes(1))).isEqualTo(3);
    parent.signal("go", "on");
    assertThat(parent.result()).isEqualTo(3);
  }

  @Test
  void clientOptionsApplyToStartsWithoutTheirOwn() {
    RaftoralClient signallingClient = client.with(add(1));

    signallingClient.start("sum", "s", "\"\"");
    WorkflowHandle<Integer> run = signallingClient.start(SUM, "s", "", add(5));

    assertThat(run.result()).isEqualTo(6);
  }

  @Test
  void aStartWithADifferentInputIsRefusedAndItsSignalIsNotDelivered() {
    start(add(1));

    assertThatThrownBy(() -> client.start(SUM, "s", "other", add(9)))
        .isInstanceOfSatisfying(
            RefusedException.class,
            refused -> assertThat(refused.code()).isEqualTo(RefusedException.Code.ID_IN_USE));
    assertThat(start(add(2)).result()).isEqualTo(3);
  }

  @Test
  void aHandleOutlivesTheDeletionOfTheRunThatItStarted() {
    var loop =
        WorkflowType.<String, String>of(
            "loop",
            1,
            String.class,
            String.class,
            (context, before) -> {
              String all = before + context.<String>receive("add", String.class);
              return all.length() < 3 ? context.<String>continueAsNew(all) : all;
            });
    try (VirtualCluster own = VirtualCluster.of(1).register(loop).open()) {
      var run = own.client().start(loop, "w", "", StartOptions.DEFAULT.withSignal("add", "a"));
      run.signal("add", "b");
      own.advance(Duration.ofHours(1));
      assertThat(own.client().delete("w", run.startedRun())).isTrue();
      own.client().restart("w", 0);
      run.signal("add", "c");

      assertThat(run.result()).isEqualTo("abc");
    }
  }
}
