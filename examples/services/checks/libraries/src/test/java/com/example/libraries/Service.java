package com.example.libraries;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.raftoral.server.RaftServer;
import io.raftoral.workflow.LogStoreType;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.SideEffect;
import java.io.IOException;
import java.io.ObjectInputStream;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Objects;
import org.rocksdb.RocksDB;

/**
 * Runs one node or server and prints its results: {@code Service DIRECTORY KIND ID...}. The kind is
 * {@code server} for a Raft server, or else the log store type of a workflow node.
 */
public final class Service {
  private Service() {}

  static class Declined extends RuntimeException {
    final int code;

    Declined(String message) {
      this(message, 0);
    }

    Declined(String message, int code) {
      super(message);
      this.code = code;
    }
  }

  /**
   * An exception that can be restored only with the module jdk.unsupported, because deserialization
   * would run its {@code readObject} method.
   */
  static final class CustomDeclined extends Declined {
    CustomDeclined(String message) {
      super(message);
    }

    CustomDeclined(int code) {
      super("declined", code);
    }

    private void readObject(ObjectInputStream in) throws IOException {
      throw new IOException("not serializable");
    }
  }

  @DistributedWorkflow
  public static class Payment {
    public String run(String id) {
      try {
        return charge(id);
      } catch (Declined e) {
        return "code " + e.code + " in " + e.getMessage();
      }
    }

    @SideEffect(timeout = "1m", notOn = Declined.class)
    String charge(String id) {
      throw id.equals("custom")
          ? new CustomDeclined(52)
          : new Declined(RocksDB.rocksdbVersion() + " ".repeat(1000), 51);
    }
  }

  public static void main(String[] args) throws Exception {
    Path directory = Path.of(args[0]);
    if (args[1].equals("server")) {
      try (RaftServer server =
          RaftServer.builder("n1")
              .peers("n1=" + Addresses.free(1).getFirst())
              .dataDir(directory)
              .stateMachine(new Appender())
              .start()) {
        byte[] result = server.submit(args[2].getBytes(UTF_8)).join();
        server.snapshot().join();
        System.out.println("snapshot of " + new String(result, UTF_8));
      }
      return;
    }
    try (RaftoralNode node =
        Raftoral.node("n1")
            .listen("127.0.0.1:0")
            .peers("n1=127.0.0.1:0")
            .dataDir(directory)
            .logStore(LogStoreType.valueOf(args[1]))
            .register(Payment.class)
            .start()) {
      for (String id : Arrays.copyOfRange(args, 2, args.length)) {
        node.client().start(Payment::run, id, id);
        var run = node.client().handle(id).describe();
        while (run.result() == null && run.problem() == null) {
          Thread.sleep(50);
          run = node.client().handle(id).describe();
        }
        System.out.println(id + ": " + Objects.requireNonNullElse(run.result(), run.problem()));
      }
    }
  }
}
