package io.raftoral.transactions;

import io.raftoral.workflow.AnnotatedClasses;
import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.Entry;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.payload.Payloads;
import java.io.Serializable;
import java.lang.reflect.Type;
import java.nio.charset.StandardCharsets;
import java.util.ServiceLoader;
import org.jspecify.annotations.Nullable;

/**
 * Starts workflows if and only if a transaction commits. The start is a row of that transaction; a
 * {@link StartDispatcher} on any node brings it to the cluster soon after. So there is no result to
 * wait for here: {@code client.find(Checkout.class, id)} has it.
 *
 * <p>Each id stands for one run, as with {@code RaftoralClient.start}. If it belongs to a run of
 * another type or input, the start is kept as {@linkplain Transactions#failedStarts failed}.
 */
public abstract class WorkflowStarts {
  private static final int MAX_ID_BYTES = 256;

  /** Only transactions start workflows this way. */
  WorkflowStarts() {}

  /** Makes a start part of the transaction. */
  abstract void record(String type, String id, String input, StartOptions options);

  /** Starts whose runs have these options. */
  public WorkflowStarts with(StartOptions options) {
    WorkflowStarts all = this;
    return new WorkflowStarts() {
      @Override
      void record(String type, String id, String input, StartOptions defaults) {
        all.record(type, id, input, options);
      }
    };
  }

  /** Starts a run by the name of its type, in the newest version, with its input as JSON. */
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

  /** Starts a run of a type, in the newest version. */
  public final <I> void start(WorkflowType<I, ?> type, String id, I input) {
    start(type.name(), id, json(id, type.inputType(), input));
  }

  /**
   * Starts a run of a workflow class by its entry method, such as {@code Checkout::run}: the
   * compiler checks the types.
   */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  public final <W, R extends @Nullable Object> void start(Entry.None<W, R> entry, String id) {
    startBy(entry, id);
  }

  /** Starts a run by an entry method with one parameter. */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  public final <W, A extends @Nullable Object, R extends @Nullable Object> void start(
      Entry.One<W, A, R> entry, String id, A input) {
    startBy(entry, id, input);
  }

  /** Starts a run by an entry method with two parameters. */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  public final <
          W, A extends @Nullable Object, B extends @Nullable Object, R extends @Nullable Object>
      void start(Entry.Two<W, A, B, R> entry, String id, A first, B second) {
    startBy(entry, id, first, second);
  }

  /** Starts a run by an entry method with three parameters. */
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

  /** Starts a run by an entry method that returns nothing. */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  public final <W> void start(Entry.NoneVoid<W> entry, String id) {
    startBy(entry, id);
  }

  /** Starts a run by an entry method with one parameter that returns nothing. */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  public final <W, A extends @Nullable Object> void start(
      Entry.OneVoid<W, A> entry, String id, A input) {
    startBy(entry, id, input);
  }

  /** Starts a run by an entry method with two parameters that returns nothing. */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  public final <W, A extends @Nullable Object, B extends @Nullable Object> void start(
      Entry.TwoVoid<W, A, B> entry, String id, A first, B second) {
    startBy(entry, id, first, second);
  }

  /** Starts a run by an entry method with three parameters that returns nothing. */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  public final <
          W, A extends @Nullable Object, B extends @Nullable Object, C extends @Nullable Object>
      void start(Entry.ThreeVoid<W, A, B, C> entry, String id, A first, B second, C third) {
    startBy(entry, id, first, second, third);
  }

  private void startBy(Serializable entry, String id, @Nullable Object... input) {
    AnnotatedClasses.PlainStart start = Classes.FOUND.plain(entry, input);
    start(start.type().name(), id, json(id, start.type().inputType(), start.input()));
  }

  private static String json(String id, Type type, @Nullable Object input) {
    return Payloads.text(
        Payloads.ofRequests().encode("the input of workflow \"" + id + "\"", type, input));
  }

  /** What references to entry methods mean; looked up when the first one is used. */
  private static final class Classes {
    static final AnnotatedClasses FOUND =
        ServiceLoader.load(AnnotatedClasses.class, AnnotatedClasses.class.getClassLoader())
            .findFirst()
            .or(() -> ServiceLoader.load(AnnotatedClasses.class).findFirst())
            .orElseThrow(
                () ->
                    new ConfigurationException(
                        "keep the META-INF/services files when shading jars"));
  }
}
