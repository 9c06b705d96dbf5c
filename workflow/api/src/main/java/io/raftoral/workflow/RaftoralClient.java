package io.raftoral.workflow;

import io.raftoral.workflow.internal.spi.Providers;
import java.time.Duration;
import java.util.List;

/**
 * A client that starts, signals, queries and inspects workflows through any node of a cluster. It
 * retries requests on other nodes when that is safe. The client is thread-safe.
 *
 * <p>Its operations are grouped by role. Code that needs only one role can depend on that
 * interface:
 *
 * <ul>
 *   <li>{@link RunClient} starts workflows, sends them messages and reads their results.
 *   <li>{@link RunInspector} finds runs, and reads their status and history.
 *   <li>{@link RunOperator} repairs, restarts and deletes runs.
 *   <li>{@link ClusterAdmin} manages members, backups and exporters.
 * </ul>
 */
public interface RaftoralClient
    extends RunClient, RunInspector, RunOperator, ClusterAdmin, AutoCloseable {

  /**
   * Creates a remote client, for use outside the cluster.
   *
   * @param addresses the {@code host:port} addresses of nodes; one reachable node is enough
   * @param timeout the default total timeout of a request
   * @throws ConfigurationException if no address is given or an address is malformed
   */
  static RaftoralClient connect(List<String> addresses, Duration timeout) {
    return connect(ClientOptions.of(addresses).withTimeout(timeout));
  }

  /**
   * Creates a remote client with the given options. It connects on first use.
   *
   * @throws ConfigurationException if an address is malformed, or would be an unencrypted
   *     connection to another host without {@code insecure}
   */
  static RaftoralClient connect(ClientOptions options) {
    return Providers.clients().connect(options);
  }

  /**
   * Like {@link #connect(ClientOptions)}, for a client that exchanges large values through the
   * cluster's payload store, as do its workers.
   */
  static RaftoralClient connect(ClientOptions options, PayloadStore store) {
    return Providers.clients().withPayloadStore(connect(options), store);
  }

  /**
   * {@inheritDoc}
   *
   * <p>The two clients share connections, so closing either closes both.
   */
  @Override
  RaftoralClient with(StartOptions options);

  /**
   * Returns a client that refuses unknown JSON fields with {@link
   * RefusedException.Code#BAD_REQUEST} instead of ignoring them. Use it for JSON written by people
   * or other programs. The two clients share connections, so closing either closes both.
   */
  RaftoralClient strict();

  /**
   * Returns a client whose requests apply only to one specific run, such as the run that an
   * operator has just inspected. Signals, updates, cancellations, terminations and restarts are
   * refused with {@link RefusedException.Code#RUN_ENDED} if the workflow ID has since been
   * restarted or reused. A continue-as-new successor counts as the same run, except for a restart
   * from a position, because positions belong to one journal.
   *
   * <p>The two clients share connections, so closing either closes both.
   *
   * @param run the run number; see {@link RunSummary#run}
   */
  RaftoralClient forRun(long run);

  /**
   * Returns a client that attributes its operations on runs to the named user. They are recorded
   * under that name in {@link RunDescription#actions}. The cluster does not verify the name, but a
   * node with an access file prefixes it with the name in the client's certificate. The two clients
   * share connections, so closing either closes both.
   *
   * @param somebody the user's name, truncated to 200 characters
   */
  RaftoralClient actingFor(String somebody);

  @Override
  default RestartPlan restartPlan(String id, long run) {
    return Providers.clients().restartPlan(this, id, run);
  }

  /** Returns the API for managing schedules, which start runs on a recurring basis. */
  Schedules schedules();

  /** Returns the API for managing queues, which limit concurrency and start rates. */
  Queues queues();

  /**
   * Returns a builder for a worker that executes tasks through this client. Close the worker before
   * the client.
   */
  Worker.Builder worker();

  /** Returns the API for inspecting tasks and workers, and for leasing tasks as JSON. */
  Tasks tasks();

  @Override
  void close();
}
