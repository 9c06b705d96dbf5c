package io.raftoral.benchmarks.command;

import picocli.CommandLine.Option;

/** The base of the benchmarks whose nodes run in this JVM. */
abstract class InProcessCommand extends MeasuringCommand {
  @Option(
      names = "--nodes",
      defaultValue = "3",
      description = "Nodes in this JVM, 1 to 9 (default: ${DEFAULT-VALUE}).")
  private int nodes;

  final int nodes() {
    checkRange("--nodes", nodes, 1, 9);
    return nodes;
  }

  /** Creates a result whose first field is the number of nodes. */
  final ResultRow result(String benchmark) {
    return new ResultRow(benchmark).field("nodes", nodes);
  }
}
