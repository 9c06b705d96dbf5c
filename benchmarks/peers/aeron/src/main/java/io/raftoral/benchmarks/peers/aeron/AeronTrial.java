package io.raftoral.benchmarks.peers.aeron;

import io.aeron.cluster.client.AeronCluster;
import io.aeron.driver.MediaDriver;
import io.aeron.driver.ThreadingMode;
import io.raftoral.benchmarks.compare.Trial;
import io.raftoral.benchmarks.compare.TrialPlan;
import io.raftoral.benchmarks.load.Assignments;
import io.raftoral.benchmarks.load.ClosedLoop;
import io.raftoral.benchmarks.load.Workload;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.agrona.CloseHelper;
import org.agrona.concurrent.AgentRunner;

/**
 * Benchmarks a replicated map on Aeron Cluster. Each of three members has its own media driver and
 * archive, and the client has its own driver. They use UDP over loopback. The setup follows Aeron's
 * samples, with shared threads and sleeping idle strategies because there are fewer cores than
 * threads.
 */
public final class AeronTrial implements Workload {
  private static final int MEMBERS = 3;

  private final int valueBytes;
  private final List<AutoCloseable> resources = new ArrayList<>();
  private final ClientAgent client;
  private long startedOperations;

  private AeronTrial(TrialPlan plan) {
    valueBytes = plan.valueBytes();
    Layout layout = new Layout(MEMBERS, plan.directory());
    for (int id = 0; id < MEMBERS; id++) {
      resources.addFirst(new Member(id, layout));
    }
    MediaDriver driver =
        MediaDriver.launch(
            new MediaDriver.Context()
                .aeronDirectoryName(layout.mediaDirectory("client"))
                .threadingMode(ThreadingMode.SHARED)
                .sharedIdleStrategy(Layout.idleStrategy())
                .dirDeleteOnStart(true)
                .dirDeleteOnShutdown(true));
    resources.addFirst(driver);
    client =
        new ClientAgent(listener ->
            AeronCluster.connect(
                new AeronCluster.Context()
                    .aeronDirectoryName(driver.aeronDirectoryName())
                    .messageTimeoutNs(TimeUnit.SECONDS.toNanos(30))
                    .ingressChannel("aeron:udp?term-length=1m")
                    .ingressEndpoints(layout.ingressEndpoints())
                    .egressChannel("aeron:udp?endpoint=127.0.0.1:0")
                    .egressListener(listener)));
    AgentRunner runner = new AgentRunner(Layout.idleStrategy(), ClientAgent::report, null, client);
    AgentRunner.startOnThread(runner);
    resources.addFirst(runner);
  }

  public static void main(String[] arguments) {
    Trial.main(arguments, AeronTrial::new);
  }

  @Override
  public ClosedLoop.Outcome run(int outstanding, double warmSeconds, double seconds)
      throws InterruptedException {
    long firstNumber = startedOperations;
    ClosedLoop loop =
        new ClosedLoop(
            outstanding,
            (number, self) -> client.send(Assignments.command(firstNumber + number, valueBytes)));
    client.report(loop, firstNumber);
    try {
      return loop.run(warmSeconds, seconds);
    } finally {
      startedOperations += loop.begun();
      client.report(null, 0);
    }
  }

  @Override
  public void close() {
    CloseHelper.quietCloseAll(resources);
  }
}
