package com.example.keyvalue;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.raftoral.server.NotAppliedException;
import io.raftoral.server.RaftServer;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/** Runs one server, and executes {@code put KEY VALUE}, {@code delete KEY} and {@code get KEY} from standard input. */
public final class Main {
  private Main() {}

  public static void main(String[] arguments) throws IOException {
    if (arguments.length != 3) {
      System.err.println("usage: Main NAME n1=HOST:PORT,n2=HOST:PORT,... DATA_DIR");
      System.exit(2);
    }
    try (RaftServer server =
            RaftServer.builder(arguments[0])
                .peers(arguments[1])
                .dataDir(Path.of(arguments[2]))
                .stateMachine(new KeyValueStore())
                .start();
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in, UTF_8))) {
      input.lines().forEach(line -> System.out.println(execute(server, line)));
    }
  }

  private static String execute(RaftServer server, String line) {
    CompletableFuture<byte[]> result =
        line.startsWith("get ") ? server.read(line.substring(4).getBytes(UTF_8)) : server.submit(line.getBytes(UTF_8));
    try {
      return '"' + new String(result.join(), UTF_8) + '"';
    } catch (CompletionException e) {
      return (e.getCause() instanceof NotAppliedException ? "not applied: " : "outcome unknown: ") + e.getCause().getMessage();
    }
  }
}
