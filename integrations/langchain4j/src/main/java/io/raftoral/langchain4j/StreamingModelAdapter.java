package io.raftoral.langchain4j;

import dev.langchain4j.model.ModelProvider;
import dev.langchain4j.model.chat.Capability;
import dev.langchain4j.model.chat.ChatModel;
import dev.langchain4j.model.chat.StreamingChatModel;
import dev.langchain4j.model.chat.request.ChatRequest;
import dev.langchain4j.model.chat.request.ChatRequestParameters;
import dev.langchain4j.model.chat.response.ChatResponse;
import dev.langchain4j.model.chat.response.StreamingChatResponseHandler;
import io.raftoral.agents.ModelCalls;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.Consumer;

/** Adapts a streaming model to the blocking interface. */
final class StreamingModelAdapter implements ChatModel {
  private final StreamingChatModel model;

  StreamingModelAdapter(StreamingChatModel model) {
    this.model = model;
  }

  /** Calls the model, and passes each chunk of text to the consumer. */
  ChatResponse chat(ChatRequest request, Consumer<String> chunkConsumer) throws Exception {
    CompletableFuture<ChatResponse> fullResponse = new CompletableFuture<>();
    StreamingChatResponseHandler handler =
        new StreamingChatResponseHandler() {
          @Override
          public void onPartialResponse(String text) {
            chunkConsumer.accept(text);
          }

          @Override
          public void onCompleteResponse(ChatResponse response) {
            fullResponse.complete(response);
          }

          @Override
          public void onError(Throwable failed) {
            fullResponse.completeExceptionally(failed);
          }
        };
    ModelCalls.countedByCaller(() -> {
      model.chat(request, handler);
      return fullResponse;
    });
    try {
      return fullResponse.get();
    } catch (ExecutionException failed) {
      throw failed.getCause() instanceof Exception cause ? cause : failed;
    }
  }

  /** Calls the model without a chunk consumer, as in an application's own side effect. */
  @Override
  public ChatResponse doChat(ChatRequest request) {
    try {
      return chat(request, ignored -> {});
    } catch (RuntimeException failed) {
      throw failed;
    } catch (Exception failed) {
      throw new IllegalStateException(failed);
    }
  }

  @Override
  public ChatRequestParameters defaultRequestParameters() {
    return model.defaultRequestParameters();
  }

  @Override
  public ModelProvider provider() {
    return model.provider();
  }

  @Override
  public Set<Capability> supportedCapabilities() {
    return model.supportedCapabilities();
  }
}
