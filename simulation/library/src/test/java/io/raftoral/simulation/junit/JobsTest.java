package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.WorkflowFailedException;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.bytecode.CodeRelease;
import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests jobs: workflows that consist of a single task, created with {@code TaskType.asJob}. */
class JobsTest {
  private static final Duration LIMIT = Duration.ofMinutes(1);
  private static final RetryPolicy RETRY = RetryPolicy.exponential(3, Duration.ofSeconds(1));
  private static final TaskType<String, String> MAIL =
      TaskType.of("mail", String.class, String.class).withTimeout(LIMIT).withRetry(RETRY);
  private static final TaskType<String, String> REMOTE_MAIL =
      TaskType.of("remote-mail", String.class, String.class).withTimeout(LIMIT).withRetry(RETRY);

  private final Set<String> keys = new HashSet<>();
  private final WorkflowType<String, String> job = MAIL.asJob(this::send);

  @RegisterExtension
  final SimulatedCluster cluster =
      SimulatedCluster.of(3)
          .register(job, REMOTE_MAIL.asJob())
          .worker(worker -> worker.handle(REMOTE_MAIL, this::send))
          .reset(keys::clear)
          .build();

  private String send(String to, EffectContext effect) throws IOException {
    keys.add(effect.idempotencyKey());
    if (effect.attempt() < 2 || to.isEmpty()) {
      throw new IOException("attempt " + effect.attempt() + " failed");
    }
    return "sent to " + to;
  }

  @Test
  void jobIsRetriedUnderOneKeyWithACrashAtEveryStep() {
    cluster
        .everyStepOf(job, "m", "ann")
        .withCheck(_ -> {
          assertThat(cluster.client().startJob(MAIL, "m", "ann").result()).isEqualTo("sent to ann");
          assertThat(keys).hasSize(1);
        })
        .survives(Disaster.LEADER_CRASH);
  }

  @Test
  void jobRunsOnAWorker() {
    assertThat(cluster.client().startJob(REMOTE_MAIL, "m", "ann").result())
        .isEqualTo("sent to ann");
  }

  @Test
  void jobFailsWithItsLastAttempt() {
    assertThatThrownBy(() -> cluster.client().startJob(MAIL, "m", "").result())
        .isInstanceOf(WorkflowFailedException.class)
        .hasMessageContaining("attempt 3 failed");
  }

  @Test
  void jobBelongsToTheReleaseOfTheApplication() {
    assertThat(CodeRelease.of(job.code())).isEqualTo(CodeRelease.of(this));
    assertThat(CodeRelease.of(REMOTE_MAIL.asJob().code())).isEqualTo(CodeRelease.of(this));
  }

  @Test
  void jobNeedsATimeLimit() {
    assertThatThrownBy(() -> TaskType.of("once", String.class, String.class).asJob(this::send))
        .isInstanceOf(ConfigurationException.class)
        .hasMessageContaining("withTimeout");
  }

  @Test
  void queueDuplicateNamesTheRunThatHoldsTheKeyWithACrashAtEveryStep() {
    cluster
        .everyStepOf(job, "bystander", "ann")
        .withRequests(client -> {
          client.queues().put("q", QueueLimits.NONE);
          client.queues().pause("q");
          RaftoralClient queueClient =
              client.with(
                  StartOptions.DEFAULT.withQueue(QueueEntry.in("q").withDeduplicationKey("bob")));
          long keyHolderRun = queueClient.startJob(MAIL, "first", "bob").describe().summary().run();
          assertThatThrownBy(() -> queueClient.startJob(MAIL, "second", "bob"))
              .isInstanceOf(RefusedException.class)
              .hasMessageEndingWith(
                  "deduplication key: workflow \"first\" (run " + keyHolderRun + ")");
        })
        .survives(Disaster.COLD_RESTART);
  }
}
