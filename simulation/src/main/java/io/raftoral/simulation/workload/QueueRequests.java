package io.raftoral.simulation.workload;

import io.raftoral.simulation.check.Invariant;
import io.raftoral.simulation.check.Marks;
import io.raftoral.simulation.check.Marks.Mark;
import io.raftoral.simulation.workflow.WorkflowCluster;
import io.raftoral.simulation.workload.RandomWorkflows.WorkloadContext;
import io.raftoral.simulation.world.SimRandom;
import io.raftoral.simulation.world.World;
import io.raftoral.workflow.IdReuse;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.concurrent.CompletionException;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Sends and retries a queue client's requests, one at a time. A new request supersedes the previous
 * one.
 */
final class QueueRequests {
  static final long ATTEMPT_NANOS = 500_000_000L;
  private static final double RETRY_NANOS = 40_000_000;

  private final World world;
  private final WorkflowCluster cluster;
  private final Marks marks;
  private final SimRandom random;
  private final QueueModel model;
  private final boolean mayBeRejected;
  private int attempt;
  private int requests;

  /**
   * Creates a sender.
   *
   * @param mayBeRejected whether to give up a start that the queue rejects
   */
  QueueRequests(WorkloadContext shared, SimRandom random, QueueModel model, boolean mayBeRejected) {
    this.world = shared.world();
    this.cluster = shared.cluster();
    this.marks = shared.marks();
    this.random = random;
    this.model = model;
    this.mayBeRejected = mayBeRejected;
  }

  /** Returns the request that starts a program in a queue. */
  static Request.StartAgain startOf(String id, String program, QueueEntry entry) {
    Request.Start start =
        new Request.Start(
            Program.TYPE,
            0,
            id,
            json(program),
            Request.Start.NO_TIMEOUT,
            Map.of(Program.HEADER, id));
    return new Request.StartAgain(start, "start", IdReuse.NEVER, "", new byte[0], false, entry);
  }

  static byte[] json(String program) {
    return ("\"" + program + "\"").getBytes(StandardCharsets.UTF_8);
  }

  /** A request id that was not used before. */
  String nextId() {
    return "r" + ++requests;
  }

  /** Abandons the request in flight: it is not retried, and its response is ignored. */
  void giveUp() {
    attempt++;
  }

  void put(String queue, QueueLimits limits, Runnable next) {
    ask(new Request.PutQueue(queue, limits, false, nextId()), next);
  }

  void change(String queue, Request.ChangeQueue.Kind kind, Runnable next) {
    ask(new Request.ChangeQueue(queue, kind, nextId()), next);
  }

  /** Starts a workflow, and passes its run to {@code done}, or null if the start was rejected. */
  void start(Request.StartAgain request, Consumer<Answer.@Nullable Started> done) {
    String id = request.workflowId();
    sendWithRetries(
        request,
        (answer, node) -> {
          if (answer instanceof Answer.Started && !model.hasTaken(id)) {
            cluster.violated(
                Invariant.QUEUES,
                node,
                "a start to return when its workflow is in the queue",
                id + " was never enqueued");
          }
          done.accept(answer instanceof Answer.Started started ? started : null);
        });
  }

  void ask(Request.Command request, Runnable next) {
    sendWithRetries(request, (answer, node) -> next.run());
  }

  /** Sends an additional request once, and ignores its response. */
  void sendOnce(Request.Command request) {
    cluster.onAnyNode(
        random,
        engine -> {
          var _ = engine.requests().execute(request);
        });
  }

  /** Retries a request on random nodes until it succeeds. A rejected start completes with null. */
  private void sendWithRetries(
      Request.Command request, BiConsumer<@Nullable Answer, Integer> done) {
    int thisAttempt = ++attempt;
    int node = 1 + random.nextInt(cluster.nodes());
    world.later(
        ATTEMPT_NANOS,
        () -> {
          if (thisAttempt == attempt) {
            sendWithRetries(request, done);
          }
        });
    cluster.onNode(
        node,
        engine -> {
          var _ =
              engine
                  .requests()
                  .execute(request)
                  .whenComplete((answer, refused) -> {
                    if (thisAttempt == attempt) {
                      int next = ++attempt;
                      if (refused == null) {
                        done.accept(answer, node);
                      } else if (mayBeRejected
                          && request instanceof Request.StartAgain
                          && isRejected(refused)) {
                        done.accept(null, node);
                      } else {
                        marks.hit(Mark.COMMAND_REFUSED);
                        later(
                            RETRY_NANOS,
                            () -> {
                              if (next == attempt) {
                                sendWithRetries(request, done);
                              }
                            });
                      }
                    }
                  });
        });
  }

  private static boolean isRejected(Throwable failure) {
    return (failure instanceof CompletionException ? failure.getCause() : failure)
            instanceof RefusedException refused
        && (refused.code() == RefusedException.Code.ID_IN_USE
            || refused.code() == RefusedException.Code.OVERLOADED);
  }

  void later(double meanNanos, Runnable action) {
    world.later(random.exponential(meanNanos), action);
  }
}
