package io.raftoral.workflow;

import java.time.Duration;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Starts workflows, talks to them and describes them, through any node. Requests are repeated at other nodes while that is safe.
 * Methods block; the client is safe for use by several threads.
 */
public interface RaftoralClient extends AutoCloseable {

  /**
   * Creates a client outside the cluster.
   *
   * @param addresses {@code host:port} of nodes; one that answers is enough
   * @param timeout how long a request may take in all, unless the call says otherwise
   * @throws ConfigurationException if there is no address, or a malformed one
   */
  static RaftoralClient connect(List<String> addresses, Duration timeout) {
    return connect(ClientOptions.of(addresses).withTimeout(timeout));
  }

  /**
   * Creates a client outside the cluster, which connects when it is first used.
   *
   * @throws ConfigurationException if an address is malformed, or on another machine without {@code insecure}
   */
  static RaftoralClient connect(ClientOptions options) {
    return Providers.clients().connect(options);
  }

  /**
   * Starts a run, or finds it: the same id means the same run. When this returns, the start is committed: no failure of
   * a minority of nodes can lose it.
   *
   * @param id at most 256 bytes of UTF-8, any characters
   * @throws RefusedException with code {@code ID_IN_USE} if a run of this id has another type or input
   */
  default <I, O extends @Nullable Object> WorkflowHandle<O> start(WorkflowType<I, O> type, String id, I input) {
    return start(type, id, input, StartOptions.DEFAULT);
  }

  /** Starts a run with options. If there is a run of this id already, its own options stay. */
  <I, O extends @Nullable Object> WorkflowHandle<O> start(
      WorkflowType<I, O> type, String id, I input, StartOptions options);

  /** Starts a run by the name of its type, in the newest version; input and result are JSON. */
  default WorkflowHandle<String> start(String type, String id, String inputJson) {
    return start(type, id, inputJson, StartOptions.DEFAULT);
  }

  /** Starts a run by the name of its type, in the newest version, with options; input and result are JSON. */
  WorkflowHandle<String> start(String type, String id, String inputJson, StartOptions options);

  /**
   * Starts a run of a workflow class. Arguments are checked against the entry method before anything is sent.
   *
   * @param workflow a class with {@link io.raftoral.workflow.annotation.DistributedWorkflow}
   * @param input what its entry method takes
   * @throws ConfigurationException if it takes something else, or the class is no workflow
   */
  default <W> WorkflowRun<W> start(Class<W> workflow, String id, @Nullable Object... input) {
    return Providers.annotated().start(this, workflow, id, input);
  }

  /** Starts a run of a workflow class by its entry method, such as {@code Checkout::run}: the compiler checks the types. */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  default <W, R extends @Nullable Object> TypedRun<W, R> start(Entry.None<W, R> entry, String id) {
    return Providers.annotated().start(this, entry, id);
  }

  /** Starts a run by an entry method with one parameter; see {@link #start(Entry.None, String)}. */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  default <W, A extends @Nullable Object, R extends @Nullable Object> TypedRun<W, R> start(
      Entry.One<W, A, R> entry, String id, A input) {
    return Providers.annotated().start(this, entry, id, input);
  }

  /** Starts a run by an entry method with two parameters; see {@link #start(Entry.None, String)}. */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  default <W, A extends @Nullable Object, B extends @Nullable Object, R extends @Nullable Object> TypedRun<W, R> start(
      Entry.Two<W, A, B, R> entry, String id, A first, B second) {
    return Providers.annotated().start(this, entry, id, first, second);
  }

  /** Starts a run by an entry method with three parameters; see {@link #start(Entry.None, String)}. */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  default <
          W,
          A extends @Nullable Object,
          B extends @Nullable Object,
          C extends @Nullable Object,
          R extends @Nullable Object>
      TypedRun<W, R> start(Entry.Three<W, A, B, C, R> entry, String id, A first, B second, C third) {
    return Providers.annotated().start(this, entry, id, first, second, third);
  }

  /** Starts a run by an entry method that returns nothing; see {@link #start(Entry.None, String)}. */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  default <W> TypedRun<W, @Nullable Void> start(Entry.NoneVoid<W> entry, String id) {
    return Providers.annotated().start(this, entry, id);
  }

  /**
   * Starts a run by an entry method with one parameter that returns nothing; see {@link #start(Entry.None, String)}.
   */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  default <W, A extends @Nullable Object> TypedRun<W, @Nullable Void> start(
      Entry.OneVoid<W, A> entry, String id, A input) {
    return Providers.annotated().start(this, entry, id, input);
  }

  /**
   * Starts a run by an entry method with two parameters that returns nothing; see {@link #start(Entry.None, String)}.
   */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  default <W, A extends @Nullable Object, B extends @Nullable Object> TypedRun<W, @Nullable Void> start(
      Entry.TwoVoid<W, A, B> entry, String id, A first, B second) {
    return Providers.annotated().start(this, entry, id, first, second);
  }

