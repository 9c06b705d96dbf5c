package io.raftoral.examples.samples;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.simulation.junit.SimulatedCluster;
import io.raftoral.workflow.ReplicatedVar;
import io.raftoral.workflow.SideEffectFailedException;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.base.OldRules;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The annotated samples continue the stored runs of their plain API predecessors in 0.5.0. */
class ReleasedSamplesTest {
  private static final long DAY_MS = Duration.ofDays(1).toMillis();
  private static final WorkflowType<Sleeper.Request, Sleeper.Answer> SLEEPER =
      WorkflowType.of(
          "sleeper", 1, Sleeper.Request.class, Sleeper.Answer.class, ReleasedSamplesTest::sleep);
  private static final WorkflowType<RetryLoop.Request, RetryLoop.Answer> RETRY_LOOP =
      WorkflowType.of(
          "retry-loop",
          1,
          RetryLoop.Request.class,
          RetryLoop.Answer.class,
          ReleasedSamplesTest::retry);

  @RegisterExtension
  final SimulatedCluster cluster =
      SimulatedCluster.of(3)
          .register(
              SLEEPER.withOldRules(OldRules.EDITION_1), RETRY_LOOP.withOldRules(OldRules.EDITION_1))
          .build();

  @Test
  void storedRunsContinue() {
    var sleeper = cluster.start(SLEEPER, "s", new Sleeper.Request(3 * DAY_MS));
    var loop = cluster.start(RETRY_LOOP, "r", new RetryLoop.Request("api", 3, 5, DAY_MS));
    cluster.advance(Duration.ofHours(36));
    assertThat(loop.query("retry_count", Integer.class)).isEqualTo(2);

    cluster.deploy(Sleeper.type(), RetryLoop.type((_, request, retry) -> call(request, retry)));

    assertThat(loop.result()).isEqualTo(new RetryLoop.Answer("sunny", 3));
    assertThat(sleeper.result().sleptMillis()).isBetween(3 * DAY_MS, 3 * DAY_MS + 60_000);
  }

  private static String call(RetryLoop.Request request, int retry) throws IOException {
    if (retry < request.failures()) throw new IOException("busy");
    return "sunny";
  }

  private static Sleeper.Answer sleep(WorkflowContext context, Sleeper.Request request) {
    Instant asleep = context.now();
    context.sleep(Duration.ofMillis(request.millis()));
    return new Sleeper.Answer(Duration.between(asleep, context.now()).toMillis());
  }

  private static RetryLoop.Answer retry(WorkflowContext context, RetryLoop.Request request) {
    ReplicatedVar<Integer> count = context.replicated("retry_count", Integer.class, 0);
    ReplicatedVar<@Nullable String> result = context.replicated("result", String.class, null);
    while (result.get() == null && count.get() <= request.maxRetries()) {
      try {
        result.set(
            context
                .sideEffect("call-api", String.class, _ -> call(request, count.get()))
                .withTimeout(Duration.ofMinutes(1))
                .call());
      } catch (SideEffectFailedException e) {
        count.update(n -> n + 1);
        context.sleep(Duration.ofMillis(request.backoffMs()));
      }
    }
    return new RetryLoop.Answer(result.get(), count.get());
  }
}
