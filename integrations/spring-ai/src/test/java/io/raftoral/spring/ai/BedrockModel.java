package io.raftoral.spring.ai;

import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.ai.chat.messages.AssistantMessage;
import org.springframework.ai.chat.messages.Message;
import org.springframework.ai.chat.metadata.ChatGenerationMetadata;
import org.springframework.ai.chat.metadata.ChatResponseMetadata;
import org.springframework.ai.chat.metadata.DefaultUsage;
import org.springframework.ai.chat.model.ChatModel;
import org.springframework.ai.chat.model.ChatResponse;
import org.springframework.ai.chat.model.Generation;
import org.springframework.ai.chat.prompt.ChatOptions;
import org.springframework.ai.chat.prompt.Prompt;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.awscore.defaultsmode.DefaultsMode;
import software.amazon.awssdk.core.SdkBytes;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.bedrockruntime.BedrockRuntimeClient;
import software.amazon.awssdk.services.bedrockruntime.model.ContentBlock;
import software.amazon.awssdk.services.bedrockruntime.model.ConverseResponse;
import software.amazon.awssdk.services.bedrockruntime.model.ReasoningContentBlock;
import software.amazon.awssdk.services.bedrockruntime.model.TokenUsage;

/**
 * A stand-in for Spring AI's Bedrock model on top of the real AWS SDK. Like that model, it reports no model name, exposes the SDK's usage
 * object, and keeps reasoning blocks as plain objects in a private message subclass.
 */
final class BedrockModel implements ChatModel {
  private final BedrockRuntimeClient client;

  BedrockModel(String url) {
    client =
        BedrockRuntimeClient.builder()
            .endpointOverride(URI.create(url))
            .region(Region.US_EAST_1)
            .defaultsMode(DefaultsMode.LEGACY)
            .credentialsProvider(StaticCredentialsProvider.create(AwsBasicCredentials.create("dummy", "dummy")))
            .build();
  }

  private static final class Reasoning {
    private final @Nullable String text;
    private final @Nullable String signature;
    private final byte @Nullable [] redacted;

    Reasoning(ReasoningContentBlock block) {
      text = block.reasoningText() == null ? null : block.reasoningText().text();
      signature = block.reasoningText() == null ? null : block.reasoningText().signature();
      redacted = block.redactedContent() == null ? null : block.redactedContent().asByteArray();
    }

    ContentBlock block() {
      return ContentBlock.fromReasoningContent(
          redacted == null
              ? ReasoningContentBlock.fromReasoningText(block -> block.text(text).signature(signature))
              : ReasoningContentBlock.fromRedactedContent(SdkBytes.fromByteArray(redacted)));
    }
  }

  private static final class ReasoningMessage extends AssistantMessage {
    private final List<Reasoning> reasoning;

    ReasoningMessage(@Nullable String text, List<Reasoning> reasoning) {
      super(text, Map.of(), List.of(), List.of());
      this.reasoning = reasoning;
    }

    @Override
    public AssistantMessage copy() {
      return new ReasoningMessage(getText(), reasoning);
    }
  }

  @Override
  public ChatResponse call(Prompt prompt) {
    ConverseResponse response =
        client.converse(request -> request.modelId("m").messages(prompt.getInstructions().stream().map(BedrockModel::convert).toList()));
    List<ContentBlock> content = response.output().message().content();
    List<Reasoning> reasoning = content.stream().filter(each -> each.reasoningContent() != null).map(each -> new Reasoning(each.reasoningContent())).toList();
    TokenUsage usage = response.usage();
    Long cacheRead = usage.cacheReadInputTokens() == null ? null : Long.valueOf(usage.cacheReadInputTokens());
    return new ChatResponse(
        List.of(
            new Generation(
                new ReasoningMessage(content.getLast().text(), reasoning),
                ChatGenerationMetadata.builder().finishReason(response.stopReasonAsString()).build())),
        ChatResponseMetadata.builder().usage(new DefaultUsage(usage.inputTokens(), usage.outputTokens(), usage.totalTokens(), usage, cacheRead, null)).build());
  }

  private static software.amazon.awssdk.services.bedrockruntime.model.Message convert(Message message) {
    List<ContentBlock> content = new ArrayList<>();
    if (message instanceof ReasoningMessage answer) {
      answer.reasoning.forEach(each -> content.add(each.block()));
    }
    content.add(ContentBlock.fromText(message.getText()));
    return software.amazon.awssdk.services.bedrockruntime.model.Message.builder().role(message.getMessageType().getValue()).content(content).build();
  }

  @Override
  public ChatOptions getOptions() {
    return ChatOptions.builder().model("m").build();
  }
}
