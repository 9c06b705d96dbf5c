package io.raftoral.benchmarks.peers.restate;

import dev.restate.common.Slice;
import io.raftoral.benchmarks.cluster.ServiceCluster.Ending;
import io.raftoral.benchmarks.compare.OrderLoad;
import io.raftoral.benchmarks.compare.ReplicatedSystem;
import io.raftoral.benchmarks.compare.ReplicatedTrial;
import io.raftoral.benchmarks.load.ChildProcess;
import io.raftoral.benchmarks.load.InjectedDelay;
import io.raftoral.benchmarks.load.PrivateNetwork;
import io.raftoral.benchmarks.load.SampleOrder;
import io.raftoral.benchmarks.load.SampleOrders;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;

/** Three Restate servers that each have all roles, and one service in this JVM. */
final class ReplicatedRestate implements ReplicatedSystem {
  /** More partitions only cost CPU time while the nodes share their cores. */
  private static final int PARTITIONS = 1;

  private static final SampleOrders INPUTS = new SampleOrders(256);

  private final List<RestateServer> servers = new ArrayList<>();
  private final List<InjectedDelay> disks = new ArrayList<>();
  private final Path directory;
  private final List<String> statusCommand;

  private ReplicatedRestate(Path directory, PrivateNetwork network) throws Exception {
    this.directory = directory;
    List<String> peers =
        NODES.stream().map(node -> "http://" + network.address(node) + ":5122").toList();
    statusCommand =
        List.of(RestateServer.program("restatectl"), "-s", peers.getFirst(), "status", "--extra");
    for (int node : NODES) {
      String host = network.address(node);
      String config =
          """
          node-name = "n%1$d"
          force-node-id = %1$d
          bind-ip = "%2$s"
          advertised-host = "%2$s"
          listen-mode = "tcp"
          auto-provision = %3$b
          default-num-partitions = %4$d
          default-replication = 2
          disable-telemetry = true
          log-filter = "warn"
          metadata-client.addresses = ["%5$s"]
          """
              .formatted(node, host, node == 1, PARTITIONS, String.join("\", \"", peers));
      Path file = Files.writeString(directory.resolve(node + ".toml"), config);
      List<String> command =
          List.of(
              RestateServer.program("restate-server"),
              "-c",
              "" + file,
              "--base-dir",
              "" + directory);
      disks.add(new InjectedDelay(directory));
      var builder = new ProcessBuilder(disk(node).wrapSyncs(network.wrap(node, command)));
      servers.add(
          new RestateServer(
              ChildProcess.start("restate", directory, builder), host + ":8080", host + ":9070"));
    }
    servers.getFirst().deploy(RestateOrdersTrial.service(), network.gateway(1));
  }

  public static void main(String[] arguments) {
    ReplicatedTrial.main(arguments, ReplicatedRestate::new);
  }

  @Override
  public Ending order(int node, long number) {
    String id = "Order/order-" + number;
    SampleOrder order = INPUTS.forStep(id, 0);
    HttpResponse<String> response = servers.get(node - 1).runOrAttach(id, order.json());
    if (response.statusCode() != 200) {
      throw new IllegalStateException(response.statusCode() + " " + response.body());
    }
    SampleOrder result = RestateOrdersTrial.ORDER.deserialize(Slice.wrap(response.body()));
    return result.equals(OrderLoad.process(order)) ? Ending.OK : Ending.WRONG;
  }

  @Override
  public int leader() {
    return Collections.max(NODES, byLedPartitions());
  }

  @Override
  public int follower() {
    return Collections.min(NODES, byLedPartitions());
  }

  private Comparator<Integer> byLedPartitions() {
    String status = status();
    return Comparator.comparingLong(node -> count(status, "N" + node + ":\\d+ +Leader +Active"));
  }

  /** Requires two active processors for each partition, and each log on all three nodes. */
  @Override
  public boolean healthy() {
    String status = status();
    return count(status, "(Leader|Follower) +Active") == 2L * PARTITIONS
        && count(status, "replicated .*node: 2.*N., N., N.") == PARTITIONS;
  }

  private static long count(String status, String regex) {
    return status.lines().filter(line -> line.matches(".*" + regex + ".*")).count();
  }

  @Override
  public String status() {
    try (var child =
        ChildProcess.start("restatectl", directory, new ProcessBuilder(statusCommand))) {
      child.awaitExit();
      return child.output();
    } catch (IOException | InterruptedException e) {
      throw new IllegalStateException("cannot run " + statusCommand, e);
    }
  }

  @Override
  public InjectedDelay disk(int node) {
    return disks.get(node - 1);
  }

  @Override
  public void kill(int leader) {
    servers.get(leader - 1).kill();
  }

  @Override
  public void close() {
    servers.forEach(RestateServer::kill);
  }
}
