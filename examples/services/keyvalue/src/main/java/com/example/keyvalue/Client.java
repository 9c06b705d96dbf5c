package com.example.keyvalue;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.raftoral.server.NotAppliedException;
import io.raftoral.server.RaftClient;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;

/**
 * Sends {@code put KEY VALUE}, {@code delete KEY} and {@code get KEY} from standard input to a
 * cluster.
 */
public final class Client {
  private Client() {}

  public static void main(String[] addresses) throws IOException {
    if (addresses.length == 0) {
      System.err.println("usage: Client HOST:PORT...");
      System.exit(2);
    }
    try (RaftClient client = RaftClient.builder(addresses).build();
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in, UTF_8))) {
      input
          .lines()
          .forEach(line -> System.out.println(execute(line, client::submit, client::read)));
    }
  }

  static String execute(
      String line,
      Function<byte[], CompletableFuture<byte[]>> submit,
      Function<byte[], CompletableFuture<byte[]>> read) {
    CompletableFuture<byte[]> result =
        line.startsWith("get ")
            ? read.apply(line.substring(4).getBytes(UTF_8))
            : submit.apply(line.getBytes(UTF_8));
    try {
      return "\"" + new String(result.join(), UTF_8) + "\"";
    } catch (CompletionException e) {
      return (e.getCause() instanceof NotAppliedException ? "not applied: " : "outcome unknown: ")
          + e.getCause().getMessage();
    }
  }
}
