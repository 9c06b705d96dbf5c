package shop;

import io.raftoral.workflow.ChildWorkflow;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.ReplicatedVar;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Runs that use what release 0.5.0 added: start messages, handlers with steps, cooperative
 * branches, messages between runs, jobs, and large values. One run has a bean whose elements only
 * runs of format 6 read.
 */
final class Messages {
  public static final class Basket {
    private final List<Integer> prices = new ArrayList<>();

    public List<Integer> getPrices() {
      return prices;
    }
  }

  private static final TaskType<String, String> GREET =
      TaskType.of("greet", String.class, String.class)
          .withTimeout(Duration.ofDays(1))
          .withRetry(RetryPolicy.NONE);

  static final WorkflowType<String, String> NOTES =
      WorkflowType.of("notes", 1, String.class, String.class, Messages::notes);
  static final WorkflowType<String, String> SHARED =
      WorkflowType.of("shared", 1, String.class, String.class, Messages::shared);
  static final WorkflowType<String, String> SENDER =
      WorkflowType.of("sender", 1, String.class, String.class, Messages::sender);
  static final WorkflowType<String, String> LARGE =
      WorkflowType.of("large", 1, String.class, String.class, Messages::large);
  static final WorkflowType<Basket, String> BEAN =
      WorkflowType.of("bean", 1, Basket.class, String.class, Messages::bean);
  static final List<WorkflowType<?, ?>> ALL =
      List.of(NOTES, SHARED, SENDER, LARGE, BEAN, GREET.asJob((name, effect) -> "hello " + name));

  private Messages() {}

  static void open(RaftoralClient client, String prefix) {
    client
        .with(StartOptions.DEFAULT.withSignal("add", 5))
        .start(Tab::run, prefix + "tab-signal", 10)
        .signal(Tab::tip, 2);
    client.startAndUpdate(Tab::run, prefix + "tab-update", 10, Tab::order, 7);
    client.start(
        NOTES, prefix + "notes", "first", StartOptions.DEFAULT.withSignal("note", "second"));
    client.start(SHARED, prefix + "shared", "");
    client.start(SENDER, prefix + "sender", prefix + "notes");
    client.start(LARGE, prefix + "large", "x");
    Basket basket = new Basket();
    basket.getPrices().add(70);
    client.start(BEAN, prefix + "bean", basket);
    client.startJob(GREET, prefix + "ended-job", "customer 1").result();
  }

  static void finish(RaftoralClient client, String prefix) {
    client.find(Tab.class, prefix + "tab-signal").update(Tab::order, 3);
    client.find(Tab.class, prefix + "tab-update").signal(Tab::add, 1);
  }

  private static String notes(WorkflowContext context, String first) {
    ReplicatedVar<String> text = context.replicated("text", String.class, "");
    context.onSignal("note", String.class, note -> text.set(text.get() + " " + note));
    text.set(first);
    String atStart = text.get();
    context.sideEffect("print", String.class, effect -> atStart).withTimeout(Kinds.LIMIT).call();
    return atStart + ", " + context.receive("finish", String.class) + text.get();
  }

  private static String shared(WorkflowContext context, String unused) {
    ReplicatedVar<String> word = context.replicated("word", String.class, "");
    List<String> results =
        context.all(
            List.of(0, 1, 2),
            2,
            item -> {
              String step =
                  context
                      .sideEffect("step", String.class, effect -> "item " + item)
                      .withTimeout(Kinds.LIMIT)
                      .call();
              if (item == 0) {
                word.set(context.receive("finish", String.class));
              }
              context.await(() -> !word.get().isEmpty());
              return word.get() + step;
            });
    return results.toString();
  }

  private static String sender(WorkflowContext context, String target) {
    context.signal(target, "note", "third");
    ChildWorkflow<String> child =
        context.startChild(Kinds.PART, context.workflowId() + "-child", 3);
    child.signal("finish", "signalled ");
    return child.result() + " " + context.receive("finish", String.class);
  }

  private static String large(WorkflowContext context, String letter) {
    String document =
        context
            .sideEffect("render", String.class, effect -> letter.repeat(1_100_000))
            .withTimeout(Kinds.LIMIT)
            .call();
    return context.receive("finish", String.class) + document.length();
  }

  private static String bean(WorkflowContext context, Basket basket) {
    for (int price : basket.getPrices()) {
      context.sideEffect("charge", Integer.class, effect -> price).withTimeout(Kinds.LIMIT).call();
    }
    context
        .sideEffect("confirm", String.class, effect -> "confirmed")
        .withTimeout(Kinds.LIMIT)
        .call();
    return context.receive("finish", String.class) + basket.getPrices();
  }
}
