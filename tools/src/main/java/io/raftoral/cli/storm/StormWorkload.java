package io.raftoral.cli.storm;

import io.raftoral.cli.text.Counted;
import io.raftoral.examples.load.Errand;
import io.raftoral.workflow.HistoryEntry;
import io.raftoral.workflow.HistoryPage;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.WorkflowFailedException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import tools.jackson.databind.json.JsonMapper;

/**
 * The client workload of the {@link Storm} chaos test. It starts all workflows and then signals
 * them gradually, so that they finish throughout the storm.
 */
final class StormWorkload {
  private static final int THREADS = 48;

  private final RaftoralClient client;
  private final Errand.Request request;
  private final int workflows;
  private final NodeKiller killer;
  private final int strikes;
  private final AtomicInteger started = new AtomicInteger();
  private final AtomicInteger finished = new AtomicInteger();
  private final RequestRetries retries = new RequestRetries();

  /**
   * Creates the workload.
   *
   * @param strikes the number of faults that {@link NodeKiller} will inject
   */
  StormWorkload(
      RaftoralClient client,
      Errand.Request request,
      int workflows,
      NodeKiller killer,
      int strikes) {
    this.client = client;
    this.request = request;
    this.workflows = workflows;
    this.killer = killer;
    this.strikes = strikes;
  }

  /** One client action on a workflow. */
  @FunctionalInterface
  private interface Step<T> {
    T run(int workflow) throws InterruptedException;
  }

  /** Runs all workflows, and returns their outcomes. */
  List<ClientReport> run() throws InterruptedException {
    try (ExecutorService threads =
        Executors.newFixedThreadPool(THREADS, Thread.ofPlatform().daemon().factory())) {
      forEach(threads, this::start);
      return forEach(threads, this::finish);
    }
  }

  private <T> List<T> forEach(ExecutorService threads, Step<T> step) throws InterruptedException {
    List<Future<T>> pending = new ArrayList<>();
    for (int i = 0; i < workflows; i++) {
      int workflow = i;
      pending.add(threads.submit(() -> step.run(workflow)));
    }
    List<T> results = new ArrayList<>();
    for (Future<T> each : pending) {
      try {
        results.add(each.get());
      } catch (ExecutionException e) {
        threads.shutdownNow();
        throw new IllegalStateException("a client gave up: " + e.getCause(), e);
      }
    }
    return results;
  }

  private static String id(int workflow) {
    return "errand-" + workflow;
  }

  private boolean start(int workflow) throws InterruptedException {
    String input = JsonMapper.shared().writeValueAsString(request);
    retries.call(() -> client.start(Errand.TYPE, id(workflow), input));
    started.incrementAndGet();
    return true;
  }

  private ClientReport finish(int workflow) throws InterruptedException {
    String id = id(workflow);
    // Spread the signals over the strikes, so that each one hits open workflows and requests in
    // flight.
    killer.awaitStrikes((int) (((long) strikes * workflow + workflows - 1) / workflows));
    for (int number = 1; number <= request.signals(); number++) {
      String json = Integer.toString(number);
      for (int times = 0; times < 2; times++) {
        retries.call(() -> {
          client.signal(id, Errand.SIGNAL, "signal " + json, json);
          return true;
        });
      }
    }
    ClientReport report = report(id);
    finished.incrementAndGet();
    return report;
  }

  private ClientReport report(String id) throws InterruptedException {
    try {
      Errand.Answer answer = retries.call(() -> client.handle(id, Errand.Answer.class).result());
      return new ClientReport(id, answer, null, journal(id));
    } catch (WorkflowFailedException e) {
      return new ClientReport(id, null, e.toString(), journal(id));
    }
  }

  private List<HistoryEntry> journal(String id) throws InterruptedException {
    List<HistoryEntry> entries = new ArrayList<>();
    String token = "";
    do {
      String next = token;
      HistoryPage page = retries.call(() -> client.history(id, next));
      entries.addAll(page.entries());
      token = page.nextPageToken();
    } while (!token.isEmpty());
    return entries;
  }

  /** Returns a progress line. */
  String progress() {
    return started.get()
        + " of "
        + workflows
        + " started, "
        + finished.get()
        + " finished, "
        + Counted.of(retries.retryCount(), "request")
        + " retried after a timeout";
  }
}
