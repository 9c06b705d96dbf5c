package io.raftoral.langchain4j;

import static io.raftoral.agents.scripted.ScriptedReply.text;
import static io.raftoral.agents.scripted.ScriptedReply.tool;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.langchain4j.agent.tool.Tool;
import dev.langchain4j.data.image.Image;
import dev.langchain4j.data.message.AiMessage;
import dev.langchain4j.data.message.ImageContent;
import dev.langchain4j.data.message.TextContent;
import dev.langchain4j.data.message.UserMessage;
import dev.langchain4j.memory.ChatMemory;
import dev.langchain4j.memory.chat.MessageWindowChatMemory;
import dev.langchain4j.model.anthropic.AnthropicChatModel;
import dev.langchain4j.model.chat.ChatModel;
import dev.langchain4j.model.chat.request.ChatRequest;
import dev.langchain4j.model.chat.response.ChatResponse;
import io.raftoral.agents.LargeMedia;
import io.raftoral.agents.MediaStore;
import io.raftoral.agents.ModelCalls;
import io.raftoral.agents.StoredText;
import io.raftoral.agents.ToolCalls;
import io.raftoral.agents.scripted.ScriptedProvider;
import io.raftoral.langchain4j.AiServiceTest.Assistant;
import io.raftoral.simulation.junit.SimulatedCluster;
import io.raftoral.simulation.junit.SimulatedRun;
import io.raftoral.simulation.junit.VirtualCluster;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.lint.LintPolicy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that content too large for the journal goes to a store and still reaches the provider. */
class LargeMediaTest {
  private static final Image LARGE = image(1, 1_200_000);
  private static final Image SMALL = image(2, 100);
  private static final String PHOTO = "photo ";
  private static final String REPORT = "a long report. ".repeat(100_000);

  private static Image image(int seed, int length) {
    byte[] bytes = new byte[length];
    new Random(seed).nextBytes(bytes);
    return Image.builder()
        .base64Data(Base64.getEncoder().encodeToString(bytes))
        .mimeType("image/png")
        .build();
  }

  /** Answers one question per run. */
  @DistributedWorkflow
  public static class Talk {
    private final DurableServices durable;
    private final ChatMemory memory = MessageWindowChatMemory.withMaxMessages(20);
    private final Assistant assistant;
    private final Camera camera;

    @SuppressWarnings("this-escape") // its methods are called when a run asks the assistant
    public Talk(DurableServices durable, ChatModel model, Camera camera) {
      this.durable = durable;
      this.camera = camera;
      assistant = durable.builder(Assistant.class, model, camera, this).chatMemory(memory).build();
    }

    public MessageLog run(MessageLog before) {
      memory.add(before.messages());
      String question = Workflow.receive("ask", String.class, Duration.ofDays(30)).orElse(null);
      if (question == null) {
        return before;
      }
      if (question.startsWith(PHOTO)) {
        memory.add(
            UserMessage.from(
                TextContent.from("look"),
                ImageContent.from(question.substring(PHOTO.length()), "image/png")));
      }
      assistant.answer(question.startsWith(PHOTO) ? "what is it?" : question);
      return Workflow.continueAsNew(durable.log(memory.messages()));
    }

    @Tool("Takes a picture, by a method of the workflow")
    @SideEffect(timeout = "1m")
    String own() {
      return camera.large().base64Data();
    }

    @Tool("What somebody has written")
    @SideEffect(timeout = "1m")
    String ownNote() {
      return camera.note;
    }

    @Tool("Fails with what somebody has written")
    String ownComplaint() {
      throw new IllegalArgumentException(camera.note);
    }

    @Tool("A long report")
    @SideEffect(timeout = "1m")
    StoredText stored() {
      return durable.models().media().put(REPORT);
    }
  }

  /** Tools that are declared outside the workflow class. */
  static class Camera {
    final AtomicInteger calls = new AtomicInteger();
    volatile String note = "";

    @Tool("What somebody has written")
    String note() {
      return note;
    }

    @Tool("Fails with what somebody has written")
    String complaint() {
      throw new IllegalArgumentException(note);
    }

    @Tool("Takes a picture")
    Image large() {
      calls.incrementAndGet();
      return LARGE;
    }

    @Tool("Takes a small one")
    Image small() {
      return SMALL;
    }
  }

  /** Answers with images, as Gemini does. */
  static class Painter implements ChatModel {
    final List<ChatRequest> requests = new CopyOnWriteArrayList<>();

    @Override
    public ChatResponse doChat(ChatRequest request) {
      requests.add(request);
      AiMessage aiMessage =
          AiMessage.builder()
              .text("a cat")
              .attributes(Map.of(AiMessage.GENERATED_IMAGES_KEY, List.of(LARGE, SMALL), "n", 5L))
              .build();
      return ChatResponse.builder().aiMessage(aiMessage).build();
    }
  }

  @TempDir private Path directory;

