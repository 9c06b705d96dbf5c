package io.raftoral.spring.boot.test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftoral.simulation.junit.FaultPlan;
import io.raftoral.simulation.junit.SimulatedCall;
import io.raftoral.simulation.junit.SimulatedCluster;
import io.raftoral.simulation.junit.VirtualCluster;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Retry;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.Update;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.Isolated;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

/** Unlike the simulator's own module, this one has a logging backend and no special JVM flags. */
@Isolated
@ExtendWith(OutputCaptureExtension.class)
class SimulationInAnApplicationTest {
  /** Its first attempt times out. */
  @DistributedWorkflow
  public static class Caller {
    private final AtomicInteger processed;

    public Caller(AtomicInteger processed) {
      this.processed = processed;
    }

    public void run() {
      call();
    }

    @SideEffect(timeout = "10s", retry = @Retry(attempts = 4))
    void call() {
      SimulatedCall.taking(Duration.ofSeconds(Workflow.attempt() == 1 ? 60 : 1))
          .run(processed::incrementAndGet);
    }
  }

  /** The lint warns that its handler can run twice. */
  @DistributedWorkflow
  public static class Unguarded {
    private boolean closed;

    public void run() {
      Workflow.await(() -> closed);
    }

    @Update
    public void close() {
      archive();
      closed = true;
    }

    @SideEffect(timeout = "10s")
    void archive() {}
  }

  @Test
  void aNegativeAdvanceIsReported(CapturedOutput log) {
    VirtualCluster.of(1).run(cluster -> cluster.advance(Duration.ofHours(-1)));
    assertThat(log).contains("advance(PT-1H) has no effect");
  }

  @Test
  void aFailedAttemptIsLoggedUnlessThereIsAPlan(CapturedOutput log) {
    SimulatedCluster.Builder builder =
        VirtualCluster.of(1).register(Caller.class, new AtomicInteger());
    builder.run(cluster -> cluster.start(Caller::run, "logged-run").result());
    builder
        .faults(FaultPlan.parse("seed 1"))
        .run(cluster -> cluster.start(Caller::run, "muted-run").result());
    assertThat(log).contains("logged-run").doesNotContain("muted-run");
  }

  @Test
  void aLintWarningIsNotRepeatedForEveryTry(CapturedOutput log) {
    VirtualCluster.of(1).register(Unguarded.class);
    VirtualCluster.of(1).register(Unguarded.class);
    assertThat(log).containsOnlyOnce("Unguarded: [wait]");
  }

  @Test
  void theThreadsOfACrashedNodeDoNotRetainTheCluster() {
    WeakReference<?> dependency = runWithACrash();
    await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> {
          System.gc();
          return dependency.get() == null;
        });
  }

  private static WeakReference<?> runWithACrash() {
    AtomicInteger processed = new AtomicInteger();
    VirtualCluster.of(1)
        .register(Caller.class, processed)
        .faults(FaultPlan.parse("seed 1; crash 100ms before step 1.1"))
        .run(cluster -> cluster.start(Caller::run, "run").result());
    return new WeakReference<>(processed);
  }
}
