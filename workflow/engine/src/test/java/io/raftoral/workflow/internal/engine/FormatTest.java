package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.raft.driver.Group.ProposalListener;
import io.raftoral.storage.StateStore;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.IdReuse;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.TypeRef;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.base.OldRules;
import io.raftoral.workflow.internal.engine.cluster.ClusterCapabilities;
import io.raftoral.workflow.internal.engine.cluster.Deployments;
import io.raftoral.workflow.internal.engine.cluster.WorkflowTypes;
import io.raftoral.workflow.internal.engine.state.apply.DeploymentState;
import io.raftoral.workflow.internal.engine.state.apply.SchemaState;
import io.raftoral.workflow.internal.engine.state.codec.CommandCodec;
import io.raftoral.workflow.internal.engine.state.codec.KeyLayout;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.engine.state.store.StateReader;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Format;
import io.raftoral.workflow.internal.wire.Request;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A cluster never writes its log or state in a {@link Format} that one of its members cannot read.
 */
class FormatTest {
  private static final int PREVIOUS = Format.NEWEST - 1;
  private static final OldRules FIRST_FORMAT = OldRules.THREADS.inFormat(Format.FIRST);

  private static final WorkflowType<String, String> TYPE =
      WorkflowType.of(
          "w",
          1,
          String.class,
          String.class,
          (context, input) -> {
            if (input.equals("again")) {
              context.receive("go", String.class);
              return context.continueAsNew("last");
            }
            return context.receive("go", String.class);
          });

  /** Returns the operation keys of two effects, one before a signal and one after it. */
  private static final WorkflowType<String, List<String>> KEYS =
      WorkflowType.of(
          "keys",
          1,
          new TypeRef<String>() {},
          new TypeRef<List<String>>() {},
          (context, input) -> {
            String first =
                context
                    .sideEffect("first", String.class, EffectContext::operationKey)
                    .withTimeout(Duration.ofHours(1))
                    .call();
            context.receive("go", String.class);
            return List.of(
                first,
                context
                    .sideEffect("second", String.class, EffectContext::operationKey)
                    .withTimeout(Duration.ofHours(1))
                    .call());
          });

  /**
   * Returns three nodes that have not announced themselves. Those in {@code old} have the previous
   * format.
   */
  private static TestCluster cluster(int... old) {
    TestCluster cluster = TestCluster.unopened(3, config -> config, TYPE);
    for (int node : old) {
      cluster.node(node).format = PREVIOUS;
    }
    cluster.announcesAtStart = false;
    cluster.open();
    cluster.elect(1);
    cluster.settle();
    return cluster;
  }

  private static void upgrade(TestCluster cluster, int node) {
    cluster.crash(node);
    cluster.node(node).format = Format.NEWEST;
    cluster.restart(node);
    cluster.settle();
    cluster.announce(node);
  }

  private static int formatOf(TestCluster cluster, String id) {
    cluster.engine(2).makeDurable();
    StateStore store = cluster.node(2).store;
    return Objects.requireNonNull(new StateReader(new KeyLayout(TestCluster.GROUP), store).info(id))
        .format();
  }

  private static int format(TestCluster cluster, int node) {
    return cluster.engine(node).views().format();
  }

  @Test
  void theFormatIsRaisedOnceEveryMemberAnnouncesTheNewRelease() {
    TestCluster cluster = cluster(2, 3);
    cluster.announceAll();
    upgrade(cluster, 2);
    assertThat(format(cluster, 1)).isEqualTo(PREVIOUS);

    upgrade(cluster, 3);
    assertThat(List.of(format(cluster, 1), format(cluster, 2), format(cluster, 3)))
        .containsOnly(Format.NEWEST);
    assertThat(cluster.digests().stream().distinct()).hasSize(1);
  }

  @Test
  void aMemberThatHasNeverBeenUpCountsAsOld() {
    TestCluster cluster = cluster();
    cluster.announce(1);
    cluster.announce(2);
    assertThat(format(cluster, 1)).isEqualTo(Format.FIRST);
  }

  @Test
  void aNewClusterNeedNotWaitForAMemberThatHasNeverBeenUp() {
    TestCluster cluster = cluster();
    cluster.announce(1);
    cluster.announce(2);
    cluster.engine(1).raiseFormatIfNew();
    cluster.settle();
    assertThat(List.of(format(cluster, 1), format(cluster, 2))).containsOnly(Format.NEWEST);
  }

  @Test
  void anAnnouncedOldMemberKeepsANewClusterOnTheOldFormat() {
    TestCluster cluster = cluster(2);
    cluster.announce(1);
    cluster.announce(2);
    cluster.engine(1).raiseFormatIfNew();
    cluster.settle();
    assertThat(format(cluster, 1)).isEqualTo(PREVIOUS);
  }

  @Test
  void aClusterWithWorkflowsWaitsForMembersThatHaveNeverBeenUp() {
    TestCluster cluster = cluster();
    cluster.announce(1);
    cluster.announce(2);
    Command stored = new Command.Start(0, "o-1", "w", 1, Scenarios.json("\"once\""));
    cluster.append(1, CommandCodec.encode(stored), ProposalListener.IGNORE);
    cluster.settle();
    cluster.engine(1).raiseFormatIfNew();
    cluster.settle();
    assertThat(format(cluster, 1)).isEqualTo(Format.FIRST);
  }

