package io.raftoral.benchmarks.load;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

/**
 * Allocates loopback ports for nodes whose addresses must be known before they start, and survive
 * restarts. The ports are below the ephemeral range, so the operating system does not assign them
 * to another socket in the meantime.
 */
public final class FreePorts {
  /** Ephemeral ports start at 32768 on Linux, and at 49152 elsewhere. */
  private static final int END = 32_768;

  private static final int FIRST = 20_000;

  /** Starts at a random offset, so that concurrent test processes rarely collide. */
  private static final AtomicInteger NEXT_OFFSET =
      new AtomicInteger(ThreadLocalRandom.current().nextInt(END - FIRST));

  private FreePorts() {}

  /** Returns distinct free ports. */
  public static List<Integer> find(int count) {
    return IntStream.range(0, count).mapToObj(i -> next()).toList();
  }

  /** Returns the next free port. */
  public static int next() {
    for (int tries = FIRST; tries < END; tries++) {
      int port = FIRST + Math.floorMod(NEXT_OFFSET.getAndIncrement(), END - FIRST);
      if (isFree(port)) {
        return port;
      }
    }
    throw new IllegalStateException(
        "no port from " + FIRST + " to " + (END - 1) + " is free on loopback");
  }

  private static boolean isFree(int port) {
    try (ServerSocket socket = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
      return socket.isBound();
    } catch (IOException e) {
      return false;
    }
  }
}
