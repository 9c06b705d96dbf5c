package io.raftoral.workflow.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.EffectProgress;
import io.raftoral.workflow.OutcomeUnknownException;
import io.raftoral.workflow.RetryLaterException;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.SideEffectFailedException;
import io.raftoral.workflow.WorkflowType;
import java.io.IOException;
import java.net.ConnectException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

/** Effect attempts, their outcomes, and the context that each receives. */
class EffectAttemptsTest {
  private final AtomicReference<TestCluster> cluster = new AtomicReference<>();

  private TestCluster running(WorkflowType<String, String> type) {
    TestCluster three = led(type);
    three.submit(type.name(), "w", "\"in\"");
    return three;
  }

  private TestCluster led(WorkflowType<String, String> type) {
    TestCluster three = TestCluster.of(3, type);
    cluster.set(three);
    three.elect(1);
    three.settle();
    return three;
  }

  private static WorkflowType<String, String> effect(
      RetryPolicy retry, Delivery delivery, io.raftoral.workflow.EffectBody<String> body) {
    return WorkflowType.of(
        "effect",
        1,
        String.class,
        String.class,
        (context, input) -> {
          try {
            return context
                .sideEffect("e", String.class, body)
                .withRetry(retry)
                .withDelivery(delivery)
                .withTimeout(Duration.ofSeconds(10))
                .call();
          } catch (OutcomeUnknownException unknown) {
            return "unknown";
          } catch (SideEffectFailedException failed) {
            return failed.failureType();
          }
        });
  }

  private static RetryPolicy attempts(int most) {
    return RetryPolicy.exponential(most, Duration.ofSeconds(1));
  }

  @Test
  void attemptsAndBackoffAreDurableAndSurviveFailover() {
    TestCluster three =
        running(
            effect(
                attempts(4),
                Delivery.AT_LEAST_ONCE,
                context -> {
                  cluster.get().world.call(context);
                  if (context.attempt() < 4) {
                    throw new IOException("attempt " + context.attempt());
                  }
                  return "attempt " + context.attempt();
                }));
    three.settle();
    assertThat(three.world.calls()).hasSize(1);
    three.advance(999);
    assertThat(three.world.calls()).hasSize(1);
    three.advance(1);
    assertThat(three.world.calls()).hasSize(2);

    // The second wait is two seconds; half of it passes before the leader dies.
    three.advance(1_000);
    three.crash(1);
    three.elect(2);
    three.settle();
    three.advance(999);
    assertThat(three.world.calls()).hasSize(2);
    three.advance(1);
    assertThat(three.world.calls()).hasSize(3);
    three.advance(4_000);

    assertThat(three.describe(2, "w").result()).isEqualTo("\"attempt 4\"");
    assertThat(three.world.calls())
        .extracting(call -> call.context().attempt())
        .containsExactly(1, 2, 3, 4);
    assertThat(three.world.calls())
        .extracting(call -> call.context().idempotencyKey())
        .doesNotHaveDuplicates();
  }

  @Test
  void aRetryWaitsForTheDelayThatTheServiceRequests() {
    TestCluster three =
        led(
            effect(
                attempts(3),
                Delivery.AT_LEAST_ONCE,
                context -> {
                  cluster.get().world.call(context);
                  if (context.attempt() < 3) {
                    // The second time it asks for less than the policy's own wait of two seconds.
                    throw new RetryLaterException(
                        Duration.ofMillis(context.attempt() == 1 ? 30_000 : 5),
                        new IOException("429"));
                  }
                  return "asked " + context.attempt() + " times";
                }));
    three.announceAll();
    three.submit("effect", "w", "\"in\"");
    three.advance(20_000);
    three.crash(1);
    three.elect(2);
    three.settle();
    three.advance(9_999);
    assertThat(three.world.calls()).hasSize(1);
    three.advance(1);
    assertThat(three.world.calls()).hasSize(2);
    three.advance(1_999);
    assertThat(three.world.calls()).hasSize(2);
    three.advance(1);

    assertThat(three.describe(2, "w").result()).isEqualTo("\"asked 3 times\"");
    assertThat(three.describe(3, "w").result()).isEqualTo("\"asked 3 times\"");
  }

