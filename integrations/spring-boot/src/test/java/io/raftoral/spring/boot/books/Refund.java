package io.raftoral.spring.boot.books;

import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Retry;
import io.raftoral.workflow.annotation.SideEffect;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

/** Calls a side effect of a transactional bean. */
@DistributedWorkflow
public class Refund {
  private final Credits credits;

  Refund(Credits credits) {
    this.credits = credits;
  }

  public int run(String id) {
    return credits.insert(id);
  }

  /** The second attempt can insert its row only if the first was rolled back. */
  @Service
  public static class Credits {
    private final JdbcClient jdbc;

    Credits(JdbcClient jdbc) {
      this.jdbc = jdbc;
    }

    @Transactional
    @SideEffect(timeout = "1m", retry = @Retry(attempts = 2, backoff = "1ms"))
    public int insert(String id) {
      jdbc.sql("INSERT INTO orders (id, cents) VALUES (?, ?)")
          .params(id, Workflow.attempt())
          .update();
      if (Workflow.attempt() == 1) {
        throw new IllegalStateException("unavailable");
      }
      return Workflow.attempt();
    }
  }
}
