package shop;

import io.raftoral.workflow.ChildWorkflow;
import io.raftoral.workflow.Effect;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.ParentClosePolicy;
import io.raftoral.workflow.RecordedException;
import io.raftoral.workflow.ReplicatedVar;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.SideEffectFailedException;
import io.raftoral.workflow.TypeRef;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.AllowNondeterminism;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Workflows that use what release 0.2.0 added. Each does something, and then waits for the signal
 * "finish".
 */
final class News {
  /** Set for a node whose code does something else than the journal says. */
  static volatile boolean differing;

  private static final TypeRef<List<Parcel.Payment>> PAYMENTS = new TypeRef<>() {};
  private static final TypeRef<Map<Parcel.Size, Integer>> STOCK = new TypeRef<>() {};

  static final WorkflowType<String, String> HEADERS =
      WorkflowType.of("headers", 1, String.class, String.class, News::headers);

  static final WorkflowType<String, String> HEADED =
      WorkflowType.of(
          "headed", 1, String.class, String.class, (context, input) -> input + context.headers());

  static final WorkflowType<Integer, Long> COPY =
      WorkflowType.of("copy", 1, Integer.class, Long.class, News::copy);

  static final WorkflowType<Boolean, String> FAILURES =
      WorkflowType.of("failures", 1, Boolean.class, String.class, News::failures);

  static final WorkflowType<List<Parcel.Payment>, List<Parcel.Payment>> TYPED =
      WorkflowType.of("typed", 1, PAYMENTS, PAYMENTS, News::typed)
          .withQuery(
              "stock",
              new TypeRef<Void>() {},
              STOCK,
              (run, none) -> run.variable("stock", STOCK, Map.of()));

  static final WorkflowType<Integer, String> LATE_TRIP =
      WorkflowType.of("late-trip", 1, Integer.class, String.class, News::lateTrip);

  static final WorkflowType<String, String> CHANGED =
      WorkflowType.of("changed", 1, String.class, String.class, News::changed);

  static final List<WorkflowType<?, ?>> ALL =
      List.of(HEADERS, HEADED, COPY, FAILURES, TYPED, LATE_TRIP, CHANGED);

  private News() {}

  private static String finish(WorkflowContext context) {
    return context.receive("finish", String.class);
  }

  /** Its second run, its child and its effects have the headers with which it was started. */
  private static String headers(WorkflowContext context, String before) {
    String seen =
        context.headers()
            + " "
            + context
                .sideEffect(
                    "tell", String.class, effect -> effect.workflowType() + effect.headers())
                .withTimeout(Kinds.LIMIT)
                .call();
    if (before.isEmpty()) {
      return context.continueAsNew(seen);
    }
    ChildWorkflow<String> child =
        context.startChild(
            HEADED, context.workflowId() + "-child", "child ", ParentClosePolicy.ABANDON);
    return before + ", " + seen + ", " + child.result() + ", " + finish(context);
  }

  /** The second attempt is due when nobody is there, and goes on from what the first reported. */
  private static Long copy(WorkflowContext context, Integer pauseSeconds) {
    long copied =
        context
            .sideEffect("copy", Long.class, News::copyMore)
            .withHeartbeatTimeout(Duration.ofMinutes(1))
            .withRetry(RetryPolicy.exponential(5, Duration.ofSeconds(pauseSeconds)))
            .call();
    context.replicated("copied", Long.class, 0L).set(copied);
    finish(context);
    return copied;
  }

  private static Long copyMore(EffectContext effect) throws IOException {
    List<Long> done = effect.progress().last(new TypeRef<List<Long>>() {}).orElse(List.of());
    if (done.isEmpty()) {
      effect.progress().report(List.of(10L, 20L));
      throw new IOException("the line is cut");
    }
    return done.getLast() + 5;
  }

  /** What an effect threw is known with its causes and fields, and so is how a run has failed. */
  private static String failures(WorkflowContext context, Boolean fails) {
    String known;
    SideEffectFailedException failed;
    try {
      Effect<String> pay =
          context.sideEffect("pay", String.class, effect -> refuse()).withTimeout(Kinds.LIMIT);
      // Stored runs lack the marker, so they show that the default retry does not apply to a
      // recorded failure.
      return (context.changed("single-attempt") ? pay.withRetry(RetryPolicy.NONE) : pay).call();
    } catch (SideEffectFailedException e) {
      RecordedException recorded = (RecordedException) e.getCause();
      known =
          e.isA(Exception.class)
              + " "
              + e.isA(IOException.class)
              + " "
              + recorded.fields()
              + " "
              + recorded.getCause();
      failed = e;
    }
    context.replicated("known", String.class, "").set(known);
    String word = finish(context);
    if (fails) {
      throw new IllegalStateException("no money", failed);
    }
    return known + " " + word;
  }

  private static String refuse() throws Till.DeclinedException {
    try {
      throw new IOException("the bank does not answer");
    } catch (IOException e) {
      throw new Till.DeclinedException(402, List.of("4711", "4712"), e);
    }
  }

  /** Values with type arguments, as inputs, variables, signals, updates and results. */
  private static List<Parcel.Payment> typed(WorkflowContext context, List<Parcel.Payment> first) {
    ReplicatedVar<List<Parcel.Payment>> payments =
        context.replicated("payments", PAYMENTS, List.of());
    ReplicatedVar<Map<Parcel.Size, Integer>> stock = context.replicated("stock", STOCK, Map.of());
    payments.set(first);
    context.onSignal(
        "pay",
        PAYMENTS,
        more -> {
          List<Parcel.Payment> all = new ArrayList<>(payments.get());
          all.addAll(more);
          payments.set(all);
        });
    context.onUpdate(
        "count",
        STOCK,
        PAYMENTS,
        counted -> {
          if (counted.isEmpty()) {
            throw new IllegalArgumentException("nothing was counted");
          }
        },
        counted -> {
          stock.set(counted);
          return payments.get();
        });
    List<Parcel.Payment> computed =
        context.compute("cash", PAYMENTS, () -> List.of(new Parcel.Payment.Cash()));
    List<Parcel.Payment> last = context.receive("last", PAYMENTS);
    finish(context);
    List<Parcel.Payment> all = new ArrayList<>(payments.get());
    all.addAll(computed);
    all.addAll(last);
    return all;
  }

  /** Takes longer than it may, and is undone all the same. */
  private static String lateTrip(WorkflowContext context, Integer rooms) {
    ReplicatedVar<String> undone = context.replicated("undone", String.class, "");
    return context.saga(saga -> {
      saga.compensateWith(() ->
          undone.set(
              context
                  .sideEffect("cancel", String.class, effect -> "no rooms")
                  .withTimeout(Kinds.LIMIT)
                  .call()));
      context.sideEffect("book", Integer.class, effect -> rooms).withTimeout(Kinds.LIMIT).call();
      return finish(context);
    });
  }

  /** Some nodes had other code for a while. */
  @AllowNondeterminism(
      reason = "the fixtures hold a divergence, which this flag causes",
      rules = "static-state")
  private static String changed(WorkflowContext context, String input) {
    String step =
        differing
            ? context
                .sideEffect("another", String.class, effect -> "another step")
                .withTimeout(Kinds.LIMIT)
                .call()
            : context.compute("one", String.class, () -> "one step");
    return step + " " + finish(context);
  }
}
