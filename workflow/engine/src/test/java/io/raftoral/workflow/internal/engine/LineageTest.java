package io.raftoral.workflow.internal.engine;

import static io.raftoral.workflow.internal.engine.DeployedCluster.json;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.raftoral.storage.StateStore;
import io.raftoral.workflow.IdReuse;
import io.raftoral.workflow.OverlapPolicy;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.internal.engine.state.store.EarlierRequests;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.internal.wire.Schedule;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Requests and results when one workflow ID has several runs. */
class LineageTest {
  private static final long QUARTER_HOUR_MS = 900_000;

  private TestCluster cluster = open(RacingCluster.Rules.EDITION_3);
  private Runnable afterScan = () -> {};
  private int requests;

  private static String ledger(WorkflowContext context, String input) {
    StringBuilder ledger = new StringBuilder(input);
    while (true) {
      String message = context.receive("message", String.class);
      if (message.equals("end")) {
        return ledger.toString();
      } else if (message.equals("continue")) {
        return context.continueAsNew(ledger.toString());
      }
      ledger.append(message);
    }
  }

  private static TestCluster open(RacingCluster.Rules rules) {
    return new RacingCluster(rules.type(LineageTest::ledger)).nodes;
  }

  private static Request.Command start(String input, String message) {
    return new Request.StartAgain(
        new Request.Start("w", 1, "w", json("'" + input + "'")),
        message,
        IdReuse.IF_ENDED,
        "message",
        json("'" + message + "'"),
        false,
        null);
  }

  private static Request.Command signal(String requestId, String message) {
    return new Request.Signal("w", requestId, "message", json("'" + message + "'"), false);
  }

  private CompletableFuture<Answer> propose(Request.Command request) {
    return cluster.engine(1).requests().execute(request);
  }

  @CanIgnoreReturnValue
  private long send(Request.Command request) {
    CompletableFuture<Answer> response = propose(request);
    cluster.settle();
    assertThat(response).isCompleted();
    return response.join() instanceof Answer.Started started ? started.run() : 0;
  }

  private void signals(String... messages) {
    List.of(messages).forEach(message -> send(signal("s" + requests++, message)));
  }

  private void restart(long position) {
    send(new Request.Restart("w", position, 0, "r" + requests++));
  }

  private void pause() {
    cluster.runtime.pass(QUARTER_HOUR_MS);
    cluster.settle();
  }

  private void passAWeek() {
    cluster.runtime.pass(EarlierRequests.RETENTION_MS + QUARTER_HOUR_MS);
    cluster.settle();
  }

  private void restartLeader() {
    cluster.crash(1);
    cluster.restart(1);
    cluster.elect(1);
    cluster.settle();
  }

  private String result(long run) {
    return String.valueOf(cluster.engine(1).waits().awaitEnd("w", run).resultNow().result())
        .replace("\"", "");
  }

  private String finish() {
    signals("end");
    return result(Request.AwaitEnd.ANY);
  }

  private static void assertRefused(CompletableFuture<?> response, RefusedException.Code code) {
    assertThat(response).isCompletedExceptionally();
    assertThat(((RefusedException) response.exceptionNow()).code()).isEqualTo(code);
  }

  /** Only a stored run remembers them after a second continuation. */
  @ParameterizedTest
  @CsvSource({"EDITION_3, 1", "EDITION_2, 2"})
  void redeliveredRequestsDoNotReachARunThatReusesTheIdOrAStoredRunsSuccessors(
      RacingCluster.Rules rules, int continuations) {
    cluster = open(rules);
    long first = send(start("x", "a"));
    send(signal("old", "c"));
    Request.Cancel cancel = new Request.Cancel("w", "cancel", "", false);
    send(cancel);
    pause();
    send(start("y", "b"));
    for (int i = 0; i < continuations; i++) {
      signals("continue");
    }

    assertThat(send(start("x", "a"))).isEqualTo(first);
    send(signal("old", "c"));
    send(cancel);
    assertThat(finish()).isEqualTo("yb");
  }

