package io.raftoral.transactions;

import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.Entry;
import io.raftoral.workflow.IdReuse;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.payload.Payloads;
import io.raftoral.workflow.internal.spi.AnnotatedClasses;
import java.io.Serializable;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.ServiceLoader;
import org.jspecify.annotations.Nullable;

/**
 * Starts workflows through a transactional outbox, so that they start if and only if the
 * transaction commits. Each start inserts a row in the transaction, and a {@link StartDispatcher}
 * on any node sends it to the cluster soon after the commit. These methods therefore return no
 * handle: use {@code client.find(Checkout.class, id)} to wait for the result.
 *
 * <p>A workflow ID identifies one run, as with {@code RaftoralClient.start}. If the ID belongs to a
 * run with another type or input, the start is kept as {@linkplain Transactions#failedStarts
 * failed}.
 */
public abstract class WorkflowStarts {
  private static final int MAX_ID_BYTES = 256;

  /** Prevents subclasses outside this package. */
  WorkflowStarts() {}

  /** Makes a start part of the transaction. */
  abstract void record(String type, String id, String input, StartOptions options);

  /**
   * Returns a view that starts runs with the given options. Those that they leave at the default
   * keep this view's values.
   */
  public WorkflowStarts with(StartOptions options) {
    WorkflowStarts delegate = this;
    return new WorkflowStarts() {
      @Override
      void record(String type, String id, String input, StartOptions defaults) {
        delegate.record(type, id, input, options);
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
    int bytes = id.getBytes(StandardCharsets.UTF_8).length;
    if (bytes == 0 || bytes > MAX_ID_BYTES) {
      throw new ConfigurationException(
          "a workflow ID must have 1 to "
              + MAX_ID_BYTES
              + " bytes, but has "
              + bytes
              + ": \""
              + id
              + "\" of workflow type "
              + type);
    }
    record(type, id, inputJson, StartOptions.DEFAULT);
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
    AnnotatedClasses.PlainStart start = Classes.INSTANCE.plain(entry, input);
    start(start.type().name(), id, json(id, start.type(), start.input()));
  }

  private static String json(String id, WorkflowType<?, ?> type, @Nullable Object input) {
    return Payloads.text(
        Payloads.ofRequests()
            .rejectingLoss()
            .encode("the input of workflow \"" + id + "\"", type.inputType(), input));
  }

  /** Lazily loads the service that resolves references to entry methods. */
  private static final class Classes {
    static final AnnotatedClasses INSTANCE =
        ServiceLoader.load(AnnotatedClasses.class, AnnotatedClasses.class.getClassLoader())
            .findFirst()
            .or(() -> ServiceLoader.load(AnnotatedClasses.class).findFirst())
            .orElseThrow(() ->
                new ConfigurationException("keep the META-INF/services files when shading jars"));
  }
}
