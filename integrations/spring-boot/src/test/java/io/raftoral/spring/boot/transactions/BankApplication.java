package io.raftoral.spring.boot.transactions;

import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.WorkflowType;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;

/** An application whose only workflow runs a side effect that the test supplies. */
@Configuration(proxyBeanMethods = false)
@EnableAutoConfiguration
class BankApplication {
  /** Side effects by workflow ID. */
  record Effects(Map<String, Supplier<Integer>> byId) {}

  /** A service that is only correct at the isolation level it declares. */
  static class Accounts {
    private final JdbcClient jdbc;

    Accounts(JdbcClient jdbc) {
      this.jdbc = jdbc;
    }

    @Transactional(isolation = Isolation.SERIALIZABLE)
    public int withdraw(int cents, Runnable afterCheck) {
      int balance = balance();
      afterCheck.run();
      return balance < cents
          ? 0
          : cents * jdbc.sql("UPDATE accounts SET cents = cents - ?").param(cents).update();
    }

    @Transactional(isolation = Isolation.READ_COMMITTED, readOnly = true)
    public int balance() {
      return jdbc.sql("SELECT cents FROM accounts").query(Integer.class).single();
    }

    @Transactional(isolation = Isolation.SERIALIZABLE, propagation = Propagation.REQUIRES_NEW)
    public int audit() {
      return balance();
    }
  }

  @Bean
  Accounts accounts(JdbcClient jdbc) {
    return new Accounts(jdbc);
  }

  @Bean
  Effects effects() {
    return new Effects(new ConcurrentHashMap<>());
  }

  @Bean
  WorkflowType<String, Integer> effectWorkflow(Effects effects) {
    return WorkflowType.of(
        "effect",
        1,
        String.class,
        Integer.class,
        (context, id) ->
            context
                .sideEffect(
                    "run",
                    Integer.class,
                    effect -> Objects.requireNonNull(effects.byId().get(id)).get())
                .withTimeout(Duration.ofMinutes(1))
                .withRetry(RetryPolicy.NONE)
                .call());
  }
}
