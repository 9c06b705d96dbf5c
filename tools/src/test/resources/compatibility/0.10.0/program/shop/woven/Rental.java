package shop.woven;

import io.raftoral.workflow.ChildWorkflow;
import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.ReplicatedList;
import io.raftoral.workflow.Verified;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.AllowNondeterminism;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Query;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.Retry;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.Signal;
import io.raftoral.workflow.annotation.Update;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import shop.Till;

/** A class with what release 0.2.0 added to the annotations. */
@DistributedWorkflow(name = "rental")
public class Rental {
  private final ReplicatedList<Map<String, Integer>> counted = new ReplicatedList<>("counted");
  @Replicated private String told = "";
  @Replicated private boolean closed;

  public List<String> run(String item) throws IOException {
    told = tell() + Workflow.headers();
    try {
      pay(item);
    } catch (Till.DeclinedException e) {
      told += " " + e.code() + e.cards() + e.getCause().getMessage();
    }
    String found = transfer(item);
    ChildWorkflow<String> loan = Workflow.startChild(Loan::run, Workflow.id() + "-loan", 5L);
    Workflow.await(() -> closed);
    return List.of(told, found, counted.toString(), loan.result());
  }

  @SideEffect(retry = @Retry(attempts = 9, backoff = "10ms"), totalTimeout = "3650d", heartbeatTimeout = "1m")
  private String tell() throws IOException {
    int before = Workflow.progress().last(Integer.class).orElse(0);
    if (before == 0) {
      Workflow.progress().report(7);
      throw new IOException("again");
    }
    return "told " + before;
  }

  @SideEffect
  private void pay(String item) throws Till.DeclinedException {
    throw new Till.DeclinedException(402, List.of(item), new IOException("no bank"));
  }

  @SideEffect(delivery = Delivery.AT_MOST_ONCE, verify = "find")
  private String transfer(String item) {
    return item + " transferred";
  }

  Verified<String> find(String item) {
    return Verified.happened(item + " transferred");
  }

  @Signal
  @AllowNondeterminism(reason = "shows that the annotation is read", callees = true)
  public void count(Map<String, Integer> items) {
    counted.add(items);
  }

  @Update
  public List<Map<String, Integer>> recount(List<Map<String, Integer>> all) {
    counted.clear();
    counted.addAll(all);
    return List.copyOf(counted);
  }

  @Signal(name = "finish")
  public void close(String word) {
    closed = true;
  }

  @Query
  public List<Map<String, Integer>> counted() {
    return List.copyOf(counted);
  }
}
