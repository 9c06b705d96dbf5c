package io.raftoral.examples.manual;

import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.Signal;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Queue;

/** The idle loop of docs/messages.md. */
@DistributedWorkflow
class IdleLoopPage {
  private final Queue<String> work = new ArrayDeque<>();

  public void run(Duration idle) {
    do {
      while (Workflow.await(() -> !work.isEmpty(), idle)) {
        process(work.remove());
      }
      flush();
    } while (!work.isEmpty());
  }

  @Signal
  public void add(String item) {
    work.add(item);
  }

  @SideEffect(timeout = "10s")
  void process(String item) {}

  @SideEffect(timeout = "10s")
  void flush() {}
}
