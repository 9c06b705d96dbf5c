package io.raftoral.spring.boot.injected;

import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.SideEffect;
import org.springframework.beans.factory.annotation.Autowired;

/** A workflow that uses unsupported field injection. */
@DistributedWorkflow
public class Injected {
  @Autowired private Runnable bank;

  /** Never runs, because registration fails. */
  public void run() {
    charge();
  }

  @SideEffect(timeout = "1m")
  private void charge() {
    bank.run();
  }
}
