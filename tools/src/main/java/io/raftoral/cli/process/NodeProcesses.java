package io.raftoral.cli.process;

import io.raftoral.benchmarks.load.ChildJvm;
import io.raftoral.benchmarks.load.ClusterProcesses;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/** A cluster of {@code raftoral node} processes on loopback, with optional network faults. */
public final class NodeProcesses extends ClusterProcesses {
  /** The spare nodes that may join a cluster created by {@link #withLinks}. */
  public static final List<String> SPARES = List.of("n4", "n5");

  /**
   * The nodes' main class. It is a string, because a class reference would create a package cycle.
   */
  private static final String MAIN = "io.raftoral.cli.Main";

  private final int heapMb;
  private final List<String> options;
  private final Map<String, Relay> relays = new TreeMap<>();
  private final NodePartitions cuts = new NodePartitions();

  /** Prepares three nodes, each with the given options of {@code raftoral node}. */
  public NodeProcesses(Path directory, int heapMb, String... options) {
    this(directory, NAMES, heapMb, options);
  }

  private NodeProcesses(Path directory, List<String> names, int heapMb, String... options) {
    super(directory, names, _ -> "127.0.0.1");
    this.heapMb = heapMb;
    this.options = List.of(options);
  }

  /** Also prepares the spare nodes, and routes all links through relays that can cut them. */
  public static NodeProcesses withLinks(Path directory, int heapMb, String... options) {
    List<String> names = Stream.concat(NAMES.stream(), SPARES.stream()).toList();
    NodeProcesses nodes = new NodeProcesses(directory, names, heapMb, options);
    for (String name : names) {
      int port = Integer.parseInt(nodes.address(name).split(":", -1)[1]);
      nodes.relays.put(name, new Relay(name, port, nodes.cuts));
    }
    return nodes;
  }

  @Override
  public String reachedAt(String name) {
    Relay relay = relays.get(name);
    return relay == null ? address(name) : relay.address();
  }

  /** Starts or restarts nodes with additional options, and waits until they are ready. */
  public void start(List<String> names, String... extraOptions)
      throws IOException, InterruptedException {
    for (String name : names) {
      List<String> allOptions = new ArrayList<>(membershipOptions(name));
      allOptions.addAll(options);
      allOptions.addAll(List.of(extraOptions));
      launch(name, command(name, directory(), address(name), heapMb, allOptions));
    }
    awaitReady(names);
  }

  static List<String> command(
      String name, Path directory, String address, int heapMb, List<String> options) {
    List<String> arguments = new ArrayList<>(List.of("node", "--id", name, "--listen", address));
    arguments.addAll(List.of("--insecure", "--data", directory.resolve(name).toString()));
    arguments.addAll(options);
    return ChildJvm.command(ChildJvm.quickStartFlags(heapMb), ChildJvm.CLASS_PATH, MAIN, arguments);
  }

  private List<String> membershipOptions(String name) {
    if (NAMES.contains(name)) {
      return List.of("--peers", peers());
    }
    List<String> others =
        names().stream().filter(other -> !other.equals(name)).map(this::reachedAt).toList();
    return List.of("--advertise", reachedAt(name), "--join", String.join(",", others));
  }

  /** Partitions a node from the others until it is {@linkplain #heal healed}. */
  public void cut(String name, LinkCut cut) {
    cuts().cut(name, cut);
  }

  NodePartitions cuts() {
    if (relays.isEmpty()) {
      throw new IllegalStateException("the links of these nodes cannot be cut");
    }
    return cuts;
  }

  /** Ends a node's partition, and delivers the bytes that were held back. */
  public void heal(String name) {
    cuts.heal(name);
  }

  @Override
  public void close() {
    super.close();
    relays.values().forEach(Relay::close);
  }
}
