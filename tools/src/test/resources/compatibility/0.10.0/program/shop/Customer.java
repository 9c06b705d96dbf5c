package shop;

import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunSearch;
import io.raftoral.workflow.RunSummary;
import java.time.Duration;
import java.util.List;

/** A client outside the cluster that uses all that there is. */
public final class Customer {
  private Customer() {}

  /** {@code PREFIX ADDRESS…}: starts runs of every kind, looks at them, and prints what became of each. */
  public static void main(String[] args) throws InterruptedException {
    List<String> addresses = List.of(args).subList(1, args.length);
    try (RaftoralClient client = RaftoralClient.connect(addresses, Duration.ofMinutes(1))) {
      Shop.open(client, args[0], 0);
      Shop.picture(client, args[0]);
      client.clusterStatus();
      for (RunSummary run : client.list(RunFilter.ALL).runs()) {
        client.replicas(run.workflowId());
        client.threads(run.workflowId());
      }
      client.search(RunSearch.ALL.withIdPrefix(args[0]).withOrder(RunSearch.Order.ENDED_LAST));
      client.list(RunFilter.ALL.withStuckFor(Duration.ofDays(1)).withDiverged());
      client.statistics(10);
      client.types();
      Shop.finish(client, args[0]).forEach((id, end) -> System.out.println("end of " + id + ": " + end));
    }
  }
}
