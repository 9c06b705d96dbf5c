package io.raftoral.cli.command;

import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.internal.client.ProtocolClient;
import io.raftoral.workflow.internal.engine.state.store.KeyUsage;
import io.raftoral.workflow.internal.engine.state.store.KeyUsage.Holders;
import io.raftoral.workflow.internal.engine.state.store.KeyUsage.Usage;
import io.raftoral.workflow.internal.wire.BackupFile;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/** The {@code cluster keys} command. */
@Command(
    name = "keys",
    description = {
      "Show which encryption keys the stored runs and schedules still need.",
      "Reads the whole state, as a backup does, and needs no keys."
    },
    footer = {"", "The rotation procedure is in docs/security.md."})
final class KeyUsageCommand extends ClientCommand {

  @Option(
      names = "--backup",
      paramLabel = "FILE",
      description = "Read this backup instead of the running cluster.")
  private @Nullable Path backup;

  @Option(
      names = "--require-unused",
      paramLabel = "KEY",
      description = "Exit with code 1 if the key with this ID is still needed.")
  private @Nullable String requiredUnused;

  @Override
  public Integer call() {
    if (requiredUnused != null && requiredUnused.isBlank()) {
      throw new ConfigurationException("--require-unused is empty; give it the ID of a key");
    }
    List<Usage> usages = scan();
    if (client.json()) {
      screen.line(Json.text(json(usages)));
    } else {
      print(usages);
    }
    if (usages.stream().anyMatch(usage -> usage.key().equals(requiredUnused))) {
      screen
          .err()
          .println("raftoral: key " + requiredUnused + " is still needed; do not remove it");
      screen.err().flush();
      return ExitCode.FAILED;
    }
    if (requiredUnused != null) {
      screen
          .err()
          .println(
              "raftoral: warning: exports and other backups were not checked. Keep \"decrypt "
                  + requiredUnused
                  + "\" while you keep any that were written with it; see docs/security.md");
      screen.err().flush();
    }
    return ExitCode.OK;
  }

  private List<Usage> scan() {
    KeyUsage usage = new KeyUsage();
    if (backup != null) {
      var _ = BackupFile.read(backup, usage::add);
    } else {
      try (RaftoralClient cluster = client.connect()) {
        ((ProtocolClient) cluster).readState(usage::add);
      }
    }
    return usage.finish();
  }

  private void print(List<Usage> usages) {
    if (usages.isEmpty()) {
      screen.line("no stored value is encrypted");
    }
    for (Usage usage : usages) {
      screen.line("key " + usage.key());
      print("open runs     ", usage.openRuns());
      print("finished runs ", usage.finishedRuns());
      print("schedules     ", usage.schedules());
      if (usage.otherRecords().count() > 0) {
        screen.line("  other records  " + usage.otherRecords().count());
      }
    }
  }

  private void print(String label, Holders holders) {
    String examples =
        holders.count() == 0 ? "" : ", such as " + String.join(", ", holders.examples());
    screen.line("  " + label + " " + holders.count() + examples);
  }

  private static ObjectNode json(List<Usage> usages) {
    ObjectNode json = Json.object();
    ArrayNode keys = json.putArray("keys");
    for (Usage usage : usages) {
      ObjectNode key = keys.addObject().put("key", usage.key());
      put(key, "openRuns", usage.openRuns());
      put(key, "finishedRuns", usage.finishedRuns());
      put(key, "schedules", usage.schedules());
      key.put("otherRecords", usage.otherRecords().count());
    }
    return json;
  }

  private static void put(ObjectNode key, String name, Holders holders) {
    ArrayNode examples = key.putObject(name).put("count", holders.count()).putArray("examples");
    holders.examples().forEach(examples::add);
  }
}
