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
  private static final Set<String> CHAT_METHODS =
      Set.of("chat", "doChat", "chatAsync", "doChatAsync");

  private final Object delegate;
  private final ModelCalls calls;

  private CountedModel(Object delegate, ModelCalls calls) {
    this.delegate = delegate;
    this.calls = calls;
  }

  static <M> M of(Class<M> kind, M model, ModelCalls calls) {
    return proxy(kind, new CountedModel(plain(kind, model), calls));
  }

  /** Unwraps a counted model, and returns any other unchanged. */
  static <M> M plain(Class<M> kind, M model) {
    return Proxy.isProxyClass(model.getClass())
            && Proxy.getInvocationHandler(model) instanceof CountedModel counted
        ? kind.cast(counted.delegate)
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
    if (!CHAT_METHODS.contains(method.getName()) || arguments == null) {
      return call(delegate, method, arguments);
    }
    if (ModelCalls.areRecorded()) {
      throw new IllegalStateException(
          "workflow code called a model that is metered but not recorded, so every node would repeat the call: use DurableServices.model");
    }
    if (!Workflow.isEffect() || ModelCalls.areCountedByCaller()) {
      return call(delegate, method, arguments);
    }
    if (!(arguments[0] instanceof ChatRequest)) {
      // Convenience methods return no usage, but call back into this proxy with a full request.
      return InvocationHandler.invokeDefault(proxy, method, arguments);
    }
    return invokeAndCount(method, arguments.clone(), calls.askIn(Workflow.effect()));
  }

  private @Nullable Object invokeAndCount(
      Method method, Object[] arguments, Consumer<ModelAnswer> usageRecorder) {
    String requestedModel = requestedModel((ChatRequest) arguments[0]);
    Consumer<@Nullable Object> responseObserver =
        value -> {
          if ((value instanceof CompleteResponse event ? event.chatResponse() : value)
              instanceof ChatResponse response) {
            usageRecorder.accept(RecordedModel.write(response, requestedModel));
          }
        };
    if (arguments[arguments.length - 1] instanceof StreamingChatResponseHandler handler) {
      arguments[arguments.length - 1] =
          observing(StreamingChatResponseHandler.class, handler, responseObserver);
    }
    Object result = ModelCalls.countedByCaller(() -> call(delegate, method, arguments));
    responseObserver.accept(result);
    return switch (result) {
      case CompletableFuture<?> future ->
          future.whenComplete((response, failed) -> responseObserver.accept(response));
      case Flow.Publisher<?> events ->
          (Flow.Publisher<Object>)
              subscriber -> events.subscribe(observing(subscriber, responseObserver));
      case null, default -> result;
    };
  }

  private @Nullable String requestedModel(ChatRequest request) {
    if (request.modelName() != null) {
      return request.modelName();
    }
    return (delegate instanceof ChatModel chat
            ? chat.defaultRequestParameters()
            : ((StreamingChatModel) delegate).defaultRequestParameters())
        .modelName();
  }

  @SuppressWarnings("unchecked") // the wrapper has the same element type
  private static Flow.Subscriber<Object> observing(
      Flow.Subscriber<Object> subscriber, Consumer<@Nullable Object> responseObserver) {
    return observing(Flow.Subscriber.class, subscriber, responseObserver);
  }

  /** Wraps a listener to observe its events. */
  private static <T> T observing(
      Class<T> kind, T listener, Consumer<@Nullable Object> responseObserver) {
    return proxy(
        kind,
        (any, callback, callbackArguments) -> {
          responseObserver.accept(callbackArguments == null ? null : callbackArguments[0]);
          return call(listener, callback, callbackArguments);
        });
  }

  private static @Nullable Object call(
      Object target, Method method, Object @Nullable [] arguments) {
    try {
      return method.invoke(target, arguments);
    } catch (InvocationTargetException failed) {
      switch (failed.getCause()) {
        case RuntimeException unchecked -> throw unchecked;
        case Error error -> throw error;
        case null, default -> throw new UndeclaredThrowableException(failed.getCause());
      }
    } catch (IllegalAccessException inaccessible) {
      throw new IllegalStateException(inaccessible);
    }
  }
}