  /**
   * Starts a run by an entry method with three parameters that returns nothing; see {@link #start(Entry.None, String)}.
   */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  default <W, A extends @Nullable Object, B extends @Nullable Object, C extends @Nullable Object>
      TypedRun<W, @Nullable Void> start(Entry.ThreeVoid<W, A, B, C> entry, String id, A first, B second, C third) {
    return Providers.annotated().start(this, entry, id, first, second, third);
  }

  /**
   * A client whose starts have these options: {@code client.with(StartOptions.DEFAULT.withSignal("add", item)).start(Cart::run,
   * id)}. Starts that are given options keep those. Both clients share their connections; closing
   * one closes both.
   */
  default RaftoralClient with(StartOptions options) {
    throw new UnsupportedOperationException("this client cannot be given options for all starts, such as " + options);
  }

  /**
   * A client for JSON that people or other programs write: a field that the workflow's type does not have is refused with {@link
   * RefusedException.Code#BAD_REQUEST} instead of being ignored. Both clients share their connections; closing one closes both.
   */
  default RaftoralClient strict() {
    throw new UnsupportedOperationException("this client cannot ask for fields to be checked");
  }

  /**
   * A client for what is meant for one run alone, such as the one that a person has looked at: signals, updates, cancellations,
   * terminations and restarts are refused with {@link RefusedException.Code#RUN_ENDED} if its id was restarted or started anew
   * since. A run that continued as a new one counts as the same, but for restarts from a position, which is one of its own journal.
   * While a member of the cluster runs an older release, they are all refused. Both clients share their connections; closing one
   * closes both.
   *
   * @param run its number, {@link RunSummary#run}
   */
  default RaftoralClient forRun(long run) {
    throw new UnsupportedOperationException("this client cannot tell run " + run + " from others of its id");
  }

  /**
   * A client that acts for somebody, such as the person who has pressed a button. What he does to runs is kept with them under his
   * name, {@link RunDescription#actions}. The cluster takes the name for what the client says it is. Both clients share their
   * connections; closing one closes both.
   *
   * @param somebody at most 200 characters are kept
   */
  default RaftoralClient actingFor(String somebody) {
    throw new UnsupportedOperationException("this client cannot say that it acts for " + somebody);
  }

  /** A handle on a run of a workflow class that was started before. Does not check that there is one. */
  default <W> WorkflowRun<W> find(Class<W> workflow, String id) {
    return Providers.annotated().find(this, workflow, id);
  }

  /**
   * Signals a run. When this returns, the signal waits in the run's inbox, and no failure of a minority of nodes can lose it.
   *
   * @param requestId of 1 to 256 bytes: the same one is delivered once, however often it is sent
   * @throws RefusedException with code {@code UNKNOWN_WORKFLOW} or {@code RUN_ENDED}
   */
  void signal(String id, String signal, String requestId, String json);

  /**
   * Updates a run, and returns its answer as JSON.
   *
   * @throws UpdateFailedException if the workflow refused it, or its handler failed
   * @throws RequestOutcomeUnknownException if there was no answer in time; the same request id waits for it again
   * @throws RefusedException with code {@code UNKNOWN_WORKFLOW}, or {@code RUN_ENDED} if the run ended without answering
   */
  String update(String id, String update, String requestId, String json);

  /**
   * Queries a run, with argument and answer as JSON. The answer comes from committed state, at least as new as everything
   * acknowledged before the call.
   *
   * @param query one of the type's queries, or the name of a replicated variable
   */
  String query(String id, String query, String json);

  /** Cancels a run: its code gets an exception where it waits, and may compensate. Returns when the request is committed. */
  void cancel(String id, String reason);

  /** Ends a run at once, without its code. */
  void terminate(String id, String reason);

  /**
   * Cancels a run, as {@link #cancel(String, String)} does; once, however often it is sent with this request id: a run that has
   * followed the cancelled one under its id is left alone.
   */
  default void cancel(String id, String reason, String requestId) {
    throw new UnsupportedOperationException("this client cannot repeat the cancellation " + requestId + " of " + id + ": " + reason);
  }

  /** Ends a run at once, as {@link #terminate(String, String)} does; once, however often it is sent with this request id. */
  default void terminate(String id, String reason, String requestId) {
    throw new UnsupportedOperationException("this client cannot repeat the termination " + requestId + " of " + id + ": " + reason);
  }

