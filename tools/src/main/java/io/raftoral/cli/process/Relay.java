package io.raftoral.cli.process;

import io.raftoral.transport.Greeting;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * A TCP proxy in front of a node, which simulates network partitions. It identifies the connecting
 * node from the handshake. While a {@link LinkCut} applies, it delays data and an orderly close
 * without an error, and delivers them when the partition heals.
 */
final class Relay implements AutoCloseable {
  private static final int BUFFER_BYTES = 64 * 1024;

  private final ServerSocket listener;
  private final String name;
  private final int port;
  private final NodePartitions partitions;
  private final Set<Socket> openSockets = ConcurrentHashMap.newKeySet();

  /** Listens on a free loopback port, and forwards to the given port of the node {@code name}. */
  Relay(String name, int port, NodePartitions partitions) {
    this.name = name;
    this.port = port;
    this.partitions = partitions;
    try {
      listener = new ServerSocket(0, 64, InetAddress.getLoopbackAddress());
    } catch (IOException e) {
      throw new UncheckedIOException("no free port on loopback", e);
    }
    Thread.ofVirtual().name("relay").start(this::accept);
  }

  String address() {
    return "127.0.0.1:" + listener.getLocalPort();
  }

  private void accept() {
    while (!listener.isClosed()) {
      try {
        Socket caller = listener.accept();
        openSockets.add(caller);
        Thread.ofVirtual().name("relay").start(() -> connect(caller));
      } catch (IOException e) {
        return; // closed
      }
    }
  }

  private void connect(Socket caller) {
    try {
      Greeting greeting = Greeting.read(caller.getInputStream());
      partitions.awaitLink(greeting.caller(), name, true);
      Socket node = new Socket(InetAddress.getLoopbackAddress(), port);
      openSockets.add(node);
      caller.setTcpNoDelay(true);
      node.setTcpNoDelay(true);
      Thread.ofVirtual()
          .name("relay")
          .start(() ->
              forward(node, caller, () -> partitions.awaitLink(name, greeting.caller(), false)));
      greeting.writeTo(node.getOutputStream());
      forward(caller, node, () -> partitions.awaitLink(greeting.caller(), name, true));
    } catch (IOException e) {
      // The node is down, so fail the caller's connection too.
      close(caller);
    }
  }

  /** One direction of a connection. */
  @FunctionalInterface
  private interface Direction {
    void awaitUnblocked() throws IOException;
  }

  /** Copies data until either socket closes, and then closes both. */
  private void forward(Socket from, Socket to, Direction direction) {
    byte[] buffer = new byte[BUFFER_BYTES];
    try {
      while (true) {
        int count = from.getInputStream().read(buffer);
        direction.awaitUnblocked();
        if (count < 0) {
          return;
        }
        to.getOutputStream().write(buffer, 0, count);
      }
    } catch (IOException e) {
      // One side has disconnected.
    } finally {
      close(from);
      close(to);
    }
  }

  private void close(Socket socket) {
    openSockets.remove(socket);
    try {
      socket.close();
    } catch (IOException e) {
      // The socket is unusable even if closing it failed.
    }
  }

  @Override
  public void close() {
    try {
      listener.close();
    } catch (IOException e) {
      // New connections are refused.
    }
    partitions.heal(name);
    openSockets.forEach(this::close);
  }
}