  @Test
  void aRunThatReusesTheIdMayGiveAnOldRequestIdToADifferentRequest() {
    send(start("", "a"));
    send(signal("1", "b"));
    send(signal("2", "c"));
    passAWeek();
    send(signal("recent", "end"));
    send(start("", "x"));
    send(signal("1", "y"));
    send(signal("1", "y"));
    var refused = List.of(propose(signal("1", "b")), propose(signal("recent", "z")));
    assertThat(finish()).isEqualTo("xy");
    refused.forEach(each -> assertRefused(each, RefusedException.Code.ID_IN_USE));

    send(start("", "last"));
    send(new Request.Cancel("w", "2", "", true));
    assertThat(cluster.describe(1, "w").summary().status()).isEqualTo(RunStatus.TERMINATED);
  }

  @Test
  void aRedeliveryIsNotAppliedAfterAnotherRunHasUsedItsRequestId() {
    for (String message : List.of("a", "b")) {
      send(start("", message));
      send(signal("1", message));
      passAWeek();
      assertThat(finish()).isEqualTo(message + message);
    }
    send(start("", "c"));
    var redelivery = propose(signal("1", "a"));
    send(signal("1", "c"));
    assertThat(finish()).isEqualTo("cc");
    assertRefused(redelivery, RefusedException.Code.ID_IN_USE);
  }

  @ParameterizedTest
  @ValueSource(ints = {32, 33})
  void aRequestIdIsRememberedThrough32Reuses(int reuses) {
    send(start("", "a"));
    passAWeek();
    for (int i = 1; i <= reuses; i++) {
      signals("end");
      send(start("", "m" + i));
    }
    send(start("", "a"));
    assertThat(finish()).isEqualTo(reuses == 32 ? "m32" : "m33a");
  }

  @Test
  void aRequestIdIsRememberedThroughRestarts() {
    send(start("", "a"));
    pause();
    restart(1);
    restart(1);
    send(start("", "a"));
    assertThat(finish()).isEqualTo("a");
  }

  @Test
  void aLoopMayUseARequestIdAgainOnlyAfterSevenDays() {
    send(start("", "a"));
    pause();
    signals("continue", "continue", "continue");
    send(start("", "a"));
    send(signal("a", "a"));
    passAWeek();
    send(start("", "a"));
    assertThat(finish()).isEqualTo("aa");
  }

  @ParameterizedTest
  @EnumSource(names = {"THREADS", "EDITION_3"})
  void repeatedRestartsKeepEverySignalInOrderAlsoInAStoredThreadsRun(RacingCluster.Rules rules) {
    cluster = open(rules);
    send(start("", "a"));
    signals("b", "c");
    restart(3);
    signals("d", "e");
    restart(4);
    signals("f");
    restart(0);
    assertThat(finish()).isEqualTo("abcdef");
  }

  @Test
  void aRestartKeepsTheSignalsThatItsSourceReceivesBetweenAnyTwoReads() {
    cluster.node(1).storeWrapper = this::observingScans;
    restartLeader();
    int[] scansLeft = {0};
    for (int scan = 1; scansLeft[0] <= 0; scan++) {
      send(start("", "m" + scan));
      var _ = propose(signal("pending" + scan, "a"));
      cluster.runLater();
      cluster.commit();
      cluster.deliver(1);
      scansLeft[0] = scan;
      afterScan =
          () -> {
            if (--scansLeft[0] == 0) {
              cluster.settle();
            }
          };
      var restart = propose(new Request.Restart("w", 0, 0, "r" + scan));
      afterScan = () -> {};
      cluster.settle();
      assertThat(restart).isCompleted();
      assertThat(finish()).isEqualTo("m" + scan + "a");
    }
  }

