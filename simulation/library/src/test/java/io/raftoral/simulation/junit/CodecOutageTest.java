package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.AesGcm;
import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.EncryptionKeys;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.RunActivity;
import io.raftoral.workflow.ValueCodec;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.platform.commons.util.ExceptionUtils;

/**
 * Tests that runs survive an outage of the value codec, which encrypts their values and may depend
 * on a remote key service. No side effect may be repeated.
 */
class CodecOutageTest {
  private static final Duration OUTAGE = Duration.ofSeconds(5);

  /** Fails every call while it is down. Unlike {@link AesGcm}, it has no keys to fall back on. */
  private static final class RemoteCodec implements ValueCodec {
    private final ValueCodec delegate =
        AesGcm.of(EncryptionKeys.NONE.withEncrypting("k1", new byte[32]));
    private volatile boolean down;
    private volatile Function<String, Exception> failure = IllegalStateException::new;

    /** The outage begins when this has counted down to zero. */
    private final AtomicInteger callsUntilOutage = new AtomicInteger(Integer.MAX_VALUE);

    private ValueCodec service() {
      down |= callsUntilOutage.decrementAndGet() == 0;
      if (down) {
        throw ExceptionUtils.throwAsUncheckedException(failure.apply("the key service is down"));
      }
      return delegate;
    }

    @Override
    public boolean encodes() {
      return service().encodes();
    }

    @Override
    public Encoded encode(byte[] value) {
      return service().encode(value);
    }

    @Override
    public byte[] decode(Encoded value) {
      return service().decode(value);
    }
  }

  private final RemoteCodec codec = new RemoteCodec();
  private final List<String> executedEffects = new ArrayList<>();

  private SimulatedCluster cluster(String owners, WorkflowType<?, ?>... types) {
    return SimulatedCluster.of(3)
        .register(types)
        .owners(Owners.of(owners))
        .valueCodec(codec)
        .build()
        .open();
  }

  private String effect(WorkflowContext context, String name) {
    return context
        .<String>sideEffect(name, String.class, effect -> record(name))
        .withTimeout(Duration.ofHours(1))
        .call();
  }

  private String record(String name) {
    executedEffects.add(name);
    return name;
  }

  @ParameterizedTest
  @CsvSource({
    "leader,AT_LEAST_ONCE",
    "leader,AT_MOST_ONCE",
    "every-node,AT_LEAST_ONCE",
    "every-node,AT_MOST_ONCE"
  })
  void anOutcomeIsKeptUntilItCanBeEncrypted(String owners, Delivery delivery) {
    WorkflowType<String, String> type =
        WorkflowType.of(
            "pay",
            1,
            String.class,
            String.class,
            (context, input) -> {
              context.sleep(Duration.ofSeconds(2));
              return context
                  .<String>sideEffect(
                      "charge",
                      String.class,
                      effect -> {
                        codec.down = executedEffects.isEmpty();
                        return record("charge");
                      })
                  .withTimeout(Duration.ofHours(1))
                  .withDelivery(delivery)
                  .call();
            });
    try (SimulatedCluster cluster = cluster(owners, type)) {
      SimulatedRun<String> run = cluster.start(type, "p", "Ada");
      cluster.advance(OUTAGE.plusSeconds(2));
      RunActivity activity = Objects.requireNonNull(run.describe().summary().activity());
      assertThat(activity.kind()).isEqualTo("blocked");
      assertThat(activity.error()).contains("the key service is down");

      codec.down = false;
      assertThat(run.result()).isEqualTo("charge");
      assertThat(executedEffects).containsExactly("charge");
    }
  }

  @ParameterizedTest
  @EnumSource(Delivery.class)
  void anOutageBeforeAnEffectOnlyDelaysIt(Delivery delivery) {
    WorkflowType<String, String> type =
        WorkflowType.of(
            "pay",
            1,
            String.class,
            String.class,
            (context, input) -> {
              context.sleep(Duration.ofSeconds(2));
              context.replicated("payer", String.class, "").set(input);
              return context
                  .<String>sideEffect("charge", String.class, effect -> record("charge"))
                  .withTimeout(Duration.ofHours(1))
                  .withDelivery(delivery)
                  .call();
            });
    try (SimulatedCluster cluster = cluster("every-node", type)) {
      SimulatedRun<String> run = cluster.start(type, "p", "Ada");
      codec.down = true;
      cluster.advance(OUTAGE);
      assertThat(executedEffects).isEmpty();
      codec.down = false;
      assertThat(run.result()).isEqualTo("charge");
      assertThat(executedEffects).containsExactly("charge");
    }
  }

