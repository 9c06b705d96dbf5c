package io.raftoral.workflow.internal.engine;

import static io.raftoral.workflow.internal.engine.DeployedCluster.IDS;
import static io.raftoral.workflow.internal.engine.DeployedCluster.build;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Retry;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.internal.base.OldRules;
import io.raftoral.workflow.internal.wire.Format;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that a run is blocked if the deployed code cannot decode a value in its journal. The run
 * must neither fail nor execute its compensations.
 */
class UnreadableHistoryTest {
  private static final OldRules FORMAT_3 = OldRules.EDITION_1.inFormat(3);

  private final List<String> world = new ArrayList<>();

  enum OldRisk {
    LOW
  }

  enum NewRisk {
    LOW,
    REVIEW
  }

  record Receipt(String id) {}

  record Payment(String reference) {}

  private <T> WorkflowType<String, String> order(Class<T> type, T value) {
    return saga(context ->
        context
            .sideEffect("assess", type, call -> value)
            .withTimeout(Duration.ofMinutes(10))
            .call());
  }

  /** Charges, performs a step, and waits for a signal. Any exception refunds the order. */
  private WorkflowType<String, String> saga(Consumer<WorkflowContext> step) {
    return WorkflowType.of(
        "order",
        1,
        String.class,
        String.class,
        (context, input) ->
            context.saga(saga -> {
              act(context, "charge");
              saga.compensateWith(() -> act(context, "refund"));
              step.accept(context);
              return context.receive("ship", String.class);
            }));
  }

  private void act(WorkflowContext context, String name) {
    context
        .sideEffect(name, Boolean.class, call -> world.add(name))
        .withTimeout(Duration.ofMinutes(10))
        .call();
  }

  private void assertRollbackBlocks(
      DeployedCluster cluster,
      List<WorkflowType<?, ?>> older,
      List<WorkflowType<?, ?>> newer,
      String what) {
    cluster.deploy(older.toArray(WorkflowType[]::new));
    cluster.signalAll("ship", "'shipped'");
    assertThat(world).doesNotContain("refund");
    cluster.assertAllBlocked("cannot read " + what, "the run has not failed");

    cluster.deploy(newer.toArray(WorkflowType[]::new));
    cluster.assertAllCompleted("'shipped'");
    assertThat(world).containsOnly("charge").hasSameSizeAs(IDS);
  }

  private void assertRollbackBlocks(
      OwnersMode owners, WorkflowType<?, ?> older, WorkflowType<?, ?> newer, String what) {
    DeployedCluster cluster = new DeployedCluster(owners, older);
    cluster.deploy(newer);
    cluster.startAll("''");
    assertRollbackBlocks(cluster, List.of(older), List.of(newer), what);
  }

  @ParameterizedTest
  @EnumSource
  void anUnknownEnumConstantBlocksAfterARollback(OwnersMode owners) {
    assertRollbackBlocks(
        owners,
        order(OldRisk.class, OldRisk.LOW),
        order(NewRisk.class, NewRisk.REVIEW),
        "the result of effect assess");
  }

  @ParameterizedTest
  @EnumSource
  void aChangedReturnTypeBlocks(OwnersMode owners) {
    assertRollbackBlocks(
        owners,
        order(Integer.class, 7),
        order(Receipt.class, new Receipt("7")),
        "the result of effect assess");
  }

  @ParameterizedTest
  @EnumSource
  void aValueOfAnotherRecordClassIsNotDecodedAsAnEmptyRecord(OwnersMode owners) {
    assertRollbackBlocks(
        owners,
        order(Payment.class, new Payment("7")),
        order(Receipt.class, new Receipt("7")),
        "the result of effect assess");
  }

  @ParameterizedTest
  @EnumSource
  void anUnreadableComputedValueInABranchBlocksTheRun(OwnersMode owners) {
    assertRollbackBlocks(
        owners,
        saga(context ->
            context.all(
                List.<Callable<OldRisk>>of(
                    () -> context.compute("risk", OldRisk.class, () -> OldRisk.LOW)))),
        saga(context ->
            context.all(
                List.<Callable<NewRisk>>of(
                    () -> context.compute("risk", NewRisk.class, () -> NewRisk.REVIEW)))),
        "the result of computation risk");
  }

