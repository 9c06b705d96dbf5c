package io.raftoral.transport.testing;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;

/**
 * A loopback TCP proxy that injects network faults. To use it on a link, give the node the proxy's
 * address instead of the target's.
 *
 * <p>Faults apply from the next chunk, to both existing and new connections. Thread-safe.
 */
public final class FaultProxy implements AutoCloseable {
  private static final int CHUNK_BYTES = 16 * 1024;
  private static final int CONNECT_MS = 60_000;

  private final ServerSocket listener;
  private final InetSocketAddress target;
  private final Set<Pair> pairs = ConcurrentHashMap.newKeySet();
  private final Random random;
  private volatile Faults forward = Faults.NONE;
  private volatile Faults backward = Faults.NONE;
  private volatile boolean refusing;
  private volatile boolean closed;

  /** The two halves of one proxied connection. */
  private record Pair(Socket client, Socket server) {
    void reset() {
      for (Socket socket : new Socket[] {client, server}) {
        try {
          socket.setSoLinger(true, 0);
        } catch (SocketException e) {
          // Closed already: nothing to reset.
        }
        closeQuietly(socket);
      }
    }
  }

  private FaultProxy(InetAddress address, InetSocketAddress target, long seed) throws IOException {
    this.target = target;
    this.random = new Random(seed);
    this.listener = new ServerSocket();
    listener.setReuseAddress(true);
    listener.bind(new InetSocketAddress(address, 0));
    Thread.ofVirtual().name("fault-proxy-" + listener.getLocalPort()).start(this::accept);
  }

  /**
   * Starts a proxy that forwards to a loopback port.
   *
   * @param seed the random seed for the jitter
   */
  public static FaultProxy inFrontOf(int port, long seed) {
    return inFrontOf(port, seed, InetAddress.getLoopbackAddress());
  }

  /** Starts a proxy that listens on another loopback address. */
  public static FaultProxy inFrontOf(int port, long seed, InetAddress address) {
    try {
      return new FaultProxy(
          address, new InetSocketAddress(InetAddress.getLoopbackAddress(), port), seed);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot start a proxy in front of port " + port, e);
    }
  }

  /** Where the proxy listens. */
  public int port() {
    return listener.getLocalPort();
  }

  /** Sets the faults from the client to the target. */
  public void forward(Faults faults) {
    forward = faults;
  }

  /** Sets the faults from the target to the client. */
  public void backward(Faults faults) {
    backward = faults;
  }

  /** Sets the same faults in both directions. */
  public void both(Faults faults) {
    forward = faults;
    backward = faults;
  }

  /** Resets both sides of every open connection. */
  public void reset() {
    pairs.forEach(Pair::reset);
  }

  /** Whether new connections are reset at once. */
  public void refuse(boolean newRefusing) {
    refusing = newRefusing;
  }

  /** A partition: connections break and new ones are refused. */
  public void cut() {
    refuse(true);
    reset();
  }

  /** Undoes every fault. */
  public void heal() {
    refuse(false);
    both(Faults.NONE);
  }

  /** How many connections there are. */
  public int connections() {
    return pairs.size();
  }

  private void accept() {
    while (!closed) {
      try {
        Socket client = listener.accept();
        if (refusing) {
          client.setSoLinger(true, 0);
          client.close();
        } else {
          Thread.ofVirtual().start(() -> connect(client));
        }
      } catch (IOException e) {
        // Either the proxy was closed, which ends the loop, or a client disconnected early.
      }
    }
  }

  private void connect(Socket client) {
    Socket server = new Socket();
    try {
      client.setTcpNoDelay(true);
      server.setTcpNoDelay(true);
      server.connect(target, CONNECT_MS);
    } catch (IOException e) {
      new Pair(client, server).reset();
      return;
    }
    Pair pair = new Pair(client, server);
    pairs.add(pair);
    Thread.ofVirtual().start(() -> pump(pair, client, server, true));
    Thread.ofVirtual().start(() -> pump(pair, server, client, false));
    if (closed) {
      pair.reset();
    }
  }

  private void pump(Pair pair, Socket from, Socket to, boolean isForward) {
    byte[] chunk = new byte[CHUNK_BYTES];
    try (InputStream in = from.getInputStream();
        OutputStream out = to.getOutputStream()) {
      for (int length = in.read(chunk); length >= 0; length = in.read(chunk)) {
        Faults faults = isForward ? forward : backward;
        pause(faults, length);
        if (!faults.swallow()) {
          out.write(chunk, 0, length);
        }
      }
    } catch (IOException e) {
      // One side failed. Both are closed below.
    } finally {
      pairs.remove(pair);
      closeQuietly(from);
      closeQuietly(to);
    }
  }

  private void pause(Faults faults, int length) {
    long pauseNs = faults.delayMs() * 1_000_000L;
    if (faults.jitterMs() > 0) {
      pauseNs += random.nextLong(faults.jitterMs() * 1_000_000L);
    }
    if (faults.bytesPerSecond() > 0) {
      pauseNs += length * 1_000_000_000L / faults.bytesPerSecond();
    }
    long endNs = System.nanoTime() + pauseNs;
    for (long remainingNs = pauseNs;
        remainingNs > 0 && !closed;
        remainingNs = endNs - System.nanoTime()) {
      LockSupport.parkNanos(remainingNs);
    }
  }

  private static void closeQuietly(Socket socket) {
    try {
      socket.close();
    } catch (IOException e) {
      // Nothing more can be done to close it.
    }
  }

  @Override
  public void close() {
    closed = true;
    try {
      listener.close();
    } catch (IOException e) {
      throw new UncheckedIOException("cannot close the proxy on port " + port(), e);
    }
    reset();
  }
}
