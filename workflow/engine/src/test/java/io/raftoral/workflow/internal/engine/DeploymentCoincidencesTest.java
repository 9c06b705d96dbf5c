package io.raftoral.workflow.internal.engine;

import static io.raftoral.workflow.internal.engine.RacingCluster.SECOND;
import static io.raftoral.workflow.internal.engine.RacingCluster.call;
import static io.raftoral.workflow.internal.engine.RacingCluster.type;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.IdReuse;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.WorkflowCancelledException;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Query;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.Signal;
import io.raftoral.workflow.internal.base.OldRules;
import io.raftoral.workflow.internal.engine.RacingCluster.Rules;
import io.raftoral.workflow.internal.engine.read.QueryTask;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A deployment changes neither what past messages did nor what finished runs answer. */
class DeploymentCoincidencesTest {
  private final List<String> ledger = new ArrayList<>();

  private WorkflowType<String, String> withHandler(Consumer<WorkflowContext> handler) {
    return type((context, _) -> {
      context.onSignal("claim", String.class, _ -> handler.accept(context));
      return context.receive("end", String.class);
    });
  }

  @Test
  void aStepAddedToAHandlerIsNotExecutedForPastSignals() {
    assertAddedStepBlocks(OldRules.NONE, 1);
  }

  /** Its journal does not mark the end of a handler, so only the next entry shows that. */
  @Test
  void aStepAddedToAHandlerIsNotExecutedForPastSignalsOfAStoredFormat5Run() {
    assertAddedStepBlocks(OldRules.EDITION_1.inFormat(5), 2);
  }

  private void assertAddedStepBlocks(OldRules rules, int signals) {
    RacingCluster cluster = RacingCluster.running(withHandler(_ -> {}).withOldRules(rules));
    IntStream.range(0, signals).forEach(_ -> cluster.signal("claim", ""));
    cluster.deployed.deploy(withHandler(context -> call(context, ledger, "pay")));
    cluster.signal("end", "");
    assertThat(ledger).isEmpty();
    assertThat(cluster.run().problem()).contains("effect pay", "changed(");
  }

  @DistributedWorkflow(name = "w")
  static class Document {
    private String text = "";
    @Replicated private int views;
    private String note = "";

    public String run(String input) {
      text = "draft";
      views = 1;
      note = "none";
      String before = text;
      audit();
      Workflow.sleep(Duration.ofSeconds(25));
      return before + " " + text + " " + views + " " + note;
    }

    @Signal
    public void edit(String changed) {
      text = changed;
    }

    @SideEffect(timeout = "1h")
    void audit() {}
  }

  @DistributedWorkflow(name = "w")
  static class WithNewHandler {
    private String text = "";
    @Replicated private int views;
    private String note = "";

    public String run(String input) {
      text = "draft";
      views = 1;
      note = "none";
      String before = text;
      audit();
      Workflow.sleep(Duration.ofSeconds(25));
      return before + " " + text + " " + views + " " + note;
    }

    @Signal
    public void edit(String changed) {
      text = changed;
    }

    @Signal
    public void view(String by) {
      views++;
    }

    @SideEffect(timeout = "1h")
    void audit() {}
  }

  @DistributedWorkflow(name = "w")
  static class WithFirstStep {
    private String text = "";
    @Replicated private int views;
    private String note = "";

    public String run(String input) {
      if (Workflow.changed("audit")) {
        audit();
      }
      text = "draft";
      views = 1;
      note = "none";
      String before = text;
      audit();
      Workflow.sleep(Duration.ofSeconds(25));
      return before + " " + text + " " + views + " " + note;
    }

    @Signal
    public void edit(String changed) {
      text = changed;
    }

    @SideEffect(timeout = "1h")
    void audit() {}
  }

  private static RacingCluster startWithEdit(OldRules rules) {
    RacingCluster cluster =
        new RacingCluster(DeployedCluster.build(Document.class).withOldRules(rules));
    cluster.deployed.execute(
        new Request.StartAgain(
            new Request.Start("w", 0, "w", DeployedCluster.json("''")),
            "start",
            IdReuse.NEVER,
            "edit",
            DeployedCluster.json("'final'"),
            false,
            null));
    return cluster;
  }

  @ParameterizedTest
  @ValueSource(classes = {WithNewHandler.class, WithFirstStep.class, Document.class})
  void aStartMessageOfAStoredEdition1RunStaysWhereItWasHandled(Class<?> changed) {
    for (int format : List.of(5, 6)) {
      RacingCluster cluster = startWithEdit(OldRules.EDITION_1.inFormat(format));
      cluster.deployed.deploy(DeployedCluster.build(changed));
      cluster.assertResult("final final 1 none");
    }
  }

