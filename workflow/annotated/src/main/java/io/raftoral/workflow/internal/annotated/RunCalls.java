package io.raftoral.workflow.internal.annotated;

import io.raftoral.workflow.Entry;
import io.raftoral.workflow.RunClient;
import io.raftoral.workflow.WorkflowCalls;
import io.raftoral.workflow.WorkflowHandle;
import io.raftoral.workflow.internal.client.AsyncMessages;
import io.raftoral.workflow.internal.support.Futures;
import io.raftoral.workflow.internal.weave.HandlerMethod.Kind;
import java.io.Serializable;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Implements signals, queries and updates that take a method reference. Each resolves the reference
 * to a handler name, and sends the arguments as JSON.
 */
public interface RunCalls<W> extends WorkflowCalls<W> {
  /** Returns the client that sends the calls. */
  RunClient client();

  /** The run's id. */
  String id();

  /** Returns the untyped handle of the run. */
  WorkflowHandle<?> plain();

  @Override
  default void signal(Entry.NoneVoid<W> signal, String requestId) {
    sendSignal(signal, requestId);
  }

  @Override
  default <A extends @Nullable Object> void signal(
      Entry.OneVoid<W, A> signal, String requestId, A argument) {
    sendSignal(signal, requestId, argument);
  }

  @Override
  default <R extends @Nullable Object> R query(Entry.None<W, R> query) {
    return this.<R>sendQuery(query);
  }

  @Override
  default <A extends @Nullable Object, R extends @Nullable Object> R query(
      Entry.One<W, A, R> query, A argument) {
    return this.<R>sendQuery(query, argument);
  }

  @Override
  @SuppressWarnings("overloads") // the method reference selects the overload
  default <R extends @Nullable Object> R update(Entry.None<W, R> update, String requestId) {
    return this.<R>sendUpdate(update, requestId);
  }

  @Override
  @SuppressWarnings("overloads") // the method reference selects the overload
  default <A extends @Nullable Object, R extends @Nullable Object> R update(
      Entry.One<W, A, R> update, String requestId, A argument) {
    return this.<R>sendUpdate(update, requestId, argument);
  }

  @Override
  @SuppressWarnings("overloads") // the method reference selects the overload
  default void update(Entry.NoneVoid<W> update, String requestId) {
    this.<@Nullable Object>sendUpdate(update, requestId);
  }

  @Override
  @SuppressWarnings("overloads") // the method reference selects the overload
  default <A extends @Nullable Object> void update(
      Entry.OneVoid<W, A> update, String requestId, A argument) {
    this.<@Nullable Object>sendUpdate(update, requestId, argument);
  }

  @Override
  @SuppressWarnings("overloads") // the method reference selects the overload
  default <A extends @Nullable Object, B extends @Nullable Object> void signal(
      Entry.TwoVoid<W, A, B> signal, String requestId, A first, B second) {
    sendSignal(signal, requestId, first, second);
  }

  @Override
  @SuppressWarnings("overloads") // the method reference selects the overload
  default <A extends @Nullable Object, B extends @Nullable Object, R extends @Nullable Object>
      R query(Entry.Two<W, A, B, R> query, A first, B second) {
    return this.<R>sendQuery(query, first, second);
  }

  @Override
  @SuppressWarnings("overloads") // the method reference selects the overload
  default <A extends @Nullable Object, B extends @Nullable Object, R extends @Nullable Object>
      R update(Entry.Two<W, A, B, R> update, String requestId, A first, B second) {
    return this.<R>sendUpdate(update, requestId, first, second);
  }

  @Override
  @SuppressWarnings("overloads") // the method reference selects the overload
  default <A extends @Nullable Object, B extends @Nullable Object> void update(
      Entry.TwoVoid<W, A, B> update, String requestId, A first, B second) {
    this.<@Nullable Object>sendUpdate(update, requestId, first, second);
  }

  @Override
  @SuppressWarnings("overloads") // the method reference selects the overload
  default <A extends @Nullable Object, B extends @Nullable Object, C extends @Nullable Object>
      void signal(
          Entry.ThreeVoid<W, A, B, C> signal, String requestId, A first, B second, C third) {
    sendSignal(signal, requestId, first, second, third);
  }

