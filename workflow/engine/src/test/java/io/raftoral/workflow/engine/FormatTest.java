package io.raftoral.workflow.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.storage.StateStore;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.IdReuse;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.TypeRef;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.engine.cluster.ClusterCapabilities;
import io.raftoral.workflow.engine.cluster.Deployments;
import io.raftoral.workflow.engine.cluster.WorkflowTypes;
import io.raftoral.workflow.engine.state.apply.DeploymentState;
import io.raftoral.workflow.engine.state.apply.SchemaState;
import io.raftoral.workflow.engine.state.codec.KeyLayout;
import io.raftoral.workflow.engine.state.store.StateReader;
import io.raftoral.workflow.wire.Answer;
import io.raftoral.workflow.wire.Format;
import io.raftoral.workflow.wire.Request;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** A group never writes a format that one of its members cannot read. */
class FormatTest {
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

  /** Returns the keys of an effect before and one after a signal. */
  private static final WorkflowType<String, List<String>> KEYS =
      WorkflowType.of(
          "keys",
          1,
          new TypeRef<String>() {},
          new TypeRef<List<String>>() {},
          (context, input) -> {
            String first =
                context.sideEffect("first", String.class, EffectContext::operationKey).call();
            context.receive("go", String.class);
            return List.of(
                first,
                context.sideEffect("second", String.class, EffectContext::operationKey).call());
          });

  /** Returns three nodes, of which those in {@code old} support only the first format. */
  private static TestCluster cluster(int... old) {
    TestCluster cluster = TestCluster.unopened(3, config -> config, TYPE, KEYS);
    for (int node : old) {
      cluster.node(node).format = Format.FIRST;
    }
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
    TestCluster three = cluster(2, 3);
    three.announceAll();
    upgrade(three, 2);
    assertThat(format(three, 1)).isEqualTo(Format.FIRST);

    upgrade(three, 3);
    assertThat(List.of(format(three, 1), format(three, 2), format(three, 3)))
        .containsOnly(Format.NEWEST);
    assertThat(three.digests().stream().distinct()).hasSize(1);
  }

  @Test
  void aMemberThatHasNeverBeenUpCountsAsOld() {
    TestCluster three = cluster();
    three.announce(1);
    three.announce(2);
    assertThat(format(three, 1)).isEqualTo(Format.FIRST);
    assertThat(three.engine(1).views().mayRaiseFormat()).isTrue();
  }

  @Test
  void aNewClusterNeedNotWaitForAMemberThatHasNeverBeenUp() {
    TestCluster three = cluster();
    three.announce(1);
    three.announce(2);
    assertThat(three.engine(1).raiseFormatIfNew()).isTrue();
    three.settle();
    assertThat(List.of(format(three, 1), format(three, 2))).containsOnly(Format.NEWEST);
  }

  @Test
  void anAnnouncedOldMemberKeepsANewClusterOnTheOldFormat() {
    TestCluster three = cluster(2);
    three.announce(1);
    three.announce(2);
    assertThat(three.engine(1).raiseFormatIfNew()).isTrue();
    three.settle();
    assertThat(format(three, 1)).isEqualTo(Format.FIRST);
  }

  @Test
  void aClusterWithWorkflowsWaitsForMembersThatHaveNeverBeenUp() {
    TestCluster three = cluster();
    three.announce(1);
    three.announce(2);
    three.submit("w", "o-1", "\"once\"");
    three.settle();
    assertThat(three.engine(1).raiseFormatIfNew()).isFalse();
    assertThat(format(three, 1)).isEqualTo(Format.FIRST);
  }

  @Test
  void anOldMemberThatBlocksAFormatUpgradeIsReported() {
    TestCluster three = cluster(3);
    three.announceAll();
    assertThat(three.engine(1).views().mayRaiseFormat()).isFalse();
  }

