package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.WorkflowType;
import java.time.Duration;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Unknown fields in hand-written JSON. */
class StrictJsonTest {
  record Price(int cents) {}

  private static final WorkflowType<Price, Integer> TYPE =
      WorkflowType.of(
              "w",
              1,
              Price.class,
              Integer.class,
              (context, input) ->
                  input.cents() + context.<Price>receive("more", Price.class).cents())
          .withQuery(
              "plus",
              Price.class,
              Integer.class,
              (run, more) -> run.<Price>input(Price.class).cents() + more.cents());

  private final SimulatedCluster cluster = SimulatedCluster.of(3).register(TYPE).build().open();
  private final RaftoralClient lenient = cluster.client();
  private final RaftoralClient strict = lenient.strict();

  @AfterEach
  void close() {
    cluster.close();
  }

  private static void assertNamesTheField(ThrowingCallable request) {
    assertThatThrownBy(request)
        .isInstanceOfSatisfying(
            RefusedException.class,
            refused -> {
              assertThat(refused.code()).isEqualTo(RefusedException.Code.BAD_REQUEST);
              assertThat(refused).hasMessageContaining("\"cent\"").hasMessageContaining("[cents]");
            });
  }

  @Test
  void anUnknownFieldIsRejectedByNameAtEveryEntryPoint() {
    assertNamesTheField(() -> strict.start("w", "a", "{\"cent\":1999}"));
    strict.start("w", "a", "{\"cents\":1}");
    // The type of a signal is known while a run waits for it.
    cluster.advance(Duration.ofSeconds(1));

    assertNamesTheField(() -> strict.signal("a", "more", "r", "{\"cent\":2}"));
    assertNamesTheField(() -> strict.query("a", "plus", "{\"cent\":2}"));
    assertNamesTheField(() ->
        strict.start(
            "w",
            "a",
            "{\"cents\":1}",
            StartOptions.DEFAULT.withSignalJson("more", "{\"cent\":2}")));

    strict.signal("a", "more", "r", "{\"cents\":2}");
    assertThat(strict.handle("a").result()).isEqualTo("3");
  }

  @Test
  void lenientClientsMaySendUnknownFields() {
    lenient.start("w", "a", "{\"cents\":1,\"currency\":\"EUR\"}");
    lenient.signal("a", "more", "r", "{\"cents\":2,\"currency\":\"EUR\"}");

    assertThat(lenient.handle("a").result()).isEqualTo("3");
  }
}
