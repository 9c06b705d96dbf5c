package io.raftoral.benchmarks.load;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.UnaryOperator;

/**
 * The addresses, data directories and processes of a cluster on this machine. Callers supply the
 * commands. Several threads may use it if they handle different nodes.
 */
public class ClusterProcesses implements AutoCloseable {
  /** The initial members. */
  public static final List<String> NAMES = List.of("n1", "n2", "n3");

  private final Path directory;
  private final Map<String, String> addresses = new TreeMap<>();
  private final Map<String, ChildProcess> processes = new ConcurrentSkipListMap<>();

  /** Chooses loopback ports for the initial members. Data and logs go to {@code directory}. */
  public ClusterProcesses(Path directory) {
    this(directory, NAMES, _ -> "127.0.0.1");
  }

  /** Chooses a port on each node's host. {@code names} includes nodes that may join later. */
  public ClusterProcesses(Path directory, List<String> names, UnaryOperator<String> host) {
    this.directory = directory;
    names.forEach(name -> addresses.put(name, host.apply(name) + ":" + FreePorts.next()));
  }

  public Path directory() {
    return directory;
  }

  /** Returns the addresses for clients, including those of nodes that may join later. */
  public List<String> addresses() {
    return List.copyOf(addresses.values());
  }

  /** Returns the address on which a node listens. */
  public String address(String name) {
    return Objects.requireNonNull(addresses.get(name), name);
  }

  /** Returns the address at which other nodes reach a node. */
  public String reachedAt(String name) {
    return address(name);
  }

  /** Returns the initial members as {@code n1=host:port,…}. */
  public String peers() {
    return String.join(",", NAMES.stream().map(name -> name + "=" + reachedAt(name)).toList());
  }

  /** Returns the nodes that were started and not retired, including those that are down. */
  public List<String> names() {
    return List.copyOf(processes.keySet());
  }

  /** Returns a node's most recent process. */
  public ChildProcess process(String name) {
    return Objects.requireNonNull(processes.get(name), name);
  }

  /** Starts a node's process without waiting until it is ready. */
  public ChildProcess launch(String name, List<String> command) throws IOException {
    return register(name, ChildProcess.start(name, directory, new ProcessBuilder(command)));
  }

  /** Like {@link #launch}, for a caller that reads {@link ChildProcess#stdout}. */
  public ChildProcess launchPiped(String name, List<String> command) throws IOException {
    return register(name, ChildProcess.startPiped(name, directory, command));
  }

  private ChildProcess register(String name, ChildProcess process) {
    Optional.ofNullable(processes.put(name, process)).ifPresent(ChildProcess::close);
    return process;
  }

  public void awaitReady(List<String> names) throws InterruptedException {
    for (String name : names) {
      process(name).awaitReady();
    }
  }

  /** Kills the nodes simultaneously, and waits until they have exited. */
  public void kill(List<String> names) {
    names.forEach(name -> process(name).sendKill());
    names.forEach(name -> process(name).kill());
  }

  /** Deletes the data of a stopped node. */
  public void wipe(String name) throws IOException {
    ScratchDirectories.delete(directory.resolve(name));
  }

  /** Kills a node that is no longer needed. */
  public void retire(String name) {
    process(name).close();
    processes.remove(name);
  }

  @Override
  public void close() {
    processes.values().forEach(ChildProcess::close);
  }
}