  private <T> List<WorkflowType<?, ?>> withChild(Class<T> type, T value) {
    WorkflowType<String, T> child =
        WorkflowType.of("child", 1, String.class, type, (context, input) -> value);
    return List.of(
        saga(context -> context.startChild(child, context.workflowId() + "-child", "").result()),
        child);
  }

  @ParameterizedTest
  @EnumSource
  void anUnreadableChildResultBlocksTheParent(OwnersMode owners) {
    List<WorkflowType<?, ?>> newer = withChild(NewRisk.class, NewRisk.REVIEW);
    DeployedCluster cluster = new DeployedCluster(owners, newer.toArray(WorkflowType[]::new));
    cluster.startAll("''");
    assertRollbackBlocks(
        cluster, withChild(OldRisk.class, OldRisk.LOW), newer, "the result of child");
  }

  @ParameterizedTest
  @EnumSource
  void anUnreadableRecordedSignalBlocksTheRun(OwnersMode owners) {
    WorkflowType<?, ?> newer = saga(context -> context.receive("risk", NewRisk.class));
    DeployedCluster cluster = new DeployedCluster(owners, newer);
    cluster.startAll("''");
    cluster.signalAll("risk", "'REVIEW'");
    assertRollbackBlocks(
        cluster,
        List.of(saga(context -> context.receive("risk", OldRisk.class))),
        List.of(newer),
        "the received signal risk");
  }

  private static <T> WorkflowType<T, String> withInput(Class<T> type) {
    return WorkflowType.of(
        "order",
        1,
        type,
        String.class,
        (context, input) -> context.receive("ship", String.class) + input);
  }

  @ParameterizedTest
  @EnumSource
  void anUnreadableInputBlocksTheRun(OwnersMode owners) {
    DeployedCluster cluster = new DeployedCluster(owners, withInput(NewRisk.class));
    cluster.startAll("'REVIEW'");
    cluster.deploy(withInput(OldRisk.class));
    cluster.signalAll("ship", "''");
    cluster.assertAllBlocked("cannot read the run's input");
    cluster.deploy(withInput(NewRisk.class));
    cluster.assertAllCompleted("'REVIEW'");
  }

  @ParameterizedTest
  @EnumSource
  void oldNodesBlockOnlyTheirShadowsDuringARollout(OwnersMode owners) {
    WorkflowType<?, ?> newer = order(NewRisk.class, NewRisk.REVIEW);
    DeployedCluster cluster = new DeployedCluster(owners, order(OldRisk.class, OldRisk.LOW));
    cluster.deployTo(1, newer);
    cluster.deployTo(2, newer);
    cluster.startAll("''");
    assertThat(cluster.three.node(3).blocked).isNotEmpty();
    cluster.deployTo(3, newer);
    cluster.signalAll("ship", "'shipped'");
    cluster.assertAllCompleted("'shipped'");
    assertThat(world).containsOnly("charge").hasSameSizeAs(IDS);
  }

  /**
   * Catches a declined voucher, and then waits. {@link #withoutDeclined} loads this workflow with
   * the exception class renamed.
   */
  @DistributedWorkflow(name = "order")
  public static class Voucher {
    private final List<String> world;

    public Voucher(List<String> world) {
      this.world = world;
    }

    public String run(String input) throws Exception {
      return Workflow.saga(saga -> {
        act("charge");
        saga.compensateWith(() -> refund());
        try {
          redeem();
        } catch (Declined expected) {
          // The order continues at the full price.
        }
        return Workflow.receive("ship", String.class);
      });
    }

    @SideEffect(timeout = "10m")
    void act(String what) {
      world.add(what);
    }

    @SideEffect(timeout = "10m")
    void refund() {
      world.add("refund");
    }

    @SideEffect(timeout = "10m", retry = @Retry(attempts = 1, backoff = "0s"))
    void redeem() {
      throw new Declined("expired");
    }
  }

