package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.SideEffectFailedException;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Which steps a restart from the suggested point repeats, after shipping has failed. */
class SuggestedRestartPointTest {
  private final List<String> calls = new ArrayList<>();
  private boolean isShippingDown = true;

  private String call(WorkflowContext context, String name) {
    return context
        .sideEffect(
            name,
            String.class,
            _ -> {
              if (name.equals("ship") && isShippingDown) {
                throw new IllegalStateException("503");
              }
              calls.add(name);
              return name;
            })
        .withTimeout(Duration.ofSeconds(10))
        .notOn(List.of(IllegalStateException.class))
        .call();
  }

  private String order(WorkflowContext context) {
    return call(context, "charge") + call(context, "ship");
  }

  private List<String> callsWithRestart(WorkflowCode<String, String> code) {
    var type = WorkflowType.of("order", 1, String.class, String.class, code);
    try (VirtualCluster cluster = VirtualCluster.of(1).register(type).open()) {
      cluster.start(type, "w", "");
      cluster.advance(Duration.ofMinutes(1));
      isShippingDown = false;
      cluster.client().restart("w", cluster.client().restartPoint("w"));
      cluster.client().handle("w").result();
      return calls;
    }
  }

  @Test
  void aCompensatedSagaIsRepeatedWhateverItsCompensationDid() {
    WorkflowCode<String, String> code =
        (context, _) ->
            context.saga(saga -> {
              saga.compensateWith(() -> call(context, "alert"));
              return order(context);
            });

    assertThat(callsWithRestart(code)).containsExactly("charge", "alert", "charge", "ship");
  }

  @Test
  void noPointIsSafeIfACatchBlockTakesAStepAndRethrows() {
    WorkflowCode<String, String> code =
        (context, _) -> {
          try {
            return order(context);
          } catch (SideEffectFailedException failed) {
            call(context, "alert");
            throw failed;
          }
        };

    assertThatThrownBy(() -> callsWithRestart(code))
        .isInstanceOf(RefusedException.class)
        .hasMessageContainingAll("no clearly safe restart point", "effect alert");
  }

  @Test
  void aFailureThatTheCodeHandledIsNotRetried() {
    WorkflowCode<String, String> code =
        (context, _) -> {
          try {
            return order(context);
          } catch (SideEffectFailedException _) {
            return "not shipped";
          }
        };

    assertThat(callsWithRestart(code)).containsExactly("charge");
  }
}
