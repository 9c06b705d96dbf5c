package io.raftoral.benchmarks.peers.dbos;

import dev.dbos.transact.DBOS;
import dev.dbos.transact.config.DBOSConfig;
import io.raftoral.benchmarks.cluster.ServiceCluster.Ending;
import io.raftoral.benchmarks.compare.OrderLoad;
import io.raftoral.benchmarks.compare.Postgres;
import io.raftoral.benchmarks.compare.ReplicatedSystem;
import io.raftoral.benchmarks.compare.ReplicatedTrial;
import io.raftoral.benchmarks.load.Await;
import io.raftoral.benchmarks.load.ChildProcess;
import io.raftoral.benchmarks.load.InjectedDelay;
import io.raftoral.benchmarks.load.PrivateNetwork;
import io.raftoral.benchmarks.load.SampleOrder;
import io.raftoral.benchmarks.load.SampleOrders;
import io.raftoral.benchmarks.peers.dbos.DbosOrdersTrial.OrderWorkflow;
import io.raftoral.benchmarks.peers.dbos.DbosOrdersTrial.Orders;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;

/**
 * DBOS Transact in this JVM, on a PostgreSQL primary whose commits wait for one of two standbys.
 */
final class ReplicatedDbos implements ReplicatedSystem {
  private static final int POOL_SIZE = 70;
  private static final SampleOrders INPUTS = new SampleOrders(256);

  private final List<Postgres> servers = new ArrayList<>();
  private final List<InjectedDelay> disks = new ArrayList<>();
  private final DBOS dbos;
  private final Orders orders;

  private ReplicatedDbos(Path directory, PrivateNetwork network) throws Exception {
    String hosts = String.join(",", NODES.stream().map(network::address).toList());
    Path template = directory.resolve("template");
    Postgres.initialize(template);
    Files.writeString(template.resolve("pg_hba.conf"), "host all,replication all all trust\n");
    for (int node : NODES) {
      Path data = directory.resolve("n" + node);
      ChildProcess.run(
          directory, Duration.ofMinutes(1), List.of("cp", "-a", "" + template, "" + data));
      if (node != leader()) {
        Files.createFile(data.resolve("standby.signal"));
      }
      // With a private IPC namespace, a killed server leaks no shared memory.
      List<String> command = new ArrayList<>(List.of("unshare", "--ipc"));
      command.addAll(
          Postgres.serverCommand(
              data,
              "dynamic_shared_memory_type=sysv",
              "listen_addresses=" + network.address(node),
              "synchronous_standby_names=ANY 1 (*)",
              "primary_conninfo=user=postgres target_session_attrs=primary host=" + hosts,
              "wal_retrieve_retry_interval=100ms",
              "wal_keep_size=1GB"));
      disks.add(new InjectedDelay(directory));
      servers.add(
          Postgres.launch(
              directory, network.address(node), disk(node).wrapSyncs(network.wrap(node, command))));
    }
    String url =
        "jdbc:postgresql://" + hosts + "/postgres?targetServerType=primary&hostRecheckSeconds=0";
    // NOTIFY holds a global lock until the standby has acknowledged, which serializes events.
    dbos =
        new DBOS(
            DBOSConfig.defaults("bench")
                .withAppVersion("1")
                .withUseListenNotify(false)
                .withDataSource(DbosOrdersTrial.pool(url, POOL_SIZE)));
    orders = dbos.registerProxy(Orders.class, new OrderWorkflow(dbos));
    dbos.launch();
  }

  public static void main(String[] arguments) {
    ReplicatedTrial.main(arguments, ReplicatedDbos::new);
  }

  @Override
  public Ending order(int node, long number) {
    String id = "order-" + number;
    SampleOrder order = INPUTS.forStep(id, 0);
    return DbosOrdersTrial.call(orders, id, order).equals(OrderLoad.process(order))
        ? Ending.OK
        : Ending.WRONG;
  }

  @Override
  public int leader() {
    return 1;
  }

  @Override
  public boolean healthy() {
    return servers
        .getFirst()
        .query(
            "select count(*) from pg_stat_replication where state = 'streaming' and sync_state = 'quorum'")
        .equals("2");
  }

  @Override
  public String status() {
    return servers
        .getFirst()
        .query(
            """
            select concat_ws(' ', current_setting('server_version'), 'fsync', current_setting('fsync'),
              'synchronous_commit', current_setting('synchronous_commit'),
              string_agg((client_addr, state, sync_state, flush_lag)::text, ' '))
            from pg_stat_replication\
            """);
  }

  @Override
  public InjectedDelay disk(int node) {
    return disks.get(node - 1);
  }

  /** Promotes the most advanced standby, like a failover manager that needs no detection time. */
  @Override
  public void kill(int leader) throws IOException, InterruptedException {
    servers.removeFirst().kill();
    for (Postgres standby : servers) {
      Await.until(
          "the end of the WAL stream",
          () ->
              standby
                  .query("select count(*) from pg_stat_wal_receiver where status = 'streaming'")
                  .equals("0"));
    }
    Collections.max(servers, Comparator.comparingLong(ReplicatedDbos::receivedBytes))
        .query("select pg_promote()");
  }

  private static long receivedBytes(Postgres standby) {
    return Long.parseLong(standby.query("select pg_last_wal_receive_lsn() - '0/0'"));
  }

  /** Stops DBOS. The servers are killed when this JVM exits. */
  @Override
  public void close() {
    dbos.shutdown();
  }
}