  @Test
  void aStoredRunKeepsItsFormatAndItsSuccessorTakesTheNewest() {
    DeployedCluster cluster =
        new DeployedCluster(OwnersMode.LEADER, TYPE.withOldRules(FIRST_FORMAT));
    cluster.start("before", "'again'");
    cluster.deploy(TYPE);
    cluster.start("after", "'once'");
    assertThat(formatOf(cluster.three, "before")).isEqualTo(Format.FIRST);
    assertThat(formatOf(cluster.three, "after")).isEqualTo(Format.NEWEST);

    cluster.signal("before", "go", "'x'");
    assertThat(formatOf(cluster.three, "before"))
        .as("the format of the successor run")
        .isEqualTo(Format.NEWEST);
  }

  private static String keys(TestCluster cluster, int leader, String id) {
    byte[] value = "\"x\"".getBytes(StandardCharsets.UTF_8);
    var _ =
        cluster.engine(leader).requests().execute(new Request.Signal(id, "r", "go", value, false));
    cluster.settle();
    return Objects.requireNonNull(cluster.describe(2, id).result());
  }

  @Test
  void effectKeysIncludeTheClusterIdExceptInAStoredFormat1Run() {
    DeployedCluster deployed =
        new DeployedCluster(OwnersMode.LEADER, KEYS.withOldRules(FIRST_FORMAT));
    deployed.start("before", "''");
    deployed.deploy(KEYS);
    deployed.start("after", "''");
    TestCluster cluster = deployed.three;
    // The first effects are in the journal; the second ones run on a node that has learned the
    // cluster ID from a snapshot.
    cluster.crash(3);
    cluster.restart(3);
    cluster.sendSnapshot(1, 3);
    cluster.elect(3);
    cluster.settle();

    assertThat(keys(cluster, 3, "before")).matches("\\[\"test/before/1/1\",\"test/before/1/3\"]");
    assertThat(keys(cluster, 3, "after"))
        .matches("\\[\"(test-[0-9a-f]{16})/after/2/1\",\"\\1/after/2/3\"]");
  }

  private static CompletableFuture<Answer> start(
      TestCluster cluster, String id, Map<String, String> headers, boolean headersRequired) {
    Request.Start start =
        new Request.Start(
            "w",
            0,
            id,
            "\"once\"".getBytes(StandardCharsets.UTF_8),
            Request.Start.NO_TIMEOUT,
            headers);
    Request.Command request =
        headersRequired
            ? new Request.StartAgain(start, "r", IdReuse.NEVER, "", new byte[0], false, null)
            : start;
    CompletableFuture<Answer> started = cluster.engine(1).requests().execute(request);
    cluster.settle();
    return started;
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aStartKeepsItsHeaders(boolean headersRequired) {
    Map<String, String> headers = Map.of("trace", "7");
    TestCluster cluster = cluster();
    cluster.announceAll();
    assertThat(start(cluster, "w", headers, headersRequired)).isCompleted();
    assertThat(cluster.describe(2, "w").headers()).isEqualTo(headers);
  }

  @Test
  void headersThatAClientDidNotCheckAreRefused() {
    TestCluster cluster = cluster();
    cluster.announceAll();
    assertThatThrownBy(start(cluster, "w", Map.of("", "x"), false)::join)
        .hasCauseInstanceOf(RefusedException.class)
        .hasMessageContaining("a header needs a name");
  }

  @Test
  void theFormatSurvivesRestartsAndSnapshots() {
    TestCluster cluster = cluster();
    cluster.crash(3);
    cluster.announce(1);
    cluster.announce(2);
    cluster.restart(3);
    cluster.announce(3);
    assertThat(format(cluster, 1)).isEqualTo(Format.NEWEST);

    cluster.crash(2);
    cluster.restart(2);
    cluster.sendSnapshot(1, 2);
    assertThat(format(cluster, 2)).isEqualTo(Format.NEWEST);
    cluster.crashAll();
    cluster.restart(2);
    cluster.restart(3);
    cluster.elect(3);
    cluster.settle();
    assertThat(format(cluster, 3)).isEqualTo(Format.NEWEST);
  }

  @Test
  void aRequestNeedingANewerFormatIsRejectedAndNamesTheOldMembers() {
    TestCluster cluster = cluster(3);
    cluster.announce(1);
    cluster.announce(3);
    WorkflowTypes types = new WorkflowTypes(List.of(TYPE));
    Deployments deployments =
        new Deployments(
            "n1",
            types,
            type -> 1,
            () ->
                new DeploymentState.Snapshot(List.of(), null, SchemaState.Schemas.NONE, List.of()));
    ClusterCapabilities capabilities = new ClusterCapabilities(types, Set.of(), deployments);
    capabilities.replaceAnnouncements(cluster.engine(1).views().nodes());
    capabilities.setMembers(cluster.engine(1).configuration());

    assertThatThrownBy(
            () -> capabilities.requireFormat(Format.NEWEST, "a start that replaces an ended run"))
        .isInstanceOf(RefusedException.class)
        .hasMessage(
            "a start that replaces an ended run has to wait until every member has started with this release: start or remove"
                + " member 2 (not started yet), n3");
    capabilities.setFormat(Format.NEWEST);
    capabilities.requireFormat(Format.NEWEST, "a start that replaces an ended run");
  }
}
