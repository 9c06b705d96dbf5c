package ledger;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.raftoral.server.RaftClient;
import io.raftoral.server.RaftServer;
import io.raftoral.server.RaftServerBuilder.LogStorageType;
import io.raftoral.server.RaftStateMachine;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;

/** A state machine for the standalone Raft server: it appends each command to a string, and returns the new length. */
public final class Ledger implements RaftStateMachine {
  private final StringBuilder text = new StringBuilder();
  private final CountDownLatch snapshots = new CountDownLatch(2);

  /**
   * {@code DIRECTORY LOG_STORE}: leaves the directory of a crashed server. Request {@code first} is in its snapshot, followed by
   * padding, and request {@code last} is only in its log. So is the second command of a client session that the snapshot has.
   */
  public static void main(String[] args) {
    Ledger ledger = new Ledger();
    String address = freeAddress();
    RaftClient client = RaftClient.builder(address).requestTimeout(Duration.ofMinutes(1)).build();
    try (RaftServer server = start(Path.of(args[0]), args[1], address, ledger, 64 << 10)) {
      server.submit("first", "first,".getBytes(UTF_8)).join();
      client.submit("anony".getBytes(UTF_8)).join();
      // The second snapshot begins only when the first is stored.
      while (ledger.snapshots.getCount() > 0) {
        server.submit(" ".repeat(1000).getBytes(UTF_8)).join();
      }
    }
    RaftServer server = start(Path.of(args[0]), args[1], address, new Ledger(), 64 << 20);
    client.submit("mous,".getBytes(UTF_8)).join();
    server.submit("last", "last,".getBytes(UTF_8)).join();
    Runtime.getRuntime().halt(0);
  }

  /** Starts the only server of a cluster. */
  public static RaftServer start(Path directory, String logStore) {
    return start(directory, logStore, freeAddress(), new Ledger(), 64 << 20);
  }

  private static RaftServer start(Path directory, String logStore, String address, Ledger ledger, long snapshotThresholdBytes) {
    return RaftServer.builder("n1")
        .peers("n1=" + address)
        .acceptClients()
        .dataDir(directory)
        .logStore(LogStorageType.valueOf(logStore))
        .snapshotThresholdBytes(snapshotThresholdBytes)
        .requestTimeout(Duration.ofMinutes(1))
        .stateMachine(ledger)
        .start();
  }

  private static String freeAddress() {
    try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      return "127.0.0.1:" + socket.getLocalPort();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public byte[] apply(byte[] command) {
    text.append(new String(command, UTF_8).strip());
    return Integer.toString(text.length()).getBytes(UTF_8);
  }

  @Override
  public byte[] query(byte[] query) {
    return text.toString().getBytes(UTF_8);
  }

  @Override
  public void writeSnapshot(OutputStream out) throws IOException {
    out.write(text.toString().getBytes(UTF_8));
    snapshots.countDown();
  }

  @Override
  public void restore(InputStream in) throws IOException {
    text.setLength(0);
    text.append(new String(in.readAllBytes(), UTF_8));
  }
}
