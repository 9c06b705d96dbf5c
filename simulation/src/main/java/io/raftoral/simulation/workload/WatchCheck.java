package io.raftoral.simulation.workload;

import io.raftoral.simulation.check.Invariant;
import io.raftoral.simulation.check.Marks;
import io.raftoral.simulation.check.Marks.Mark;
import io.raftoral.simulation.workflow.WorkflowCluster;
import io.raftoral.simulation.world.SimRandom;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.internal.engine.WorkflowEngine;
import io.raftoral.workflow.internal.engine.cluster.WorkflowTypes;
import io.raftoral.workflow.internal.engine.read.Waits;
import io.raftoral.workflow.internal.engine.state.model.Applied;
import io.raftoral.workflow.internal.engine.state.model.BranchPath;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Format;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.internal.wire.Result;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Checks that watchers receive every committed assignment once and in order. They read at different
 * speeds, and move between nodes, including lagging ones. A wait is never repeated, so a lost
 * wake-up stays visible.
 */
final class WatchCheck {
  private static final int MAX_WATCHERS = 8;

  /** What the log says about a run, even after its deletion. */
  private static final class Run {
    final RunInfo info;
    final List<byte[]> values = new ArrayList<>();
    RunStatus status = RunStatus.RUNNING;
    @Nullable Run next;
    boolean isRestart;

    Run(RunInfo info) {
      this.info = info;
    }

    void add(List<Outcome.JournalEntry> entries) {
      for (Outcome.JournalEntry entry : entries) {
        if (entry.outcome() instanceof Outcome.Assigned(_, Result.Value value, _)) {
          values.add(value.json());
        }
      }
    }
  }

  private final WorkflowCluster cluster;
  private final ReferenceState reference;
  private final SimRandom random;
  private final Marks marks;
  private final Map<Long, Run> runs = new HashMap<>();
  private final List<Watcher> watchers = new ArrayList<>();

  /** The first cursor that a node has issued. */
  private Request.@Nullable AwaitChanges issued;

  WatchCheck(WorkflowCluster cluster, ReferenceState reference, SimRandom random, Marks marks) {
    this.cluster = cluster;
    this.reference = reference;
    this.random = random;
    this.marks = marks;
  }

  void onStep(ReferenceState.Step step) {
    Map<String, Run> continued = new HashMap<>();
    for (Applied event : step.events()) {
      if (event instanceof Applied.Advanced advanced && runs.containsKey(advanced.info().run())) {
        Run run = Objects.requireNonNull(runs.get(advanced.info().run()));
        int before = run.values.size();
        run.add(advanced.entries());
        if (run.values.size() > before) {
          checkAppliedDuringRead(step, advanced);
        }
      } else if (event instanceof Applied.Ended ended && runs.containsKey(ended.info().run())) {
        Run run = Objects.requireNonNull(runs.get(ended.info().run()));
        run.status = ended.status();
        if (run.status == RunStatus.CONTINUED_AS_NEW) {
          continued.put(run.info.workflowId(), run);
        }
      }
    }
    for (RunRules.Run stored : reference.runs().stored()) {
      if (runs.containsKey(stored.info.run())) {
        continue;
      }
      Run run = new Run(stored.info);
      runs.put(run.info.run(), run);
      run.status = stored.head.status();
      run.add(
          step.state().journal(run.info, BranchPath.MAIN, 0, Long.MAX_VALUE, Integer.MAX_VALUE));
      Run previous = continued.get(run.info.workflowId());
      if (step.command() instanceof Command.Restart restart
          && restart.workflowId().equals(run.info.workflowId())) {
        previous = runs.get(restart.sourceRun());
        run.isRestart = true;
      }
      if (previous != null) {
        previous.next = run;
      }
      if (watchers.size() < MAX_WATCHERS) {
        watchers.add(new Watcher(run));
      }
    }
  }

  /** Applies an assignment inside a read, which a simulated node's single thread never does. */
  private void checkAppliedDuringRead(ReferenceState.Step step, Applied.Advanced advanced) {
    Waits[] waits = new Waits[1];
    waits[0] =
        new Waits(
            step.state(),
            (_, _) -> false,
            new WorkflowTypes(List.of()),
            read -> {
              waits[0].onAdvanced(advanced);
              return new Answer.Changes(List.of(), read.cursor(), false);
            });
    if (!waits[0].await(firstRequest(advanced.info(), 1)).isDone()) {
      cluster.violated(
          Invariant.TIMELY, 0, "an assignment during a read to wake the watch", "it waits");
    }
  }

