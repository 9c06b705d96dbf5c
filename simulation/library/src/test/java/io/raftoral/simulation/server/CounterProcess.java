package io.raftoral.simulation.server;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.raftoral.server.NotAppliedException;
import io.raftoral.server.RaftServer;
import io.raftoral.server.RaftServerBuilder;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * A server process for {@link ServerProcessesIT}, using only the public API. It reads lines of
 * {@code ID OPERATION ARGUMENT…} and prints {@code ID ok RESULT}, {@code ID not-applied …} or
 * {@code ID unknown …} for each.
 */
final class CounterProcess {
  private CounterProcess() {}

  /** Arguments: name, address, data directory, and the initial members or the addresses to join. */
  public static void main(String[] arguments) throws IOException {
    AtomicInteger restores = new AtomicInteger();
    Counters counters =
        new Counters() {
          @Override
          public void restore(InputStream in) throws IOException {
            super.restore(in);
            restores.incrementAndGet();
          }
        };
    RaftServerBuilder builder =
        RaftServer.builder(arguments[0])
            .listen(arguments[1])
            .dataDir(Path.of(arguments[2]))
            .stateMachine(counters)
            .snapshotThresholdBytes(2048)
            .requestTimeout(Duration.ofSeconds(30));
    try (RaftServer server =
            (arguments[3].contains("=")
                    ? builder.peers(arguments[3])
                    : builder.join(arguments[3].split(",", -1)))
                .start();
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in, UTF_8))) {
      for (String line = input.readLine(); line != null; line = input.readLine()) {
        String[] words = line.split(" ", -1);
        CompletableFuture<?> result =
            switch (words[1]) {
              case "increment" -> server.submit(words[2].getBytes(UTF_8));
              case "read" -> server.read(words[2].getBytes(UTF_8));
              case "add" -> server.addVoter(words[2], words[3]);
              case "remove" -> server.removeMember(words[2]);
              case "leader" ->
                  CompletableFuture.completedFuture(server.status().leader().orElse(""));
              case "voters" -> CompletableFuture.completedFuture(server.status().voters());
              case "restores" -> CompletableFuture.completedFuture(restores.get());
              default -> throw new IllegalArgumentException(line);
            };
        var _ =
            result.whenComplete(
                (value, failure) -> System.out.println(words[0] + " " + outcome(value, failure)));
      }
    }
  }

  private static String outcome(@Nullable Object value, @Nullable Throwable failure) {
    if (failure != null) {
      return (failure instanceof NotAppliedException ? "not-applied " : "unknown ")
          + failure.getMessage();
    }
    return "ok " + (value instanceof byte[] bytes ? new String(bytes, UTF_8) : value);
  }
}
