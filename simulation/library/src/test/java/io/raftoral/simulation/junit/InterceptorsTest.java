package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.ClientCall;
import io.raftoral.workflow.ClientInterceptor;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.InterceptedRun;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.WorkflowHandle;
import io.raftoral.workflow.WorkflowInterceptor;
import io.raftoral.workflow.WorkflowType;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class InterceptorsTest {
  private final List<String> events = new ArrayList<>();

  /** Runs for an hour, with two branches and an effect that succeeds on its second attempt. */
  private final WorkflowType<String, String> work =
      WorkflowType.of(
          "work",
          1,
          String.class,
          String.class,
          (context, none) -> {
            context.sleep(Duration.ofHours(1));
            List<String> branchResults = context.all(List.of(() -> "a", () -> "b"));
            return String.join("", branchResults)
                + context
                    .<String>sideEffect(
                        "call",
                        String.class,
                        effect -> {
                          events.add("body " + effect.attempt());
                          if (effect.attempt() == 1) {
                            throw new IllegalStateException("busy");
                          }
                          return "c";
                        })
                    .withTimeout(Duration.ofHours(1))
                    .withRetry(RetryPolicy.exponential(2, Duration.ofSeconds(1)))
                    .call();
          });

  private SimulatedCluster cluster(WorkflowType<?, ?> type, WorkflowInterceptor... interceptors) {
    SimulatedCluster.Builder builder = SimulatedCluster.of(3).register(type);
    List.of(interceptors).forEach(builder::interceptor);
    return builder.build().open();
  }

  /** Records live events, and ignores replayed ones. */
  private final class RecordingInterceptor implements WorkflowInterceptor {
    private final String name;
    private int threads;

    private RecordingInterceptor(String name) {
      this.name = name;
    }

    @Override
    public <T extends @Nullable Object> T run(InterceptedRun run, Callable<T> code)
        throws Exception {
      threads++;
      if (run.isLive()) {
        events.add(name + " begins " + run.workflowType() + run.branch());
      }
      T result = code.call();
      if (run.isLive()) {
        events.add(name + " ends " + run.workflowId() + run.branch());
      }
      return result;
    }

    @Override
    public <T extends @Nullable Object> T effect(EffectContext effect, Callable<T> attempt)
        throws Exception {
      events.add(
          name
              + " attempt "
              + effect.attempt()
              + Workflow.attempt()
              + " of "
              + effect.workflowType());
      return attempt.call();
    }
  }

  @Test
  void interceptorsSeeEachThreadAndAttemptOnceInRegistrationOrder() {
    RecordingInterceptor outer = new RecordingInterceptor("outer");
    try (SimulatedCluster cluster = cluster(work, outer, new RecordingInterceptor("inner"))) {
      assertThat(cluster.start(work, "w", "").result()).isEqualTo("abc");
    }
    assertThat(events)
        .containsSubsequence(
            "outer begins work",
            "inner begins work",
            "outer attempt 11 of work",
            "inner attempt 11 of work",
            "body 1",
            "outer attempt 22 of work",
            "body 2",
            "inner ends w",
            "outer ends w")
        .contains("outer begins work3.0.", "inner ends w3.1.")
        .doesNotHaveDuplicates();
    assertThat(outer.threads).as("threads on all nodes").isGreaterThanOrEqualTo(9);
  }

  @Test
  void stepsReplayedAfterAFailoverAreNotReportedAsLive() {
    try (SimulatedCluster cluster = cluster(work, new RecordingInterceptor("log"))) {
      SimulatedRun<String> run = cluster.start(work, "w", "");
      cluster.advance(Duration.ofMinutes(1));
      cluster.restartAll();
      assertThat(run.result()).isEqualTo("abc");
    }
    assertThat(events).contains("log begins work", "log ends w").doesNotHaveDuplicates();
  }

  /** Violates the interceptor contract in every way. */
  private static final class MisbehavingInterceptor implements WorkflowInterceptor {
    private int calls;

    @Override
    public <T extends @Nullable Object> T run(InterceptedRun run, Callable<T> code)
        throws Exception {
      switch (calls++ % 4) {
        case 0 -> throw new IllegalStateException("before");
        case 1 -> Workflow.now();
        case 2 -> {
          code.call();
          throw new IllegalStateException("after");
        }
        default -> {
          code.call();
          return code.call();
        }
      }
      return code.call();
    }

    @Override
    public <T extends @Nullable Object> T effect(EffectContext effect, Callable<T> attempt)
        throws Exception {
      try {
        return attempt.call();
      } finally {
        Workflow.context().sleep(Duration.ofHours(1));
      }
    }
  }

  @Test
  void failingInterceptorsDoNotAffectTheRun() {
    try (SimulatedCluster cluster =
        cluster(work, new MisbehavingInterceptor(), new RecordingInterceptor("log"))) {
      for (int i = 0; i < 4; i++) {
        assertThat(cluster.start(work, "w" + i, "").result()).isEqualTo("abc");
      }
    }
    assertThat(events.stream().filter("body 2"::equals)).hasSize(4);
  }

  @Test
  void anInterceptorCanPreventAnAttempt() {
    WorkflowInterceptor breaker =
        new WorkflowInterceptor() {
          @Override
          public <T extends @Nullable Object> T effect(EffectContext effect, Callable<T> attempt)
              throws Exception {
            if (effect.attempt() == 1) {
              throw new IllegalStateException("the circuit is open");
            }
            return attempt.call();
          }
        };
    try (SimulatedCluster cluster = cluster(work, breaker)) {
      assertThat(cluster.start(work, "w", "").result()).isEqualTo("abc");
    }
    assertThat(events).containsExactly("body 2");
  }

  @Test
  void clientInterceptorsSeeEachCallAndAddStartHeaders() {
    WorkflowType<String, String> type =
        WorkflowType.of(
            "asked",
            1,
            String.class,
            String.class,
            (context, none) -> {
              var sum = context.replicated("sum", Integer.class, 0);
              context.<Integer, Integer>onUpdate(
                  "add", Integer.class, Integer.class, more -> sum.update(before -> before + more));
              return context.receive("end", String.class) + context.headers();
            });
    ClientInterceptor interceptor =
        new ClientInterceptor() {
          @Override
          public <T extends @Nullable Object> T intercept(ClientCall call, Supplier<T> next) {
            call.header("trace", "7");
            events.add(call.toString());
            var _ = next.get();
            return next.get();
          }
        };
    try (SimulatedCluster cluster =
        SimulatedCluster.of(1).register(type).clientInterceptor(interceptor).build().open()) {
      WorkflowHandle<String> run =
          cluster
              .client()
              .with(StartOptions.DEFAULT.withHeader("tenant", "blue"))
              .start(type, "w", "");
      assertThat(run.update("add", Integer.class, 2)).isEqualTo(2);
      assertThat(run.query("sum", Integer.class))
          .as("each call was executed twice, and took effect once")
          .isEqualTo(2);
      run.signal("end", "end");
      assertThat(run.result()).isEqualTo("end{tenant=blue, trace=7}");
      assertThat(run.describe().headers()).isEqualTo(Map.of("tenant", "blue", "trace", "7"));
    }
    assertThat(events)
        .containsExactly(
            "start asked of w",
            "update add of w",
            "query sum of w",
            "signal end of w",
            "result of w",
            "describe of w");
  }
}
