package io.raftoral.agents;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.simulation.junit.VirtualCluster;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.base.OldRules;
import java.time.Duration;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A stream has each response of the main branch and its handlers once, and none of a fork. */
@Timeout(120)
class AnswerStreamBranchesTest {
  private static String ask(String text) {
    var message = new ModelAnswer.Message(text, List.of(), null, Map.of(), Map.of());
    var _ =
        ModelCalls.DEFAULT.ask(
            List.of(),
            () -> new ModelAnswer("m", "", ModelAnswer.Tokens.NONE, List.of(message), Map.of()));
    return text;
  }

  private static String researchAndAnswer(WorkflowContext context, int calls, String answer) {
    var _ = context.all(Collections.nCopies(calls, "internal"), AnswerStreamBranchesTest::ask);
    return ask(answer);
  }

  private static WorkflowType<String, String> agent(Function<WorkflowContext, String> code) {
    return WorkflowType.of(
        "agent", 1, String.class, String.class, (context, _) -> code.apply(context));
  }

  private static Iterator<String> texts(VirtualCluster cluster) {
    return AnswerStream.of(cluster.client(), "a")
        .filter(part -> part.kind() != AnswerPart.Kind.END)
        .map(AnswerPart::text)
        .iterator();
  }

  @Test
  void parallelCallsNeitherAppearNorDisplaceAnswers() {
    assertOnlyTheMainBranchAnswers(OldRules.NONE);
  }

  @Test
  void theParallelCallsOfAStoredThreadsRunDoNotAppearEither() {
    assertOnlyTheMainBranchAnswers(OldRules.THREADS);
  }

  private static void assertOnlyTheMainBranchAnswers(OldRules rules) {
    // The widest fork fills more than a run description, and more than a page of the history.
    List<Integer> widths = List.of(2, 1, 210, 2);
    var type =
        agent(
                context -> {
                  for (int width : widths) {
                    researchAndAnswer(context, width, "after " + width);
                    context.receive("next", String.class);
                  }
                  return "";
                })
            .withOldRules(rules);
    try (VirtualCluster cluster = VirtualCluster.of(1).register(type).open()) {
      var run = cluster.start(type, "a", "");
      Iterator<String> live = texts(cluster);
      for (int width : widths) {
        cluster.advance(Duration.ofSeconds(5));
        assertThat(live.next()).isEqualTo("after " + width);
        run.signal("next", "");
      }
      run.result();
      assertThat(live).isExhausted();
      assertThat(texts(cluster))
          .toIterable()
          .containsExactly("after 2", "after 1", "after 210", "after 2");
    }
  }

  @Test
  void handlersAnswerButTheirParallelCallsDoNot() {
    var type =
        agent(context -> {
          context.<String>onSignal(
              "tell", String.class, text -> researchAndAnswer(context, 1, text));
          context.<String, String>onUpdate(
              "ask", String.class, String.class, text -> researchAndAnswer(context, 2, text));
          return researchAndAnswer(context, 1, context.receive("end", String.class));
        });
    try (VirtualCluster cluster = VirtualCluster.of(1).register(type).open()) {
      var run = cluster.start(type, "a", "");
      run.signal("tell", "signal");
      cluster.advance(Duration.ofSeconds(1));
      run.update("ask", String.class, "update");
      run.signal("end", "main");
      run.result();
      assertThat(texts(cluster)).toIterable().containsExactly("signal", "update", "main");
    }
  }
}
