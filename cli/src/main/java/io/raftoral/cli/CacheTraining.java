package io.raftoral.cli;

import io.raftoral.cli.text.Screen;
import io.raftoral.proto.v1.ClientProto;
import io.raftoral.workflow.internal.wire.Answer;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.Writer;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.Map;

/** The training run for the launchers' AOT cache. Its requests go to a socket of its own. */
final class CacheTraining {
  private CacheTraining() {}

  public static void main(String[] args) throws IOException {
    PrintWriter nowhere = new PrintWriter(Writer.nullWriter());
    try (ServerSocket unresponsive = new ServerSocket(0, 0, InetAddress.ofLiteral("127.0.0.1"))) {
      RaftoralCli cli =
          new RaftoralCli(
              Screen.plain(nowhere, nowhere),
              Map.of("RAFTORAL_PEERS", "127.0.0.1:" + unresponsive.getLocalPort()));
      cli.run("--version");
      cli.run("cluster", "status", "--timeout=500ms");
      cli.run("workflow", "start", "type", "id", "--input={}", "--json", "--timeout=100ms");
    }
    // Loads the classes that responses need.
    var _ = ClientProto.getDescriptor();
    var _ = ClientProto.class.getDeclaredClasses();
    var _ = Answer.class.getDeclaredClasses();
  }
}
