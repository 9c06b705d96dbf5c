package io.raftoral.langchain4j;

import dev.langchain4j.model.chat.ChatModel;
import dev.langchain4j.model.chat.StreamingChatModel;
import dev.langchain4j.model.chat.request.ChatRequest;
import dev.langchain4j.model.chat.response.ChatResponse;
import dev.langchain4j.model.chat.response.CompleteResponse;
import dev.langchain4j.model.chat.response.StreamingChatResponseHandler;
import io.raftoral.agents.ModelAnswer;
import io.raftoral.agents.ModelCalls;
import io.raftoral.workflow.Workflow;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.lang.reflect.UndeclaredThrowableException;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Wraps a model so that its calls inside a side effect count towards the run's budgets. Other calls
 * are passed through. It is a dynamic proxy, because the library's interfaces keep gaining methods.
 */
final class CountedModel implements InvocationHandler {
  private static final Set<String> ASKING = Set.of("chat", "doChat", "chatAsync", "doChatAsync");

  private final Object plain;
  private final ModelCalls calls;

  private CountedModel(Object plain, ModelCalls calls) {
    this.plain = plain;
    this.calls = calls;
  }

  static <M> M of(Class<M> kind, M model, ModelCalls calls) {
    return proxy(kind, new CountedModel(plain(kind, model), calls));
  }

  /** Unwraps a counted model, and returns any other unchanged. */
  static <M> M plain(Class<M> kind, M model) {
    return Proxy.isProxyClass(model.getClass())
            && Proxy.getInvocationHandler(model) instanceof CountedModel counted
        ? kind.cast(counted.plain)
        : model;
  }

  private static <T> T proxy(Class<T> kind, InvocationHandler handler) {
    return kind.cast(
        Proxy.newProxyInstance(
            CountedModel.class.getClassLoader(), new Class<?>[] {kind}, handler));
  }

  @Override
  public @Nullable Object invoke(Object proxy, Method method, Object @Nullable [] arguments)
      throws Throwable {
    if (method.getName().equals("equals") && arguments != null) {
      return proxy.getClass().isInstance(arguments[0])
          && equals(Proxy.getInvocationHandler(arguments[0]));
    }
    if (!ASKING.contains(method.getName()) || arguments == null) {
      return call(plain, method, arguments);
    }
    if (ModelCalls.areRecorded()) {
      throw new IllegalStateException(
          "workflow code called a model that is metered but not recorded, so every node would repeat the call: use DurableServices.model");
    }
    if (!Workflow.isEffect() || ModelCalls.areCountedByCaller()) {
      return call(plain, method, arguments);
    }
    if (!(arguments[0] instanceof ChatRequest)) {
      // Convenience methods return no usage, but call back into this proxy with a full request.
      return InvocationHandler.invokeDefault(proxy, method, arguments);
    }
    return counted(method, arguments.clone(), calls.askIn(Workflow.effect()));
  }

  private @Nullable Object counted(
      Method method, Object[] arguments, Consumer<ModelAnswer> counts) {
    String requestedModel = requestedModel((ChatRequest) arguments[0]);
    Consumer<@Nullable Object> answered =
        value -> {
          if ((value instanceof CompleteResponse event ? event.chatResponse() : value)
              instanceof ChatResponse response) {
            counts.accept(RecordedModel.write(response, requestedModel));
          }
        };
    if (arguments[arguments.length - 1] instanceof StreamingChatResponseHandler handler) {
      arguments[arguments.length - 1] =
          observing(StreamingChatResponseHandler.class, handler, answered);
    }
    Object result = ModelCalls.countedByCaller(() -> call(plain, method, arguments));
    answered.accept(result);
    return switch (result) {
      case CompletableFuture<?> later ->
          later.whenComplete((response, failed) -> answered.accept(response));
      case Flow.Publisher<?> events ->
          (Flow.Publisher<Object>) subscriber -> events.subscribe(observing(subscriber, answered));
      case null, default -> result;
    };
  }

  private @Nullable String requestedModel(ChatRequest request) {
    if (request.modelName() != null) {
      return request.modelName();
    }
    return (plain instanceof ChatModel chat
            ? chat.defaultRequestParameters()
            : ((StreamingChatModel) plain).defaultRequestParameters())
        .modelName();
  }

  @SuppressWarnings("unchecked") // the wrapper has the same element type
  private static Flow.Subscriber<Object> observing(
      Flow.Subscriber<Object> subscriber, Consumer<@Nullable Object> answered) {
    return observing(Flow.Subscriber.class, subscriber, answered);
  }

  /** Wraps a listener to observe its events. */
  private static <T> T observing(Class<T> kind, T listener, Consumer<@Nullable Object> answered) {
    return proxy(
        kind,
        (any, told, parts) -> {
          answered.accept(parts == null ? null : parts[0]);
          return call(listener, told, parts);
        });
  }

  private static @Nullable Object call(Object on, Method method, Object @Nullable [] arguments) {
    try {
      return method.invoke(on, arguments);
    } catch (InvocationTargetException failed) {
      switch (failed.getCause()) {
        case RuntimeException unchecked -> throw unchecked;
        case Error error -> throw error;
        case null, default -> throw new UndeclaredThrowableException(failed.getCause());
      }
    } catch (IllegalAccessException closed) {
      throw new IllegalStateException(closed);
    }
  }
}
