package io.raftoral.benchmarks.cluster;

import static io.raftoral.benchmarks.load.ClusterProcesses.NAMES;

import io.raftoral.benchmarks.cluster.ServiceNode.Verb;
import io.raftoral.benchmarks.load.Await;
import io.raftoral.benchmarks.load.ChildJvm;
import io.raftoral.benchmarks.load.ChildProcess;
import io.raftoral.benchmarks.load.ClusterProcesses;
import io.raftoral.benchmarks.load.InjectedDelay;
import io.raftoral.benchmarks.load.PrivateNetwork;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import tools.jackson.databind.json.JsonMapper;

/** Runs three {@link ServiceNode}s, numbered from 1, each with its own host and disk delay. */
public final class ServiceCluster implements AutoCloseable {
  public static final List<Integer> NODES = List.of(1, 2, 3);

  private static final int HEAP_MIB = 512;
  private static final long TIMEOUT_SECONDS = 90;

  /** How a call ended. {@code FAILED} means that the workflow failed, not just the request. */
  public enum Ending {
    OK,
    FAILED,
    UNANSWERED,
    WRONG
  }

  /** A node's view of itself, and the nodes that it reports as slow or set aside. */
  public record Status(String node, boolean leads, boolean available, List<String> impaired) {
    public boolean healthy() {
      return available && impaired.isEmpty();
    }
  }

  private final ClusterProcesses processes;
  private final List<InjectedDelay> disks = new ArrayList<>();
  private final Map<String, CompletableFuture<String>> pending = new ConcurrentHashMap<>();
  private final AtomicLong requests = new AtomicLong();
  private final AtomicLong calls = new AtomicLong();

  /** Starts the processes, and waits until each has served a call. */
  public ServiceCluster(Path parent, boolean everyNode, PrivateNetwork network)
      throws IOException, InterruptedException {
    processes =
        new ClusterProcesses(
            Files.createTempDirectory(parent, "cluster-"),
            NAMES,
            name -> network.address(NAMES.indexOf(name) + 1));
    try {
      for (int node : NODES) {
        disks.add(new InjectedDelay(parent));
        launch(node, everyNode, network);
      }
      NODES.forEach(this::awaitServing);
    } catch (IOException | InterruptedException | RuntimeException failed) {
      close();
      throw failed;
    }
  }

  private void launch(int node, boolean everyNode, PrivateNetwork network) throws IOException {
    List<String> arguments =
        List.of(
            name(node),
            processes.address(name(node)),
            processes.peers(),
            processes.directory().resolve(name(node)).toString(),
            String.valueOf(everyNode));
    List<String> java = ChildJvm.command(HEAP_MIB, ServiceNode.class, arguments);
    List<String> command = disk(node).wrapSyncs(network.wrap(node, java));
    ChildProcess process = processes.launchPiped(name(node), command);
    Thread.ofPlatform().daemon().start(() -> readResponses(process));
  }

  private void readResponses(ChildProcess process) {
    try (BufferedReader lines = process.stdout()) {
      for (String line = lines.readLine(); line != null; line = lines.readLine()) {
        String[] words = line.split(" ", 2);
        Optional.ofNullable(pending.get(words[0])).ifPresent(reply -> reply.complete(words[1]));
      }
    } catch (IOException _) {
      // The process has exited, so its requests time out.
    }
  }

  private void awaitServing(int node) {
    Await.until(
        "a result from " + name(node),
        () -> {
          process(node).requireAlive();
          return call(node, calls.incrementAndGet()) == Ending.OK;
        });
  }

  private CompletableFuture<String> send(int node, Verb verb, Object argument) {
    String id = node + "/" + requests.incrementAndGet();
    CompletableFuture<String> response = new CompletableFuture<>();
    pending.put(id, response);
    try {
      process(node).stdin().append(id + " " + verb + " " + argument + "\n").flush();
    } catch (IOException _) {
      response.complete(Ending.UNANSWERED.name());
    }
    return response
        .completeOnTimeout(Ending.UNANSWERED.name(), TIMEOUT_SECONDS, TimeUnit.SECONDS)
        .whenComplete((_, _) -> pending.remove(id));
  }

  /** Runs an order on one node. Repeating its number, on any node, awaits the same run. */
  public Ending call(int node, long number) {
    return Ending.valueOf(send(node, Verb.CALL, number).join());
  }

  /** Asks a node for its status, which is empty if the node does not respond. */
  public CompletableFuture<Optional<Status>> status(int node) {
    return send(node, Verb.STATUS, "")
        .thenApply(json ->
            json.equals(Ending.UNANSWERED.name())
                ? Optional.empty()
                : Optional.of(JsonMapper.shared().readValue(json, Status.class)));
  }

  public int leader() {
    return Await.first(
        "a leader", NODES, node -> status(node).join().filter(Status::leads).isPresent());
  }

  /** Kills a node. Its pending calls end at once, as if their connections were reset. */
  public void kill(int node) {
    process(node).kill();
    pending.forEach((id, response) -> {
      if (id.startsWith(node + "/")) {
        response.complete(Ending.UNANSWERED.name());
      }
    });
  }

  public InjectedDelay disk(int node) {
    return disks.get(node - 1);
  }

  private ChildProcess process(int node) {
    return processes.process(name(node));
  }

  private static String name(int node) {
    return NAMES.get(node - 1);
  }

  @Override
  public void close() {
    processes.close();
  }
}
