package io.raftoral.cli.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.AesGcm;
import io.raftoral.workflow.EncryptionKeys;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.ScheduleOptions;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.WorkflowType;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests that {@code cluster keys} names everything that still needs an encryption key. */
@Timeout(90)
class KeyUsageCommandTest {
  private static final WorkflowType<String, String> TYPE =
      WorkflowType.of(
          "job",
          1,
          String.class,
          String.class,
          (context, input) ->
              switch (input) {
                case "wait" -> context.receive("go", String.class);
                case "continue" -> {
                  var _ = context.receive("go", String.class);
                  yield context.continueAsNew("done");
                }
                default -> input;
              });

  @TempDir private Path directory;
  private final AtomicReference<EncryptionKeys> keys = new AtomicReference<>(EncryptionKeys.NONE);

  private void rotateTo(String id) {
    keys.updateAndGet(previous -> previous.withEncrypting(id, new byte[32]));
  }

  private static String usage(String key, String open, String finished, String schedules) {
    return "{\"key\":\""
        + key
        + "\",\"openRuns\":"
        + open
        + ",\"finishedRuns\":"
        + finished
        + ",\"schedules\":"
        + schedules;
  }

  private static String holders(int count, String id) {
    return "{\"count\":" + count + ",\"examples\":[\"" + id + "\"]}";
  }

  @Test
  void everyHolderOfAnOldKeyIsReported() {
    rotateTo("schedule");
    try (RaftoralNode node =
        Raftoral.node("n1")
            .listen("127.0.0.1:0")
            .peers("n1=127.0.0.1:0")
            .dataDir(directory.resolve("data"))
            .valueCodec(AesGcm.of(keys::get))
            .register(TYPE)
            .start()) {
      RaftoralClient client = node.client();
      ScheduleTiming daily = ScheduleTiming.every(Duration.ofDays(1));
      client.schedules().put("daily", daily, TYPE, "x", ScheduleOptions.DEFAULT);
      rotateTo("queued");
      client.queues().put("q", QueueLimits.NONE);
      client.queues().pause("q");
      client.start(TYPE, "in-queue", "x", StartOptions.DEFAULT.withQueue(QueueEntry.in("q")));
      rotateTo("input");
      var waiting = client.start(TYPE, "waiting", "wait");
      rotateTo("signal");
      waiting.signal("unread", "x");
      rotateTo("first-input");
      var continued = client.start(TYPE, "continued", "continue");
      rotateTo("current");
      continued.signal("go", "x");
      assertThat(continued.result()).isEqualTo("done");

      String none = "{\"count\":0,\"examples\":[]}";
      assertThat(CommandResult.of("cluster", "keys", "--peers", node.address(), "--json").out())
          .contains(
              usage("schedule", none, none, holders(1, "daily")),
              usage("queued", holders(1, "in-queue"), none, none),
              usage("input", holders(1, "waiting"), none, none),
              usage("signal", holders(1, "waiting"), none, none),
              // The second run has re-encrypted the first input, so only the first run needs its
              // key.
              usage("first-input", none, holders(1, "continued"), none));

      Path backup = directory.resolve("backup");
      var _ = client.backup(backup, false);
      client.schedules().put("daily", daily, TYPE, "x", ScheduleOptions.DEFAULT);
      assertThat(
              CommandResult.of(
                      "cluster", "keys", "--peers", node.address(), "--require-unused", "schedule")
                  .exitCode())
          .isZero();
      CommandResult old =
          CommandResult.of(
              "cluster", "keys", "--backup", backup.toString(), "--require-unused", "schedule");
      assertThat(old.exitCode()).isEqualTo(ExitCode.FAILED);
      assertThat(old.out()).contains("key schedule", "1, such as daily");
      assertThat(old.err()).contains("still needed");
      CommandResult unset =
          CommandResult.of(
              "cluster", "keys", "--backup", backup.toString(), "--require-unused", "");
      assertThat(unset.exitCode()).isEqualTo(ExitCode.USAGE);
      assertThat(unset.err()).contains("--require-unused is empty");
    }
  }

  @Test
  void aClientCommandRejectsAnEmptyKeyFileBeforeItConnects() throws Exception {
    Path empty = Files.writeString(directory.resolve("keys"), "# none\n");
    CommandResult result =
        CommandResult.of("workflow", "list", "--peers", "127.0.0.1:0", "--keys", empty.toString());
    assertThat(result.exitCode()).isEqualTo(ExitCode.USAGE);
    assertThat(result.err()).contains("contains no keys");
  }
}