  @Test
  void nonRetryableExceptionsAndTheirSubclassesFailImmediately() {
    TestCluster three =
        running(
            effect(
                attempts(5).notOn(List.of(IOException.class)),
                Delivery.AT_LEAST_ONCE,
                context -> {
                  cluster.get().world.call(context);
                  throw new ConnectException("no");
                }));
    three.advance(60_000);

    assertThat(three.world.calls()).hasSize(1);
    for (int node = 1; node <= 3; node++) {
      assertThat(three.describe(node, "w").result()).isEqualTo("\"java.net.ConnectException\"");
    }
  }

  @Test
  void anEffectThatMayRunAtMostOnceIsTriedAgainOnlyIfItProvablyDidNotHappen() {
    io.raftoral.workflow.EffectBody<String> body =
        context -> {
          cluster.get().world.call(context);
          if (context.attempt() < 3) {
            throw new ConnectException("refused");
          }
          throw new IOException("broken pipe");
        };
    TestCluster three =
        running(
            effect(
                attempts(9).notExecutedOn(List.of(ConnectException.class)),
                Delivery.AT_MOST_ONCE,
                body));
    three.advance(60_000);
    assertThat(three.world.calls()).hasSize(3);
    assertThat(three.describe(3, "w").result()).isEqualTo("\"java.io.IOException\"");

    three = running(effect(attempts(9), Delivery.AT_MOST_ONCE, body));
    three.advance(60_000);
    assertThat(three.world.calls()).hasSize(1);
  }

  @Test
  void aTimeoutIsAFailureThatIsRetriedUnlessTheEffectMayRunAtMostOnce() {
    io.raftoral.workflow.EffectBody<String> body =
        context -> {
          cluster.get().world.call(context);
          return "late";
        };
    TestCluster three = TestCluster.of(3, effect(attempts(2), Delivery.AT_LEAST_ONCE, body));
    cluster.set(three);
    three.world.block();
    three.elect(1);
    three.settle();
    three.submit("effect", "w", "\"in\"");
    three.advance(60_000);
    assertThat(three.world.calls()).hasSize(2);
    assertThat(three.describe(2, "w").result())
        .isEqualTo("\"" + TimeoutException.class.getName() + "\"");

    three = TestCluster.of(3, effect(attempts(2), Delivery.AT_MOST_ONCE, body));
    cluster.set(three);
    three.world.block();
    three.elect(1);
    three.settle();
    three.submit("effect", "w", "\"in\"");
    three.advance(60_000);
    assertThat(three.world.calls()).hasSize(1);
    assertThat(three.describe(2, "w").result()).isEqualTo("\"unknown\"");
  }

  @Test
  void theEffectContextIdentifiesTheCaller() {
    TestCluster three =
        running(
            effect(
                RetryPolicy.NONE,
                Delivery.AT_LEAST_ONCE,
                context -> {
                  cluster.get().world.call(context);
                  return "ok";
                }));
    three.settle();
    long run = three.describe(1, "w").summary().run();

    assertThat(three.world.calls()).hasSize(1);
    assertThat(three.world.calls().getFirst().context())
        .isEqualTo(
            new EffectContext(
                "w",
                "e",
                1,
                "test/w/" + run + "/1",
                "test/w/" + run + "/1",
                1,
                "n1",
                EffectProgress.NONE));
  }

  @Test
  void anEffectKnowsWhetherAnotherExecutionMayHaveBegunBefore() {
    TestCluster three =
        running(
            WorkflowType.of(
                "steps",
                1,
                String.class,
                String.class,
                (context, input) -> {
                  for (String name : List.of("a", "b", "c", "d")) {
                    context
                        .sideEffect(
                            name,
                            String.class,
                            effect -> {
                              if (name.equals("c")) {
                                cluster.get().world.blockAtFirst();
                              }
                              cluster.get().world.call(effect);
                              if (name.equals("d") && effect.attempt() == 1) {
                                throw new IOException("again");
                              }
                              return name;
                            })
                        .withRetry(attempts(2))
                        .call();
                  }
                  return "";
                }));
    three.settle();
    three.crash(1);
    three.world.unblock();
    three.elect(2);
    three.advance(10_000);
    assertThat(three.world.calls())
        .extracting(
            call -> call.context().effect() + (call.context().mayHaveBegun() ? " perhaps" : ""))
        .as("nobody knows of the first one of a run, nor of what was under way when its node died")
        .containsExactly("a perhaps", "b", "c", "c perhaps", "d", "d perhaps");
  }
}
