package com.example.keyvalue;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.raftoral.server.RaftServer;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.file.Path;

/**
 * Runs one server, and executes {@code put KEY VALUE}, {@code delete KEY} and {@code get KEY} from
 * standard input.
 */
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
                .acceptClients()
                .start();
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in, UTF_8))) {
      input
          .lines()
          .forEach(line -> System.out.println(Client.execute(line, server::submit, server::read)));
    }
  }
}
