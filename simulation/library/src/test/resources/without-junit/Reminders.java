import io.raftoral.simulation.junit.SimulatedRun;
import io.raftoral.simulation.junit.VirtualCluster;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import java.time.Duration;

/** Simulates a cluster in a program that has no JUnit, neither while it is compiled nor while it runs. */
public class Reminders {
  @DistributedWorkflow
  public static class Reminder {
    public String run(String text) {
      Workflow.sleep(Duration.ofDays(30));
      return "remember: " + text;
    }
  }

  public static void main(String[] args) {
    try (VirtualCluster cluster = VirtualCluster.of(3).register(Reminder.class).seed(7).open()) {
      SimulatedRun<String> run = cluster.start(Reminder::run, "r1", "milk");
      cluster.advance(Duration.ofDays(29));
      cluster.killLeader();
      System.out.println(run.result());
    }
  }
}
