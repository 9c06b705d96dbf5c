package io.raftoral.workflow.internal.engine.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.internal.engine.task.TaskBoard;
import org.junit.jupiter.api.Test;

class ThreadStacksTest {
  @Test
  void aThreadThatOffersATaskIsLocatedAtItsCaller() {
    StackTraceElement caller = new StackTraceElement("com.example.Order", "run", "Order.java", 7);
    StackTraceElement[] stack = {
      new StackTraceElement(TaskBoard.class.getName(), "offer", "TaskBoard.java", 1), caller
    };

    assertThat(ThreadStacks.isInApplicationCode(stack)).isFalse();
    assertThat(ThreadStacks.applicationFrame(stack)).contains(caller);
  }
}
