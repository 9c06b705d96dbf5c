package io.raftoral.workflow.internal.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.Owners;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Query;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.Signal;
import io.raftoral.workflow.annotation.Update;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Queries through each of three real nodes return current state. */
@Timeout(300)
class ClusterQueriesTest {
  @TempDir private Path directory;

  record Cart(List<String> items) {}

  /** Continues as new after every second payment. */
  @DistributedWorkflow
  static class Account {
    @Replicated private String status = "NEW";
    @Replicated private int debit;
    @Replicated private int credit;
    @Replicated private Cart cart = new Cart(new ArrayList<>());
    private @Nullable String label;
    private boolean closed;

    public int run(int balance) {
      debit = balance;
      credit = balance;
      label = "balance " + balance;
      status = "OPEN";
      Workflow.await(() -> closed || credit >= balance + 2);
      return closed ? credit : Workflow.<Integer>continueAsNew(credit);
    }

    @Signal
    void deposit() {
      pay();
    }

    @Update
    int payNow() {
      return pay();
    }

    private int pay() {
      debit++;
      label = "balance " + debit;
      return ++credit;
    }

    @Signal
    void add(String item) {
      cart.items().add(item);
    }

    @Signal
    void close() {
      closed = true;
    }

    @Query
    String status() {
      return status;
    }

    @Query
    int balance() {
      return debit == credit ? credit : -1;
    }

    @Query
    String label() {
      return String.valueOf(label);
    }

    @Query
    List<String> items() {
      return cart.items();
    }
  }

  @ParameterizedTest
  @CsvSource({"LEADER", "EVERY_NODE"})
  @Tag("long")
  void queriesSeeAllEarlierRequests(Owners owners) {
    try (TestCluster cluster = new TestCluster(directory, 3, WorkflowType.of(Account.class))) {
      cluster.owners = owners;
      cluster.others = (_, builder) -> builder.clientTimeout(Duration.ofSeconds(60));
      cluster.startAll();
      for (int i = 0; i < 18; i++) {
        checkOneAccount(
            "a" + i, cluster.nodes().get(i % 3).client(), cluster.nodes().get(i / 3 % 3).client());
      }
      checkUnderLoad(cluster);

      cluster.follower().client().find(Account.class, "a0").signal(Account::add, "milk");
      cluster.kill(cluster.leader());
      for (RaftoralNode node : cluster.nodes()) {
        assertThat(node.client().find(Account.class, "a0").query(Account::items))
            .containsExactly("tea", "milk");
      }
    }
  }

  private static void checkOneAccount(String id, RaftoralClient writer, RaftoralClient reader) {
    var account = writer.start(Account::run, id, 1_729);
    var view = reader.find(Account.class, id);
    assertThat(view.query(Account::status)).isEqualTo("OPEN");
    account.signal(Account::deposit);
    assertThat(view.query(Account::balance)).isEqualTo(1_730);
    assertThat(account.update(Account::payNow)).isEqualTo(1_731);
    assertThat(view.query(Account::balance)).isEqualTo(1_731);
    account.signal(Account::deposit);
    assertThat(view.query(Account::label)).isEqualTo("balance 1732");
    account.signal(Account::add, "tea");
    assertThat(view.query(Account::items)).containsExactly("tea");
  }

  /** Queries overlap with a backlog of signals that spans many runs. */
  private static void checkUnderLoad(TestCluster cluster) {
    RaftoralClient writer = cluster.leader().client();
    var _ = writer.start(Account::run, "busy", 0);
    List<CompletableFuture<?>> sent = new ArrayList<>();
    int last = 0;
    for (int i = 0; i < 12; i++) {
      for (int j = 0; j < 10; j++) {
        sent.add(writer.handle("busy").signalAsync("deposit", i + "-" + j, null));
      }
      sent.get(sent.size() - 5).join();
      int acknowledged = (int) sent.stream().filter(CompletableFuture::isDone).count();
      int balance =
          cluster.nodes().get(i % 3).client().find(Account.class, "busy").query(Account::balance);
      assertThat(balance).isBetween(Math.max(last, acknowledged), sent.size());
      last = balance;
    }
  }
}