  @Override
  @SuppressWarnings("overloads") // the method reference selects the overload
  default <
          A extends @Nullable Object,
          B extends @Nullable Object,
          C extends @Nullable Object,
          R extends @Nullable Object>
      R query(Entry.Three<W, A, B, C, R> query, A first, B second, C third) {
    return this.<R>sendQuery(query, first, second, third);
  }

  @Override
  @SuppressWarnings("overloads") // the method reference selects the overload
  default <
          A extends @Nullable Object,
          B extends @Nullable Object,
          C extends @Nullable Object,
          R extends @Nullable Object>
      R update(Entry.Three<W, A, B, C, R> update, String requestId, A first, B second, C third) {
    return this.<R>sendUpdate(update, requestId, first, second, third);
  }

  @Override
  @SuppressWarnings("overloads") // the method reference selects the overload
  default <A extends @Nullable Object, B extends @Nullable Object, C extends @Nullable Object>
      void update(
          Entry.ThreeVoid<W, A, B, C> update, String requestId, A first, B second, C third) {
    this.<@Nullable Object>sendUpdate(update, requestId, first, second, third);
  }

  @Override
  default <A extends @Nullable Object> CompletableFuture<@Nullable Void> signalAsync(
      Entry.OneVoid<W, A> signal, String requestId, A argument) {
    TypedHandler handler = Reference.of(signal).handler(Kind.SIGNAL);
    return asyncMessages().signalJson(handler.name(), requestId, json(handler, argument));
  }

  @Override
  default <A extends @Nullable Object, R extends @Nullable Object> CompletableFuture<R> updateAsync(
      Entry.One<W, A, R> update, String requestId, A argument) {
    TypedHandler handler = Reference.of(update).handler(Kind.UPDATE);
    return Futures.<String, R>map(
        asyncMessages().updateJson(handler.name(), requestId, json(handler, argument)),
        json -> this.<R>decodeResult(handler, json));
  }

  @Override
  default <R extends @Nullable Object> CompletableFuture<R> queryAsync(Entry.None<W, R> query) {
    TypedHandler handler = Reference.of(query).handler(Kind.QUERY);
    return Futures.<String, R>map(
        asyncMessages().queryJson(handler.name(), json(handler)),
        json -> this.<R>decodeResult(handler, json));
  }

  private AsyncMessages asyncMessages() {
    if (plain() instanceof AsyncMessages messages) {
      return messages;
    }
    throw new UnsupportedOperationException("this handle does not support asynchronous calls");
  }

  private void sendSignal(Serializable method, String requestId, @Nullable Object... arguments) {
    TypedHandler signal = Reference.of(method).handler(Kind.SIGNAL);
    client().signal(id(), signal.name(), requestId, json(signal, arguments));
  }

  @SuppressWarnings("TypeParameterUnusedInFormals") // the method reference determines R
  private <R extends @Nullable Object> R sendQuery(
      Serializable method, @Nullable Object... arguments) {
    TypedHandler query = Reference.of(method).handler(Kind.QUERY);
    return decodeResult(query, client().query(id(), query.name(), json(query, arguments)));
  }

  @SuppressWarnings("TypeParameterUnusedInFormals") // the method reference determines R
  private <R extends @Nullable Object> R sendUpdate(
      Serializable method, String requestId, @Nullable Object... arguments) {
    TypedHandler update = Reference.of(method).handler(Kind.UPDATE);
    return decodeResult(
        update, client().update(id(), update.name(), requestId, json(update, arguments)));
  }

  private String json(TypedHandler method, @Nullable Object... arguments) {
    return method.encodeArguments(id(), arguments);
  }

  @SuppressWarnings("TypeParameterUnusedInFormals") // the reference's type says what it returns
  private <R extends @Nullable Object> R decodeResult(TypedHandler method, String json) {
    return method.<R>decodeResult(id(), json);
  }
}
