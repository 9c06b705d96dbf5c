package io.raftoral.workflow.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.annotation.JsonAlias;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import io.raftoral.transport.testing.FreePorts;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.Tasks;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.base.OldRules;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A worker's result that does not fit its type blocks the run, and the work is not repeated. */
class WorkerResultsTest {
  private static final Duration MAX_WAIT = Duration.ofMinutes(1);
  private static final long ID = 9_007_199_254_740_993L;

  enum Known {
    PAID
  }

  enum Later {
    PAID,
    PENDING
  }

  record Receipt(long id, Known status) {}

  record LaterReceipt(long id, @JsonAlias("Status") Later status) {}

  private final String address = "127.0.0.1:" + FreePorts.next();

  private RaftoralNode node(Path directory, Class<?> result) {
    return node(directory, result, 3);
  }

  private RaftoralNode node(Path directory, Class<?> result, int edition) {
    TaskType<Long, ?> charge =
        TaskType.of("charge", Long.class, result).withTimeout(Duration.ofDays(1));
    return Raftoral.node("n1")
        .listen(address)
        .peers("n1=" + address)
        .dataDir(directory)
        .register(
            WorkflowType.of(
                    "payment",
                    1,
                    String.class,
                    String.class,
                    (context, _) -> String.valueOf(context.task(charge, ID).call()))
                .withOldRules(OldRules.ofEdition(edition)))
        .start();
  }

  private static void assertBlocks(RaftoralClient client, String id, String result, String reason) {
    var _ = client.start("payment", id, "\"\"");
    Tasks.Execution task =
        client.tasks().take("raw", List.of("charge"), 1, MAX_WAIT, MAX_WAIT, () -> true).getFirst();

    Tasks.Receipt receipt = client.tasks().complete(task.id(), result.replace('\'', '"'));

    assertThat(receipt.verdict()).isEqualTo(Tasks.Verdict.MALFORMED);
    assertThat(receipt.message()).contains(reason, "blocks its run");
    await().atMost(MAX_WAIT).until(() -> client.describe(id).problem() != null);
    assertThat(client.describe(id).summary().endedAt()).isNull();
  }

  private static String resultOf(RaftoralClient client, String id) {
    return await()
        .atMost(MAX_WAIT)
        .until(() -> String.valueOf(client.describe(id).result()), text -> !text.equals("null"));
  }

  @Test
  @Tag("long")
  void anUnreadableResultBlocksUntilADeploymentReadsIt(@TempDir Path directory) {
    try (RaftoralNode node = node(directory, Receipt.class)) {
      assertBlocks(node.client(), "constant", "{'id':1,'status':'PENDING'}", "PENDING");
      assertBlocks(node.client(), "misspelled", "{'id':2,'Status':'PAID'}", "declares \"status\"");
    }
    try (RaftoralNode node = node(directory, LaterReceipt.class)) {
      assertThat(resultOf(node.client(), "constant")).contains("id=1, status=PENDING");
      assertThat(resultOf(node.client(), "misspelled")).contains("id=2, status=PAID");
    }
  }

  @JsonIgnoreProperties(ignoreUnknown = true)
  record Pdf(int pageCount, String url) {}

  @Test
  void aMisreadResultAlsoBlocksAStoredEdition1Run(@TempDir Path directory) {
    try (RaftoralNode node = node(directory, Pdf.class, 1)) {
      assertBlocks(node.client(), "old", "{'page_count':3,'url':'u'}", "declares \"pageCount\"");
    }
  }

  @Test
  void aDoubtfulResultBlocksUntilAnOperatorAcceptsIt(@TempDir Path directory) {
    try (RaftoralNode node = node(directory, Receipt.class)) {
      RaftoralClient client = node.client();
      assertBlocks(client, "empty", "{}", "zeros and nulls");
      assertBlocks(
          client, "rounded", "{'id':9007199254740992,'status':'PAID'}", "rounded to a double");

      assertThat(client.describe("empty").problem()).contains("from position 1 to continue");
      client.restart("empty", 1);
      assertThat(resultOf(client, "empty")).contains("id=0, status=null");
    }
  }
}
