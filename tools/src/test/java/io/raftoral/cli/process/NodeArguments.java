package io.raftoral.cli.process;

import io.raftoral.benchmarks.load.ClusterProcesses;
import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.Raftoral;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** Passes a node's name, address, peers, parent directory and owner policy to its process. */
final class NodeArguments {
  private NodeArguments() {}

  static List<String> of(ClusterProcesses nodes, String name, Owners owners, Object... extra) {
    Stream<Object> common =
        Stream.of(name, nodes.address(name), nodes.peers(), nodes.directory(), owners);
    return Stream.concat(common, Stream.of(extra)).map(String::valueOf).toList();
  }

  /** Configures the node of this process from the result of {@link #of}. */
  static NodeBuilder builder(String[] args) {
    return Raftoral.node(args[0])
        .listen(args[1])
        .peers(args[2])
        .dataDir(Path.of(args[3], args[0]))
        .owners(Owners.of(args[4]));
  }
}