  private StateStore observingScans(StateStore store) {
    return (StateStore)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {StateStore.class},
            (_, method, arguments) -> {
              Object result = method.invoke(store, arguments);
              if (method.getName().equals("scan")) {
                afterScan.run();
              }
              return result;
            });
  }

  @Test
  void concurrentRequestsGetTheirOwnResponses() {
    long first = send(start("x", "a"));
    signals("end");
    var tooEarly = propose(signal("same", "c"));
    var redelivered = propose(start("x", "a"));
    var started = propose(start("y", "b"));
    var accepted = propose(signal("same", "c"));
    var different = propose(signal("same", "d"));
    cluster.settle();

    assertRefused(tooEarly, RefusedException.Code.RUN_ENDED);
    assertThat(redelivered).isCompletedWithValue(new Answer.Started(first));
    assertThat(started).isCompletedWithValue(new Answer.Started(first + 1));
    assertThat(accepted).isCompleted();
    assertRefused(different, RefusedException.Code.ID_IN_USE);
    assertThat(finish()).isEqualTo("ybc");
  }

  @Test
  void aResultFollowsContinuationsAndRestartsPastDeletedRuns() {
    long first = send(start("", "a"));
    signals("continue", "continue", "b");
    restart(0);
    send(new Request.Delete("w", first, "delete"));
    signals("end");
    assertThat(result(first)).isEqualTo("ab");
  }

  @Test
  void aResultDoesNotFollowTheReuseOfItsId() {
    long first = send(start("", "a"));
    signals("continue", "b", "end");
    send(start("", "c"));
    signals("continue");
    assertThat(finish()).isEqualTo("c");
    assertThat(result(first)).isEqualTo("ab");

    send(new Request.Delete("w", first + 1, "delete"));
    assertRefused(
        cluster.engine(1).waits().awaitEnd("w", first), RefusedException.Code.UNKNOWN_WORKFLOW);
  }

  @Test
  void aWaitForADeletedRunDoesNotGetTheResultOfALaterStart() {
    long first = send(start("", "a"));
    signals("end");
    send(new Request.Delete("w", first, "delete"));
    var wait = cluster.engine(1).waits().awaitEnd("w", first);
    send(start("", "b"));
    assertThat(finish()).isEqualTo("b");
    assertRefused(wait, RefusedException.Code.UNKNOWN_WORKFLOW);
  }

  @Test
  void anUnansweredUpdateDoesNotWaitForARunThatReusesTheId() {
    send(start("", "a"));
    send(new Request.Signal("w", "update", "unhandled", json("1"), true));
    signals("end");
    send(start("", "b"));
    assertRefused(
        cluster.engine(1).waits().awaitUpdate("w", "update"), RefusedException.Code.RUN_ENDED);
  }

  @Test
  void anUpdateWhoseRunIsTerminatedIsNotReportedAsUnexecuted() {
    send(start("", "a"));
    send(new Request.Signal("w", "update", "unhandled", json("1"), true));
    var waiting = cluster.engine(1).waits().awaitUpdate("w", "update");
    send(new Request.Cancel("w", "stop", "", true));

    for (var answer : List.of(waiting, cluster.engine(1).waits().awaitUpdate("w", "update"))) {
      assertRefused(answer, RefusedException.Code.RUN_ENDED);
      assertThat(answer.exceptionNow()).hasMessageContaining("may have executed steps");
    }
  }

  @Test
  void theLimitOnOpenRunsRefusesOnlyStartsThatCreateOne() {
    cluster.reconfigure(config -> config.withLimits(config.limits().withMaxOpenRuns(1)));
    restartLeader();
    send(start("", "a"));
    send(start("", "b"));
    assertThat(finish()).isEqualTo("ab");

    send(new Request.Start("w", 1, "other", json("''")));
    send(start("", "a"));
    assertRefused(propose(start("", "c")), RefusedException.Code.OVERLOADED);
    assertThat(cluster.describe(1, "w").summary().status()).isEqualTo(RunStatus.COMPLETED);
  }

  @Test
  void aScheduleContinuesAfterARerunThatSpansADueTime() {
    send(
        new Request.CreateSchedule(
            new Schedule(
                "s",
                "w",
                json("''"),
                ScheduleTiming.every(Duration.ofMinutes(1)),
                OverlapPolicy.BUFFER_ONE,
                QUARTER_HOUR_MS,
                Map.of(),
                0,
                Schedule.Progress.NONE),
            "create"));
    cluster.advance(60_000);
    String id = progress().lastWorkflowId();
    send(new Request.Cancel(id, "fail", "", true));
    send(
        new Request.StartAgain(
            new Request.Start("w", 1, id, json("''")),
            "rerun",
            IdReuse.IF_FAILED,
            "",
            new byte[0],
            false,
            null));
    cluster.advance(60_000);
    assertThat(progress().waiting()).hasSize(1);
    send(new Request.Signal(id, "end", "message", json("'end'"), false));

    assertThat(progress().started()).isEqualTo(2);
  }

  private Schedule.Progress progress() {
    return Objects.requireNonNull(cluster.engine(1).views().schedule("s")).progress();
  }
}
