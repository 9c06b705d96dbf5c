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
 * @param kept a description of its replication and durability
 */
public record Entrant(
    String name,
    String title,
    Discipline discipline,
    String variant,
    boolean durable,
    String mainClass,
    String kept) {

  private static final String PEERS = "io.raftoral.benchmarks.peers.";
  private static final String OURS = RaftoralTrial.class.getName();
  private static final String SERVER = RaftServerTrial.class.getName();
  private static final String TEMPORAL_SERVER = PEERS + "temporal.TemporalServerTrial";

  /** All systems that can be compared. */
  public static final List<Entrant> ALL =
      List.of(
          new Entrant(
              "raftoral",
              "Raftoral",
              Discipline.ASSIGNMENTS,
              "ROCKSDB",
              true,
              SERVER,
              "3 RaftServers, synced, log in RocksDB; with results and snapshots; assignments share log entries"),
          new Entrant(
              "raftoral-segments",
              "Raftoral, segment files",
              Discipline.ASSIGNMENTS,
              "SEGMENTS",
              true,
              SERVER,
              "the same, with the log in segment files"),
          new Entrant(
              "raftoral-driver",
              "Raftoral, internal driver",
              Discipline.ASSIGNMENTS,
              RaftoralTrial.ASSIGNMENTS,
              true,
              OURS,
              "3 nodes, synced, log in segment files; not a supported API, and no results"),
          peer(
              "aeron",
              "Aeron Cluster",
              Discipline.ASSIGNMENTS,
              true,
              "AeronTrial",
              "3 members, synced (file sync level 1); threads that spin, which few cores hurt"),
          peer(
              "sofajraft",
              "SOFAJRaft",
              Discipline.ASSIGNMENTS,
              true,
              "SofaJRaftTrial",
              "3 nodes, synced, log in RocksDB; with snapshots; one log entry each"),
          peer(
              "ratis",
              "Apache Ratis",
              Discipline.ASSIGNMENTS,
              true,
              "RatisTrial",
              "3 servers, synced; one log entry each"),
          peer(
              "microraft",
              "MicroRaft",
              Discipline.ASSIGNMENTS,
              false,
              "MicroRaftTrial",
              "3 nodes, no disk, no network: the ceiling of a bare core"),
          new Entrant(
              "raftoral-assign",
              "Raftoral, assignments",
              Discipline.STEPS,
              RaftoralTrial.ASSIGN_STEPS,
              true,
              OURS,
              "3 nodes, synced; finished runs are deleted after 20 s"),
          new Entrant(
              "raftoral-effect",
              "Raftoral, side effects",
              Discipline.STEPS,
              RaftoralTrial.EFFECT_STEPS,
              true,
              OURS,
              "3 nodes, synced; finished runs are deleted after 20 s"),
          peer("restate", "Restate", Discipline.STEPS, true, "RestateTrial", "1 node, synced"),
          peer(
              "dbos", "DBOS Transact", Discipline.STEPS, true, "DbosTrial", "1 PostgreSQL, synced"),
          peer(
              "temporal",
              "Temporal test server",
              Discipline.STEPS,
              false,
              "TemporalTrial",
              "1 process, in memory; local activities"),
          new Entrant(
              "temporal-server",
              "Temporal dev server",
              Discipline.STEPS,
              "",
              true,
              TEMPORAL_SERVER,
              "1 development server on SQLite, synced; local activities, which are persisted in batches"),
          new Entrant(
              "raftoral-put",
              "Raftoral",
              Discipline.PUTS,
              Trial.INTO_QUEUE,
              true,
              OURS,
              "3 nodes, synced"),
          new Entrant(
              "dbos-put",
              "DBOS Transact",
              Discipline.PUTS,
              Trial.INTO_QUEUE,
              true,
              PEERS + "dbos.DbosQueueTrial",
              "1 PostgreSQL, synced"),
          new Entrant(
              "raftoral-queue",
              "Raftoral",
              Discipline.QUEUED,
              Trial.THROUGH_QUEUE,
              true,
              OURS,
              "3 nodes, synced; one side effect each, 100 at a time"),
          new Entrant(
              "dbos-queue",
              "DBOS Transact",
              Discipline.QUEUED,
              Trial.THROUGH_QUEUE,
              true,
              PEERS + "dbos.DbosQueueTrial",
              "1 PostgreSQL, synced; one step each, 100 at a time, a queue that is polled every 10 ms in place of every second"),
          new Entrant(
              "raftoral-rows",
              "Raftoral",
              Discipline.ROWS,
              "",
              true,
              PEERS + "transactions.TransactionsTrial",
              "3 nodes and 1 PostgreSQL, synced; Transactions.once"),
          new Entrant(
              "dbos-rows",
              "DBOS Transact",
              Discipline.ROWS,
              "",
              true,
              PEERS + "dbos.DbosRowsTrial",
              "1 PostgreSQL, synced; JdbcStepFactory.txStep"),
          new Entrant(
              "raftoral-five-defaults",
              "Raftoral, defaults",
              Discipline.FIVE_STEPS,
              RaftoralTrial.DEFAULTS,
              true,
              OURS,
              "3 nodes, synced; default log store, owners and retention; embedded client"),
          new Entrant(
              "raftoral-five-processes",
              "Raftoral, three processes",
              Discipline.FIVE_STEPS,
              RaftoralTrial.PROCESSES,
              true,
              OURS,
              "3 node processes, synced; default configuration; client over TCP"),
          new Entrant(
              "raftoral-five-segments",
              "Raftoral, segment files",
              Discipline.FIVE_STEPS,
              RaftoralTrial.SEGMENTS,
              true,
              OURS,
              "like the defaults, with the log in segment files"),
          new Entrant(
              "raftoral-five",
              "Raftoral, side effects",
              Discipline.FIVE_STEPS,
              RaftoralTrial.SERVICE_EFFECTS,
              true,
              OURS,
              "3 nodes, synced; Owners.EVERY_NODE; finished runs are deleted after 10 s"),
          new Entrant(
              "raftoral-five-workers",
              "Raftoral, tasks",
              Discipline.FIVE_STEPS,
              Trial.WORKERS,
              true,
              OURS,
              "3 nodes, synced; Owners.EVERY_NODE; finished runs are deleted after 10 s; 1 worker"),
          new Entrant(
              "restate-five",
              "Restate",
              Discipline.FIVE_STEPS,
              "",
              true,
              PEERS + "restate.RestateTrial",
              "1 node, synced; a service handler"),
          new Entrant(
              "dbos-five",
              "DBOS Transact",
              Discipline.FIVE_STEPS,
              "",
              true,
              PEERS + "dbos.DbosTrial",
              "1 PostgreSQL, synced"),
          new Entrant(
              "temporal-five",
              "Temporal dev server, local activities",
              Discipline.FIVE_STEPS,
              "",
              true,
              TEMPORAL_SERVER,
              "1 development server on SQLite, synced; the five results are persisted together"),
          new Entrant(
              "temporal-five-workers",
              "Temporal dev server, activities",
              Discipline.FIVE_STEPS,
              Trial.WORKERS,
              true,
              TEMPORAL_SERVER,
              "1 development server on SQLite, synced; 1 worker"));

  private static Entrant peer(
      String name,
      String title,
      Discipline discipline,
      boolean durable,
      String mainClass,
      String kept) {
    return new Entrant(name, title, discipline, "", durable, PEERS + name + "." + mainClass, kept);
  }

  /** Looks up a setup by name, or throws {@link IllegalArgumentException}. */
  public static Entrant named(String name) {
    return ALL.stream()
        .filter(each -> each.name().equals(name.toLowerCase(Locale.ROOT)))
        .findFirst()
        .orElseThrow(
            () ->
                new IllegalArgumentException(
                    "unknown system \""
                        + name
                        + "\"; valid systems are "
                        + String.join(", ", ALL.stream().map(Entrant::name).toList())));
  }

  public boolean ours() {
    return name.startsWith("raftoral");
  }

  /** Returns its module under {@code benchmarks/peers}, or null if it is in this module. */
  @Nullable String peer() {
    return mainClass.startsWith(PEERS)
        ? mainClass.substring(PEERS.length(), mainClass.lastIndexOf('.'))
        : null;
  }
}
