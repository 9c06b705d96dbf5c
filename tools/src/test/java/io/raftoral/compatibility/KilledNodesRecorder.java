package io.raftoral.compatibility;

import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.NodeStatus;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.WorkflowType;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Leaves the data directories of three killed nodes. It runs on a release's jars, and uses only the
 * API of release 0.1.0, apart from declaring the editions that the release has.
 *
 * <p>A node writes its state without a sync, so a killed node's state is that of its last orderly
 * stop. Each node stops once, after a different round of {@link TailProgram}'s requests. A later
 * release thus applies entries on one node whose results the old release has stored on another. The
 * nodes are then killed one by one:
 *
 * <ol>
 *   <li>The first follower misses the last acknowledged round.
 *   <li>The second follower has all committed entries.
 *   <li>The leader also has requests that it could not commit.
 * </ol>
 */
final class KilledNodesRecorder {
  static final List<String> NAMES = List.of("n1", "n2", "n3");

  /** Long enough for a leader without a quorum to append the last requests before it steps down. */
  private static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(1);

  private final Path directory;
  private final String peers;
  private final List<Integer> editions;
  private final Map<String, RaftoralNode> nodes = new TreeMap<>();
  private List<String> killOrder = List.of();

  private KilledNodesRecorder(Path directory, String peers, List<Integer> editions) {
    this.directory = directory;
    this.peers = peers;
    this.editions = editions;
  }

  /**
   * Writes {@code killed.zip}, {@code killed-picture.txt}, and the release's own outcomes, {@code
   * killed-ends.txt}. Arguments: the output directory, the peers, and the release's editions,
   * separated by commas.
   */
  public static void main(String[] args) throws IOException {
    // Open nodes would keep the process alive after a failure.
    Thread.currentThread()
        .setUncaughtExceptionHandler((thread, failure) -> {
          thread.getThreadGroup().uncaughtException(thread, failure);
          Runtime.getRuntime().halt(1);
        });
    Path output = Path.of(args[0]);
    KilledNodesRecorder recorder =
        new KilledNodesRecorder(
            output.resolve("nodes"),
            args[1],
            Stream.of(args[2].split(",", -1)).map(Integer::valueOf).toList());
    Files.write(output.resolve("killed-picture.txt"), recorder.runAndKill());
    Zip.pack(output.resolve("nodes"), output.resolve("killed.zip"));
    Files.write(output.resolve("killed-ends.txt"), recorder.restartAndFinish());
    Runtime.getRuntime().halt(0);
  }

  /**
   * Returns a builder without workflow types, for a node whose directory is below {@code
   * directory}.
   */
  static NodeBuilder builder(String name, String peers, Path directory) {
    String address = peers.split(",", -1)[NAMES.indexOf(name)].substring(name.length() + 1);
    return Raftoral.node(name)
        .cluster("killed")
        .listen(address)
        .peers(peers)
        .dataDir(directory.resolve(name))
        .logBytes(1 << 20)
        .clientTimeout(Duration.ofMinutes(1));
  }

  /**
   * Returns the edition of a round's runs. The rounds take turns, starting with the release's
   * newest edition.
   */
  static int edition(int round, List<Integer> editions) {
    return editions.get(round % editions.size());
  }

  /** Returns the picture after the last acknowledged request. */
  private List<String> runAndKill() {
    NAMES.forEach(this::start);
    awaitCaughtUp();
    TailProgram opening = new TailProgram(leader().client());
    IntStream.rangeClosed(0, NAMES.size())
        .forEach(round -> opening.open("round" + round, edition(round, editions)));
    opening.open(TailProgram.UNACKNOWLEDGED, editions.getFirst());
    opening.awaitQuiet();

    for (int round = 0; round < NAMES.size(); round++) {
      Objects.requireNonNull(nodes.remove(NAMES.get(round))).close();
      start(NAMES.get(round));
      awaitCaughtUp();
      send(round);
    }

    RaftoralNode leader = leader();
    List<RaftoralNode> followers =
        nodes.values().stream().filter(node -> !node.equals(leader)).toList();
    followers.getFirst().kill();
    TailProgram program = new TailProgram(leader.client());
    program.send("round" + NAMES.size(), edition(NAMES.size(), editions));
    program.awaitQuiet();
    List<String> picture = program.picture();

    followers.getLast().kill();
    for (Runnable request : program.unacknowledgedRequests()) {
      Thread.ofVirtual().start(request);
      // Keeps the order, because a leader may hold back further entries until the first is
      // committed.
      LockSupport.parkNanos(Duration.ofMillis(50).toNanos());
    }
    TailProgram.await().until(() -> !leader.status().role().equals("leader"));
    leader.kill();
    killOrder = List.of(followers.getFirst().name(), followers.getLast().name(), leader.name());
    return picture;
  }

  private void send(int round) {
    TailProgram program = new TailProgram(leader().client());
    program.send("round" + round, edition(round, editions));
    program.awaitQuiet();
  }

  /**
   * Starts the old leader with the shortest log's node first, so that it leads again and commits
   * its suffix.
   */
  private List<String> restartAndFinish() {
    nodes.clear();
    start(killOrder.getLast());
    start(killOrder.getFirst());
    leader();
    start(killOrder.get(1));
    awaitCaughtUp();
    return new TailProgram(leader().client()).finish();
  }

  private void start(String name) {
    NodeBuilder builder = builder(name, peers, directory).electionTimeout(ELECTION_TIMEOUT);
    for (int edition : editions) {
      for (WorkflowType<?, ?> type : TailProgram.types(edition)) {
        builder.register(editions.size() == 1 ? type : type.withEdition(edition));
      }
    }
    nodes.put(name, builder.start());
  }

  private RaftoralNode leader() {
    return TailProgram.await()
        .until(
            () -> nodes.values().stream().filter(node -> node.status().active()).findFirst(),
            leader -> leader.isPresent())
        .orElseThrow();
  }

  /**
   * Waits until all nodes vote and have applied the same entries, and until that has lasted long
   * enough for a format raise.
   */
  private void awaitCaughtUp() {
    leader();
    TailProgram.await()
        .during(Duration.ofMillis(500))
        .until(() -> {
          List<NodeStatus> all = nodes.values().stream().map(RaftoralNode::status).toList();
          return all.stream().noneMatch(node -> node.role().equals("learner"))
              && all.stream().map(NodeStatus::appliedIndex).distinct().count() == 1;
        });
  }
}
