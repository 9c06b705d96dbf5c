package io.raftoral.transactions;

import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.Entry;
import io.raftoral.workflow.IdReuse;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.payload.Payloads;
import io.raftoral.workflow.internal.spi.AnnotatedClasses;
import io.raftoral.workflow.internal.spi.Providers;
import java.io.Serializable;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Starts and signals workflows through a transactional outbox, if and only if the transaction
 * commits. Each call inserts a row in the transaction, and a {@link StartDispatcher} on any node
 * sends a workflow's rows in order, soon after the commit. These methods therefore return no
 * handle: use {@code client.find(Checkout.class, id)} to wait for the result.
 *
 * <p>A workflow ID identifies one run, as with {@code RaftoralClient.start}. If it belongs to a run
 * with another type or input, the start throws a {@link io.raftoral.workflow.RefusedException}
 * where the outbox or this process's node shows that. Otherwise it is kept as {@linkplain
 * Transactions#failedStarts failed}.
 *
 * <p>Starts that share a queue and a concurrency key are sent in order too, and others in parallel.
 * A start waits in the table while its queue is full or draining, and fails permanently if its
 * deduplication key is in use. A start whose signal exceeds the size limit commits with a warning,
 * and fails later unless the cluster has a higher limit or a payload store.
 *
 * <p>A request ID deduplicates a start across transactions, clients and the HTTP API, and counts as
 * one of its headers. Client interceptors do not see the caller's context.
 */
public abstract class WorkflowStarts {
  private static final int MAX_ID_BYTES = 256;

  /** Prevents subclasses outside this package. */
  WorkflowStarts() {}

  /** Makes a start part of the transaction, or a signal if the type is empty. */
  abstract void record(String type, String id, String input, StartOptions options);

  /**
   * Returns a view that starts runs with the given options. Those that they leave at the default
   * keep this view's values. A signal uses only their request ID.
   */
  public WorkflowStarts with(StartOptions options) {
    WorkflowStarts delegate = this;
    return new WorkflowStarts() {
      @Override
      void record(String type, String id, String input, StartOptions given) {
        String requestId = options.requestId();
        StartOptions ofSignal = requestId == null ? given : given.withRequestId(requestId);
        delegate.record(type, id, input, type.isEmpty() ? ofSignal : options);
      }

      @Override
      public WorkflowStarts with(StartOptions changed) {
        return delegate.with(merge(options, changed));
      }
    };
  }

  private static StartOptions merge(StartOptions base, StartOptions changed) {
    Map<String, String> headers = new LinkedHashMap<>(base.headers());
    headers.putAll(changed.headers());
    return new StartOptions(
        (changed.timeout() == null ? base : changed).timeout(),
        (changed.idReuse() == IdReuse.NEVER ? base : changed).idReuse(),
        (changed.signal() == null ? base : changed).signal(),
        (changed.requestId() == null ? base : changed).requestId(),
        headers,
        (changed.delay().isZero() ? base : changed).delay(),
        (changed.queue() == null ? base : changed).queue());
  }

  /**
   * Starts a run of the newest version of the named workflow type, with its input given as JSON.
   */
  public final void start(String type, String id, String inputJson) {
    if (type.isEmpty()) {
      throw new ConfigurationException("the type of workflow \"" + id + "\" is empty");
    }
    record(type, checkId(id), inputJson, StartOptions.DEFAULT);
  }

  private static String checkId(String id) {
    int bytes = id.getBytes(StandardCharsets.UTF_8).length;
    if (bytes == 0 || bytes > MAX_ID_BYTES) {
      throw new ConfigurationException(
          "a workflow ID must have 1 to " + MAX_ID_BYTES + " bytes, but has " + bytes);
    }
    return id;
  }

  /**
   * Sends a signal, with its value given as JSON, after the workflow's earlier rows. If the
   * workflow does not exist yet, the signal waits up to ten minutes for it. To deduplicate a
   * webhook, pass its ID through {@link #with}.
   */
  public final void signal(String id, String signal, String json) {
    record("", checkId(id), "", StartOptions.DEFAULT.withSignalJson(signal, json));
  }