  @Test
  void runsKeepTheFormatInWhichTheyBeganAndTheirSuccessorsTakeTheNewest() {
    TestCluster three = cluster(3);
    three.announceAll();
    three.submit("w", "before", "\"again\"");
    three.settle();
    upgrade(three, 3);
    three.submit("w", "after", "\"once\"");
    three.settle();
    assertThat(formatOf(three, "before")).isEqualTo(Format.FIRST);
    assertThat(formatOf(three, "after")).isEqualTo(Format.NEWEST);

    byte[] value = "\"x\"".getBytes(StandardCharsets.UTF_8);
    var _ =
        three.engine(1).requests().execute(new Request.Signal("before", "r", "go", value, false));
    three.settle();
    assertThat(formatOf(three, "before"))
        .as("of the run that continues it")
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
  void effectKeysIncludeTheClusterIdOnlyInRunsStartedWithIt() {
    TestCluster three = cluster(3);
    three.announceAll();
    three.submit("keys", "before", "\"\"");
    three.settle();
    upgrade(three, 3);
    three.submit("keys", "after", "\"\"");
    three.settle();

    // The first effects are in the journal; the second ones run on a node that has learned the id
    // from a snapshot.
    three.crash(3);
    three.restart(3);
    three.sendSnapshot(1, 3);
    three.elect(3);
    three.settle();

    assertThat(keys(three, 3, "before")).matches("\\[\"test/before/1/1\",\"test/before/1/3\"]");
    assertThat(keys(three, 3, "after"))
        .matches("\\[\"(test-[0-9a-f]{16})/after/2/1\",\"\\1/after/2/3\"]");
  }

  private static CompletableFuture<Answer> start(
      TestCluster cluster, String id, Map<String, String> headers, boolean surely) {
    Request.Start start =
        new Request.Start(
            "w",
            0,
            id,
            "\"once\"".getBytes(StandardCharsets.UTF_8),
            Request.Start.NO_TIMEOUT,
            headers);
    Request.Command request =
        surely ? new Request.StartAgain(start, "r", IdReuse.NEVER, "", new byte[0]) : start;
    CompletableFuture<Answer> started = cluster.engine(1).requests().execute(request);
    cluster.settle();
    return started;
  }

  @Test
  void optionalHeadersAreOmittedUntilAllMembersSupportHeaders() {
    Map<String, String> headers = Map.of("trace", "7");
    TestCluster three = cluster(3);
    three.announceAll();
    assertThat(start(three, "before", headers, false)).isCompleted();
    assertThat(three.describe(2, "before").headers()).isEmpty();
    assertThatThrownBy(start(three, "sure", headers, true)::join)
        .hasMessageContaining("with headers")
        .hasMessageContaining("missing on n3");

    upgrade(three, 3);
    assertThat(start(three, "sure", headers, true)).isCompleted();
    assertThat(start(three, "after", headers, false)).isCompleted();
    assertThat(three.describe(2, "sure").headers()).isEqualTo(headers);
    assertThat(three.describe(3, "after").headers()).isEqualTo(headers);
  }

  @Test
  void headersThatAClientDidNotCheckAreRefused() {
    TestCluster three = cluster();
    three.announceAll();
    assertThatThrownBy(start(three, "w", Map.of("", "x"), false)::join)
        .hasCauseInstanceOf(RefusedException.class)
        .hasMessageContaining("a header needs a name");
  }

  @Test
  void theFormatSurvivesRestartsAndSnapshots() {
    TestCluster three = cluster();
    three.crash(3);
    three.announce(1);
    three.announce(2);
    three.restart(3);
    three.announce(3);
    assertThat(format(three, 1)).isEqualTo(Format.NEWEST);

    three.crash(2);
    three.restart(2);
    three.sendSnapshot(1, 2);
    assertThat(format(three, 2)).isEqualTo(Format.NEWEST);
    three.crashAll();
    three.restart(2);
    three.restart(3);
    three.elect(3);
    three.settle();
    assertThat(format(three, 3)).isEqualTo(Format.NEWEST);
  }

  @Test
  void aRequestNeedingANewerFormatIsRejectedAndNamesTheOldMembers() {
    TestCluster three = cluster(3);
    three.announce(1);
    three.announce(3);
    WorkflowTypes types = new WorkflowTypes(List.of(TYPE));
    Deployments deployments =
        new Deployments(
            "n1",
            types,
            type -> 1,
            () -> new DeploymentState.Snapshot(List.of(), null, SchemaState.Schemas.NONE));
    ClusterCapabilities capabilities = new ClusterCapabilities(types, Set.of(), deployments);
    capabilities.replaceAnnouncements(three.engine(1).views().nodes());
    capabilities.setMembers(three.engine(1).configuration());

    assertThatThrownBy(
            () -> capabilities.requireFormat(Format.NEWEST, "a start that replaces an ended run"))
        .isInstanceOf(RefusedException.class)
        .hasMessage(
            "a start that replaces an ended run needs every member of the cluster to run a newer release, which is missing on"
                + " member 2 (not started yet), n3");
    capabilities.setFormat(Format.NEWEST);
    capabilities.requireFormat(Format.NEWEST, "a start that replaces an ended run");
  }
}
