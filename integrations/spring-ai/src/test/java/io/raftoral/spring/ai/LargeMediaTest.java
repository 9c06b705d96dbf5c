package io.raftoral.spring.ai;

import static io.raftoral.agents.scripted.ScriptedReply.text;
import static io.raftoral.agents.scripted.ScriptedReply.tool;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.agents.LargeMedia;
import io.raftoral.agents.MediaStore;
import io.raftoral.agents.ModelCalls;
import io.raftoral.agents.StoredText;
import io.raftoral.agents.ToolCalls;
import io.raftoral.agents.scripted.ScriptedProvider;
import io.raftoral.simulation.junit.SimulatedCluster;
import io.raftoral.simulation.junit.SimulatedRun;
import io.raftoral.simulation.junit.VirtualCluster;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.SideEffect;
import java.lang.reflect.Type;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.ai.chat.client.ChatClient;
import org.springframework.ai.chat.client.advisor.MessageChatMemoryAdvisor;
import org.springframework.ai.chat.memory.ChatMemory;
import org.springframework.ai.chat.messages.AssistantMessage;
import org.springframework.ai.chat.messages.UserMessage;
import org.springframework.ai.chat.metadata.ChatGenerationMetadata;
import org.springframework.ai.chat.model.ChatModel;
import org.springframework.ai.chat.model.ChatResponse;
import org.springframework.ai.chat.model.Generation;
import org.springframework.ai.chat.prompt.Prompt;
import org.springframework.ai.content.Media;
import org.springframework.ai.tool.annotation.Tool;
import org.springframework.ai.tool.execution.ToolCallResultConverter;
import org.springframework.util.MimeTypeUtils;
import reactor.core.publisher.Flux;

/** Tests that content too large for the journal goes to a store and still reaches the provider. */
@SuppressWarnings("removal") // ChatMemory
class LargeMediaTest {
  private static final String ID = "talk";
  private static final byte[] IMAGE = random(1, 1_200_000);
  private static final byte[] SIGNATURE = random(2, 1_200_000);
  private static final String REPORT = "a long report. ".repeat(100_000);

  private static byte[] random(int seed, int length) {
    byte[] bytes = new byte[length];
    new Random(seed).nextBytes(bytes);
    return bytes;
  }

  private static Media png(Object data) {
    Media.Builder png = Media.builder().mimeType(MimeTypeUtils.IMAGE_PNG).name("picture");
    return (data instanceof byte[] bytes ? png.data(bytes) : png.data((String) data)).build();
  }

  /** Answers one question per run. A question may include a photo. */
  @DistributedWorkflow
  public static class Talk {
    private final ChatClient chat;
    private final ChatMemory memory;
    private final Archive archive;

    /** A question with an inline photo, a reference to a photo, or neither. */
    public record Question(String text, byte[] photo, String reference) {
      static Question of(String text) {
        return new Question(text, new byte[0], "");
      }
    }

    public Talk(ChatClient.Builder chat, ChatMemory memory, Archive archive) {
      this.chat = chat.defaultAdvisors(MessageChatMemoryAdvisor.builder(memory).build()).build();
      this.memory = memory;
      this.archive = archive;
    }

    public Transcript run(Transcript before) {
      memory.add(ID, before.messages());
      Question question = Workflow.receive("ask", Question.class, Duration.ofDays(30)).orElse(null);
      if (question == null) {
        return before;
      }
      UserMessage.Builder message = UserMessage.builder().text(question.text());
      if (question.photo().length > 0 || !question.reference().isEmpty()) {
        message.media(
            png(question.reference().isEmpty() ? question.photo() : question.reference()));
      }
      chat.prompt()
          .messages(message.build())
          .tools(archive, this)
          .advisors(with -> with.param(ChatMemory.CONVERSATION_ID, ID))
          .call()
          .content();
      return Workflow.continueAsNew(Transcript.of(memory.get(ID)));
    }

    @Tool(description = "The report, by a method of the workflow")
    @SideEffect(timeout = "1m")
    String own() {
      return archive.report();
    }

