package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.internal.wire.Format;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A cluster writes its log and state in the newest {@link Format} that all its members support. */
class FormatRaiseTest {
  private static final int PREVIOUS = Format.NEWEST - 1;

  private final ProgramWorkflow program = new ProgramWorkflow();

  @Test
  void theSameLeaderRaisesTheFormatAgainAfterAnotherUpgrade() {
    TestCluster cluster = program.on(TestCluster.unopened(3, config -> config, program.type));
    List.of(2, 3).forEach(node -> cluster.node(node).format = PREVIOUS);
    cluster.open();
    cluster.elect(1);
    cluster.settle();
    cluster.announceAll();
    assertThat(cluster.engine(1).views().format()).isEqualTo(PREVIOUS);

    for (int node : List.of(2, 3)) {
      cluster.crash(node);
      cluster.node(node).format = Format.NEWEST;
      cluster.restart(node);
      cluster.announce(node);
    }
    cluster.settle();
    assertThat(cluster.engine(1).views().format()).isEqualTo(Format.NEWEST);
  }
}
