package io.raftoral.langchain4j;

import static io.raftoral.agents.scripted.ScriptedReply.text;
import static io.raftoral.agents.scripted.ScriptedReply.tool;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.langchain4j.agent.tool.Tool;
import dev.langchain4j.agentic.Agent;
import dev.langchain4j.agentic.AgenticServices;
import dev.langchain4j.agentic.UntypedAgent;
import dev.langchain4j.model.chat.ChatModel;
import dev.langchain4j.model.openai.OpenAiChatModel;
import dev.langchain4j.service.UserMessage;
import dev.langchain4j.service.V;
import io.raftoral.agents.scripted.ScriptedProvider;
import io.raftoral.agents.scripted.ScriptedReply;
import io.raftoral.simulation.junit.Disaster;
import io.raftoral.simulation.junit.EffectMoment;
import io.raftoral.simulation.junit.SimulatedCluster;
import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.OutcomeUnknownException;
import io.raftoral.workflow.annotation.AllowNondeterminism;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests LangChain4j's agentic module, which is rejected unless its agents use the models and tools
 * of {@link DurableServices}.
 */
class AgenticTest {
  /** An agent that collects facts about a topic. */
  public interface Researcher {
    @UserMessage("research {{topic}}")
    @Agent(outputKey = "facts")
    String research(@V("topic") String topic);
  }

  /** An agent that writes a story from those facts. */
  public interface Writer {
    @UserMessage("write about {{facts}}")
    @Agent(outputKey = "story")
    String write(@V("facts") String facts);
  }

  /** A tool class that does not depend on Raftoral. */
  static class Library {
    final AtomicInteger searches = new AtomicInteger();
    volatile int repetitions = 1;

    @Tool("Finds books")
    String search(String topic) {
      searches.incrementAndGet();
      return "a book about " + (topic.equals("tea") ? topic.repeat(repetitions) : topic);
    }
  }

  /**
   * The ways in which the test composes agents. {@code HERE} uses the parallel builder on the
   * workflow's thread, and {@code ELSEWHERE} on the library's threads. {@code CARELESS} is a
   * sequence whose tools are not wrapped by {@link DurableServices}.
   */
  enum Order {
    SEQUENCE,
    LOOP,
    HERE,
    ELSEWHERE,
    CARELESS
  }

  /** A workflow that combines the researcher and the writer. */
  @DistributedWorkflow
  public static class Newsroom {
    private final UntypedAgent agents;

    @AllowNondeterminism(reason = "the agents' models and tools are recorded")
    public Newsroom(ChatModel model, Library library, Order order) {
      DurableServices durable = DurableServices.DEFAULT;
      var researcher =
          AgenticServices.agentBuilder(Researcher.class).chatModel(durable.model(model));
      Object first =
          order == Order.CARELESS
              ? researcher.tools(library).build()
              : researcher.tools(durable.tools(library)).build();
      Object second =
          AgenticServices.agentBuilder(Writer.class)
              .chatModel(durable.model(model))
              .defaultKeyValue("facts", "none")
              .build();
      agents =
          switch (order) {
            case SEQUENCE, CARELESS ->
                AgenticServices.sequenceBuilder()
                    .subAgents(first, second)
                    .outputKey("story")
                    .build();
            case LOOP ->
                AgenticServices.loopBuilder()
                    .subAgents(first, second)
                    .maxIterations(2)
                    .outputKey("story")
                    .build();
            case HERE ->
                AgenticServices.parallelBuilder()
                    .subAgents(first, second)
                    .executor(Runnable::run)
                    .outputKey("story")
                    .build();
            case ELSEWHERE ->
                AgenticServices.parallelBuilder()
                    .subAgents(first, second)
                    .outputKey("story")
                    .build();
          };
    }

    public String run(String topic) {
      return String.valueOf(agents.invoke(Map.of("topic", topic)));
    }
  }

  /** Uses agentic services without a lint exemption. */
  @DistributedWorkflow
  public static class Silent {
    private final UntypedAgent agents;

    public Silent(ChatModel model) {
      agents =
          AgenticServices.sequenceBuilder()
              .subAgents(AgenticServices.agentBuilder(Writer.class).chatModel(model).build())
              .build();
    }

    public String run(String topic) {
      return String.valueOf(agents.invoke(Map.of("topic", topic)));
    }
  }

