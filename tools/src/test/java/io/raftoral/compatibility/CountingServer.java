package io.raftoral.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.raftoral.server.RaftServer;
import io.raftoral.server.RaftServerBuilder;
import io.raftoral.server.RaftStateMachine;
import java.io.BufferedReader;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.nio.file.Path;
import java.time.Duration;

/**
 * A state machine that counts commands, and a process that runs it with only the previous release's
 * API. A command's first byte is the size of its result in MiB.
 */
class CountingServer implements RaftStateMachine {
  private long count;
  private int restores;

  @Override
  public byte[] apply(byte[] command) {
    count++;
    return new byte[command[0] << 20];
  }

  @Override
  public byte[] query(byte[] query) {
    return String.valueOf(query.length == 0 ? count : restores).getBytes(UTF_8);
  }

  @Override
  public void writeSnapshot(OutputStream out) throws IOException {
    new DataOutputStream(out).writeLong(count);
  }

  @Override
  public void restore(InputStream in) throws IOException {
    count = new DataInputStream(in).readLong();
    restores++;
  }

  static RaftServerBuilder builder(String name, String peers, Path directory) {
    return RaftServer.builder(name)
        .peers(peers)
        .dataDir(directory)
        .stateMachine(new CountingServer())
        .snapshotThresholdBytes(16 << 10)
        .requestTimeout(Duration.ofSeconds(90));
  }

  /**
   * Executes {@code count}, {@code restores} or {@code ready}. Any other line is the request ID of
   * a command.
   */
  static String execute(RaftServer server, String line) {
    return switch (line) {
      case "ready" -> line;
      case "count" -> new String(server.read(new byte[0]).join(), UTF_8);
      case "restores" -> new String(server.read(new byte[1]).join(), UTF_8);
      default -> server.submit(line, new byte[1]).thenApply(result -> "done").join();
    };
  }

  /** Arguments: name, peers and data directory. Executes the lines of its standard input. */
  public static void main(String[] arguments) throws IOException {
    try (RaftServer server = builder(arguments[0], arguments[1], Path.of(arguments[2])).start();
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in, UTF_8))) {
      input.lines().forEach(line -> System.out.println("> " + execute(server, line)));
    }
  }
}
