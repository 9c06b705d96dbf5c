package io.raftoral.agents;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.simulation.junit.VirtualCluster;
import io.raftoral.transport.testing.FreePorts;
import io.raftoral.workflow.ObjectStore;
import io.raftoral.workflow.PayloadStore;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.WorkflowType;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that a subscriber receives a model's response as it streams, and is notified when the
 * response restarts.
 */
@Timeout(120)
class AnswerStreamTest {
  private static final ModelCalls CALLS =
      new ModelCalls(RetryPolicy.exponential(5, Duration.ofMillis(10)), Duration.ofMinutes(1));

  private final String address = "127.0.0.1:" + FreePorts.next();

  /** Each permit lets the model send its next chunk. */
  private final Semaphore nextChunk = new Semaphore(0);

  private final WorkflowType<String, String> agent =
      WorkflowType.of(
          "agent",
          1,
          String.class,
          String.class,
          (context, question) -> {
            String first =
                CALLS.askAloud(List.of(), this::streamAnswer).messages().getFirst().text();
            return first
                + CALLS
                    .ask(List.of(), () -> answer(" Anything else?"))
                    .messages()
                    .getFirst()
                    .text();
          });

  /** Continues as new after each model response. */
  private final WorkflowType<Integer, Integer> counter =
      WorkflowType.of(
          "counter",
          1,
          Integer.class,
          Integer.class,
          (context, remainingCalls) -> {
            if (remainingCalls == 0) {
              return 0;
            }
            var _ = CALLS.ask(List.of(), () -> answer(remainingCalls + "x".repeat(700_000)));
            return context.continueAsNew(remainingCalls - 1);
          });

  private static ModelAnswer answer(String text) {
    return new ModelAnswer(
        "m",
        "",
        ModelAnswer.Tokens.NONE,
        List.of(new ModelAnswer.Message(text, List.of(), null, Map.of(), Map.of())),
        Map.of());
  }

  private ModelAnswer streamAnswer(Consumer<String> chunkConsumer) throws InterruptedException {
    chunkConsumer.accept("You have ");
    nextChunk.acquire();
    chunkConsumer.accept("two ");
    nextChunk.acquire();
    return answer("You have two orders.");
  }

  private RaftoralNode node(Path directory) {
    return Raftoral.node("n1")
        .listen(address)
        .peers("n1=" + address)
        .dataDir(directory)
        .register(agent)
        .register(counter)
        .start();
  }

  @Test
  @Tag("long")
  void chunksArriveBeforeTheResponseIsRecordedAndRestartAfterANodeFailure(@TempDir Path directory) {
    try (RaftoralClient client = RaftoralClient.connect(List.of(address), Duration.ofSeconds(30))) {
      Iterator<AnswerPart> parts;
      try (RaftoralNode node = node(directory)) {
        node.client().start(agent, "a", "?");
        parts = AnswerStream.of(client, "a").iterator();
        assertThat(parts.next()).isEqualTo(AnswerPart.text("You have "));
        node.close(Duration.ZERO);
      }
      try (RaftoralNode restartedNode = node(directory)) {
        assertThat(parts.next()).isEqualTo(AnswerPart.ANEW);
        assertThat(parts.next()).isEqualTo(AnswerPart.text("You have "));
        nextChunk.release();
        assertThat(parts.next()).isEqualTo(AnswerPart.text("two "));
        nextChunk.release();
        assertThat(parts)
            .toIterable()
            .containsExactly(
                AnswerPart.text("orders."),
                AnswerPart.END,
                AnswerPart.text(" Anything else?"),
                AnswerPart.END);
        assertThat(restartedNode.client().handle("a", String.class).result())
            .isEqualTo("You have two orders. Anything else?");
        assertThat(AnswerStream.of(client, "a"))
            .as("parts for a subscriber that joins after the run has ended")
            .hasSize(4);
        Iterator<AnswerPart> counterParts = AnswerStream.of(client, "c").iterator();
        client.start(counter, "c", 1);
        assertThat(counterParts.next().text())
            .as("an answer that is too long for describe() to return in full")
            .startsWith("1")
            .hasSize(700_001);
        assertThat(counterParts).toIterable().containsExactly(AnswerPart.END);
        assertThatThrownBy(() -> AnswerStream.of(client, "nobody").toList())
            .isInstanceOf(RefusedException.class);
      }
    }
  }

  @Test
  void anAnswerInThePayloadStoreIsStreamedCompletely(@TempDir Path directory) {
    WorkflowType<String, String> type =
        WorkflowType.of(
            "long",
            1,
            String.class,
            String.class,
            (context, text) ->
                String.valueOf(
                    CALLS.ask(List.of(), () -> answer(text)).messages().getFirst().text()));
    PayloadStore store = PayloadStore.of(ObjectStore.directory(directory)).withThresholdBytes(1024);
    try (VirtualCluster cluster = VirtualCluster.of(1).register(type).payloadStore(store).open()) {
      String text = cluster.start(type, "a", "x".repeat(2_000)).result();
      assertThat(AnswerStream.of(cluster.client(), "a"))
          .containsExactly(AnswerPart.text(text), AnswerPart.END);
    }
  }

  @Test
  void aSlowSubscriberReceivesTheAnswersOfEveryContinuation() {
    WorkflowType<Integer, Integer> type =
        WorkflowType.<Integer, Integer>of(
            "talk",
            1,
            Integer.class,
            Integer.class,
            (context, turn) -> {
              var _ = CALLS.ask(List.of(), () -> answer("answer " + turn));
              context.sleep(Duration.ofHours(1));
              return turn == 4 ? turn : context.continueAsNew(turn + 1);
            });
    try (VirtualCluster cluster = VirtualCluster.of(1).register(type).open()) {
      var run = cluster.start(type, "a", 1);
      cluster.advance(Duration.ofMinutes(1));
      Iterator<AnswerPart> parts = AnswerStream.of(cluster.client(), "a").iterator();
      assertThat(parts.next().text()).isEqualTo("answer 1");

      assertThat(run.result()).isEqualTo(4);

      assertThat(parts)
          .toIterable()
          .map(AnswerPart::text)
          .containsExactly("", "answer 2", "", "answer 3", "", "answer 4", "");
    }
  }

  @Test
  void aStreamThatIsInterruptedOrCutOffDoesNotLookComplete(@TempDir Path directory) {
    try (RaftoralNode node = node(directory)) {
      var run = node.client().start(agent, "a", "?");
      Iterator<AnswerPart> interrupted = AnswerStream.of(node.client(), "a").iterator();
      Iterator<AnswerPart> cutOff = AnswerStream.of(node.client(), "a").iterator();
      assertThat(List.of(interrupted.next(), cutOff.next()))
          .containsOnly(AnswerPart.text("You have "));

      Thread.currentThread().interrupt();
      assertThatThrownBy(interrupted::hasNext).hasMessageContaining("interrupted");
      assertThat(Thread.interrupted()).isTrue();

      run.terminate("the customer left");
      assertThatThrownBy(cutOff::hasNext)
          .hasMessageContaining("before the model's response was complete");
    }
  }
}
