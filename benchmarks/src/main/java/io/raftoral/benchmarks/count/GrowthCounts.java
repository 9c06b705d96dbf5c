package io.raftoral.benchmarks.count;

import static io.raftoral.benchmarks.count.GrowthCase.NAME;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.management.ThreadMXBean;
import io.raftoral.workflow.IdReuse;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.CompletionResponse;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.internal.wire.Result;
import io.raftoral.workflow.internal.wire.TaskReport;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.SequencedSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/**
 * Prints the {@link Growth} of each {@link GrowthCase}, or of those that the arguments name, on a
 * simulated cluster. Every simulated wake-up, read, write and message allocates, so one count
 * covers them all.
 */
public final class GrowthCounts {
  private static final ThreadMXBean HEAP = (ThreadMXBean) ManagementFactory.getThreadMXBean();
  private static final String ID = "growth";
  private static final int CALLERS = 8;
  private static final byte[] VALUE = {'1'};

  private final GrowthCase operation;
  private final int size;
  private final SlowCluster cluster;
  private final SequencedSet<String> completions = new LinkedHashSet<>();
  private final List<CompletableFuture<Answer>> responses = new ArrayList<>();

  private GrowthCounts(GrowthCase operation, int size) {
    this.operation = operation;
    this.size = size;
    WorkflowType<Integer, Integer> type =
        WorkflowType.of(ID, 1, Integer.class, Integer.class, this::runWorkflow)
            .withQuery(NAME, Integer.class, (_, _) -> 1);
    cluster = SlowCluster.start(List.of(type, GrowthCase.CHILD));
  }

  public static void main(String[] args) {
    for (GrowthCase operation : GrowthCase.values()) {
      if (args.length == 0 || List.of(args).contains(operation.toString())) {
        // The first run loads the classes.
        var _ = new GrowthCounts(operation, CALLERS).bytesPerItem();
        long few = new GrowthCounts(operation, Growth.FEW).bytesPerItem();
        long many = new GrowthCounts(operation, Growth.MANY).bytesPerItem();
        System.out.println(new Growth(operation.toString(), few, many).line());
      }
    }
  }

  private int runWorkflow(WorkflowContext context, int input) {
    operation.run(context, IntStream.range(0, size).boxed().toList(), completions);
    return input;
  }

  private long bytesPerItem() {
    cluster.send(new Request.PutQueue(NAME, QueueLimits.atMost(CALLERS), false, "put"));
    long before = HEAP.getTotalThreadAllocatedBytes();
    cluster.send(new Request.Start(ID, 1, ID, VALUE));
    sendRequests();
    responses.forEach(cluster::await);
    cluster.awaitCompletion(ID);
    cluster.awaitShadows();
    return (HEAP.getTotalThreadAllocatedBytes() - before) / size;
  }

  private void sendRequests() {
    switch (operation) {
      case COMPLETIONS, EARLY_REPLIES -> {
        cluster.await(() -> completions.size() == size);
        List<String> names = List.copyOf(completions.reversed());
        byte[] json = CompletionResponse.ofResult("1").getBytes(UTF_8);
        send(CALLERS, i -> new Request.Signal(ID, "r" + i, names.get(i), json, false));
      }
      case RECEIVERS, CONDITIONS -> send(CALLERS, i -> message(i, false));
      case UPDATES -> {
        send(CALLERS, i -> message(i, true));
        send(size, i -> new Request.AwaitUpdate(ID, "r" + i));
      }
      case QUEUED_RUNS -> {
        send(size, GrowthCounts::queuedStart);
        responses.forEach(cluster::await);
        send(size, i -> new Request.AwaitEnd("queued-" + i));
      }
      case TASKS -> work();
      case RACE -> cluster.send(message(0, false));
      case RESULTS -> sendBeforeSignal(new Request.AwaitEnd(ID));
      case WATCHES -> sendBeforeSignal(new Request.AwaitChanges(ID, 0, NAME, "", true, 1));
      case QUERIES -> sendBeforeSignal(new Request.Query(ID, NAME, new byte[0]));
      default -> {}
    }
  }

  /** Sends one request per item, with at most {@code concurrency} in flight. */
  private void send(int concurrency, IntFunction<Request> request) {
    for (int i = 0; i < size; i++) {
      if (i >= concurrency) {
        cluster.await(responses.get(responses.size() - concurrency));
      }
      responses.add(cluster.serve(request.apply(i)));
    }
  }

  private void sendBeforeSignal(Request request) {
    send(size, _ -> request);
    cluster.send(message(0, false));
  }

  private static Request message(int number, boolean update) {
    return new Request.Signal(ID, "r" + number, NAME, VALUE, update);
  }

  private static Request queuedStart(int number) {
    Request.Start start = new Request.Start(GrowthCase.CHILD.name(), 1, "queued-" + number, VALUE);
    return new Request.StartAgain(
        start, "r", IdReuse.NEVER, "", new byte[0], false, QueueEntry.in(NAME));
  }

  /** Completes all tasks, as one worker. */
  private void work() {
    for (int done = 0, take = 0; done < size; take++) {
      cluster.send(new Request.AwaitTasks(cluster.leader(), ID, List.of(NAME)));
      List<TaskReport> reports =
          exchange(List.of(), "take-" + take, CALLERS).executions().stream()
              .map(task -> TaskReport.of(task.id(), new Result.Value(VALUE)))
              .toList();
      exchange(reports, "", 0);
      done += reports.size();
    }
  }

  private Answer.TaskBatch exchange(List<TaskReport> reports, String takeId, int max) {
    return (Answer.TaskBatch)
        cluster.send(
            new Request.ExchangeTasks(
                cluster.leader(), ID, List.of(NAME), reports, takeId, max, 30_000, false, false));
  }
}