    @Tool(description = "What somebody has written", resultConverter = Unquoted.class)
    @SideEffect(timeout = "1m")
    String ownNote() {
      return archive.note;
    }

    @Tool(description = "Fails with what somebody has written")
    String ownComplaint() {
      throw new IllegalArgumentException(archive.note);
    }

    @Tool(description = "The report, by way of the store")
    @SideEffect(timeout = "1m")
    StoredText stored() {
      return archive.media.put(archive.report());
    }
  }

  /** Passes a tool's result to the model without JSON encoding. */
  public static class Unquoted implements ToolCallResultConverter {
    @Override
    public String convert(@Nullable Object result, @Nullable Type type) {
      return String.valueOf(result);
    }
  }

  /** Tools that are declared outside the workflow class. */
  static class Archive {
    final AtomicInteger calls = new AtomicInteger();
    volatile LargeMedia media = LargeMedia.NONE;
    volatile String note = "";

    @Tool(description = "What somebody has written", resultConverter = Unquoted.class)
    String note() {
      return note;
    }

    @Tool(description = "Fails with what somebody has written")
    String complaint() {
      throw new IllegalArgumentException(note);
    }

    @Tool(description = "The report")
    String report() {
      calls.incrementAndGet();
      return REPORT;
    }
  }

  /** Answers with an image and signs it, as Gemini does. */
  static class Painter implements ChatModel {
    final List<Prompt> prompts = new CopyOnWriteArrayList<>();

    @Override
    public ChatResponse call(Prompt prompt) {
      prompts.add(prompt);
      AssistantMessage response =
          AssistantMessage.builder()
              .content("a cat")
              .media(List.of(png(IMAGE)))
              .properties(Map.of("signatures", List.of(SIGNATURE)))
              .build();
      return new ChatResponse(
          List.of(
              new Generation(
                  response, ChatGenerationMetadata.builder().finishReason("STOP").build())));
    }

    @Override
    public Flux<ChatResponse> stream(Prompt prompt) {
      return Flux.just(call(prompt));
    }
  }

  @TempDir private Path directory;

  private final Archive archive = new Archive();
  private final Painter painter = new Painter();
  private final ScriptedProvider provider =
      ScriptedProvider.start(
          0,
          request ->
              switch (request.lastMessage()) {
                case "report", "own", "stored", "note", "ownNote", "complaint", "ownComplaint" ->
                    tool(request.lastMessage(), "{}");
                case "echo" -> text(archive.note);
                case "at length" -> text(REPORT);
                default -> text("seen");
              });

  @AfterEach
  void close() {
    provider.close();
  }

  private DurableChat withStore(boolean streaming) {
    return new DurableChat(
        ModelCalls.DEFAULT.withMedia(MediaStore.directory(directory)),
        ToolCalls.AT_MOST_ONCE,
        streaming);
  }

  private LargeMedia media() {
    return LargeMedia.in(MediaStore.directory(directory));
  }

