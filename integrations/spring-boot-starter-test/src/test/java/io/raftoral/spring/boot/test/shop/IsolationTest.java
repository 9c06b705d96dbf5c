package io.raftoral.spring.boot.test.shop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.BDDMockito.given;

import io.raftoral.simulation.junit.SimulatedCluster;
import io.raftoral.spring.boot.test.WorkflowTest;
import io.raftoral.workflow.ClientCall;
import io.raftoral.workflow.ClientInterceptor;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.WorkflowInterceptor;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.annotation.Import;
import org.springframework.test.context.bean.override.mockito.MockitoBean;

/**
 * The context starts only if the bucket is replaced and the JDBC export is skipped, because it has
 * neither an S3 client nor a DataSource.
 */
@WorkflowTest(properties = "spring.config.import=file:src/test/production.properties")
@Import(IsolationTest.Recorder.class)
class IsolationTest {
  @MockitoBean private Bank bank;
  @Autowired private RaftoralClient client;
  @Autowired private Recorder recorder;

  static class Recorder implements WorkflowInterceptor, ClientInterceptor {
    final List<String> calls = new CopyOnWriteArrayList<>();

    @Override
    public <T extends @Nullable Object> T effect(EffectContext effect, Callable<T> attempt)
        throws Exception {
      calls.add("effect");
      return attempt.call();
    }

    @Override
    public <T extends @Nullable Object> T intercept(ClientCall call, Supplier<T> next) {
      calls.add("client");
      return next.get();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"first", "second"})
  void testsReuseTheIdsOfFinishedAndOpenRuns(String receipt) {
    given(bank.charge("o-1")).willReturn(receipt);

    assertThat(client.stream(RunFilter.ALL)).isEmpty();
    assertThat(client.start(Reminder::run, "order-1", "o-1", 0).result()).isEqualTo(receipt);
    client.start(Reminder::run, "open", receipt, 30);
  }

  @Test
  void aSimulatedClusterHasTheInterceptors(SimulatedCluster cluster) {
    recorder.calls.clear();

    cluster.client().start(Reminder::run, "order-1", "o-1", 0).result();

    assertThat(recorder.calls).contains("client", "effect");
  }
}