  /** Signals a workflow by a reference to a handler with no parameters. */
  public final <W> void signal(Entry.NoneVoid<W> signal, String id) {
    signalBy(signal, id);
  }

  /** Signals a workflow by a reference to a handler with one parameter. */
  public final <W, A extends @Nullable Object> void signal(
      Entry.OneVoid<W, A> signal, String id, A argument) {
    signalBy(signal, id, argument);
  }

  /** Signals a workflow by a reference to a handler with two parameters. */
  public final <W, A extends @Nullable Object, B extends @Nullable Object> void signal(
      Entry.TwoVoid<W, A, B> signal, String id, A first, B second) {
    signalBy(signal, id, first, second);
  }

  /** Signals a workflow by a reference to a handler with three parameters. */
  public final <
          W, A extends @Nullable Object, B extends @Nullable Object, C extends @Nullable Object>
      void signal(Entry.ThreeVoid<W, A, B, C> signal, String id, A first, B second, C third) {
    signalBy(signal, id, first, second, third);
  }

  private void signalBy(Serializable method, String id, @Nullable Object... arguments) {
    AnnotatedClasses.PlainHandler handler = Providers.annotated().handler(method, "SIGNAL");
    signal(id, handler.name(), handler.encodeArguments(id, arguments));
  }

  /** Starts a run of the newest version of a workflow type. */
  public final <I> void start(WorkflowType<I, ?> type, String id, I input) {
    start(type.name(), id, json(id, type, input));
  }

  /**
   * Starts a run of a workflow class, identified by a reference to its entry method, such as {@code
   * Checkout::run}. The compiler checks the argument types.
   */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  public final <W, R extends @Nullable Object> void start(Entry.None<W, R> entry, String id) {
    startBy(entry, id);
  }

  /** Starts a run of a workflow class whose entry method has one parameter. */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  public final <W, A extends @Nullable Object, R extends @Nullable Object> void start(
      Entry.One<W, A, R> entry, String id, A input) {
    startBy(entry, id, input);
  }

  /** Starts a run of a workflow class whose entry method has two parameters. */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  public final <
          W, A extends @Nullable Object, B extends @Nullable Object, R extends @Nullable Object>
      void start(Entry.Two<W, A, B, R> entry, String id, A first, B second) {
    startBy(entry, id, first, second);
  }

  /** Starts a run of a workflow class whose entry method has three parameters. */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  public final <
          W,
          A extends @Nullable Object,
          B extends @Nullable Object,
          C extends @Nullable Object,
          R extends @Nullable Object>
      void start(Entry.Three<W, A, B, C, R> entry, String id, A first, B second, C third) {
    startBy(entry, id, first, second, third);
  }

  /** Starts a run of a workflow class whose entry method is void and has no parameters. */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  public final <W> void start(Entry.NoneVoid<W> entry, String id) {
    startBy(entry, id);
  }

  /** Starts a run of a workflow class whose entry method is void and has one parameter. */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  public final <W, A extends @Nullable Object> void start(
      Entry.OneVoid<W, A> entry, String id, A input) {
    startBy(entry, id, input);
  }

  /** Starts a run of a workflow class whose entry method is void and has two parameters. */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  public final <W, A extends @Nullable Object, B extends @Nullable Object> void start(
      Entry.TwoVoid<W, A, B> entry, String id, A first, B second) {
    startBy(entry, id, first, second);
  }

  /** Starts a run of a workflow class whose entry method is void and has three parameters. */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  public final <
          W, A extends @Nullable Object, B extends @Nullable Object, C extends @Nullable Object>
      void start(Entry.ThreeVoid<W, A, B, C> entry, String id, A first, B second, C third) {
    startBy(entry, id, first, second, third);
  }

  private void startBy(Serializable entry, String id, @Nullable Object... input) {
    AnnotatedClasses.PlainStart start = Providers.annotated().plain(entry, input);
    start(start.type().name(), id, json(id, start.type(), start.input()));
  }

  private static String json(String id, WorkflowType<?, ?> type, @Nullable Object input) {
    return Payloads.text(
        Payloads.ofRequests()
            .rejectingLoss()
            .encode("the input of workflow \"" + id + "\"", type.inputType(), input));
  }
}