  private static Request.AwaitChanges firstRequest(RunInfo run, int limit) {
    return new Request.AwaitChanges(
        run.workflowId(), run.run(), OperatedWorkflow.STEP, "", true, limit);
  }

  /** Checks an engine that was restored from a backup. */
  void checkRestored(WorkflowEngine engine) {
    if (issued != null && !(engine.waits().await(issued).getNow(null) instanceof Answer.Refused)) {
      cluster.violated(
          Invariant.COMMANDS,
          0,
          "a restored cluster to refuse an earlier cursor",
          issued.toString());
    }
  }

  void poll(int node, WorkflowEngine engine) {
    List.copyOf(watchers).forEach(watcher -> watcher.poll(node, engine));
  }

  void onDied(int node) {
    watchers.stream().filter(each -> each.node == node).forEach(each -> each.response = null);
  }

  private final class Watcher {
    final double readChance = random.pick(0.02, 0.2, 0.5);
    Run run;
    int received;
    boolean restarted;
    Request.AwaitChanges request;
    int node;
    @Nullable CompletableFuture<Answer> response;

    /** The least that a read barrier guarantees: the index that the previous read saw. */
    long seenIndex = reference.appliedIndex() + 1;

    Watcher(Run run) {
      this.run = run;
      request = firstRequest(run.info, random.pick(1, 5, 1_000));
    }

    void poll(int at, WorkflowEngine engine) {
      if (response != null && !response.isDone()) {
        if (at == node && random.chance(0.2)) {
          require(
              engine.waits().await(request).cancel(false),
              "a watch to wake once its node has a change",
              "it waits");
        }
      } else if (random.chance(readChance)
          && engine.status().appliedIndex() >= seenIndex
          && engine.views().format() == Format.NEWEST) {
        node = at;
        seenIndex = engine.status().appliedIndex();
        response = engine.waits().await(request);
        if (response.state() == Future.State.SUCCESS && !accept(response.resultNow())) {
          watchers.remove(this);
        }
      }
    }

    /** Checks a response, and returns whether the watch continues. */
    boolean accept(Answer answer) {
      if (answer instanceof Answer.Changes page) {
        for (Answer.Changes.Entry entry : page.entries()) {
          skipUntil(_ -> false);
          require(
              received < run.values.size()
                  && Arrays.equals(entry.json(), run.values.get(received))
                  && entry.restarted() == restarted,
              "a watch to deliver the next assignment",
              entry);
          received++;
          restarted = false;
          marks.hit(Mark.VALUE_WATCHED);
          request = request.at(entry.cursor(), true);
          if (random.chance(0.1)) {
            return true;
          }
        }
        request = request.at(page.cursor(), true);
        issued = issued == null ? request : issued;
        if (!page.ended()) {
          return true;
        }
      }
      Predicate<Run> isLast =
          each ->
              switch (answer) {
                case Answer.Refused refused ->
                    refused.refusal() == Answer.Refusal.UNKNOWN_WORKFLOW
                        && reference.reader().info(each.info.slot(), each.info.run()) == null;
                case Answer.Failed failed ->
                    each.status == failed.status() && received == each.values.size();
                default -> each.status == RunStatus.COMPLETED && received == each.values.size();
              };
      skipUntil(isLast);
      require(
          isLast.test(run),
          "a watch to end only after its last value, or at a deleted run",
          answer);
      return false;
    }

    /** Moves past the runs whose values have all been received. */
    void skipUntil(Predicate<Run> stop) {
      while (received == run.values.size() && !stop.test(run) && run.next != null) {
        run = run.next;
        received = 0;
        restarted |= run.isRestart;
      }
    }

    void require(boolean holds, String expected, Object actual) {
      if (!holds) {
        cluster.violated(
            Invariant.COMMANDS,
            node,
            expected,
            actual + ", after " + received + " values of " + run.info);
      }
    }
  }
}