  /**
   * Returns a build in which {@link Declined} has another name, so that the recorded exception can
   * be neither loaded nor caught.
   */
  private WorkflowType<?, ?> withoutDeclined() {
    return new RenamingLoader(Voucher.class, Declined.class).build(world);
  }

  @ParameterizedTest
  @EnumSource
  @Tag("long")
  void aRenamedExceptionBlocks(OwnersMode owners) {
    assertRollbackBlocks(
        owners, withoutDeclined(), build(Voucher.class, world), "the failure of effect redeem");
  }

  /** Can be encoded, but not decoded. */
  record OneWay(String text) {
    OneWay {
      if (text.startsWith("encoded")) {
        throw new IllegalArgumentException("cannot be read");
      }
    }

    @Override
    public String text() {
      return "encoded " + text;
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {Format.FIRST, 3, Format.NEWEST})
  @Tag("long")
  void aStoredEdition1RunCanCatchAResultThatItsOwnBuildCannotDecode(int format) {
    WorkflowType<?, ?> type =
        saga(context -> {
          try {
            context
                .sideEffect("assess", OneWay.class, call -> new OneWay("" + world.add("assess")))
                .withTimeout(Duration.ofMinutes(10))
                .withRetry(RetryPolicy.exponential(2, Duration.ofMillis(10)))
                .call();
          } catch (PayloadException expected) {
            context.replicated("status", String.class, "").set("unreadable");
          }
        });
    DeployedCluster cluster =
        new DeployedCluster(
            OwnersMode.LEADER, type.withOldRules(OldRules.EDITION_1.inFormat(format)));
    cluster.startAll("''");
    cluster.deploy(type);
    cluster.signalAll("ship", "'shipped'");
    cluster.assertAllCompleted("'shipped'");
    cluster.assertNoAlert();
    assertThat(cluster.describe("a").variables()).containsEntry("status", "\"unreadable\"");
    assertThat(world).filteredOn("assess"::equals).hasSameSizeAs(IDS);
  }

  @ParameterizedTest
  @EnumSource
  void aStoredFormat3RunIsNotCompensated(OwnersMode owners) {
    WorkflowType<?, ?> newer = order(NewRisk.class, NewRisk.REVIEW);
    DeployedCluster cluster = new DeployedCluster(owners, newer.withOldRules(FORMAT_3));
    cluster.startAll("''");
    assertRollbackBlocks(
        cluster,
        List.of(order(OldRisk.class, OldRisk.LOW)),
        List.of(newer),
        "the result of effect assess");
  }

  @Test
  void aRenamedExceptionBlocksAStoredFormat3Run() {
    WorkflowType<?, ?> newer = build(Voucher.class, world);
    DeployedCluster cluster = new DeployedCluster(OwnersMode.LEADER, newer.withOldRules(FORMAT_3));
    cluster.startAll("''");
    assertRollbackBlocks(
        cluster, List.of(withoutDeclined()), List.of(newer), "the failure of effect redeem");
  }

  /**
   * Earlier releases recorded an undecodable value, threw, and recorded what the catch block did.
   */
  @Test
  void aStoredFormat3RunThatHandledTheFailureFinishes() {
    WorkflowType<?, ?> recorder =
        saga(context -> {
          context
              .sideEffect("assess", String.class, call -> "unreadable")
              .withTimeout(Duration.ofMinutes(10))
              .call();
          act(context, "report");
        });
    DeployedCluster cluster =
        new DeployedCluster(OwnersMode.LEADER, recorder.withOldRules(FORMAT_3));
    cluster.startAll("''");
    cluster.deploy(
        saga(context -> {
          try {
            context
                .sideEffect("assess", OldRisk.class, call -> OldRisk.LOW)
                .withTimeout(Duration.ofMinutes(10))
                .call();
          } catch (PayloadException expected) {
            act(context, "report");
          }
        }));
    cluster.signalAll("ship", "'shipped'");
    cluster.assertAllCompleted("'shipped'");
    cluster.assertNoAlert();
  }
}
