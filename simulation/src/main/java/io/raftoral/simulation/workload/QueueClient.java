package io.raftoral.simulation.workload;

import static io.raftoral.simulation.workload.QueuedWork.EFFECT_QUEUE;
import static io.raftoral.simulation.workload.QueuedWork.QUEUE;

import io.raftoral.simulation.check.Invariant;
import io.raftoral.simulation.check.Marks;
import io.raftoral.simulation.check.Marks.Mark;
import io.raftoral.simulation.workflow.WorkflowCluster;
import io.raftoral.simulation.workload.RandomWorkflows.WorkloadContext;
import io.raftoral.simulation.world.SimRandom;
import io.raftoral.simulation.world.World;
import io.raftoral.workflow.OverlapPolicy;
import io.raftoral.workflow.QueueDescription;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.internal.engine.WorkflowEngine;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.internal.wire.Request.ChangeQueue.Kind;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Starts workflows in a queue, while an operator changes its limits, pauses and resumes it. {@link
 * QueueModel} checks each step. After healing, all queued workflows must finish, and {@link
 * QueueCheck} checks their side effects.
 *
 * <p>Some seeds have a <i>rush</i>: many short workflows, with priorities and deduplication keys,
 * arrive faster than they can run, even while the queue is paused or draining. The operator then
 * also purges it and changes its rate.
 */
final class QueueClient implements QueueWorkload {
  private static final double THINK_NANOS = 300_000_000;
  private static final int MAX_OPERATIONS = 3;
  private static final double RUSH_NANOS = 10_000_000;

  /**
   * The additional workflows of a rush: enough to test that every tenth permit goes to the oldest
   * waiter.
   */
  private static final int EXTRA_RUSH_WORKFLOWS = 12;

  private final World world;
  private final WorkflowCluster cluster;
  private final Marks marks;
  private final EffectLedger ledger;
  private final ScheduleClient.Runs runs;
  private final SimRandom random;
  private final QueueModel model;
  private final QueueRequests requests;

  /** Decides whether there is a rush, and what happens in it. */
  private final SimRandom rushRandom;

  private final boolean hasRush;
  private final boolean purges;
  private final int count;
  private final QueueLimits limits;
  private final int permits;

  /** Whether workflows have several branches, so that many side effects wait at a time. */
  private final boolean hasParallelEffects;

  /** Whether some workflows {@linkplain QueuedWork#hasKeys give their side effects keys}. */
  private final boolean keyed;

  private final List<QueueCheck.Entry> entries = new ArrayList<>();
  private int starts;
  private boolean created;
  private boolean healed;
  private boolean limitLifted;
  private boolean finished;
  private long limitLiftedNanos = Long.MAX_VALUE;

  /** Creates a client that will create the queue and start {@code count} workflows in it. */
  QueueClient(WorkloadContext shared, int count, QueueModel model, ScheduleClient.Runs runs) {
    this.world = shared.world();
    this.cluster = shared.cluster();
    this.marks = shared.marks();
    this.ledger = shared.ledger();
    this.runs = runs;
    this.random = world.random("queue");
    this.model = model;
    QueueLimits baseLimits = QueueLimits.atMost(random.pick(1, 2, 3, 3)).withRunningPerKey(1);
    SimRandom effects = world.random("queue.effects");
    this.hasParallelEffects = effects.chance(0.4);
    this.keyed = hasParallelEffects && effects.chance(0.4);
    this.permits = random.pick(1, 2) + (keyed ? 1 : 0);
    this.limits =
        random.chance(0.3)
            ? baseLimits.withRate(10, Duration.ofSeconds(1)).withBurst(1)
            : baseLimits;
    this.rushRandom = world.random("queue.rush");
    this.hasRush = !hasParallelEffects && rushRandom.chance(0.8);
    this.purges = hasRush && rushRandom.chance(0.5);
    this.count = count + (hasRush ? EXTRA_RUSH_WORKFLOWS : 0);
    this.requests = new QueueRequests(shared, random, model, hasRush);
  }

  void start(long withinNanos) {
    QueueLimits effectLimits = QueueLimits.atMost(permits).withRunningPerKey(1);
    world.later(
        random.between(0, withinNanos),
        () ->
            requests.put(
                EFFECT_QUEUE,
                effectLimits,
                () -> {
                  ledger.limits(effectLimits);
                  put(
                      limits,
                      () -> {
                        created = true;
                        next();
                      });
                }));
  }

  @Override
  public void heal() {
    healed = true;
    requests.giveUp();
    if (created) {
      liftLimit();
    }
  }

  private void liftLimit() {
    change(
        Kind.RESUME,
        () -> {
          limitLiftedNanos = Math.min(limitLiftedNanos, world.nowNanos());
          ledger.limits(QueueLimits.NONE);
          // Lift the limit, because the permits of dead nodes stay taken for a minute.
          requests.put(
              EFFECT_QUEUE,
              QueueLimits.NONE,
              () ->
                  put(
                      QueueLimits.NONE.withRunningPerKey(1),
                      () -> {
                        limitLifted = true;
                        poll();
                      }));
        });
  }

  @Override
  public @Nullable String waitsFor() {
    return created && !finished
        ? "the queue, into which " + entries.size() + " workflows were started"
        : null;
  }

  private void put(QueueLimits newLimits, Runnable next) {
    requests.put(QUEUE, newLimits, next);
  }

  private void change(Kind kind, Runnable next) {
    requests.change(QUEUE, kind, next);
  }

