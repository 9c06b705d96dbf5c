package io.raftoral.agents;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.simulation.junit.VirtualCluster;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.WorkflowType;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class UnusableAnswerTest {
  private final AtomicInteger requests = new AtomicInteger();

  private String ask(String finish, boolean isWrapped) {
    requests.incrementAndGet();
    var message = new ModelAnswer.Message("We will", List.of(), finish, Map.of(), Map.of());
    var answer = new ModelAnswer("m", "", ModelAnswer.Tokens.NONE, List.of(message), Map.of());
    try {
      return UnusableAnswerException.requireComplete(answer, false).model();
    } catch (UnusableAnswerException unusable) {
      throw isWrapped ? new IllegalStateException(unusable) : unusable;
    }
  }

  @ParameterizedTest
  @CsvSource({"length,false,1", "length,true,1", "content_filter,false,1", "error,false,3"})
  void anApplicationsStepRetriesAProviderErrorButNoAnswerThatWasCutOff(
      String finish, boolean isWrapped, int expected) {
    WorkflowType<String, String> type =
        WorkflowType.of(
            "w",
            1,
            String.class,
            String.class,
            (context, input) ->
                context
                    .sideEffect("ask", String.class, _ -> ask(input, isWrapped))
                    .withRetry(RetryPolicy.exponential(3, Duration.ofSeconds(1)))
                    .withTimeout(Duration.ofMinutes(1))
                    .call());
    try (VirtualCluster cluster = VirtualCluster.of(1).register(type).open()) {
      assertThatThrownBy(() -> cluster.client().start(type, "w", finish).result())
          .hasMessageContaining("finish reason " + finish);
    }
    assertThat(requests).hasValue(expected);
  }
}