  @Test
  void aStartMessageIsHandledAtTheFirstStep() {
    RacingCluster cluster = startWithEdit(OldRules.NONE);
    cluster.nodes.advance(20_000);
    cluster.assertResult("draft final 1 none");
  }

  /** Returns whether a caught cancellation lasts. */
  private String probeCancellation(WorkflowContext context, String input) {
    try {
      context.all(List.<Callable<String>>of(() -> context.receive("continue", String.class)));
      return context.continueAsNew("");
    } catch (WorkflowCancelledException _) {
      try {
        context.sleep(SECOND);
        return "once";
      } catch (WorkflowCancelledException _) {
        return "lasting";
      }
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"THREADS", "EDITION_1"})
  void storedEdition1RunsKeepTheirRulesUntilTheyContinueAsNew(Rules before) {
    RacingCluster cluster = RacingCluster.running(before.type(this::probeCancellation));
    DeployedCluster deployed = cluster.deployed;
    WorkflowType<String, String> after = type(this::probeCancellation);
    deployed.start("open", "''");
    deployed.deployTo(1, after);
    deployed.start("during", "''");
    deployed.deployTo(2, after);
    deployed.deployTo(3, after);
    deployed.start("after", "''");
    cluster.signal("continue", "");
    List<String> ids = List.of("open", "during", "after", "w");
    ids.forEach(id -> cluster.propose(new Request.Cancel(id, "cancel", "", false)));
    cluster.assertResult("lasting");
    assertThat(ids)
        .map(id -> deployed.describe(id).result())
        .containsExactly("\"once\"", "\"once\"", "\"lasting\"", "\"lasting\"");
  }

  @DistributedWorkflow(name = "w")
  static class Shipment {
    private String status = "paid";

    public String run(String input) {
      Workflow.sleep(Duration.ofSeconds(1));
      status = "shipped";
      return "done";
    }

    @Query
    public String status() {
      return status;
    }

    @SideEffect(timeout = "1h")
    void mail() {}
  }

  @DistributedWorkflow(name = "w")
  static class WithMail {
    private String status = "paid";

    public String run(String input) {
      Workflow.sleep(Duration.ofSeconds(1));
      mail();
      status = "shipped";
      return "done";
    }

    @Query
    public String status() {
      return status;
    }

    @SideEffect(timeout = "1h")
    void mail() {}
  }

  @DistributedWorkflow(name = "w")
  static class WithGuardedMail {
    private String status = "paid";

    public String run(String input) {
      Workflow.sleep(Duration.ofSeconds(1));
      if (Workflow.changed("mail")) {
        mail();
      }
      status = "shipped";
      return "another result";
    }

    @Query
    public String status() {
      return status;
    }

    @SideEffect(timeout = "1h")
    void mail() {}
  }

  private static String statusAfterDeploying(Class<?> original, Class<?> changed) {
    RacingCluster cluster = RacingCluster.running(DeployedCluster.build(original));
    cluster.assertResult("done");
    cluster.deployed.deploy(DeployedCluster.build(changed));
    return queryStatus(cluster);
  }

  private static String queryStatus(RacingCluster cluster) {
    try (QueryTask query =
        cluster
            .nodes
            .engine(1)
            .views()
            .beginQuery(new Request.Query("w", "status", DeployedCluster.json("null")))) {
      var _ = query.advance();
      cluster.nodes.settle();
      assertThat(query.advance()).isEqualTo(QueryTask.Step.READY);
      return new String(((Answer.Answered) query.execute()).json(), StandardCharsets.UTF_8);
    }
  }

  @Test
  void aFinishedRunAnswersFromItsEndOrNotAtAll() {
    assertThat(statusAfterDeploying(Shipment.class, WithGuardedMail.class))
        .isEqualTo("\"shipped\"");
    assertThatThrownBy(() -> statusAfterDeploying(Shipment.class, WithMail.class))
        .isInstanceOf(RefusedException.class)
        .hasMessageContaining("effect mail");
  }

  @DistributedWorkflow(name = "w")
  static class LargeResult {
    private String status = "paid";

    public String run(String input) {
      Workflow.sleep(Duration.ofSeconds(1));
      status = "shipped";
      return "x".repeat(5_000);
    }

    @Query
    public String status() {
      return status;
    }
  }

