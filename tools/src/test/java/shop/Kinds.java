package shop;

import io.raftoral.workflow.ChildWorkflow;
import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.OutcomeUnknownException;
import io.raftoral.workflow.ParentClosePolicy;
import io.raftoral.workflow.ReplicatedVar;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.SideEffectFailedException;
import io.raftoral.workflow.Standby;
import io.raftoral.workflow.Verified;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.random.RandomGenerator;

/** Workflows in the plain style. Each does something, and then waits for the signal "finish". */
public final class Kinds {
  /** Set while runs are left open: effects that are to be cut off block then. */
  static volatile boolean opening;

  /** The time limit of a step, which a blocked step must not reach while runs are left open. */
  static final Duration LIMIT = Duration.ofHours(2);

  private static final Duration YEARS = Duration.ofDays(3650);

  public static final WorkflowType<Parcel, Parcel> VALUES =
      WorkflowType.of("values", 1, Parcel.class, Parcel.class, Kinds::values);

  static final WorkflowType<Integer, String> TIMERS =
      WorkflowType.of("timers", 1, Integer.class, String.class, Kinds::timers);

  static final WorkflowType<String, String> SIGNALS =
      WorkflowType.of("signals", 1, String.class, String.class, Kinds::signals);

  static final WorkflowType<Integer, Integer> ACCOUNT =
      WorkflowType.of("account", 1, Integer.class, Integer.class, Kinds::account)
          .withQuery(
              "double", Integer.class, (run, none) -> 2 * run.variable("sum", Integer.class, 0));

  static final WorkflowType<Integer, String> PART =
      WorkflowType.of(
          "part", 1, Integer.class, String.class, (context, number) -> finish(context) + number);

  static final WorkflowType<Integer, String> PARENT =
      WorkflowType.of("parent", 1, Integer.class, String.class, Kinds::parent);

  static final WorkflowType<Integer, String> EFFECTS =
      WorkflowType.of("effects", 1, Integer.class, String.class, Kinds::effects);

  static final WorkflowType<String, String> CUT_OFF =
      WorkflowType.of("cut-off", 1, String.class, String.class, Kinds::cutOff);

  static final WorkflowType<Boolean, String> TRIP =
      WorkflowType.of("trip", 1, Boolean.class, String.class, Kinds::trip);

  static final WorkflowType<Integer, String> BRANCHES =
      WorkflowType.of("branches", 1, Integer.class, String.class, Kinds::branches);

  static final WorkflowType<String, String> CHANCE =
      WorkflowType.of("chance", 1, String.class, String.class, Kinds::chance)
          .withStandby(Standby.COLD);

  static final WorkflowType<Integer, String> ROUNDS =
      WorkflowType.of("rounds", 1, Integer.class, String.class, Kinds::rounds);

  static final List<WorkflowType<?, ?>> ALL =
      List.of(
          VALUES, TIMERS, SIGNALS, ACCOUNT, PART, PARENT, EFFECTS, CUT_OFF, TRIP, BRANCHES, CHANCE,
          ROUNDS);

  private Kinds() {}

  private static String finish(WorkflowContext context) {
    return context.receive("finish", String.class);
  }

  private static Parcel values(WorkflowContext context, Parcel parcel) {
    assign(context, parcel);
    finish(context);
    assign(context, parcel);
    return parcel;
  }