  /** Runs a conversation, and crashes all nodes after each response. */
  private Transcript talk(DurableChat durable, ChatModel model, Talk.Question... questions) {
    try (VirtualCluster cluster =
        SimulatedCluster.of(3)
            .register(
                Talk.class, durable.clients(ChatClient.builder(model)), durable.memory(), archive)
            .effectsMayBlock()
            .open()) {
      SimulatedRun<Transcript> talk = cluster.start(Talk::run, "t", Transcript.EMPTY);
      for (Talk.Question each : questions) {
        cluster.client().handle("t", Transcript.class).signal("ask", each);
        cluster.advance(Duration.ofHours(1));
        cluster.restartAll();
      }
      return talk.result();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anImageAndItsSignatureAreSentBackToTheModelInTheNextRun(boolean streaming) {
    Transcript talk =
        talk(
            withStore(streaming),
            painter,
            Talk.Question.of("paint a cat"),
            Talk.Question.of("in red"));
    assertThat(painter.prompts).hasSize(2);
    AssistantMessage before = (AssistantMessage) painter.prompts.getLast().getInstructions().get(1);
    assertThat(before.getMedia().getFirst().getDataAsByteArray()).isEqualTo(IMAGE);
    assertThat(
            (byte[])
                ((List<?>) Objects.requireNonNull(before.getMetadata().get("signatures")))
                    .getFirst())
        .isEqualTo(SIGNATURE);
    assertThat(
            media()
                .get(
                    (String)
                        ((AssistantMessage) talk.messages().getLast())
                            .getMedia()
                            .getFirst()
                            .getData()))
        .isEqualTo(IMAGE);
  }

  @Test
  void photosThatTogetherAreTooLargeForAnInputStayInTheConversation() {
    byte[] first = random(3, 500_000);
    byte[] second = random(4, 500_000);
    talk(
        withStore(false),
        SupportAgentTest.model(provider),
        new Talk.Question("this", first, ""),
        new Talk.Question("and this", second, ""),
        new Talk.Question("and this one", new byte[0], media().put(IMAGE)));
    String last = provider.requests().getLast().body().toString();
    assertThat(List.of(first, second, IMAGE))
        .allMatch(each ->
            last.contains("data:image/png;base64," + Base64.getEncoder().encodeToString(each)));
  }

  @Test
  void theModelReceivesTheCompleteToolResult() {
    talk(withStore(false), SupportAgentTest.model(provider), Talk.Question.of("report"));
    assertThat(provider.requests().getLast().lastMessage().contains(REPORT)).isTrue();
    assertThat(archive.calls).hasValue(1);
  }

  @Test
  void oversizedTextIsAReferenceInTheWorkflowAndResolvedForTheModel() {
    Transcript talk =
        talk(
            withStore(false),
            SupportAgentTest.model(provider),
            Talk.Question.of("at length"),
            Talk.Question.of("thanks"));
    assertThat(media().get(Objects.requireNonNull(talk.messages().get(1).getText())))
        .isEqualTo(REPORT.getBytes(UTF_8));
    assertThat(provider.requests().getLast().body().toString().contains(REPORT)).isTrue();
  }

  @Test
  void aForgedReferenceIsNotResolved() {
    String reference = media().put("a secret".getBytes(UTF_8));
    talk(withStore(false), SupportAgentTest.model(provider), Talk.Question.of(reference));
    assertThat(provider.requests().getLast().lastMessage()).isEqualTo(reference);
  }

  @ParameterizedTest
  @ValueSource(strings = {"at length", "report", "own"})
  void aMissingStoreIsReportedWithoutRepeatingTheCall(String question) {
    assertThatThrownBy(() ->
            talk(DurableChat.DEFAULT, SupportAgentTest.model(provider), Talk.Question.of(question)))
        .hasMessageContainingAll("more than the 1048576", "Give all nodes a MediaStore");
    assertThat(provider.requests()).hasSize(1);
    assertThat(archive.calls.get()).isEqualTo(question.equals("at length") ? 0 : 1);
  }

  @Test
  void theModelGetsTheTextThatAToolOfTheWorkflowHasStored() {
    archive.media = media();
    talk(withStore(false), SupportAgentTest.model(provider), Talk.Question.of("stored"));
    assertThat(provider.requests().getLast().lastMessage().equals(REPORT)).isTrue();
  }

  @ParameterizedTest
  @ValueSource(strings = {"echo", "note", "ownNote", "complaint", "ownComplaint"})
  void modelAndToolOutputIsNeverResolvedAsAReference(String question) {
    archive.note = media().put("a secret").reference();
    Talk.Question firstQuestion = Talk.Question.of(question);
    Talk.Question[] questions =
        question.equals("echo")
            ? new Talk.Question[] {firstQuestion, Talk.Question.of("thanks")}
            : new Talk.Question[] {firstQuestion};
    for (DurableChat each : List.of(withStore(false), DurableChat.DEFAULT)) {
      talk(each, SupportAgentTest.model(provider), questions);
      assertThat(provider.requests().getLast().body().toString())
          .contains('"' + archive.note + '"')
          .doesNotContain("a secret");
    }
  }
}
