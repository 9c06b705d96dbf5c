package io.raftoral.benchmarks.load;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;

/**
 * The machine's current I/O latency, which bounds that of any replicated step. Latencies expressed
 * as multiples of it are comparable across machines.
 *
 * @param syncNanos the median time to overwrite and sync one page of a file
 * @param tripNanos the median round-trip time over loopback TCP
 */
public record IoBaseline(long syncNanos, long tripNanos) {
  private static final int SYNCS = 200;
  private static final int TRIPS = 2_000;
  private static final int PAGE_BYTES = 4096;

  /** Measures on the disk of {@code directory}. */
  public static IoBaseline measure(Path directory) throws IOException, InterruptedException {
    return new IoBaseline(measureSync(directory), measureRoundTrip());
  }

  /** A sync and a round trip. */
  public long nanos() {
    return syncNanos + tripNanos;
  }

  /** Averages two baselines, taken before and after a measurement. */
  public IoBaseline averagedWith(IoBaseline other) {
    return new IoBaseline((syncNanos + other.syncNanos) / 2, (tripNanos + other.tripNanos) / 2);
  }

  private static long measureSync(Path directory) throws IOException {
    Path file = Files.createTempFile(directory, "sync", ".tmp");
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
      ByteBuffer page = ByteBuffer.allocateDirect(PAGE_BYTES);
      channel.write(page.clear(), 0);
      channel.force(true);
      long[] nanos = new long[SYNCS];
      for (int i = 0; i < SYNCS; i++) {
        page.putInt(0, i);
        long begin = System.nanoTime();
        channel.write(page.clear(), 0);
        channel.force(false);
        nanos[i] = System.nanoTime() - begin;
      }
      return median(nanos);
    } finally {
      Files.delete(file);
    }
  }

  private static long measureRoundTrip() throws IOException, InterruptedException {
    try (ServerSocketChannel server =
            ServerSocketChannel.open()
                .bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
        SocketChannel client = SocketChannel.open(server.getLocalAddress());
        SocketChannel accepted = server.accept()) {
      client.socket().setTcpNoDelay(true);
      accepted.socket().setTcpNoDelay(true);
      Thread echo = Thread.ofPlatform().daemon().start(() -> echo(accepted));
      ByteBuffer singleByte = ByteBuffer.allocateDirect(1);
      long[] nanos = new long[TRIPS];
      for (int i = 0; i < TRIPS; i++) {
        long begin = System.nanoTime();
        client.write(singleByte.clear());
        client.read(singleByte.clear());
        nanos[i] = System.nanoTime() - begin;
      }
      client.shutdownOutput();
      echo.join();
      return median(nanos);
    }
  }

  private static void echo(SocketChannel channel) {
    ByteBuffer singleByte = ByteBuffer.allocateDirect(1);
    try {
      while (channel.read(singleByte.clear()) > 0) {
        channel.write(singleByte.flip());
      }
    } catch (IOException e) {
      throw new IllegalStateException("the loopback connection failed", e);
    }
  }

  private static long median(long[] nanos) {
    Arrays.sort(nanos);
    return nanos[nanos.length / 2];
  }
}
