package io.raftoral.workflow.internal.client;

import io.raftoral.workflow.Change;
import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.RunDescription;
import io.raftoral.workflow.TypeRef;
import io.raftoral.workflow.WorkflowHandle;
import io.raftoral.workflow.internal.payload.DecodingLoss;
import io.raftoral.workflow.internal.payload.Payloads;
import io.raftoral.workflow.internal.payload.ResultViews;
import io.raftoral.workflow.internal.payload.TypedValue;
import io.raftoral.workflow.internal.support.Futures;
import java.lang.reflect.Type;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A handle that addresses a run by its workflow ID. */
final class RunHandle<O extends @Nullable Object> implements WorkflowHandle<O>, AsyncMessages {
  private final ProtocolClient client;

  private final Duration timeout;
  private final String id;
  private final long run;
  private final Function<Duration, O> results;
  private final Function<Duration, CompletableFuture<O>> asyncResults;

  /**
   * Creates a handle.
   *
   * @param timeout the default timeout for awaiting the result
   * @param results waits for the result
   */
  RunHandle(
      ProtocolClient client,
      Duration timeout,
      String id,
      long run,
      Function<Duration, O> results,
      Function<Duration, CompletableFuture<O>> asyncResults) {
    this.client = client;

    this.timeout = timeout;
    this.id = id;
    this.run = run;
    this.results = results;
    this.asyncResults = asyncResults;
  }

  @Override
  public String id() {
    return id;
  }

  @Override
  public long startedRun() {
    return run;
  }

  @Override
  public O result() {
    return result(timeout);
  }

  @Override
  public O result(Duration wait) {
    return results.apply(requireNonNegative(wait));
  }

  @Override
  public CompletableFuture<O> resultAsync(Duration wait) {
    return asyncResults.apply(requireNonNegative(wait));
  }

  private static Duration requireNonNegative(Duration wait) {
    if (wait.isNegative()) {
      throw new ConfigurationException(
          "the time to wait for a result must not be negative, but is " + wait);
    }
    return wait;
  }

  @Override
  public void signal(String signal, String requestId, @Nullable Object value) {
    client.signal(id, signal, requestId, json("the value of signal " + signal, value));
  }

  @Override
  public <R extends @Nullable Object> R update(
      String update, String requestId, TypeRef<R> result, @Nullable Object value) {
    String json =
        client.update(id, update, requestId, json("the value of update " + update, value));
    return decoded("the result of update " + update, result.type(), json);
  }

  @Override
  public <R extends @Nullable Object> R query(
      String query, TypeRef<R> result, @Nullable Object argument) {
    String json = client.query(id, query, json("the argument of query " + query, argument));
    return decoded("the result of query " + query, result.type(), json);
  }

  @Override
  public CompletableFuture<@Nullable Void> signalAsync(
      String signal, String requestId, @Nullable Object value) {
    return signalJson(signal, requestId, json("the value of signal " + signal, value));
  }

  @Override
  public <R extends @Nullable Object> CompletableFuture<R> updateAsync(
      String update, String requestId, Class<R> resultClass, @Nullable Object value) {
    return Futures.<String, R>map(
        updateJson(update, requestId, json("the value of update " + update, value)),
        json -> this.<R>decoded("the result of update " + update, resultClass, json));
  }

  @Override
  public <R extends @Nullable Object> CompletableFuture<R> queryAsync(
      String query, Class<R> resultClass, @Nullable Object argument) {
    return Futures.<String, R>map(
        queryJson(query, json("the argument of query " + query, argument)),
        json -> this.<R>decoded("the result of query " + query, resultClass, json));
  }

  @Override
  public CompletableFuture<@Nullable Void> signalJson(
      String signal, String requestId, String json) {
    return client.signalAsync(id, signal, requestId, json);
  }

  @Override
  public CompletableFuture<String> updateJson(String update, String requestId, String json) {
    return client.updateAsync(id, update, requestId, json);
  }

  @Override
  public CompletableFuture<String> queryJson(String query, String json) {
    return client.queryAsync(id, query, json);
  }

  @Override
  public void cancel(String reason, String requestId) {
    client.cancel(id, reason, requestId);
  }

  @Override
  public void terminate(String reason, String requestId) {
    client.terminate(id, reason, requestId);
  }

  private String json(String what, @Nullable Object value) {
    return ProtocolClient.json(what + " for workflow \"" + id + "\"", value);
  }

  @SuppressWarnings({
    "unchecked",
    "NullAway",
    "TypeParameterUnusedInFormals"
  }) // the result is null only if R is nullable
  private <R extends @Nullable Object> R decoded(String what, Type type, String json) {
    return (R)
        Payloads.ofRequests()
            .trusted()
            .decode(what + " of workflow \"" + id + "\"", type, ProtocolClient.bytes(json));
  }

  @Override
  public RunDescription describe() {
    return client.describe(id);
  }

  @Override
  public <T extends @Nullable Object> Stream<Change<T>> watch(
      String variable, TypeRef<T> type, String cursor) {
    return client.watch(id, run, variable, cursor, watch -> watch.stream(decoder(variable, type)));
  }

  @Override
  public <T extends @Nullable Object> T awaitValue(
      String variable, TypeRef<T> type, Predicate<? super T> condition, Duration wait) {
    return client.watch(
        id,
        run,
        variable,
        Change.LATEST,
        watch -> watch.awaitValue(decoder(variable, type), condition, wait));
  }

  private <T extends @Nullable Object> Function<byte[], T> decoder(
      String variable, TypeRef<T> type) {
    return json -> {
      T value = this.<T>decoded("variable " + variable, type.type(), Payloads.text(json));
      // As for results, the type may be a partial view, but must read something.
      TypedValue read = new TypedValue(Payloads.ofRequests(), type.type(), value);
      String loss = DecodingLoss.find(read, json, DecodingLoss.ALL_DECLARED);
      if (loss != null && (value instanceof Boolean || ResultViews.readsNothing(read, json))) {
        throw new PayloadException(
            "variable " + variable + " of workflow \"" + id + "\" cannot be read: " + loss);
      }
      return value;
    };
  }
}
