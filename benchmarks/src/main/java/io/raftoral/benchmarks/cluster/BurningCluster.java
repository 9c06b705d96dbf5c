package io.raftoral.benchmarks.cluster;

import io.raftoral.benchmarks.cluster.BurningNode.Began;
import io.raftoral.benchmarks.cluster.BurningNode.Timed;
import io.raftoral.benchmarks.cluster.BurningNode.Work;
import io.raftoral.benchmarks.load.CappedProcess;
import io.raftoral.benchmarks.load.ScratchDirectories;
import io.raftoral.workflow.ClientOptions;
import io.raftoral.workflow.NodeStatus;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralException;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.WorkflowFailedException;
import io.raftoral.workflow.WorkflowHandle;
import io.raftoral.workflow.WorkflowType;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Three {@link BurningNode}s and their client. They take what processor they find, but for the time
 * in which they are measured.
 */
public final class BurningCluster implements AutoCloseable {
  /** The nodes. */
  public static final List<String> NAMES = List.of("n1", "n2", "n3");

  /**
   * A series goes on for so long before it counts: until every node has as much to do as it can.
   */
  public static final int SETTLING_SECONDS = 2;

  private static final Duration PATIENCE = Duration.ofMinutes(5);

  private final Owners policy;
  private final Path directory;
  private final Map<String, CappedProcess> nodes = new TreeMap<>();
  private final List<String> addresses;
  private final RaftoralClient client;
  private final AtomicLong ids = new AtomicLong();

  /** What a node has done: so many side effects with so much processor. */
  public record Done(double effects, double cpuSeconds) {}

  /**
   * A workflow that has had the cluster to itself.
   *
   * @param onLeader whether the leader has run its effects, rather than a follower
   * @param effectNanos from the beginning of each effect to that of the next one
   */
  public record Lone(boolean onLeader, List<Long> effectNanos) {}

  private BurningCluster(Owners policy, Path directory, List<String> addresses) {
    this.policy = policy;
    this.directory = directory;
    this.addresses = addresses;
    client = RaftoralClient.connect(ClientOptions.of(addresses).withTimeout(PATIENCE));
  }

  /**
   * Starts the processes, and waits until those act that are to. {@code directory} goes with them.
   */
  public static BurningCluster start(Owners policy, Path directory)
      throws IOException, InterruptedException {
    NodeArguments nodes = NodeArguments.of(NAMES.size(), _ -> "127.0.0.1", directory, policy);
    BurningCluster cluster = new BurningCluster(policy, directory, nodes.addresses());
    try {
      for (String name : NAMES) {
        List<String> arguments = nodes.forNode(NAMES.indexOf(name) + 1);
        Redirect log = Redirect.appendTo(directory.resolve(name + ".log").toFile());
        cluster.nodes.put(
            name, CappedProcess.start(policy + "-" + name, BurningNode.class, arguments, log));
      }
      cluster.awaitShares();
      return cluster;
    } catch (IOException | InterruptedException | RuntimeException failed) {
      cluster.close();
      throw failed;
    }
  }

  private void awaitShares() throws InterruptedException {
    int acting = policy.equals(Owners.EVERY_NODE) ? NAMES.size() : 1;
    while (true) {
      try {
        if (client.clusterStatus().nodes().stream()
                .map(NodeStatus::share)
                .filter(share -> share > 0.9 / acting)
                .count()
            == acting) {
          return;
        }
      } catch (RaftoralException starting) {
        // Nobody leads yet.
      }
      TimeUnit.MILLISECONDS.sleep(100);
    }
  }

  /** Keeps so many workflows open for a while, for the compilers. */
  public void warm(Work work, int workflows, int seconds) throws IOException, InterruptedException {
    try (var _ = load(BurningNode.TYPE, work, workflows)) {
      TimeUnit.SECONDS.sleep(seconds);
    }
  }

  /**
   * The same with so much of a core for each node. Returns what each has done in a second, by name.
   */
  public Map<String, Done> measure(Work work, int workflows, double cores, int seconds)
      throws IOException, InterruptedException {
    for (CappedProcess node : nodes.values()) {
      node.cap(cores);
    }
    try (var _ = load(BurningNode.TYPE, work, workflows)) {
      TimeUnit.SECONDS.sleep(SETTLING_SECONDS);
      Map<String, Done> before = done();
      long begun = System.nanoTime();
      TimeUnit.SECONDS.sleep(seconds);
      Map<String, Done> done = done();
      double took = (System.nanoTime() - begun) / 1e9;
      before.forEach(
          (name, first) ->
              done.computeIfPresent(
                  name,
                  (_, last) ->
                      new Done(
                          (last.effects() - first.effects()) / took,
                          (last.cpuSeconds() - first.cpuSeconds()) / took)));
      return done;
    }
  }

