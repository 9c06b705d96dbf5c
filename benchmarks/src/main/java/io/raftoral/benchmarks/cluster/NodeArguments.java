package io.raftoral.benchmarks.cluster;

import io.raftoral.benchmarks.load.FreePorts;
import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.Raftoral;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Passes a cluster's configuration to its node processes, as their first four arguments. Nodes are
 * numbered from 1.
 */
record NodeArguments(List<String> addresses, Path directory, Owners owners) {
  /** Chooses a free port on each node's host. */
  static NodeArguments of(int nodes, IntFunction<String> host, Path directory, Owners owners) {
    return new NodeArguments(
        IntStream.rangeClosed(1, nodes)
            .mapToObj(node -> host.apply(node) + ":" + FreePorts.next())
            .toList(),
        directory,
        owners);
  }

  List<String> forNode(int node, String... more) {
    String peers =
        IntStream.range(0, addresses.size())
            .mapToObj(i -> "n" + (i + 1) + "=" + addresses.get(i))
            .collect(Collectors.joining(","));
    List<String> arguments =
        new ArrayList<>(List.of("n" + node, peers, directory.toString(), owners.toString()));
    arguments.addAll(List.of(more));
    return arguments;
  }

  /** Configures the node of this process from the result of {@link #forNode}. */
  static NodeBuilder builder(String[] args) {
    return Raftoral.node(args[0])
        .listen(args[1].replaceAll("(^|.*,)" + args[0] + "=([^,]*).*", "$2"))
        .peers(args[1])
        .dataDir(Path.of(args[2], args[0]))
        .owners(Owners.of(args[3]));
  }
}