  private void next() {
    requests.later(
        hasRush ? RUSH_NANOS : THINK_NANOS,
        () -> {
          if (healed || starts >= count) {
            return;
          }
          if (hasRush) {
            nextInRush();
            return;
          }
          switch (random.nextInt(6)) {
            case 0 -> put(limits.withRunning(1), this::next);
            case 1 -> put(limits, this::next);
            case 2 ->
                change(
                    Kind.PAUSE,
                    () ->
                        requests.later(
                            THINK_NANOS,
                            () -> {
                              if (!healed) {
                                change(Kind.RESUME, this::next);
                              }
                            }));
            default -> enqueue(this::next);
          }
        });
  }

  private void nextInRush() {
    switch (rushRandom.nextInt(14)) {
      case 0 -> put(limits.withRunning(1), this::next);
      case 1 -> put(limits, this::next);
      case 2 ->
          put(
              limits
                  .withRate(rushRandom.pick(3, 7, 20), Duration.ofSeconds(1))
                  .withBurst(rushRandom.pick(1, 1, 3)),
              this::next);
      case 3, 4 -> enqueueDuring(Kind.PAUSE, (int) rushRandom.between(3, 10));
      case 5, 7 -> enqueueDuring(Kind.DRAIN, 1);
      case 6 -> change(purges ? Kind.PURGE : Kind.RESUME, this::next);
      default -> enqueue(this::next);
    }
  }

  private void enqueueDuring(Kind kind, int workflows) {
    change(kind, () -> enqueueAndResume(workflows));
  }

  private void enqueueAndResume(int workflows) {
    if (workflows > 0) {
      enqueue(() -> enqueueAndResume(workflows - 1));
    } else if (purges && rushRandom.chance(0.5)) {
      // Purge now, while there is a backlog.
      change(Kind.PURGE, () -> change(Kind.RESUME, this::next));
    } else {
      change(Kind.RESUME, this::next);
    }
  }

  private void enqueue(Runnable next) {
    String id = (keyed && starts % 3 < 2 ? "qk" : "q") + (starts + 1);
    starts++;
    QueueEntry entry = entry();
    String program = program();
    Request.StartAgain request = QueueRequests.startOf(id, program, entry);
    if (hasRush && rushRandom.chance(0.1)) {
      // Send the request twice, like a client that lost its connection. Only the second response
      // counts.
      requests.ask(request, () -> {});
    }
    requests.start(
        request,
        started -> {
          if (started != null) {
            entries.add(new QueueCheck.Entry(id, started.run(), entry.key(), entry.priority()));
            // A purge may terminate the run, so validate it like a scheduled run that its overlap
            // policy may terminate.
            runs.found(id, program, purges ? OverlapPolicy.TERMINATE_OTHER : OverlapPolicy.ALLOW);
          }
          next.run();
        });
  }

  private QueueEntry entry() {
    QueueEntry entry = QueueEntry.in(QUEUE).withKey(random.pick("", "a", "a", "b"));
    if (!hasRush) {
      return entry;
    }
    return entry
        .withKey(rushRandom.pick(entry.key(), entry.key(), ""))
        .withPriority(
            rushRandom.pick(
                QueueEntry.FIRST,
                QueueEntry.DEFAULT_PRIORITY,
                QueueEntry.DEFAULT_PRIORITY,
                QueueEntry.LAST))
        .withDeduplicationKey(rushRandom.pick("", "", "", "x", "x", "y"));
  }

  private String program() {
    if (hasRush) {
      return Program.drawBusy(rushRandom, 1, 2);
    }
    // Overlaps are observable only between workflows with several side effects.
    if (hasParallelEffects) {
      return Program.drawParallel(random);
    }
    return random.chance(0.3)
        ? Program.drawPlain(random, MAX_OPERATIONS)
        : Program.drawBusy(random, 2, 4);
  }

  /** Polls the queue until it is empty. */
  private void poll() {
    int node = 1 + random.nextInt(cluster.nodes());
    cluster.onNode(
        node,
        engine -> {
          QueueDescription queue = queue(engine);
          if (finished || !limitLifted || queue == null) {
            return;
          }
          if (queue.waiting() + queue.running() == 0
              && model.counts().equals(new QueueModel.Counts(0, 0, queue.begun()))) {
            verify(node, queue);
          } else if (queue.paused()) {
            // A delayed pause may have been applied after the last resume.
            change(Kind.RESUME, () -> {});
          }
        });
    world.later(
        QueueRequests.ATTEMPT_NANOS,
        () -> {
          if (!finished) {
            poll();
          }
        });
  }

  private static @Nullable QueueDescription queue(WorkflowEngine engine) {
    return engine.views().queues().stream()
        .filter(queue -> queue.name().equals(QUEUE))
        .findFirst()
        .orElse(null);
  }

  private void verify(int node, QueueDescription queue) {
    finished = true;
    marks.hit(Mark.QUEUE_FINISHED);
    world.note(queue.begun());
    // A start may have succeeded although its client gave up, or another attempt was rejected.
    if (queue.begun() > starts) {
      cluster.violated(
          Invariant.QUEUES,
          node,
          "each workflow to be dispatched once, of " + starts,
          queue.begun() + " were dispatched");
    }
    String violation =
        QueueCheck.check(
            entries, limits.running(), limitLiftedNanos, id -> ledger.seen(id).calls());
    if (violation != null && ledger.trustsLeases()) {
      cluster.violated(
          Invariant.QUEUES,
          node,
          "a queue for " + limits + " to keep its order and concurrency limit",
          violation);
    }
  }
}
