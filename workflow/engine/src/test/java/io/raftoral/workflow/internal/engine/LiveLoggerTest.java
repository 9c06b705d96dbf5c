package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.WorkflowType;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.slf4j.event.Level;
import org.slf4j.spi.LoggingEventBuilder;
import org.slf4j.spi.NOPLoggingEventBuilder;

/**
 * A workflow's logger writes only on the node that owns the run, although all nodes run the code.
 */
class LiveLoggerTest {

  @Test
  void onlyOneOfThreeNodesLogsEvenWithTheFluentApi() {
    List<LoggingEventBuilder> builders = new ArrayList<>();
    WorkflowType<String, String> type =
        WorkflowType.of(
            "speaks",
            1,
            String.class,
            String.class,
            (context, input) -> {
              builders.add(context.logger().atError());
              builders.add(context.logger().atLevel(Level.ERROR));
              return input;
            });
    TestCluster cluster = TestCluster.of(3, type);
    cluster.elect(1);
    cluster.settle();
    cluster.submit("speaks", "w", "\"\"");
    cluster.settle();

    assertThat(builders).hasSize(6);
    assertThat(builders)
        .filteredOn(builder -> !(builder instanceof NOPLoggingEventBuilder))
        .hasSize(2);
  }
}