  private volatile boolean retriesFailedTools;
  private volatile String retriedTopic = "tea";
  private final ScriptedProvider provider =
      ScriptedProvider.start(
          0,
          request -> {
            String asked = request.lastMessage();
            ScriptedReply researchReply =
                asked.startsWith("research") || (retriesFailedTools && !asked.startsWith("a book"))
                    ? tool(
                        "search",
                        "{\"topic\": \"" + (request.turn() == 0 ? "tea" : retriedTopic) + "\"}")
                    : text("tea is old");
            return asked.startsWith("write") ? text("Once upon a time") : researchReply;
          });
  private final ChatModel model =
      OpenAiChatModel.builder()
          .baseUrl(provider.baseUrl())
          .apiKey("none")
          .modelName("scripted")
          .maxRetries(0)
          .build();
  private final Library library = new Library();

  @RegisterExtension
  final SimulatedCluster cluster =
      SimulatedCluster.of(3)
          .register(Newsroom.class, model, library, Order.SEQUENCE)
          .reset(provider::reset)
          .effectsMayBlock()
          .build();

  @AfterEach
  void close() {
    provider.close();
  }

  @Test
  void sequentialAgentsMakeEachModelCallOnceOnThreeNodes() {
    assertThat(cluster.start(Newsroom::run, "n", "tea").result()).isEqualTo("Once upon a time");
    assertThat(provider.requests())
        .hasSize(3)
        .noneMatch(asked -> asked.body().toString().contains("raftoral"));
    assertThat(library.searches).hasValue(1);
  }

  @Test
  @Tag("long")
  void agentsSurviveAFullClusterCrashAtEachStep() {
    cluster
        .everyStepOf(Newsroom::run, "n", "tea")
        .withCheck(run -> assertThat(provider.requests()).hasSizeBetween(3, 4))
        .survives(Disaster.COLD_RESTART);
  }

  @Test
  void theModelCannotRepeatAToolWhoseOutcomeIsUnknown() {
    retriesFailedTools = true;
    cluster.killLeader(EffectMoment.DURING, "tool search");

    Throwable failure = catchThrowable(cluster.start(Newsroom::run, "n", "tea")::result);

    assertThat(library.searches).hasValue(1);
    assertThat(failure).hasStackTraceContaining(OutcomeUnknownException.class.getName());
  }

  @Test
  void theModelCannotRepeatAToolWhoseResultWasTooLarge() {
    retriesFailedTools = true;
    library.repetitions = 400_000;

    Throwable failure = catchThrowable(cluster.start(Newsroom::run, "n", "tea")::result);

    assertThat(library.searches).hasValue(1);
    assertThat(failure).hasStackTraceContaining("Give all nodes a MediaStore");
  }

  @Test
  void theModelMayAskForASmallerResult() {
    retriesFailedTools = true;
    retriedTopic = "green tea";
    library.repetitions = 400_000;

    assertThat(cluster.start(Newsroom::run, "n", "tea").result()).isEqualTo("Once upon a time");
    assertThat(library.searches).hasValue(2);
  }

  @Test
  void theModelMayAnswerWithoutAToolWhoseOutcomeIsUnknown() {
    cluster.killLeader(EffectMoment.DURING, "tool search");

    assertThat(cluster.start(Newsroom::run, "n", "tea").result()).isEqualTo("Once upon a time");
    assertThat(library.searches).hasValue(1);
  }

  @ParameterizedTest
  @CsvSource({"LOOP, 6", "HERE, 3"})
  void otherAgentCompositionsWork(Order order, int calls) {
    try (var other =
        SimulatedCluster.of(3)
            .register(Newsroom.class, model, library, order)
            .effectsMayBlock()
            .open()) {
      assertThat(other.start(Newsroom::run, "n", "tea").result()).isEqualTo("Once upon a time");
    }
    assertThat(provider.requests()).hasSize(calls);
  }

  @ParameterizedTest
  @CsvSource({
    "CARELESS, tool search would run on every node",
    "ELSEWHERE, which is not a workflow thread"
  })
  @Tag("long")
  void callsThatWouldRunOnEveryNodeAreRejected(Order order, String expectedMessage) {
    try (var rejectingCluster =
        SimulatedCluster.of(3)
            .register(Newsroom.class, model, library, order)
            .effectsMayBlock()
            .open()) {
      var run = rejectingCluster.start(Newsroom::run, "n", "tea");
      assertThatThrownBy(run::result).hasStackTraceContaining(expectedMessage);
    }
    assertThat(library.searches).hasValue(0);
  }

  @Test
  void agenticServicesAreRejectedAtRegistrationUnlessAllowed() {
    assertThatThrownBy(() -> SimulatedCluster.of(1).register(Silent.class, model))
        .isInstanceOf(ConfigurationException.class)
        .hasMessageContaining("AgenticServices");
  }
}
