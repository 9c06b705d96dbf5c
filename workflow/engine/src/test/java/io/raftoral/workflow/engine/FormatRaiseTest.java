package io.raftoral.workflow.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.wire.Format;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A group uses the newest format that all its members support. */
class FormatRaiseTest {
  private final ProgramWorkflow program = new ProgramWorkflow();

  @Test
  void theSameLeaderRaisesTheFormatAgainAfterAnotherUpgrade() {
    TestCluster three = program.on(TestCluster.unopened(3, config -> config, program.type));
    List.of(2, 3).forEach(node -> three.node(node).format = Format.SECOND);
    three.open();
    three.elect(1);
    three.settle();
    three.announceAll();
    assertThat(three.engine(1).views().format()).isEqualTo(Format.SECOND);

    for (int node : List.of(2, 3)) {
      three.crash(node);
      three.node(node).format = Format.NEWEST;
      three.restart(node);
      three.announce(node);
    }
    three.settle();
    assertThat(three.engine(1).views().format()).isEqualTo(Format.NEWEST);
  }
}
