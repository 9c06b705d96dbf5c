package io.raftoral.workflow.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.AesGcm;
import io.raftoral.workflow.EncryptionKeys;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunMatches;
import io.raftoral.workflow.RunSearch;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.VariableCondition.Comparison;
import io.raftoral.workflow.WorkflowFailedException;
import io.raftoral.workflow.WorkflowType;
import java.nio.file.Path;
import java.util.List;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A search that depends on encrypted data is rejected instead of finding nothing. */
@Timeout(60)
class EncryptedSearchTest {
  record Order(String customer) {}

  private static final WorkflowType<Order, String> TYPE =
      WorkflowType.<Order, String>of(
              "order",
              1,
              Order.class,
              String.class,
              (context, order) -> {
                context.replicated("indexed", String.class, "").set(order.customer());
                context.replicated("unindexed", String.class, "").set(order.customer());
                throw new IllegalStateException("card declined");
              })
          .withSearchable("customer", "indexed", "tenant");

  @TempDir private Path directory;
  private TestCluster cluster;
  private RaftoralClient client;

  @BeforeEach
  void open() {
    cluster = new TestCluster(directory, 1, TYPE);
    cluster.others =
        (node, builder) ->
            builder.valueCodec(AesGcm.of(EncryptionKeys.NONE.withEncrypting("k1", new byte[32])));
    client = cluster.startAll().leader().client();
  }

  @AfterEach
  void close() {
    cluster.close();
  }

  private void run(String id, StartOptions options) {
    assertThatThrownBy(client.start(TYPE, id, new Order("Ada"), options)::result)
        .isInstanceOf(WorkflowFailedException.class);
  }

  private List<String> found(RunSearch search) {
    return client.search(search).matches().stream().map(match -> match.run().workflowId()).toList();
  }

  private static RunFilter where(String name, String value) {
    return RunFilter.ALL.where(name, Comparison.EQUAL, "\"" + value + "\"");
  }

  private static void assertRejected(ThrowingCallable search, String message) {
    assertThatThrownBy(search).isInstanceOf(RefusedException.class).hasMessageContaining(message);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void onlySearchesThatNeedEncryptedDataAreRejected(boolean indexBuiltBeforeTheRuns) {
    if (indexBuiltBeforeTheRuns) {
      assertThat(found(RunSearch.ALL)).isEmpty();
    }
    run("with-header", StartOptions.DEFAULT.withHeader("tenant", "blue"));
    run("without-header", StartOptions.DEFAULT);

    for (String name : List.of("customer", "indexed", "unindexed")) {
      RunFilter filter = where(name, "Ada");
      assertRejected(() -> client.list(filter), "\"" + name + "\" is encrypted");
      assertRejected(
          () -> client.search(RunSearch.ALL.withFilter(filter)), "\"" + name + "\" is encrypted");
      assertThat(found(RunSearch.ALL.withFilter(filter).withIdPrefix("other"))).isEmpty();
    }
    assertRejected(
        () -> client.search(RunSearch.ALL.withFailure("declined")),
        "failure messages are encrypted");
    assertRejected(() -> client.search(RunSearch.ALL.withText("Ada")), "values are encrypted");
    assertRejected(
        () -> client.search(RunSearch.ALL.withText("encrypted")), "values are encrypted");

    assertThat(found(RunSearch.ALL.withFilter(where("tenant", "blue"))))
        .containsExactly("with-header");
    assertThat(found(RunSearch.ALL.withFilter(where("tenant", "red")))).isEmpty();
    assertThat(found(RunSearch.ALL.withText("without"))).containsExactly("without-header");
    assertThat(found(RunSearch.ALL.withFailure("IllegalState"))).hasSize(2);
    assertThat(found(RunSearch.ALL.withFailure("java.lang.IllegalStateException"))).hasSize(2);
    for (String failure : List.of("java.lang.IllegalStateException: card", "shop.Illegal")) {
      assertRejected(
          () -> client.search(RunSearch.ALL.withFailure(failure)),
          "failure messages are encrypted");
    }
  }

  @Test
  void groupsNameTheExceptionClassAndSayThatAValueIsEncrypted() {
    run("o", StartOptions.DEFAULT);
    RunMatches all = client.search(RunSearch.ALL.withGroupBy("customer"));
    assertThat(all.failures())
        .containsExactly(new RunMatches.FailureCount("IllegalStateException", 1));
    assertThat(all.groups().toString()).contains("\"(encrypted)\"");
  }
}