  @ParameterizedTest
  @CsvSource({"10000, COMPLETED, 2000", "2000, FAILED, 10000"})
  void aFinishedRunAnswersAfterThePayloadLimitChanges(int before, RunStatus status, int after) {
    WorkflowType<?, ?> type = DeployedCluster.build(LargeResult.class);
    RacingCluster cluster = new RacingCluster(type);
    deployWithPayloadLimit(cluster, type, before);
    assertThat(cluster.start().finish().summary().status()).isEqualTo(status);

    deployWithPayloadLimit(cluster, type, after);

    assertThat(queryStatus(cluster)).isEqualTo("\"shipped\"");
  }

  private static void deployWithPayloadLimit(
      RacingCluster cluster, WorkflowType<?, ?> type, int bytes) {
    cluster.nodes.reconfigure(
        config -> config.withLimits(config.limits().withMaxPayloadBytes(bytes)));
    cluster.deployed.deploy(type);
  }

  @DistributedWorkflow(name = "w")
  static class Stages {
    private final String[] names = {"paid", "shipped"};
    @Replicated private int stage;

    public String run(String input) {
      stage = 1;
      return "done";
    }

    @Query
    public String status() {
      return names[stage];
    }
  }

  @DistributedWorkflow(name = "w")
  static class StagesWithSleep {
    private final String[] names = {"paid", "shipped"};
    @Replicated private int stage;

    public String run(String input) {
      Workflow.sleep(Duration.ofSeconds(1));
      stage = 1;
      return "done";
    }

    @Query
    public String status() {
      return names[stage];
    }
  }

  @Test
  void aQueryOfAConstantArraySurvivesACodeChangeThatCannotReplayTheFinishedRun() {
    assertThat(statusAfterDeploying(Stages.class, StagesWithSleep.class)).isEqualTo("\"shipped\"");
  }

  @DistributedWorkflow(name = "w")
  static class Reminders {
    @Replicated private boolean stopped;

    public String run(String input) {
      return Workflow.all(
              List.<Callable<String>>of(() -> {
                int mails = 0;
                while (!stopped) {
                  mails++;
                  Workflow.sleep(Duration.ofSeconds(1));
                }
                return "mails " + mails;
              }))
          .getFirst();
    }

    @Signal
    public void stop(String reason) {
      stopped = true;
    }
  }

  @Test
  void aBranchSeesTheFieldThatAHandlerAssigns() {
    RacingCluster cluster = RacingCluster.running(DeployedCluster.build(Reminders.class));
    cluster.signal("stop", "");
    cluster.assertResult("mails 1");
  }

  @Test
  void aHandlerThatEndsAfterACommitIsProtectedToo() {
    RacingCluster cluster = RacingCluster.running(withHandler(WorkflowContext::commit));
    cluster.signal("claim", "");
    cluster.deployed.deploy(withHandler(context -> call(context, ledger, "pay")));
    assertThat(ledger).isEmpty();
    assertThat(cluster.run().problem()).contains("branch");
  }

  @Test
  void awaitingTheHandlersCanBeAddedWithoutAMarker() {
    RacingCluster cluster =
        RacingCluster.running(
            type(
                (context, _) -> call(context, ledger, "a") + context.receive("end", String.class)));
    cluster.deployed.deploy(
        type((context, _) -> {
          context.await(context::handlersFinished);
          return call(context, ledger, "a") + context.receive("end", String.class);
        }));
    cluster.signal("end", "b");
    cluster.assertResult("ab");
  }

  @DistributedWorkflow(name = "w")
  static class WritesField {
    private String id = "none";

    public String run(String input) {
      authorize();
      return id;
    }

    @SideEffect(timeout = "1h")
    String authorize() {
      id = "p1";
      return id;
    }
  }

  @DistributedWorkflow(name = "w")
  static class ReturnsId {
    public String run(String input) {
      return authorize();
    }

    @SideEffect(timeout = "1h")
    String authorize() {
      return "p2";
    }
  }

  @ParameterizedTest
  @CsvSource({"0, p2", "1, p1"})
  void onlyARestartPassesAnEffectThatWroteAField(long position, String id) {
    RacingCluster cluster = RacingCluster.running(DeployedCluster.build(WritesField.class));
    cluster.deployed.deploy(DeployedCluster.build(ReturnsId.class));
    assertThat(cluster.run().problem())
        .contains("from position 0 to repeat", "from position 1 to continue");
    cluster.deployed.execute(new Request.Restart("w", position, 0, "restart"));
    assertThat(cluster.run().result()).contains(id);
  }
}
