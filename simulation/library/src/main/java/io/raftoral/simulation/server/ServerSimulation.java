package io.raftoral.simulation.server;

import io.raftoral.server.RaftStateMachine;
import io.raftoral.simulation.plan.SimPlan;
import java.util.List;
import java.util.function.Supplier;

/**
 * Runs an application's state machine on a simulated cluster: the production server, driver and log
 * store on a virtual clock, network and disk, in one thread. The same seed and steps give the same
 * run. Immutable.
 *
 * <pre>{@code
 * ServerSimulation.of(KeyValueStore::new).seed(seed).run(steps).assertLinearizable();
 * }</pre>
 *
 * <p>The network delays, reorders, drops and duplicates messages. Servers take a snapshot every few
 * log entries, so restarts and partitions exercise {@code writeSnapshot} and {@code restore}. Steps
 * are 20 ms apart, except that consecutive requests to different servers overlap. Up to four
 * requests are in flight. After the last step all faults end, and each distinct query of the run is
 * repeated on every server.
 */
public final class ServerSimulation {
  private final Supplier<? extends RaftStateMachine> stateMachines;
  private final int servers;
  private final long seed;

  private ServerSimulation(
      Supplier<? extends RaftStateMachine> stateMachines, int servers, long seed) {
    this.stateMachines = stateMachines;
    this.servers = servers;
    this.seed = seed;
  }

  /**
   * Returns a simulation of three servers with seed 0. Each call of {@code stateMachines} must
   * return a new, empty instance.
   */
  public static ServerSimulation of(Supplier<? extends RaftStateMachine> stateMachines) {
    return new ServerSimulation(stateMachines, 3, 0);
  }

  /** Returns a copy with 1 to 9 servers. */
  public ServerSimulation servers(int count) {
    if (count < 1 || count > SimPlan.MAX_NODES) {
      throw new IllegalArgumentException(
          "a simulation has 1 to " + SimPlan.MAX_NODES + " servers, but this one " + count);
    }
    return new ServerSimulation(stateMachines, count, seed);
  }

  /** Returns a copy with another seed for latencies, message loss and election timeouts. */
  public ServerSimulation seed(long newSeed) {
    return new ServerSimulation(stateMachines, servers, newSeed);
  }

  /**
   * Runs the steps on a new cluster and returns what its clients observed.
   *
   * @throws AssertionError if a server fails, for example because the state machine throws, or the
   *     cluster does not recover
   */
  public ServerHistory run(List<ServerStep> steps) {
    for (ServerStep step : steps) {
      if (step.servers.stream().anyMatch(server -> server < 1 || server > servers)) {
        throw new IllegalArgumentException(
            step + " names a server that is not between 1 and " + servers);
      }
    }
    return new ServerRun(stateMachines, servers, seed).run(steps);
  }
}
