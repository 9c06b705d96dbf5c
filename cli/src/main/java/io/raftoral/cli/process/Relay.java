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
 * Stands in front of a node's port, and learns from each connection's greeting who calls. While either side is {@linkplain LinkCut
 * cut off}, it holds bytes back without an error, and an orderly end of the connection; they arrive when the cut is healed, as on a network
 * that was away.
 */
final class Relay implements AutoCloseable {
  private static final int BUFFER_BYTES = 64 * 1024;

  private final ServerSocket door;
  private final String name;
  private final int port;
  private final CutNodes cuts;
  private final Set<Socket> open = ConcurrentHashMap.newKeySet();

  /** A relay to the port of the node {@code name} on this machine, on a port of its own. */
  Relay(String name, int port, CutNodes cuts) {
    this.name = name;
    this.port = port;
    this.cuts = cuts;
    try {
      door = new ServerSocket(0, 64, InetAddress.getLoopbackAddress());
    } catch (IOException e) {
      throw new UncheckedIOException("no free port on loopback", e);
    }
    Thread.ofVirtual().name("relay").start(this::accept);
  }

  String address() {
    return "127.0.0.1:" + door.getLocalPort();
  }

  private void accept() {
    while (!door.isClosed()) {
      try {
        Socket caller = door.accept();
        open.add(caller);
        Thread.ofVirtual().name("relay").start(() -> connect(caller));
      } catch (IOException e) {
        return; // closed
      }
    }
  }

  private void connect(Socket caller) {
    try {
      Greeting greeting = Greeting.read(caller.getInputStream());
      cuts.awaitWay(greeting.caller(), name, true);
      Socket node = new Socket(InetAddress.getLoopbackAddress(), port);
      open.add(node);
      caller.setTcpNoDelay(true);
      node.setTcpNoDelay(true);
      Thread.ofVirtual().name("relay").start(() -> pass(node, caller, () -> cuts.awaitWay(name, greeting.caller(), false)));
      greeting.writeTo(node.getOutputStream());
      pass(caller, node, () -> cuts.awaitWay(greeting.caller(), name, true));
    } catch (IOException e) {
      // The node is down: its caller learns it as it would without us.
      close(caller);
    }
  }

  /** One direction of a connection. */
  @FunctionalInterface
  private interface Way {
    void awaitWhole() throws IOException;
  }

  /** Until either side is gone, which the other one learns by the end of its connection. */
  private void pass(Socket from, Socket to, Way way) {
    byte[] buffer = new byte[BUFFER_BYTES];
    try {
      while (true) {
        int count = from.getInputStream().read(buffer);
        way.awaitWhole();
        if (count < 0) {
          return;
        }
        to.getOutputStream().write(buffer, 0, count);
      }
    } catch (IOException e) {
      // One side is gone.
    } finally {
      close(from);
      close(to);
    }
  }

  private void close(Socket socket) {
    open.remove(socket);
    try {
      socket.close();
    } catch (IOException e) {
      // It is gone either way.
    }
  }

  @Override
  public void close() {
    try {
      door.close();
    } catch (IOException e) {
      // New connections are refused.
    }
    cuts.heal(name);
    open.forEach(this::close);
  }
}