  /** A codec or key supplier that is written in Kotlin throws these without declaring them. */
  @ParameterizedTest
  @CsvSource({"result", "variable", "replay"})
  void aCheckedExceptionIsAnOutageToo(String failsAt) {
    codec.failure = IOException::new;
    WorkflowType<String, String> type =
        WorkflowType.<String, String>of(
            "pay",
            1,
            String.class,
            String.class,
            (context, input) -> {
              context.sleep(Duration.ofSeconds(2));
              context.replicated("payer", String.class, "").set(input);
              return context
                  .sideEffect(
                      "charge",
                      String.class,
                      _ -> {
                        codec.down = failsAt.equals("result") && executedEffects.isEmpty();
                        return record("charge");
                      })
                  .withTimeout(Duration.ofHours(1))
                  .call();
            });
    try (SimulatedCluster cluster = cluster("leader", type)) {
      SimulatedRun<String> run = cluster.start(type, "p", "Ada");
      cluster.advance(Duration.ofSeconds(1));
      codec.down = !failsAt.equals("result");
      if (failsAt.equals("replay")) {
        cluster.restartAll();
      }
      cluster.advance(OUTAGE);
      codec.down = false;
      cluster.advance(OUTAGE.multipliedBy(2));

      assertThat(run.describe().problem()).isNull();
      assertThat(run.result()).isEqualTo("charge");
      assertThat(executedEffects).containsExactly("charge");
    }
  }

  @Test
  void aNewOwnerResumesOnceTheKeyServiceRecovers() {
    WorkflowType<String, String> type =
        WorkflowType.of(
            "pay",
            1,
            String.class,
            String.class,
            (context, input) -> {
              String first = effect(context, "reserve");
              context.sleep(Duration.ofSeconds(3));
              return first + effect(context, "charge");
            });
    try (SimulatedCluster cluster = cluster("every-node", type)) {
      SimulatedRun<String> run = cluster.start(type, "p", "Ada");
      cluster.advance(Duration.ofSeconds(1));
      codec.down = true;
      cluster.restartAll();
      cluster.advance(OUTAGE);
      codec.down = false;
      assertThat(run.result()).isEqualTo("reservecharge");
      assertThat(executedEffects).containsExactly("reserve", "charge");
    }
  }

  /**
   * Owner and shadows share the codec, so this covers the codec calls of both: before, during and
   * after every effect.
   */
  @Test
  @Tag("long")
  void anOutageMayBeginAtAnyCallOfTheCodec() {
    WorkflowType<String, String> child =
        WorkflowType.of(
            "child", 1, String.class, String.class, (context, input) -> effect(context, "ship"));
    WorkflowType<String, String> type =
        WorkflowType.of(
            "order",
            1,
            String.class,
            String.class,
            (context, input) -> {
              context.sleep(Duration.ofMillis(100));
              String charged =
                  context
                      .<String>sideEffect(
                          "charge",
                          String.class,
                          effect -> {
                            record("charge" + effect.attempt());
                            effect.progress().report("half");
                            if (effect.attempt() == 1) {
                              throw new IllegalStateException("declined");
                            }
                            return "paid";
                          })
                      .withTimeout(Duration.ofHours(1))
                      .withRetry(RetryPolicy.exponential(2, Duration.ofMillis(100)))
                      .call();
              List<String> both =
                  context.all(
                      List.of(
                          () -> effect(context, "pack"),
                          () -> context.receive("go", String.class)));
              return charged
                  + both
                  + context.startChild(child, context.workflowId() + "-child", input).result();
            });
    try (SimulatedCluster cluster = cluster("every-node", type, child)) {
      int calls = 0;
      boolean outageBegan = true;
      while (outageBegan) {
        executedEffects.clear();
        SimulatedRun<String> run = cluster.start(type, "o" + ++calls, "Ada");
        run.signal("go", "now");
        codec.callsUntilOutage.set(calls);
        for (int steps = 0; steps < 500 && !codec.down; steps++) {
          cluster.advance(Duration.ofMillis(2));
        }
        cluster.advance(OUTAGE);
        outageBegan = codec.down;
        codec.callsUntilOutage.set(Integer.MAX_VALUE);
        codec.down = false;
        assertThat(run.result()).as("outage at call %d", calls).isEqualTo("paid[pack, now]ship");
        assertThat(executedEffects)
            .as("outage at call %d", calls)
            .containsExactly("charge1", "charge2", "pack", "ship");
        // Blocked shadows retry the codec every five seconds.
        cluster.advance(OUTAGE.plusSeconds(1));
      }
      assertThat(calls).isGreaterThan(30);
    }
  }
}
