package io.raftoral.benchmarks.peers.aeron;

import io.raftoral.benchmarks.load.FreePorts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.agrona.concurrent.BackoffIdleStrategy;
import org.agrona.concurrent.IdleStrategy;

/** The directories and ports of a cluster's members. */
final class Layout {
  /**
   * A member's endpoints in the order of Aeron's {@code clusterMembers} setting, followed by the
   * log's control endpoint.
   */
  enum Port {
    INGRESS,
    CONSENSUS,
    LOG,
    CATCH_UP,
    ARCHIVE,
    LOG_CONTROL
  }

  private static final Path SHARED_MEMORY = Path.of("/dev/shm");

  private final Path directory;
  private final List<Map<Port, Integer>> ports = new ArrayList<>();

  Layout(int members, Path directory) {
    this.directory = directory;
    for (int id = 0; id < members; id++) {
      Map<Port, Integer> memberPorts = new EnumMap<>(Port.class);
      for (Port port : Port.values()) {
        memberPorts.put(port, FreePorts.next());
      }
      ports.add(memberPorts);
    }
  }

  /**
   * Spins and yields a little, then sleeps up to a tenth of a millisecond: there are more threads
   * than cores.
   */
  static IdleStrategy idleStrategy() {
    return new BackoffIdleStrategy(10, 20, 1_000, 100_000);
  }

  String endpoint(int member, Port port) {
    return "127.0.0.1:" + ports.get(member).get(port);
  }

  /** Returns the members in the format of {@code clusterMembers}. */
  String members() {
    return IntStream.range(0, ports.size())
        .mapToObj(id ->
            id
                + EnumSet.range(Port.INGRESS, Port.ARCHIVE).stream()
                    .map(port -> "," + endpoint(id, port))
                    .collect(Collectors.joining()))
        .collect(Collectors.joining("|"));
  }

  String ingressEndpoints() {
    return IntStream.range(0, ports.size())
        .mapToObj(id -> id + "=" + endpoint(id, Port.INGRESS))
        .collect(Collectors.joining(","));
  }

  /** Returns a media driver's directory: in shared memory if available, as Aeron recommends. */
  String mediaDirectory(String owner) {
    Path parent = Files.isDirectory(SHARED_MEMORY) ? SHARED_MEMORY : directory;
    return parent
        .resolve("raftoral-bench-aeron-" + ProcessHandle.current().pid() + "-" + owner)
        .toString();
  }

  /** Returns a directory for a member's log or mark files, on the measured disk. */
  Path dataDirectory(int member, String part) {
    return directory.resolve("member-" + member).resolve(part);
  }
}
