package io.raftoral.workflow.internal.node.kubernetes;

import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.RaftoralException;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RequestOutcomeUnknownException;
import io.raftoral.workflow.Tls;
import io.raftoral.workflow.internal.client.Deadline;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.logging.Logger;

/** Runs a job of the Helm chart, which configures it through environment variables. */
public final class JobRunner {
  /** How long a rejected membership change is retried: a node may be pausing or restarting. */
  private static final Duration RETRY_PERIOD = Duration.ofSeconds(20);

  /**
   * Unlike the service's logging library, this one needs no configuration to reach the pod's log.
   */
  private static final Logger log = Logger.getLogger(JobRunner.class.getName());

  private JobRunner() {}

  /**
   * Runs the job {@code members}, {@code backup} or {@code restore}, and exits with 1 if it fails.
   */
  public static void run(String[] arguments) throws IOException, InterruptedException {
    try {
      switch (String.join(" ", arguments)) {
        case "members" -> changeMembers();
        case "backup" -> backUp();
        case "restore", "restore --hold" -> requestRestore();
        default -> throw new ConfigurationException("name one job: members, backup or restore");
      }
    } catch (RaftoralException e) {
      log.severe(e.getMessage());
      System.exit(1);
    }
  }

  private static void changeMembers() throws InterruptedException {
    MemberJob job = new MemberJob(cluster(), log::info);
    Deadline deadline = Deadline.after(RETRY_PERIOD);
    while (true) {
      try {
        job.run(pods(optional("DEPLOYED_PEERS")).keySet());
        return;
      } catch (RefusedException | RequestOutcomeUnknownException e) {
        if (deadline.isOver()) {
          throw e;
        }
        Thread.sleep(Duration.ofSeconds(1));
      }
    }
  }

  private static void backUp() throws IOException {
    Path file =
        BackupJob.run(
            cluster(),
            Path.of(required("BACKUP_DIR")),
            Integer.parseInt(required("BACKUP_KEEP")),
            Instant.now());
    log.info("Wrote " + file.getFileName());
  }

  private static void requestRestore() throws IOException {
    String file = required("RESTORE_FROM");
    // Tools that render the chart without access to the cluster run this job on every deployment.
    if (file.equals(optional("DEPLOYED_RESTORE_FROM"))) {
      log.info("restore.from has not changed");
      return;
    }
    var backup =
        RestoreRequest.create(
            Path.of(required("RESTORE_REQUEST")), file, cluster().pods().keySet());
    log.info("The nodes will restore the state of " + backup.takenAt() + " when they next start");
  }

  private static ManagedCluster cluster() {
    boolean insecure = optional("INSECURE").equals("true");
    Tls tls = insecure ? null : Tls.in(Path.of(required("TLS_DIR")), required("TLS_NAME"));
    return new ManagedCluster(
        required("CLUSTER"), pods(required("PEERS")), tls, insecure, ManagedCluster.TIMEOUT);
  }

  private static SortedMap<String, String> pods(String list) {
    SortedMap<String, String> pods = new TreeMap<>();
    for (String pod : list.split(",", -1)) {
      String[] parts = pod.split("=", 2);
      if (parts.length == 2) {
        pods.put(parts[0], parts[1]);
      } else if (!list.isEmpty()) {
        throw new ConfigurationException("\"" + pod + "\" is not name=host:port");
      }
    }
    return pods;
  }

  private static String required(String name) {
    String value = optional(name);
    if (value.isEmpty()) {
      throw new ConfigurationException("the environment variable RAFTORAL_" + name + " is not set");
    }
    return value;
  }

  private static String optional(String name) {
    return Objects.requireNonNullElse(System.getenv("RAFTORAL_" + name), "");
  }
}
