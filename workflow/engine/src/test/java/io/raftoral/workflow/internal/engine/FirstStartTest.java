package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.base.OldRules;
import io.raftoral.workflow.internal.weave.RunOfFormat;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A run never gets older rules only because the cluster is not ready. */
class FirstStartTest {
  private static final WorkflowType<String, String> NEW =
      WorkflowType.of(
          "new",
          1,
          String.class,
          String.class,
          (context, _) -> "defaults " + ((RunOfFormat) context).hasStepDefaults());

  @ParameterizedTest(name = "{0} of 3 members have announced their types")
  @ValueSource(ints = {0, 2})
  void startsWaitUntilTheClusterIsReady(int announced) {
    TestCluster cluster = TestCluster.of(3, NEW);
    cluster.announcesAtStart = false;
    cluster.elect(1);
    cluster.settle();
    IntStream.rangeClosed(1, announced).forEach(cluster::announce);

    cluster.advance(2_000);

    assertThat(cluster.start("new", "early", "\"\"").exceptionNow())
        .isInstanceOfSatisfying(
            RefusedException.class,
            refused -> assertThat(refused.code()).isEqualTo(RefusedException.Code.UNAVAILABLE));

    cluster.announceAll();
    cluster.submit("new", "late", "\"\"");
    cluster.advance(2_000);
    assertThat(cluster.describe(1, "late").result()).isEqualTo("\"defaults true\"");
  }

  @Test
  void aNodeWithUnchangedCodeIsNotAnnouncedWhileItsStoredRulesAreOlder() {
    WorkflowType<String, String> type = Scenarios.type((_, input) -> input);
    TestCluster cluster = TestCluster.of(1, type.withOldRules(OldRules.EDITION_2));
    cluster.elect(1);
    cluster.crash(1);
    cluster.node(1).registered = List.of(type);
    cluster.restart(1);
    cluster.elect(1);
    cluster.settle();
    assertThat(cluster.engine(1).views().isAnnounced()).isFalse();

    cluster.announce(1);
    assertThat(cluster.engine(1).views().isAnnounced()).isTrue();
  }
}
