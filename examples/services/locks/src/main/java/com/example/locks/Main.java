package com.example.locks;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.raftoral.server.NotAppliedException;
import io.raftoral.server.RaftServer;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.file.Path;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/**
 * Runs one server, and executes {@code show LOCK} and the commands of {@link LockTable} from
 * standard input.
 */
public final class Main {
  private static final int ATTEMPTS = 3;

  private Main() {}

  public static void main(String[] arguments) throws IOException {
    if (arguments.length != 3) {
      System.err.println("usage: Main NAME n1=HOST:PORT,n2=HOST:PORT,... DATA_DIR");
      System.exit(2);
    }
    try (RaftServer server =
            RaftServer.builder(arguments[0])
                .cluster("locks")
                .peers(arguments[1])
                .dataDir(Path.of(arguments[2]))
                .stateMachine(new LockTable())
                .snapshotOnClose(Duration.ofSeconds(10))
                .start();
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in, UTF_8))) {
      Runtime.getRuntime().addShutdownHook(new Thread(server::close));
      input.lines().forEach(line -> System.out.println(execute(server, line)));
    }
  }

  /**
   * Retries with the same request ID. With a new ID, a second {@code acquire} would find the lock
   * held, and never learn its token.
   */
  private static String execute(RaftServer server, String line) {
    String requestId = UUID.randomUUID().toString();
    for (int attempt = 1; ; attempt++) {
      CompletableFuture<byte[]> result =
          line.startsWith("show ")
              ? server.read(line.substring(5).getBytes(UTF_8))
              : server.submit(requestId, line.getBytes(UTF_8));
      try {
        return new String(result.join(), UTF_8);
      } catch (CompletionException e) {
        // A retry that is not applied says nothing about the attempts before it.
        if (attempt == 1 && e.getCause() instanceof NotAppliedException) {
          return "not applied: " + e.getCause().getMessage();
        }
        if (attempt == ATTEMPTS) {
          return "outcome unknown: " + e.getCause().getMessage();
        }
      }
    }
  }
}