  /**
   * Runs one workflow of so many effects that do nothing, without a cap. Empty if its owner or the
   * leader has changed meanwhile.
   */
  public Optional<Lone> lone(int count) {
    return lone(BurningNode.TIMED, count);
  }

  Optional<Lone> lone(WorkflowType<Integer, Timed> type, int count) {
    List<String> leaders = leaders();
    List<Began> effects =
        client.start(type, "lone-" + ids.incrementAndGet(), count).result().effects();
    String owner = effects.getFirst().node();
    if (leaders.size() != 1
        || !leaders.equals(leaders())
        || !effects.stream().allMatch(effect -> effect.node().equals(owner))) {
      return Optional.empty();
    }
    List<Long> nanos =
        IntStream.range(1, count)
            .mapToObj(i -> effects.get(i).nanos() - effects.get(i - 1).nanos())
            .toList();
    return Optional.of(new Lone(leaders.contains(owner), nanos));
  }

  /** Asks without digests, which would keep the nodes busy beside the next workflow. */
  private List<String> leaders() {
    return client.clusterStatus(false).nodes().stream()
        .filter(NodeStatus::active)
        .map(NodeStatus::node)
        .toList();
  }

  private Map<String, Done> done() throws IOException {
    Map<String, Done> done = new TreeMap<>();
    for (Map.Entry<String, CappedProcess> node : nodes.entrySet()) {
      done.put(
          node.getKey(),
          new Done(
              (double) BurningNode.effects(directory, node.getKey()),
              node.getValue().cpuSeconds()));
    }
    return done;
  }

  List<String> addresses() {
    return addresses;
  }

  RaftoralClient client() {
    return client;
  }

  Collection<CappedProcess> processes() {
    return nodes.values();
  }

  /**
   * Keeps a number of workflows open until the result is closed, which also removes the nodes' CPU
   * quotas.
   */
  <I> Callers load(WorkflowType<I, String> type, I input, int workflows) {
    return new Callers(id -> client.start(type, id, input), workflows);
  }

  /**
   * Each starts a workflow when its last one has ended. Those that are open in the end are
   * terminated: they might take minutes.
   */
  final class Callers implements AutoCloseable {
    private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
    private final Set<WorkflowHandle<String>> open = ConcurrentHashMap.newKeySet();
    private final AtomicReference<@Nullable RuntimeException> failure = new AtomicReference<>();
    private volatile boolean over;

    private Callers(Function<String, WorkflowHandle<String>> start, int count) {
      for (int i = 0; i < count; i++) {
        threads.execute(
            () -> {
              try {
                call(start);
              } catch (RuntimeException failed) {
                failure.compareAndSet(null, failed);
              }
            });
      }
    }

    private void call(Function<String, WorkflowHandle<String>> start) {
      while (!over) {
        WorkflowHandle<String> run = start.apply("burn-" + ids.incrementAndGet());
        open.add(run);
        try {
          if (over) {
            terminate(run);
          }
          run.result();
        } catch (WorkflowFailedException failed) {
          if (!over) {
            throw failed;
          }
        }
        open.remove(run);
      }
    }

    private static void terminate(WorkflowHandle<String> run) {
      try {
        run.terminate("the series is over");
      } catch (RefusedException ended) {
        // It was quicker.
      }
    }

    @Override
    public void close() throws IOException {
      over = true;
      for (CappedProcess node : nodes.values()) {
        // Favored nodes without a cap would leave this process no processor to end their workflows
        // with.
        node.favor(false);
        node.uncap();
      }
      open.forEach(run -> threads.execute(() -> terminate(run)));
      threads.close();
      for (CappedProcess node : nodes.values()) {
        node.favor(true);
      }
      RuntimeException failed = failure.get();
      if (failed != null) {
        throw new IllegalStateException("a workflow failed, so the measurement is invalid", failed);
      }
    }
  }

  @Override
  public void close() throws IOException {
    client.close();
    for (CappedProcess node : nodes.values()) {
      node.close();
    }
    ScratchDirectories.delete(directory);
  }
}
