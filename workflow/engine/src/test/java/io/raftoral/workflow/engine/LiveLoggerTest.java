package io.raftoral.workflow.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.WorkflowType;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.slf4j.event.Level;
import org.slf4j.spi.LoggingEventBuilder;
import org.slf4j.spi.NOPLoggingEventBuilder;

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
    TestCluster three = TestCluster.of(3, type);
    three.elect(1);
    three.settle();
    three.submit("speaks", "w", "\"\"");
    three.settle();

    assertThat(builders).hasSize(6);
    assertThat(builders)
        .filteredOn(builder -> !(builder instanceof NOPLoggingEventBuilder))
        .hasSize(2);
  }
}
