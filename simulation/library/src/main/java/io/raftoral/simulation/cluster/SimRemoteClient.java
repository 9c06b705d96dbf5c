package io.raftoral.simulation.cluster;

import io.raftoral.server.ClientQueue;
import io.raftoral.server.internal.ClientHost;
import io.raftoral.transport.NetworkAddress;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * The production queues of a {@code RaftClient}, in the process of a simulated server and on its
 * network.
 */
final class SimRemoteClient implements ClientHost {
  final ClientQueue commands;
  final ClientQueue reads;
  private final SimServerReplica process;

  SimRemoteClient(SimServerReplica process, int node, long random) {
    this.process = process;
    List<String> addresses = List.of(ServerWorkload.address(node));
    commands = new ClientQueue(this, addresses, false, random);
    reads = new ClientQueue(this, addresses, true, random);
  }

  @Override
  public CompletableFuture<byte[]> request(String address, byte[] body, long timeoutMs) {
    return process.request(NetworkAddress.parse("member", address).port(), body, timeoutMs);
  }

  @Override
  public void schedule(long delayMs, Runnable task) {
    process.schedule(delayMs, task);
  }

  @Override
  public long nanoTime() {
    return process.nanoTime();
  }
}
