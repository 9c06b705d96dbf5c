package io.raftoral.workflow.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftoral.workflow.AesGcm;
import io.raftoral.workflow.ClientOptions;
import io.raftoral.workflow.EncryptionKeys;
import io.raftoral.workflow.IdReuse;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.ScheduleOptions;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.WorkflowType;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** After a rotation, new writes use the new key, so that the old key can be removed. */
@Timeout(90)
class KeyRotationTest {
  private static final EncryptionKeys OLD = EncryptionKeys.NONE.withEncrypting("k1", new byte[32]);
  private static final EncryptionKeys BOTH = OLD.withEncrypting("k2", new byte[16]);
  private static final EncryptionKeys NEW = EncryptionKeys.NONE.withEncrypting("k2", new byte[16]);
  private static final ScheduleTiming DAILY = ScheduleTiming.every(Duration.ofDays(1));

  private static final WorkflowType<String, String> ECHO =
      WorkflowType.of("echo", 1, String.class, String.class, (context, input) -> input);

  @TempDir private Path directory;
  private final AtomicReference<EncryptionKeys> keys = new AtomicReference<>(OLD);
  private final AtomicInteger supplierFailures = new AtomicInteger();
  private TestCluster cluster;
  private RaftoralClient client;

  @BeforeEach
  void open() {
    cluster = new TestCluster(directory, 1, ECHO);
    cluster.others = (node, builder) -> builder.valueCodec(AesGcm.of(this::loadKeys));
    client = cluster.startAll().leader().client();
  }

  @AfterEach
  void close() {
    cluster.close();
  }

  private EncryptionKeys loadKeys() {
    if (supplierFailures.getAndDecrement() > 0) {
      throw new IllegalStateException("the vault is down");
    }
    return keys.get();
  }

  private void putSchedule() {
    client.schedules().put("s", DAILY, ECHO, "Ada", ScheduleOptions.DEFAULT);
  }

  @Test
  void puttingAnUnchangedScheduleEncryptsItWithTheCurrentKey() {
    putSchedule();
    var before = client.schedules().describe("s");
    putSchedule();
    assertThat(client.schedules().describe("s").revision()).isEqualTo(before.revision());

    keys.set(BOTH);
    putSchedule();
    keys.set(NEW);
    assertThat(client.schedules().describe("s").input()).isEqualTo("\"Ada\"");
    client.schedules().trigger("s");
    await()
        .atMost(TestCluster.MAX_WAIT)
        .until(() -> client.schedules().describe("s").started() == 1);
    assertThat(
            client
                .handle(
                    String.valueOf(client.schedules().describe("s").lastWorkflowId()), String.class)
                .result())
        .isEqualTo("Ada");
  }

  @Test
  void aScheduleWhoseKeyWasRemovedIsRepairedByPuttingIt() {
    putSchedule();
    keys.set(NEW);
    assertThat(client.schedules().describe("s").input()).contains("encrypted (key k1");
    putSchedule();
    assertThat(client.schedules().describe("s").input()).isEqualTo("\"Ada\"");
  }

  @Test
  void aReusedIdDoesNotInheritTheKeyOfTheFinishedRun() {
    StartOptions reuse = StartOptions.DEFAULT.withIdReuse(IdReuse.IF_ENDED);
    assertThat(client.start(ECHO, "kept", "Ada").result()).isEqualTo("Ada");
    assertThat(client.start(ECHO, "removed", "Ada").result()).isEqualTo("Ada");
    keys.set(BOTH);
    assertThat(client.start(ECHO, "kept", "Ada", reuse).result()).isEqualTo("Ada");
    keys.set(NEW);
    assertThat(client.describe("kept").input()).isEqualTo("\"Ada\"");
    assertThat(client.start(ECHO, "removed", "Ada", reuse).result()).isEqualTo("Ada");
  }

  @Test
  void aRequestIsRetriedWhileTheNodeCannotLoadItsKeys() {
    supplierFailures.set(3);
    try (RaftoralClient remote =
        RaftoralClient.connect(
            ClientOptions.of(cluster.addresses()).withValueCodec(AesGcm.of(OLD)))) {
      assertThat(remote.start(ECHO, "e", "Ada").result()).isEqualTo("Ada");
    }
    assertThat(supplierFailures).hasNegativeValue();
  }
}