  private static void assign(WorkflowContext context, Parcel parcel) {
    context.<Parcel>replicated("parcel", Parcel.class, null).set(parcel);
    context
        .<Parcel.Size>replicated("size", Parcel.Size.class, Parcel.Size.SMALL)
        .set(parcel.size());
    context.<Parcel.Payment>replicated("payment", Parcel.Payment.class, null).set(parcel.payment());
    context
        .<List<Parcel.Payment>>replicated("payments", List.class, List.of())
        .set(parcel.payments());
    context.<Map<Parcel.Size, Integer>>replicated("stock", Map.class, Map.of()).set(parcel.stock());
    context.<Set<Parcel.Size>>replicated("fits", Set.class, Set.of()).set(parcel.fits());
    context.<Instant>replicated("ordered", Instant.class, Instant.EPOCH).set(parcel.ordered());
    context.<Duration>replicated("patience", Duration.class, Duration.ZERO).set(parcel.patience());
    context.<Object>replicated("price", Object.class, null).set(parcel.price());
    context.<Double>replicated("weight", Double.class, 0.0).set(parcel.weight());
    context
        .<Optional<String>>replicated("note", Optional.class, Optional.empty())
        .set(parcel.note());
    context.<byte[]>replicated("label", byte[].class, new byte[0]).set(parcel.label());
    context.<String>replicated("id", String.class, "").set(parcel.id());
    context.<String>replicated("nothing", String.class, "").set(null);
  }

  private static String timers(WorkflowContext context, Integer seconds) {
    ReplicatedVar<String> at = context.replicated("at", String.class, "begin");
    context.sleep(Duration.ofMillis(1));
    at.set("asleep");
    context.sleep(Duration.ofSeconds(seconds));
    Optional<String> none = context.receive("never", String.class, Duration.ofSeconds(1));
    boolean held = context.await(() -> false, Duration.ofSeconds(1));
    at.set("awake");
    return "slept, " + none + ", " + held + ", " + context.receive("finish", String.class, YEARS);
  }

  private static String signals(WorkflowContext context, String input) {
    String first = context.receive("word", String.class);
    context.replicated("first", String.class, "").set(first);
    String end = finish(context);
    StringBuilder words = new StringBuilder(first);
    for (Optional<String> word = context.poll("word", String.class); word.isPresent(); ) {
      words.append(' ').append(word.get());
      word = context.poll("word", String.class);
    }
    return words + " " + end;
  }

  private static Integer account(WorkflowContext context, Integer start) {
    ReplicatedVar<Integer> sum = context.replicated("sum", Integer.class, start);
    ReplicatedVar<Boolean> closed = context.replicated("closed", Boolean.class, false);
    context.<Integer>onSignal(
        "add", Integer.class, amount -> sum.update(before -> before + amount));
    context.<Integer, Integer>onUpdate(
        "take",
        Integer.class,
        Integer.class,
        amount -> {
          if (amount > sum.get()) {
            throw new IllegalArgumentException("only " + sum.get() + " left");
          }
        },
        amount -> sum.update(before -> before - amount));
    context.<String>onSignal("finish", String.class, word -> closed.set(true));
    context.await(closed::get);
    return sum.get();
  }

