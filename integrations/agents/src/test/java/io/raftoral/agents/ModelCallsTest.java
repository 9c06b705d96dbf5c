package io.raftoral.agents;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.simulation.junit.Disaster;
import io.raftoral.simulation.junit.EffectMoment;
import io.raftoral.simulation.junit.SimulatedCluster;
import io.raftoral.simulation.junit.SimulatedRun;
import io.raftoral.workflow.OutcomeUnknownException;
import io.raftoral.workflow.SideEffectFailedException;
import io.raftoral.workflow.WorkflowType;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests when model calls and tool calls are repeated after node crashes and provider errors. */
@Tag("quick")
class ModelCallsTest {
  private final List<String> calls = Collections.synchronizedList(new ArrayList<>());
  private Supplier<RuntimeException> fault = () -> new IllegalStateException("nothing is scripted");
  private int faults;

  private final WorkflowType<String, String> agent =
      WorkflowType.of(
          "agent",
          1,
          String.class,
          String.class,
          (context, question) -> {
            try {
              String first =
                  ModelCalls.DEFAULT
                      .ask(List.of(ModelInput.of("user", question)), () -> callModel("first"))
                      .messages()
                      .getFirst()
                      .text();
              String toolResult =
                  (String)
                      new ToolCalls(Set.of("read"))
                          .call(question, "{}", LargeMedia.NONE, () -> tool(question));
              return first
                  + " "
                  + toolResult
                  + " "
                  + ModelCalls.DEFAULT
                      .ask(
                          List.of(ModelInput.ofTool(question, "1", toolResult)),
                          () -> callModel("second"))
                      .model();
            } catch (OutcomeUnknownException unknown) {
              return "a person looks at it";
            } catch (SideEffectFailedException failed) {
              return failed.failureType();
            }
          });

  @RegisterExtension
  final SimulatedCluster cluster =
      SimulatedCluster.of(3).register(agent).reset(calls::clear).build();

  private ModelAnswer callModel(String text) {
    calls.add(text);
    if (faults-- > 0) {
      throw fault.get();
    }
    return new ModelAnswer(
        "m",
        "",
        ModelAnswer.Tokens.NONE,
        List.of(new ModelAnswer.Message(text, List.of(), null, Map.of(), Map.of())),
        Map.of());
  }

  private String tool(String name) {
    calls.add(name);
    return "found";
  }

  @Test
  void aRecordedResponseIsNeverRequestedAgain() {
    cluster.everyStepOf(agent, "a", "read").survives(Disaster.LEADER_CRASH);
    SimulatedRun<String> run = cluster.start(agent, "b", "read");
    assertThat(run.result()).isEqualTo("first found m");
  }

  @Test
  void aToolIsRepeatedAfterANodeCrashOnlyIfThatIsAllowed() {
    cluster.killLeader(EffectMoment.DURING, "tool refund");
    assertThat(cluster.start(agent, "a", "refund").result()).isEqualTo("a person looks at it");
    cluster.killLeader(EffectMoment.DURING, "tool read");
    assertThat(cluster.start(agent, "b", "read").result()).isEqualTo("first found m");
    assertThat(Collections.frequency(calls, "refund")).isEqualTo(1);
    assertThat(Collections.frequency(calls, "read")).isEqualTo(2);
  }

  @Test
  void aRetryHonoursTheProvidersRetryAfter() {
    fault = () -> new ProviderFailureTest.Refusal(429, Map.of("retry-after", List.of("7200")));
    faults = 1;
    SimulatedRun<String> run = cluster.start(agent, "a", "read");
    cluster.advance(Duration.ofSeconds(7_100));
    cluster.killLeader();
    assertThat(calls).containsExactly("first");
    assertThat(run.result()).isEqualTo("first found m");
    assertThat(calls).containsExactly("first", "first", "read", "second");
  }

  @Test
  void aNonRetryableErrorFailsImmediately() {
    fault = () -> new ProviderFailureTest.Refusal(400, Map.of());
    faults = 1;
    assertThat(cluster.start(agent, "a", "read").result())
        .isEqualTo(ModelRefusedException.class.getName());
    assertThat(calls).containsExactly("first");
  }
}