  /**
   * Restarts a workflow from a position of its journal, as a new run of the same id; for operators. The old run ends if it is
   * open. What was recorded up to the position is kept, and not done again; signals that were received later are delivered
   * again. The new run keeps the headers and the queue of the start, and gets its full timeout again.
   *
   * @param position the last one of the main branch that is kept, as {@link #history} shows it; 0 to begin anew
   * @throws RefusedException with code {@code UNKNOWN_WORKFLOW}, or {@code BAD_REQUEST} for a position that is not there or
   *     at which branches run
   */
  void restart(String id, long position);

  /** Restarts a workflow, as {@link #restart(String, long)} does; once, however often it is sent with this request id. */
  default void restart(String id, long position, String requestId) {
    throw new UnsupportedOperationException("this client cannot repeat the restart " + requestId + " of " + id);
  }

  /**
   * Restarts a workflow, as {@link #restart(String, long)} does, and says what becomes of the signals that it received after the
   * position; once, however often it is sent with this request id.
   */
  default void restart(String id, long position, LaterSignals later, String requestId) {
    throw new UnsupportedOperationException("this client cannot choose the signals for the restart " + requestId + " of " + id);
  }

  /**
   * From where to {@link #restart(String, long) restart} a run that is to do again what failed last: the position before that
   * side effect, all its attempts included. If none has failed, everything is kept.
   */
  default long restartPoint(String id) {
    return RestartPoint.of(history(id));
  }

  /** The {@link #restartPoint(String)} of one run of an id. */
  default long restartPoint(String id, long run) {
    return RestartPoint.of(history(id, run));
  }

  /** A handle on a run that was started before. Does not check that there is one. */
  <O extends @Nullable Object> WorkflowHandle<O> handle(String id, Class<O> resultClass);

  /** A handle on a run that was started before, with the result as JSON. Does not check that there is one. */
  WorkflowHandle<String> handle(String id);

  /** A handle on a run that was started before, whose result is of a type with arguments. */
  default <O extends @Nullable Object> WorkflowHandle<O> handle(String id, TypeRef<O> result) {
    throw new UnsupportedOperationException("this client knows classes alone, and not " + result);
  }

  /**
   * Describes a run, at least as new as everything acknowledged before the call.
   *
   * @throws RefusedException with code {@code UNKNOWN_WORKFLOW} if no run has this id
   */
  RunDescription describe(String id);

  /**
   * Describes one run of an id, such as one that has continued as a new run; {@link RunFilter#withWorkflowId} lists them.
   *
   * @param run its number, {@link RunSummary#run}
   * @throws RefusedException with code {@code UNKNOWN_WORKFLOW} if the id has no such run, or it is not kept any more
   */
  default RunDescription describe(String id, long run) {
    throw new UnsupportedOperationException("this client knows only the newest run of " + id + ", and not " + run);
  }

  /**
   * Lists a page of runs, at least as new as everything acknowledged before the call. It is full unless the list is over;
   * where few of very many runs match, the search ends after half the client's timeout with what was found, and {@link
   * RunPage#nextPageToken} says where to go on.
   */
  RunPage list(RunFilter filter);

  /**
   * Finds a page of runs by the asked node's index: quick with millions of runs, in any order, and told how many there are. The
   * node builds the index in the background when it is asked for the first time, and needs some 80 bytes of memory for each run.
   * Conditions on variables, and on runs that are stuck, take a look at one run after the other: such a search ends after a
   * second with what was found.
   */
  default RunMatches search(RunSearch search) {
    throw new UnsupportedOperationException("this client cannot search for " + search);
  }

  /** The workflow types of the asked node, in the order of their names, and what their runs can be sent. */
  default List<TypeDescription> types() {
    throw new UnsupportedOperationException("this client cannot ask for workflow types");
  }

  /**
   * Counts runs, and what has happened lately, on the asked node; uses the same index as {@link #search}.
   *
   * @param seconds how far back, at most {@value RunStatistics#MAX_SECONDS}
   */
  default RunStatistics statistics(int seconds) {
    throw new UnsupportedOperationException("this client cannot count what happened in " + seconds + " seconds");
  }

  /**
   * Streams all runs that pass the filter, and requests further pages as it is read. A run that starts or ends meanwhile may be
   * missing.
   */
  default Stream<RunSummary> stream(RunFilter filter) {
    return Pages.contents(
        filter.pageToken(), token -> list(filter.withPageToken(token)), RunPage::runs, RunPage::nextPageToken);
  }

  /**
   * A page of a run's journal, at least as new as everything acknowledged before the call.
   *
   * @param pageToken {@link HistoryPage#nextPageToken} of the last page; empty for the beginning of the run that the id
   *     stands for, {@code "17."} for that of run 17
   * @throws RefusedException with code {@code UNKNOWN_WORKFLOW} if no run has this id
   */
  HistoryPage history(String id, String pageToken);

