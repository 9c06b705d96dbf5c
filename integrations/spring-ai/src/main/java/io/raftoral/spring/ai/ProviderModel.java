package io.raftoral.spring.ai;

import io.raftoral.agents.LibraryRetries;
import io.raftoral.agents.ModelCalls;
import io.raftoral.workflow.ConfigurationException;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.springframework.ai.chat.client.ChatClient;
import org.springframework.ai.chat.client.DefaultChatClient.DefaultChatClientRequestSpec;
import org.springframework.ai.chat.client.DefaultChatClientBuilder;
import org.springframework.ai.chat.model.ChatModel;
import org.springframework.ai.chat.model.ChatResponse;
import org.springframework.ai.chat.prompt.ChatOptions;
import org.springframework.ai.chat.prompt.Prompt;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.core.retry.RetryPolicy;
import org.springframework.core.retry.RetryTemplate;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;
import org.springframework.util.backoff.BackOffExecution;
import reactor.core.publisher.Flux;

/**
 * Wraps the application's model for workflows. Built-in retries are disabled where durable ones
 * replace them, and the caller counts the usage.
 */
final class ProviderModel implements ChatModel {
  private static final LibraryRetries RETRIES =
      new LibraryRetries(
          "org.springframework.ai.",
          List.of(ChatModel.class),
          value ->
              value instanceof RetryTemplate template && hasRetries(template)
                  ? new RetryTemplate(RetryPolicy.withMaxRetries(0))
                  : value,
          model -> Objects.requireNonNullElse(AopProxyUtils.getSingletonTarget(model), model),
          "set spring.ai.openai.max-retries, spring.ai.anthropic.max-retries or spring.ai.retry.max-attempts to 0, or build the model with"
              + " maxRetries(0) or a RetryTemplate without retries");

  private static final boolean HAS_MESSAGE_PARTS =
      ClassUtils.isPresent(
          "org.springframework.ai.chat.messages.part.MessagePart",
          ChatModel.class.getClassLoader());

  private final ChatModel plain;
  private final ChatModel modelWithoutRetries;
  private final Duration timeout;

  private ProviderModel(ChatModel plain, Duration timeout) {
    if (!HAS_MESSAGE_PARTS) {
      throw new ConfigurationException(
          "raftoral-spring-ai needs Spring AI 2.1 or later, but the class path has an older version:"
              + " upgrade org.springframework.ai:spring-ai-bom");
    }
    this.plain = plain;
    this.timeout = timeout;
    modelWithoutRetries = RETRIES.off(ChatModel.class, plain, timeout);
  }

  static ProviderModel of(ChatModel model, Duration timeout) {
    return switch (model) {
      case ProviderModel other -> new ProviderModel(other.plain, timeout);
      case DurableModel durable -> of(durable.provider(), timeout);
      default -> new ProviderModel(model, timeout);
    };
  }

  /**
   * Copies a builder with its model wrapped. Spring AI has no method to replace a builder's model.
   */
  static ChatClient.Builder in(ChatClient.Builder plain, Duration timeout) {
    ChatClient.Builder copy = plain.clone();
    try {
      Field request = DefaultChatClientBuilder.class.getDeclaredField("defaultRequest");
      Field model = DefaultChatClientRequestSpec.class.getDeclaredField("chatModel");
      request.setAccessible(true);
      model.setAccessible(true);
      model.set(request.get(copy), of((ChatModel) model.get(request.get(copy)), timeout));
      return copy;
    } catch (ReflectiveOperationException | IllegalArgumentException changed) {
      throw new ConfigurationException(
          "the model of a "
              + copy.getClass().getName()
              + " cannot be adapted for workflows: use ChatClient.builder(model) with a"
              + " Spring AI version listed in docs/agents.md",
          changed);
    }
  }

  private static boolean hasRetries(RetryTemplate template) {
    return template.getRetryPolicy().getBackOff().start().nextBackOff() != BackOffExecution.STOP;
  }

  /** Returns the application's original model. */
  ChatModel plain() {
    return plain;
  }

  /**
   * Sets a prompt's request timeout to the attempt timeout. The options of OpenAI and Anthropic
   * carry a request timeout, 60 seconds by default, which overrides that of their client.
   */
  private Prompt withAttemptTimeout(Prompt prompt) {
    ChatOptions options = prompt.getOptions() == null ? plain.getOptions() : prompt.getOptions();
    if (options == null || !ClassUtils.hasMethod(options.getClass(), "getTimeout")) {
      return prompt;
    }
    ChatOptions.Builder<?> builder = options.mutate();
    Method setter = ClassUtils.getMethodIfAvailable(builder.getClass(), "timeout", Duration.class);
    if (setter == null || !setter.trySetAccessible()) {
      return prompt;
    }
    ReflectionUtils.invokeMethod(setter, builder, timeout);
    return new Prompt(prompt.getInstructions(), builder.build());
  }

  @Override
  public ChatResponse call(Prompt prompt) {
    return ModelCalls.countedByCaller(() ->
        ModelCalls.areRepeatedByCaller()
            ? plain.call(prompt)
            : modelWithoutRetries.call(withAttemptTimeout(prompt)));
  }

  /** Chooses the model at subscription time, because that is when a stream sends its request. */
  @Override
  public Flux<ChatResponse> stream(Prompt prompt) {
    return Flux.from(subscriber ->
        ModelCalls.countedByCaller(() -> {
          (ModelCalls.areRepeatedByCaller()
                  ? plain.stream(prompt)
                  : modelWithoutRetries.stream(withAttemptTimeout(prompt)))
              .subscribe(subscriber);
          return subscriber;
        }));
  }

  @Override
  public ChatOptions getOptions() {
    return plain.getOptions();
  }
}
