package io.raftoral.cli.process;

import io.raftoral.benchmarks.load.FreePorts;
import io.raftoral.benchmarks.load.ScratchDirectories;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The processes of one cluster on loopback, none of which runs yet: {@code n1} to {@code n3} found it, and where links can be
 * cut, {@code n4} and {@code n5} may join. Several threads may use it if each sees to other nodes.
 */
public final class NodeProcesses implements AutoCloseable {
  /** The names of the nodes that found the cluster. */
  public static final List<String> NAMES = List.of("n1", "n2", "n3");

  /** The names of those that may join it later. */
  public static final List<String> SPARES = List.of("n4", "n5");

  private final Path directory;
  private final int heapMb;
  private final String[] options;
  private final SortedMap<String, Place> places = new TreeMap<>();
  private final Map<String, NodeProcess> processes = new ConcurrentSkipListMap<>();
  private final CutNodes cuts = new CutNodes();

  /**
   * Where a node is.
   *
   * @param address on which it listens, and where clients find it
   * @param relay through which other nodes reach it, null if they do so directly
   */
  private record Place(String address, @Nullable Relay relay) {
    String reachedAt() {
      return relay == null ? address : relay.address();
    }
  }

  /**
   * Chooses free ports.
   *
   * @param directory where data and logs go
   * @param options further options of {@code raftoral node}, for each
   */
  public NodeProcesses(Path directory, int heapMb, String... options) {
    this(directory, heapMb, false, options);
  }

  private NodeProcesses(Path directory, int heapMb, boolean relayed, String... options) {
    this.directory = directory;
    this.heapMb = heapMb;
    this.options = options.clone();
    List<String> names = relayed ? Stream.concat(NAMES.stream(), SPARES.stream()).toList() : NAMES;
    List<Integer> ports = Stream.generate(FreePorts::next).limit(names.size()).toList();
    for (String name : names) {
      int port = ports.get(places.size());
      places.put(name, new Place("127.0.0.1:" + port, relayed ? new Relay(name, port, cuts) : null));
    }
  }

  /** The same with links between the nodes that can be cut, and nodes that can join. */
  public static NodeProcesses withLinks(Path directory, int heapMb, String... options) {
    return new NodeProcesses(directory, heapMb, true, options);
  }

  /** {@code n1=host:port,…}, of the founders. */
  public String peers() {
    return NAMES.stream().map(name -> name + "=" + reachedAt(name)).collect(Collectors.joining(","));
  }

  /** Where clients find the nodes, those included that may join. */
  public List<String> addresses() {
    return places.values().stream().map(Place::address).toList();
  }

  /** Where clients find a node. */
  public String address(String name) {
    return place(name).address();
  }

  /** Where the other nodes find it. */
  public String reachedAt(String name) {
    return place(name).reachedAt();
  }

  private Place place(String name) {
    return Objects.requireNonNull(places.get(name), name);
  }

  /** The nodes that were started and not {@linkplain #retire retired}, whether they run or not. */
  public List<String> names() {
    return List.copyOf(processes.keySet());
  }

  /** The newest process of a node. */
  public NodeProcess process(String name) {
    return Objects.requireNonNull(processes.get(name), name);
  }

  /**
   * Starts nodes, or starts them again from their directories; returns when they are ready.
   *
   * @param more options of {@code raftoral node}, for this time
   */
  public void start(List<String> names, String... more) throws IOException, InterruptedException {
    List<NodeProcess> started = new ArrayList<>();
    for (String name : names) {
      List<String> all = new ArrayList<>(belonging(name));
      all.addAll(List.of(options));
      all.addAll(List.of(more));
      NodeProcess process = NodeProcess.start(name, directory, address(name), heapMb, all);
      processes.put(name, process);
      started.add(process);
    }
    for (NodeProcess process : started) {
      process.awaitReady();
    }
  }

  /** How a node gets to know the others, each time that it starts. */
  private List<String> belonging(String name) {
    if (NAMES.contains(name)) {
      return List.of("--peers", peers());
    }
    String others = names().stream().filter(other -> !other.equals(name)).map(this::reachedAt).collect(Collectors.joining(","));
    return List.of("--advertise", reachedAt(name), "--join", others);
  }

  /** {@code kill -9}, all at once. */
  public void kill(List<String> names) throws InterruptedException {
    names.forEach(name -> process(name).close());
    for (String name : names) {
      process(name).awaitExit();
    }
  }

  /** Removes the data of a node that does not run. */
  public void wipe(String name) throws IOException {
    ScratchDirectories.delete(directory.resolve(name));
  }

  /** Ends a node that is not needed any more. */
  public void retire(String name) throws InterruptedException {
    kill(List.of(name));
    processes.remove(name);
  }

  /** Cuts a node off from the others, until it is {@linkplain #heal healed}. */
  public void cut(String name, LinkCut cut) {
    if (place(name).relay() == null) {
      throw new IllegalStateException("the links of these nodes cannot be cut");
    }
    cuts.cut(name, cut);
  }

  /** Ends the cut of a node: what was held back arrives. */
  public void heal(String name) {
    cuts.heal(name);
  }

  @Override
  public void close() {
    processes.values().forEach(NodeProcess::close);
    for (Place place : places.values()) {
      Relay relay = place.relay();
      if (relay != null) {
        relay.close();
      }
    }
  }
}