  /**
   * The same with at most {@code limit} entries, which costs the node less. Nodes of release 0.2.0 and older give whole pages.
   *
   * @param limit 1 to {@value HistoryPage#MAX_PAGE_SIZE}
   */
  default HistoryPage history(String id, String pageToken, int limit) {
    return history(id, pageToken);
  }

  /**
   * Streams a run's whole journal, and requests further pages as it is read.
   *
   * @throws RefusedException when the stream is read, with code {@code UNKNOWN_WORKFLOW} if no run has this id
   */
  default Stream<HistoryEntry> history(String id) {
    return Pages.contents("", token -> history(id, token), HistoryPage::entries, HistoryPage::nextPageToken);
  }

  /** Streams the whole journal of one run of an id, such as one that has continued as a new run. */
  default Stream<HistoryEntry> history(String id, long run) {
    return Pages.contents(run + ".", token -> history(id, token), HistoryPage::entries, HistoryPage::nextPageToken);
  }

  /**
   * Shows a run's replica on every node, and what blocks it there. Nodes that do not answer are listed as such.
   *
   * @throws RefusedException with code {@code UNKNOWN_WORKFLOW} if no node that answers has heard of it
   */
  List<RunReplica> replicas(String id);

  /**
   * Shows the threads that work for a run on the node where it is active, and where each is: for a side effect that does not end.
   * None if the run waits for something.
   *
   * @throws RefusedException with code {@code UNKNOWN_WORKFLOW} if no node that answers has heard of it
   */
  default List<RunThread> threads(String id) {
    throw new UnsupportedOperationException("this client cannot show the threads of " + id);
  }

  /**
   * Rebuilds the blocked replicas of a run from the journal, on every node; for operators who have removed the cause. A replica
   * that diverges again is blocked again. This also releases a quarantined run on every node that is up.
   *
   * @return the replicas afterwards
   */
  List<RunReplica> retry(String id);

  /**
   * Makes nodes on which a run is blocked leave its code alone until they have to run it actively; for operators. They keep its
   * journal.
   *
   * @return the replicas afterwards
   */
  List<RunReplica> skip(String id);

  /** Rebuilds the blocked replica of a run on one node; see {@link #retry(String)}. */
  default List<RunReplica> retry(String id, String node) {
    throw new UnsupportedOperationException("this client cannot rebuild the replica of " + id + " on " + node + " alone");
  }

  /** Makes one node on which a run is blocked leave its code alone; see {@link #skip(String)}. */
  default List<RunReplica> skip(String id, String node) {
    throw new UnsupportedOperationException("this client cannot make " + node + " alone leave " + id + " out");
  }

  /** Creates and manages schedules, which start runs again and again. */
  Schedules schedules();

  /** Creates and manages queues, in which runs wait for their turn. */
  default Queues queues() {
    throw new UnsupportedOperationException("this client knows no queues");
  }

  /**
   * Takes a backup of the running cluster, with everything acknowledged before the call. The nodes go on meanwhile. {@link
   * NodeBuilder#restore} makes a new cluster of it.
   *
   * @param file must not exist, and appears when the backup is complete and durable
   * @param stale whether to take the state of one node, if no majority is left to say what is newest
   * @throws ConfigurationException if the file cannot be written
   * @throws RefusedException if no node can give a backup
   */
  Backup backup(Path file, boolean stale);

  /**
   * Adds a node to the cluster, which is then started with {@link NodeBuilder#join} and votes as soon as it has caught up.
   * Adding a member again does nothing.
   *
   * @param name not used before by another node
   * @param address {@code host:port} at which the others reach it
   * @throws RefusedException with code {@code BAD_REQUEST} if the name or address is taken
   */
  default void addNode(String name, String address) {
    addNode(name, address, true);
  }

  /**
   * Adds a node to the cluster, with or without a vote; see {@link #addNode(String, String)}.
   *
   * @param vote false for a node that only follows, until {@link #promoteNode}
   */
  void addNode(String name, String address, boolean vote);

  /** Gives a learner its vote. Waits until it has caught up, for at most the client's timeout. */
  void promoteNode(String name);

  /**
   * Removes a node from the cluster for ever; it may be dead. Stop it afterwards: its data directory is of no further use. The
   * leader hands over before it removes itself. Removing a node again does nothing.
   *
   * @throws RefusedException if the remaining nodes would have no majority, because too many of them do not answer
   */
  void removeNode(String name);

  /** The status of every node, as it sees itself. Nodes that do not answer are listed as such. */
  ClusterStatus clusterStatus();

  /**
   * The status of every node, for displays that ask often.
   *
   * @param digests whether each node computes a digest of its state, for which it reads all of it; if not, the last one is told
   */
  default ClusterStatus clusterStatus(boolean digests) {
    return clusterStatus();
  }

  @Override
  void close();
}
