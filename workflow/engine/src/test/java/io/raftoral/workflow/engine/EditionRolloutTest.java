package io.raftoral.workflow.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.engine.RacingCluster.Rules;
import io.raftoral.workflow.weave.RunOfFormat;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Edition 2 code gets no edition 1 run only because the cluster is not ready. */
class EditionRolloutTest {
  private static final WorkflowType<String, String> NEW =
      Rules.EDITION_3.type(
          "new", (context, _) -> "defaults " + ((RunOfFormat) context).hasStepDefaults());
  private static final WorkflowType<String, String> PARENT =
      Rules.EDITION_1.type((context, _) -> context.startChild(NEW, "child", "").result());

  @ParameterizedTest(name = "{0} of 3 members have announced their types")
  @ValueSource(ints = {0, 2})
  void startsWaitUntilTheClusterIsReady(int announced) {
    TestCluster cluster = TestCluster.of(3, NEW, PARENT);
    cluster.announcesAtStart = false;
    cluster.elect(1);
    cluster.settle();
    IntStream.rangeClosed(1, announced).forEach(cluster::announce);
    cluster.submit("w", "w", "\"\"");
    cluster.advance(2_000);

    assertThat(cluster.start("new", "early", "\"\"").exceptionNow())
        .isInstanceOfSatisfying(
            RefusedException.class,
            refused -> assertThat(refused.code()).isEqualTo(RefusedException.Code.UNAVAILABLE));
    assertThat(cluster.engine(1).views().exists("child")).isFalse();

    cluster.announceAll();
    cluster.submit("new", "late", "\"\"");
    cluster.advance(2_000);
    assertThat(List.of("w", "late"))
        .map(id -> cluster.describe(1, id).result())
        .containsOnly("\"defaults true\"");
  }
}
