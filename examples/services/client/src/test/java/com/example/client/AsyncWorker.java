package com.example.client;

import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.TypedRun;
import io.raftoral.workflow.Worker;
import io.raftoral.workflow.WorkflowType;
import java.time.Duration;
import java.util.List;

/** Runs a worker and makes every kind of asynchronous call, without Spring. Prints the results. */
final class AsyncWorker {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  private static final TaskType<Approval.Wish, String> QUOTE =
      TaskType.of("quote", Approval.Wish.class, String.class)
          .withTimeout(Duration.ofDays(1))
          .withRetry(RetryPolicy.exponential(2, Duration.ofMillis(10)));

  static final WorkflowType<Approval.Wish, String> PURCHASE =
      WorkflowType.of(
          "purchase",
          1,
          Approval.Wish.class,
          String.class,
          (context, wish) -> context.task(QUOTE, wish).call());

  private AsyncWorker() {}

  public static void main(String[] args) {
    Approval.Wish desk = new Approval.Wish("desk", 30_000);
    try (RaftoralClient client = RaftoralClient.connect(List.of(args[0]), TIMEOUT)) {
      Worker worker =
          client
              .worker()
              .handle(
                  QUOTE,
                  (wish, effect) -> {
                    if (effect.attempt() == 1) {
                      throw new IllegalStateException("the supplier is busy");
                    }
                    return wish.what() + " in attempt " + effect.attempt();
                  })
              .start();
      System.out.println(
          "task: "
              + client
                  .startAsync(PURCHASE, "purchase-1", desk)
                  .thenCompose(run -> run.resultAsync(TIMEOUT))
                  .join());
      worker.close(TIMEOUT);

      TypedRun<Approval, String> run = client.startAsync(Approval::run, "desk-1", desk).join();
      var result = run.resultAsync(TIMEOUT);
      System.out.println("remark: " + run.updateAsync(Approval::remark, "remark-1", "oak").join());
      System.out.println("status: " + run.queryAsync(Approval::status).join());
      run.signalAsync(Approval::approve, "approval-1", "Bob").join();
      System.out.println("result: " + result.join());
      run.watch("status", String.class, "")
          .forEach(change -> System.out.println("watched: " + change.value()));
    }
  }
}
