package io.raftoral.cli.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.cli.RaftoralCli;
import io.raftoral.cli.text.Screen;
import io.raftoral.workflow.AesGcm;
import io.raftoral.workflow.EncryptionKeys;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.ScheduleOptions;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.SideEffect;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Restarts and backfills on an encrypted node, whose key the command does not have. */
@Timeout(60)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class RestartCommandTest {
  @DistributedWorkflow(name = "order")
  public static class Order {
    public String run(boolean gift) {
      validate();
      return Workflow.saga(saga -> {
        saga.compensateWith(this::refund);
        charge();
        if (gift) {
          wrap();
        }
        return ship();
      });
    }

    @SideEffect(timeout = "1m")
    void validate() {}

    @SideEffect(timeout = "1m")
    void charge() {}

    @SideEffect(timeout = "1m")
    void refund() {}

    @SideEffect(timeout = "1m")
    void wrap() {}

    @SideEffect(timeout = "1m", notOn = IllegalStateException.class)
    String ship() {
      throw new IllegalStateException("no courier");
    }
  }

  private RaftoralNode node;

  @BeforeAll
  void startNode(@TempDir Path data) {
    node =
        Raftoral.node("n1")
            .listen("127.0.0.1:0")
            .peers("n1=127.0.0.1:0")
            .dataDir(data)
            .valueCodec(AesGcm.of(EncryptionKeys.NONE.withEncrypting("k", new byte[32])))
            .retention("order", RunStatus.COMPLETED, Duration.ofDays(3))
            .register(Order.class)
            .start();
  }

  @AfterAll
  void stopNode() {
    node.close();
  }

  private void failOrder(String id, boolean gift) {
    assertThatThrownBy(node.client().start(Order::run, id, gift)::result)
        .hasMessageContaining("no courier");
  }

  private CommandResult run(String line) {
    return CommandResult.of((line + " --peers " + node.address()).split(" ", -1));
  }

  @Test
  void aCompensatedSagaIsPreviewedAndRepeated() {
    failOrder("a", false);
    assertThat(run("workflow restart a --dry-run").out())
        .containsPattern("validate +done +kept")
        .containsPattern("charge +undone +runs again")
        .doesNotContain("Warning");
    assertThat(run("workflow restart a --dry-run --position 2").out())
        .containsPattern("charge +undone +kept");
    assertThat(run("workflow restart a --dry-run --json").out()).contains("\"state\":\"UNDONE\"");
    assertThat(node.client().describe("a").previous()).isZero();
    assertThat(run("workflow restart a").out()).isEqualTo("a is restarted after position 1\n");
  }

  @Test
  void aRunWithoutASafePointNeedsAPosition() {
    failOrder("b", true);
    CommandResult refused = run("workflow restart b");
    assertThat(refused.exitCode()).isEqualTo(ExitCode.REFUSED);
    assertThat(refused.err()).contains("wrap (position 3)", "--dry-run", "--position");
    assertThat(run("workflow restart b --position 1").exitCode()).isZero();
  }

  @Test
  void aRepeatedRestartSucceedsEvenIfTheNewRunHasNoSafePoint() {
    failOrder("again", true);
    node.client().restart("again", 1, "key");
    assertThat(run("workflow result again").exitCode()).isEqualTo(ExitCode.FAILED);

    assertThat(run("workflow restart again --request-id key").out())
        .isEqualTo("again was already restarted by this request\n");
    assertThat(run("workflow restart again --request-id other").err()).contains("--position");
  }

  @Test
  void onlyABackfillThatPredatesRetentionNeedsAConfirmation() {
    node.client()
        .schedules()
        .create(
            "daily",
            ScheduleTiming.every(Duration.ofDays(1)),
            "order",
            "false",
            ScheduleOptions.DEFAULT);
    String backfill = "schedule backfill daily --from ";
    assertThat(run(backfill + Instant.now().minus(Duration.ofDays(2))).err()).isEmpty();
    String old = backfill + Instant.now().minus(Duration.ofDays(5));
    CommandResult refused = run(old);
    assertThat(refused.exitCode()).isEqualTo(ExitCode.REFUSED);
    assertThat(refused.err()).contains("may have expired", "--confirm");
    assertThat(run(old + " --confirm --json").out()).contains("\"existing\":2");

    for (String change : List.of("schedule pause daily", "queue pause q", "queue put q")) {
      CommandResult unchecked = run(change + " --revision ");
      assertThat(unchecked.exitCode()).isEqualTo(ExitCode.USAGE);
      assertThat(unchecked.err()).contains("the revision is empty");
    }
  }

  @Test
  void aSuggestedPositionIsNotAppliedToAnotherRun() {
    failOrder("raced", false);
    long planned = node.client().describe("raced").summary().run();
    // The command prints its notes between the plan and the restart.
    PrintWriter otherOperator =
        new PrintWriter(new StringWriter()) {
          @Override
          public void println(String line) {
            if (line.contains("note:")) {
              node.client().restart("raced", 2, "other");
            }
          }
        };
    int exitCode =
        new RaftoralCli(Screen.plain(otherOperator, otherOperator), Map.of())
            .run("workflow", "restart", "raced", "--peers", node.address());
    assertThat(exitCode).isEqualTo(ExitCode.REFUSED);
    assertThat(node.client().describe("raced").previous()).isEqualTo(planned);
  }

  @Test
  void aTriggerStartsOneRunPerRequestId() {
    node.client()
        .schedules()
        .create(
            "manual",
            ScheduleTiming.every(Duration.ofDays(1)),
            "order",
            "false",
            ScheduleOptions.DEFAULT);
    node.client().schedules().pause("manual");
    for (String option : List.of(" --request-id a", " --request-id a", "", "")) {
      assertThat(run("schedule trigger manual" + option).err()).isEmpty();
    }
    var schedule = node.client().schedules().describe("manual");
    assertThat(schedule.started() + schedule.waiting()).isEqualTo(3);
  }
}
