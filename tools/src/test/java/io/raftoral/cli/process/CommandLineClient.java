package io.raftoral.cli.process;

import io.raftoral.cli.RaftoralCli;
import io.raftoral.cli.text.Screen;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.Map;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Runs the CLI's client commands in this process, against the given peers. */
final class CommandLineClient {
  private final String peers;

  CommandLineClient(String peers) {
    this.peers = peers;
  }

  /** A command's exit code and output. */
  record Result(int exitCode, String out, String err) {
    JsonNode json() {
      return JsonMapper.shared().readTree(out);
    }
  }

  Result run(String... args) {
    StringWriter out = new StringWriter();
    StringWriter err = new StringWriter();
    Map<String, String> environment = Map.of("RAFTORAL_PEERS", peers);
    int exitCode =
        new RaftoralCli(Screen.plain(new PrintWriter(out), new PrintWriter(err)), environment)
            .run(args);
    return new Result(exitCode, out.toString(), err.toString());
  }
}
