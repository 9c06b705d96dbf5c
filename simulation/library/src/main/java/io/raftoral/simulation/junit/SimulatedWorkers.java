package io.raftoral.simulation.junit;

import io.raftoral.simulation.workflow.EngineThreads;
import io.raftoral.simulation.workflow.SimRuntime;
import io.raftoral.simulation.workflow.SimWorker;
import io.raftoral.simulation.world.World;
import io.raftoral.workflow.TaskStatus;
import io.raftoral.workflow.Worker;
import io.raftoral.workflow.internal.engine.WorkflowEngine;
import io.raftoral.workflow.internal.payload.Envelopes;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.internal.worker.WorkerBuilder;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * The workers of one simulated cluster. They reach every node that is up, whatever the partitions
 * between nodes.
 */
final class SimulatedWorkers implements SimWorker.Environment {
  private static final long LATENCY_NANOS = 100_000;

  private final Session session;
  private final World world;
  private final EngineThreads.Kind threads;
  private final Envelopes envelopes;
  private final List<SimWorker> processes = new ArrayList<>();

  /** The task names that each process has asked for. */
  private final Map<SimWorker, List<String>> taskNames = new HashMap<>();

  /** The workers that are replaced when they are killed. */
  private final List<Consumer<Worker.Builder>> supervisedWorkers = new ArrayList<>();

  private final List<SimWorker> supervisedProcesses = new ArrayList<>();
  private int processCount;
  private int clientCount;

  SimulatedWorkers(Session session, World world, EngineThreads.Kind threads, Envelopes envelopes) {
    this.session = session;
    this.world = world;
    this.threads = threads;
    this.envelopes = envelopes;
  }

  /** Starts a worker that is replaced whenever it is killed. */
  void supervise(Consumer<Worker.Builder> configuration) {
    supervisedWorkers.add(configuration);
    start(configuration);
  }

  private void start(Consumer<Worker.Builder> configuration) {
    Worker.Builder builder =
        new WorkerBuilder(this::newProcess, envelopes).name("worker-" + (processCount + 1));
    configuration.accept(builder);
    builder.start();
    supervisedProcesses.add(processes.getLast());
  }

  /** Creates the process of a worker. */
  SimWorker newProcess() {
    SimWorker process = new SimWorker(world, "worker." + ++processCount, this, threads);
    process.connectTo(session.externalCalls());
    processes.add(process);
    return process;
  }

  /** Creates a process outside the cluster that is no worker, and is never killed. */
  SimRuntime newClientProcess() {
    SimWorker process = new SimWorker(world, "client." + ++clientCount, this, threads);
    process.connectTo(session.externalCalls());
    return process.runtime();
  }

  /** Kills all workers, and replaces the supervised ones. */
  void killAll() {
    processes.forEach(SimWorker::kill);
    processes.clear();
    taskNames.clear();
    supervisedProcesses.clear();
    supervisedWorkers.forEach(this::start);
  }

  /** Crashes and replaces the supervised workers. Returns whether there are any. */
  boolean crashSupervised() {
    for (SimWorker process : supervisedProcesses) {
      process.kill();
      session.externalCalls().abandonCallsOf(process.runtime());
      processes.remove(process);
      taskNames.remove(process);
    }
    supervisedProcesses.clear();
    supervisedWorkers.forEach(this::start);
    return !supervisedWorkers.isEmpty();
  }

  /**
   * Returns whether a task is leased, or waits for a worker that exists. Workers and leases use the
   * monotonic clock, so skipping time would fire the timers of workflows too early.
   */
  boolean isBusy() {
    for (int node = 1; node <= nodes(); node++) {
      WorkflowEngine engine = session.control().engine(node);
      if (engine != null && !engine.requests().tasks().isEmpty()) {
        if (engine.requests().tasks().status().tasks().stream().anyMatch(this::willProgress)) {
          return true;
        }
      }
    }
    return false;
  }

  private boolean willProgress(TaskStatus.Demand task) {
    // A process that has not sent a request yet may handle any task.
    return task.running() > 0
        || task.waiting() > 0
            && processes.stream()
                .anyMatch(each ->
                    each.isAlive()
                        && taskNames
                            .getOrDefault(each, List.of(task.name()))
                            .contains(task.name()));
  }

  @Override
  public int nodes() {
    return session.size();
  }

  @Override
  public void onNode(int node, Consumer<WorkflowEngine> action) {
    WorkflowEngine engine = session.control().engine(node);
    if (engine != null) {
      action.accept(engine);
    }
  }

  @Override
  public List<Long> delaysNanos(SimWorker worker, int node) {
    return List.of(LATENCY_NANOS);
  }

  @Override
  public void onRequest(SimWorker worker, Request request) {
    if (request instanceof Request.AwaitTasks poll) {
      taskNames.put(worker, poll.names());
    }
  }

  @Override
  public void await(BooleanSupplier condition) {
    session.runFor(Session.WAIT_TIMEOUT, condition);
  }
}