  private static String parent(WorkflowContext context, Integer count) {
    List<ChildWorkflow<String>> children = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      children.add(context.startChild(PART, context.workflowId() + "-" + i, i));
    }
    context.startChild(PART, context.workflowId() + "-left", 100, ParentClosePolicy.ABANDON);
    context.startChild(
        PART, context.workflowId() + "-asked", 101, ParentClosePolicy.REQUEST_CANCEL);
    ReplicatedVar<String> results = context.replicated("results", String.class, "");
    for (ChildWorkflow<String> child : children) {
      results.update(before -> before + child.result() + ";");
    }
    return results.get() + finish(context);
  }

  private static String effects(WorkflowContext context, Integer pauseSeconds) {
    String done =
        context
            .sideEffect("charge", String.class, effect -> "charged at " + System.nanoTime())
            .withTimeout(Duration.ofMinutes(1))
            .call();
    String refused = "";
    try {
      context
          .sideEffect("refuse", String.class, Kinds::refuse)
          .withDelivery(Delivery.AT_MOST_ONCE)
          .withTimeout(LIMIT)
          .call();
    } catch (SideEffectFailedException e) {
      refused = e.getMessage();
    }
    context.replicated("refused", String.class, "").set(refused);
    // The second attempt is due when nobody is there.
    String second =
        context
            .sideEffect("ship", String.class, Kinds::ship)
            .withRetry(RetryPolicy.exponential(5, Duration.ofSeconds(pauseSeconds)))
            .withTotalTimeout(YEARS)
            .call();
    return done + ", " + refused + ", " + second + ", " + finish(context);
  }

  private static String refuse(EffectContext effect) throws IOException {
    throw new IOException("nobody takes it");
  }

  private static String ship(EffectContext effect) throws IOException {
    if (effect.attempt() == 1) {
      throw new IOException("no van");
    }
    return "attempt " + effect.attempt() + " under " + effect.operationKey();
  }

  /** Its effect is in flight when the node dies. */
  private static String cutOff(WorkflowContext context, String way) {
    String outcome =
        switch (way) {
          case "at least once" ->
              context.sideEffect("again", String.class, Kinds::block).withTimeout(LIMIT).call();
          case "verified" ->
              context
                  .sideEffect("pay", String.class, Kinds::block)
                  .withDelivery(Delivery.AT_MOST_ONCE)
                  .withVerify(effect -> Verified.happened("found " + effect.idempotencyKey()))
                  .withTimeout(LIMIT)
                  .call();
          default -> {
            try {
              yield context
                  .sideEffect("once", String.class, Kinds::block)
                  .withDelivery(Delivery.AT_MOST_ONCE)
                  .withTimeout(LIMIT)
                  .call();
            } catch (OutcomeUnknownException e) {
              yield "unknown";
            }
          }
        };
    return outcome + ", " + finish(context);
  }

  static String block(EffectContext effect) throws InterruptedException {
    if (opening) {
      Thread.sleep(YEARS);
    }
    return "ran " + effect.attempt() + " under " + effect.idempotencyKey();
  }

  /** Fails at the end, or is cancelled; both undo what was booked. */
  private static String trip(WorkflowContext context, Boolean fails) throws Exception {
    ReplicatedVar<String> undone = context.replicated("undone", String.class, "");
    return context.saga(saga -> {
      for (String part : List.of("hotel", "flight")) {
        saga.compensateWith(() -> {
          String how =
              context
                  .sideEffect("cancel-" + part, String.class, effect -> "no " + part)
                  .withTimeout(LIMIT)
                  .call();
          undone.update(before -> before + how + ";");
        });
        context
            .sideEffect("book-" + part, String.class, effect -> part + " booked")
            .withTimeout(LIMIT)
            .call();
      }
      String word = finish(context);
      if (fails) {
        throw new IllegalStateException("no car");
      }
      return word;
    });
  }

  private static String branches(WorkflowContext context, Integer count) {
    List<Integer> numbers = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      numbers.add(i);
    }
    List<String> all =
        context.all(
            numbers,
            number -> {
              String told =
                  context
                      .sideEffect("ask", String.class, effect -> "asked " + number)
                      .withTimeout(LIMIT)
                      .call();
              List<String> nested =
                  context.all(
                      List.of(
                          () -> context.receive("word-" + number, String.class),
                          () -> context.compute("inner", String.class, () -> "inner " + number)));
              return told + nested;
            });
    String race =
        context.race(
            List.of(
                () -> finish(context),
                () -> {
                  context.sleep(YEARS);
                  return "too late";
                }));
    return all + " " + race;
  }

  private static String chance(WorkflowContext context, String input) {
    RandomGenerator random = context.random();
    String drawn =
        context.now()
            + " "
            + context.randomUuid()
            + " "
            + random.nextInt()
            + " "
            + random.nextDouble()
            + " "
            + context.compute("name", String.class, () -> "n" + System.nanoTime())
            + " "
            + context.version("fraud-check", 2)
            + " "
            + context.changed("other")
            + " "
            + context.workflowVersion();
    context.replicated("drawn", String.class, "").set(drawn);
    context.commit();
    return drawn + " " + random.nextLong() + " " + finish(context) + " " + context.journalLength();
  }

  private static String rounds(WorkflowContext context, Integer left) {
    String word = context.receive("word", String.class);
    return left == 0 ? word + " " + finish(context) : context.continueAsNew(left - 1);
  }
}
