package io.raftoral.benchmarks.compare;

import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * A system in one configuration.
 *
 * @param name the name on the command line and in result files
 * @param title the name in tables and charts
 * @param variant the value of {@link TrialPlan#variant}
 * @param mainClass the class that runs its trial
 * @param description a description of its replication and durability
 */
public record SystemSetup(
    String name,
    String title,
    ComparedOperation operation,
    String variant,
    boolean durable,
    String mainClass,
    String description) {

  private static final String PEERS = "io.raftoral.benchmarks.peers.";
  private static final String RAFTORAL = RaftoralTrial.class.getName();
  private static final String SERVER = RaftServerTrial.class.getName();
  private static final String TEMPORAL_SERVER = PEERS + "temporal.TemporalServerTrial";

  /** All systems that can be compared. */
  public static final List<SystemSetup> ALL =
      List.of(
          new SystemSetup(
              "raftoral",
              "Raftoral",
              ComparedOperation.ASSIGNMENTS,
              "ROCKSDB",
              true,
              SERVER,
              "3 RaftServers, synced, log in RocksDB; with results and snapshots; assignments share log entries"),
          new SystemSetup(
              "raftoral-segments",
              "Raftoral, segment files",
              ComparedOperation.ASSIGNMENTS,
              "SEGMENTS",
              true,
              SERVER,
              "the same, with the log in segment files"),
          new SystemSetup(
              "raftoral-remote",
              "Raftoral, remote client",
              ComparedOperation.ASSIGNMENTS,
              RaftServerTrial.REMOTE,
              true,
              SERVER,
              "as the first, with commands from a RaftClient over loopback"),
          new SystemSetup(
              "raftoral-driver",
              "Raftoral, internal driver",
              ComparedOperation.ASSIGNMENTS,
              RaftoralTrial.ASSIGNMENTS,
              true,
              RAFTORAL,
              "3 nodes, synced, log in segment files; not a supported API, and no results"),
          peer(
              "aeron",
              "Aeron Cluster",
              ComparedOperation.ASSIGNMENTS,
              true,
              "AeronTrial",
              "3 members, synced (file sync level 1); threads that spin, which few cores hurt"),
          peer(
              "sofajraft",
              "SOFAJRaft",
              ComparedOperation.ASSIGNMENTS,
              true,
              "SofaJRaftTrial",
              "3 nodes, synced, log in RocksDB; with snapshots; one log entry each"),
          peer(
              "ratis",
              "Apache Ratis",
              ComparedOperation.ASSIGNMENTS,
              true,
              "RatisTrial",
              "3 servers, synced; one log entry each"),
          peer(
              "microraft",
              "MicroRaft",
              ComparedOperation.ASSIGNMENTS,
              false,
              "MicroRaftTrial",
              "3 nodes, no disk, no network: the ceiling of a bare core"),
          new SystemSetup(
              "raftoral-assign",
              "Raftoral, assignments",
              ComparedOperation.STEPS,
              RaftoralTrial.ASSIGN_STEPS,
              true,
              RAFTORAL,
              "3 nodes, synced; finished runs are deleted after 20 s"),
          new SystemSetup(
              "raftoral-effect",
              "Raftoral, side effects",
              ComparedOperation.STEPS,
              RaftoralTrial.EFFECT_STEPS,
              true,
              RAFTORAL,
              "3 nodes, synced; finished runs are deleted after 20 s"),
          peer(
              "restate",
              "Restate",
              ComparedOperation.STEPS,
              true,
              "RestateTrial",
              "1 node, synced"),
          peer(
              "dbos",
              "DBOS Transact",
              ComparedOperation.STEPS,
              true,
              "DbosTrial",
              "1 PostgreSQL, synced"),
          peer(
              "temporal",
              "Temporal test server",
              ComparedOperation.STEPS,
              false,
              "TemporalTrial",
              "1 process, in memory; local activities"),
          new SystemSetup(
              "temporal-server",
              "Temporal dev server",
              ComparedOperation.STEPS,
              "",
              true,
              TEMPORAL_SERVER,
              "1 development server on SQLite, synced; local activities, which are persisted in batches"),
          new SystemSetup(
              "raftoral-put",
              "Raftoral",
              ComparedOperation.PUTS,
              Trial.INTO_QUEUE,
              true,
              RAFTORAL,
              "3 nodes, synced"),
          new SystemSetup(
              "dbos-put",
              "DBOS Transact",
              ComparedOperation.PUTS,
              Trial.INTO_QUEUE,
              true,
              PEERS + "dbos.DbosQueueTrial",
              "1 PostgreSQL, synced"),
          new SystemSetup(
              "raftoral-queue",
              "Raftoral",
              ComparedOperation.QUEUED,
              Trial.THROUGH_QUEUE,
              true,
              RAFTORAL,
              "3 nodes, synced; one side effect each, 100 at a time"),
          new SystemSetup(
              "dbos-queue",
              "DBOS Transact",
              ComparedOperation.QUEUED,
              Trial.THROUGH_QUEUE,
              true,
              PEERS + "dbos.DbosQueueTrial",
              "1 PostgreSQL, synced; one step each, 100 at a time, a queue that is polled every 10 ms in place of every second"),
          new SystemSetup(
              "raftoral-rows",
              "Raftoral",
              ComparedOperation.ROWS,
              "",
              true,
              PEERS + "transactions.TransactionsTrial",
              "3 nodes and 1 PostgreSQL, synced; Transactions.once"),
          new SystemSetup(
              "dbos-rows",
              "DBOS Transact",
              ComparedOperation.ROWS,
              "",
              true,
              PEERS + "dbos.DbosRowsTrial",
              "1 PostgreSQL, synced; JdbcStepFactory.txStep"),
          new SystemSetup(
              "raftoral-five-defaults",
              "Raftoral, defaults",
              ComparedOperation.FIVE_STEPS,
              RaftoralTrial.DEFAULTS,
              true,
              RAFTORAL,
              "3 nodes, synced; default log store, owners and retention; embedded client"),
          new SystemSetup(
              "raftoral-five-processes",
              "Raftoral, three processes",
              ComparedOperation.FIVE_STEPS,
              RaftoralTrial.PROCESSES,
              true,
              RAFTORAL,
              "3 node processes, synced; default configuration; client over TCP"),
          new SystemSetup(
              "raftoral-five-segments",
              "Raftoral, segment files",
              ComparedOperation.FIVE_STEPS,
              RaftoralTrial.SEGMENTS,
              true,
              RAFTORAL,
              "like the defaults, with the log in segment files"),
          new SystemSetup(
              "raftoral-five",
              "Raftoral, side effects",
              ComparedOperation.FIVE_STEPS,
              RaftoralTrial.SERVICE_EFFECTS,
              true,
              RAFTORAL,
              "3 nodes, synced; Owners.EVERY_NODE; finished runs are deleted after 10 s"),
          new SystemSetup(
              "raftoral-five-workers",
              "Raftoral, tasks",
              ComparedOperation.FIVE_STEPS,
              Trial.WORKERS,
              true,
              RAFTORAL,
              "3 nodes, synced; Owners.EVERY_NODE; finished runs are deleted after 10 s; 1 worker"),
          new SystemSetup(
              "restate-five",
              "Restate",
              ComparedOperation.FIVE_STEPS,
              "",
              true,
              PEERS + "restate.RestateTrial",
              "1 node, synced; a service handler"),
          new SystemSetup(
              "dbos-five",
              "DBOS Transact",
              ComparedOperation.FIVE_STEPS,
              "",
              true,
              PEERS + "dbos.DbosTrial",
              "1 PostgreSQL, synced"),
          new SystemSetup(
              "temporal-five",
              "Temporal dev server, local activities",
              ComparedOperation.FIVE_STEPS,
              "",
              true,
              TEMPORAL_SERVER,
              "1 development server on SQLite, synced; the five results are persisted together"),
          new SystemSetup(
              "temporal-five-workers",
              "Temporal dev server, activities",
              ComparedOperation.FIVE_STEPS,
              Trial.WORKERS,
              true,
              TEMPORAL_SERVER,
              "1 development server on SQLite, synced; 1 worker"));

  private static SystemSetup peer(
      String name,
      String title,
      ComparedOperation operation,
      boolean durable,
      String mainClass,
      String description) {
    return new SystemSetup(
        name, title, operation, "", durable, PEERS + name + "." + mainClass, description);
  }

  /** Looks up a setup by name, or throws {@link IllegalArgumentException}. */
  public static SystemSetup named(String name) {
    return ALL.stream()
        .filter(each -> each.name().equals(name.toLowerCase(Locale.ROOT)))
        .findFirst()
        .orElseThrow(
            () ->
                new IllegalArgumentException(
                    "unknown system \""
                        + name
                        + "\"; valid systems are "
                        + String.join(", ", ALL.stream().map(SystemSetup::name).toList())));
  }

  public boolean isRaftoral() {
    return name.startsWith("raftoral");
  }

  /** Returns its module under {@code benchmarks/peers}, or null if it is in this module. */
  @Nullable String peer() {
    return mainClass.startsWith(PEERS)
        ? mainClass.substring(PEERS.length(), mainClass.lastIndexOf('.'))
        : null;
  }
}