  private final Camera camera = new Camera();
  private final ScriptedProvider provider =
      ScriptedProvider.start(
          0,
          request ->
              switch (request.lastMessage()) {
                case "large",
                    "small",
                    "own",
                    "stored",
                    "note",
                    "ownNote",
                    "complaint",
                    "ownComplaint" ->
                    tool(request.lastMessage(), "{}");
                case "echo" -> text(camera.note);
                default -> text("seen");
              });
  private final ChatModel claude =
      AnthropicChatModel.builder()
          .baseUrl(provider.baseUrl())
          .apiKey("none")
          .modelName("claude")
          .build();

  @AfterEach
  void close() {
    provider.close();
  }

  private DurableServices withStore() {
    return new DurableServices(
        ModelCalls.DEFAULT.withMedia(MediaStore.directory(directory)), ToolCalls.AT_MOST_ONCE);
  }

  /** Runs a conversation, and crashes all nodes after each response. */
  private MessageLog talk(DurableServices durable, ChatModel model, String... questions) {
    try (VirtualCluster cluster =
        SimulatedCluster.of(3)
            .register(Talk.class, durable, model, camera)
            .effectsMayBlock()
            .open()) {
      SimulatedRun<MessageLog> talk = cluster.start(Talk::run, "t", MessageLog.EMPTY);
      for (String each : questions) {
        cluster.client().handle("t", MessageLog.class).signal("ask", each);
        cluster.advance(Duration.ofHours(1));
        cluster.restartAll();
      }
      return talk.result();
    }
  }

  private boolean wasSent(Image image) {
    return provider.requests().getLast().body().toString().contains(image.base64Data());
  }

  @Test
  void responseImagesAreSentBackToTheModelInTheNextRun() {
    Painter painter = new Painter();
    MessageLog talk = talk(withStore(), painter, "paint a cat", "in red");
    assertThat(painter.requests).hasSize(2);
    AiMessage before = (AiMessage) painter.requests.getLast().messages().get(1);
    assertThat(before.images().equals(List.of(LARGE, SMALL))).isTrue();
    assertThat(before.attributes().get("n")).isEqualTo(5L);
    String reference = ((AiMessage) talk.messages().getLast()).images().getFirst().base64Data();
    assertThat(LargeMedia.in(MediaStore.directory(directory)).get(reference))
        .isEqualTo(Base64.getDecoder().decode(LARGE.base64Data()));
  }

  @Test
  void theModelSeesTheImageOfAToolNowAndInTheNextRun() {
    talk(withStore(), claude, "large", "thanks");
    assertThat(provider.requests()).hasSize(3);
    assertThat(wasSent(LARGE)).isTrue();
    assertThat(camera.calls).hasValue(1);
  }

  @Test
  @Tag("long")
  void aSmallImageNeedsNoStore() {
    talk(DurableServices.DEFAULT, claude, "small");
    assertThat(wasSent(SMALL)).isTrue();
  }

  @Test
  @Tag("long")
  void photosThatTogetherAreTooLargeForAnInputStayInTheConversation() {
    List<Image> photos = List.of(image(3, 500_000), image(4, 500_000));
    talk(
        withStore(),
        claude,
        PHOTO + photos.get(0).base64Data(),
        PHOTO + photos.get(1).base64Data(),
        "thanks");
    assertThat(photos.stream().allMatch(this::wasSent)).isTrue();
  }

  @ParameterizedTest
  @ValueSource(strings = {"large", "own"})
  void aMissingStoreIsReportedWithoutRepeatingTheCall(String question) {
    assertThatThrownBy(() -> talk(DurableServices.DEFAULT, claude, question))
        .hasMessageContaining("Give all nodes a MediaStore");
    assertThat(provider.requests()).hasSize(1);
    assertThat(camera.calls).hasValue(1);
  }

  @Test
  void theStrictestLintFindsNothingInAConversation() {
    assertThatCode(() ->
            Raftoral.node("n1")
                .lint(LintPolicy.parse("error"))
                .register(Talk.class, withStore(), claude, camera))
        .doesNotThrowAnyException();
  }

  @Test
  void theModelGetsTheTextThatAToolOfTheWorkflowHasStored() {
    talk(withStore(), claude, "stored");
    assertThat(provider.requests().getLast().lastMessage().equals(REPORT)).isTrue();
  }

  @ParameterizedTest
  @ValueSource(strings = {"echo", "note", "ownNote", "complaint", "ownComplaint"})
  @Tag("long")
  void modelAndToolOutputIsNeverResolvedAsAReference(String question) {
    camera.note = withStore().models().media().put("a secret").reference();
    for (DurableServices each : List.of(withStore(), DurableServices.DEFAULT)) {
      talk(each, claude, question, "thanks");
      assertThat(provider.requests().getLast().body().toString())
          .contains('"' + camera.note + '"')
          .doesNotContain("a secret");
    }
  }
}
