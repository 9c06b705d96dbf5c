package io.raftoral.server;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.raftoral.proto.v1.ServerProto;
import io.raftoral.transport.NetworkAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * One member of a Raft cluster that replicates a {@link RaftStateMachine}. Thread-safe.
 *
 * <pre>{@code
 * try (RaftServer server = RaftServer.builder("n1")
 *     .peers("n1=127.0.0.1:7101,n2=127.0.0.1:7102,n3=127.0.0.1:7103")
 *     .dataDir(Path.of("data/n1"))
 *     .stateMachine(new KeyValueStore())
 *     .start()) {
 *   byte[] result = server.submit(command).join();
 *   byte[] value = server.read(query).join();
 * }
 * }</pre>
 *
 * <p>Every request may be made on any server. It is retried across leader changes until the
 * {@linkplain RaftServerBuilder#requestTimeout request timeout}. A future fails with {@link
 * NotAppliedException} if the request had no effect, and with {@link UnknownOutcomeException} if it
 * may have had one. Cancelling a future does not withdraw its request.
 *
 * <p>Futures complete in order on a thread that is reserved for callbacks. A callback may block: it
 * delays other futures by about a quarter of a second, after which they complete on other threads.
 *
 * <p>A backlog of short callbacks can delay other futures by up to ten seconds.
 */
public final class RaftServer implements AutoCloseable {
  final ServerProcess process;

  RaftServer(ServerProcess process) {
    this.process = process;
  }

  /**
   * Returns a builder for a server.
   *
   * @param name unique in the cluster: 1 to 128 letters, digits, '.', '_' or '-'
   */
  public static RaftServerBuilder builder(String name) {
    return new RaftServerBuilder(name);
  }

  /**
   * Replicates a command and returns the result of {@link RaftStateMachine#apply}. The future
   * completes when a majority has stored the command durably and this server has applied it.
   *
   * <p>Each call is applied at most once. The commands submitted to one server are applied in
   * submission order.
   */
  public CompletableFuture<byte[]> submit(byte[] command) {
    return process.callbacks.dispatch(process.replica.submit(command));
  }

  /**
   * Replicates a command unless one with the same request ID has been applied, in which case it
   * returns that command's result. This makes it safe to retry after an {@link
   * UnknownOutcomeException}, on any server.
   *
   * <p>The cluster remembers an ID for at least the {@linkplain
   * RaftServerBuilder#requestIdRetention retention time}. It may drop a large result earlier; a
   * retry then fails with {@link UnknownOutcomeException#isResultLost()}, and is not applied.
   *
   * @param requestId unique for each command: 1 to 255 bytes in UTF-8
   * @throws IllegalArgumentException if the request ID is empty, too long or not valid Unicode
   */
  public CompletableFuture<byte[]> submit(String requestId, byte[] command) {
    byte[] id = requestId.getBytes(UTF_8);
    if (id.length == 0
        || id.length > LogCommand.MAX_REQUEST_ID_BYTES
        || !new String(id, UTF_8).equals(requestId)) {
      throw new IllegalArgumentException(
          "a request ID must be valid Unicode of 1 to "
              + LogCommand.MAX_REQUEST_ID_BYTES
              + " bytes in UTF-8; this one has "
              + id.length);
    }
    return process.callbacks.dispatch(process.replica.submit(id, command));
  }

  /**
   * Returns the result of {@link RaftStateMachine#query} on this server. The read is linearizable:
   * it sees every command that completed before this call, on any server. It writes nothing to the
   * log and does not depend on clocks.
   */
  public CompletableFuture<byte[]> read(byte[] query) {
    return process.callbacks.dispatch(process.replica.read(query));
  }

  /**
   * Queries this server's state without contacting the leader, so it works without a quorum and may
   * return stale data.
   *
   * @param minSequence the read waits, up to the request timeout, until this server has applied the
   *     command with this {@linkplain CommandContext#sequence sequence number}; 0 accepts any state
   * @throws IllegalArgumentException if {@code minSequence} cannot be a sequence number
   */
  public CompletableFuture<byte[]> readLocal(byte[] query, long minSequence) {
    if (minSequence != 0 && CommandApplier.indexOf(minSequence) <= 0) {
      throw new IllegalArgumentException(
          minSequence
              + " is not a sequence number; pass 0, appliedSequence() or CommandContext.sequence()");
    }
    return process.callbacks.dispatch(process.replica.readLocal(query, minSequence));
  }

  /**
   * Returns the sequence number up to which this server has applied commands; 0 if it has applied
   * none. Pass it to {@link #readLocal} on any server to see the effects of all requests that have
   * completed on this one.
   */
  public long appliedSequence() {
    return process.replica.appliedSequence();
  }

  /**
   * Stores a snapshot on this server now. Once the future has completed, a restart replays no
   * command that the server had applied before this call. The future fails with a {@link
   * RaftServerException} if the snapshot cannot be written.
   */
  public CompletableFuture<@Nullable Void> snapshot() {
    return process.callbacks.dispatch(process.replica.snapshot());
  }

  /**
   * Returns the lag and the last contact of every member, including this server, without blocking.
   */
  public List<RaftMemberStatus> members() {
    return process.replica.members();
  }

  /**
   * Adds a member. When the future has completed, start the new server with {@link
   * RaftServerBuilder#join}. It is a learner until it has caught up, and then becomes a voter
   * automatically. So does an existing learner with this name and address.
   *
   * @param address the {@code host:port} at which the other servers reach it
   * @throws IllegalArgumentException if the name or the address is invalid
   */
  public CompletableFuture<@Nullable Void> addVoter(String name, String address) {
    return submitWithAddress(ServerProto.Admin.Kind.KIND_ADD_VOTER, name, address);
  }

  /**
   * Adds a member as {@link #addVoter} does, except that it does not vote until it is {@linkplain
   * #promote promoted}.
   */
  public CompletableFuture<@Nullable Void> addLearner(String name, String address) {
    return submitWithAddress(ServerProto.Admin.Kind.KIND_ADD_LEARNER, name, address);
  }

  private CompletableFuture<@Nullable Void> submitWithAddress(
      ServerProto.Admin.Kind kind, String name, String address) {
    NetworkAddress parsed =
        ServerSettings.parseAddress(ServerSettings.checkName("server name", name), address);
    process.settings.checkPrivacy(parsed);
    return process.callbacks.dispatch(process.replica.admin.submit(kind, name, parsed.toString()));
  }

  /**
   * Changes the address at which the other servers reach a member, before or after it is restarted
   * there. The change needs a quorum; without one, use {@link RaftServerBuilder#addresses}.
   *
   * @throws IllegalArgumentException if the name or the address is invalid
   */
  public CompletableFuture<@Nullable Void> updateAddress(String name, String address) {
    return submitWithAddress(ServerProto.Admin.Kind.KIND_MOVE, name, address);
  }

  /** Makes a learner a voter, as soon as it has caught up. */
  public CompletableFuture<@Nullable Void> promote(String name) {
    return process.callbacks.dispatch(
        process.replica.admin.submit(ServerProto.Admin.Kind.KIND_PROMOTE, name, ""));
  }

  /**
   * Removes a member, which may be the leader or this server. The request is rejected if the
   * remaining voters would have no responsive majority. A removed server closes itself. Its name
   * can be added again, with an empty directory.
   */
  public CompletableFuture<@Nullable Void> removeMember(String name) {
    return process.callbacks.dispatch(
        process.replica.admin.submit(ServerProto.Admin.Kind.KIND_REMOVE, name, ""));
  }

  /**
   * Writes this server's state to a new file, for {@link RaftServerBuilder#restore}. Blocks until
   * the file is durable.
   *
   * <p>The backup needs no quorum, and contains the commands that this server knows to be
   * committed. To include every acknowledged command of a healthy cluster, complete a {@link #read}
   * first.
   *
   * @throws RaftServerException if the file exists or cannot be written, or this server has no data
   *     or has stopped
   */
  public void backup(Path file) {
    ServerBackup.write(process.replica, process.settings.limits().timeout(), file);
  }

  /** Makes a voter the leader. The future completes when it has been elected. */
  public CompletableFuture<@Nullable Void> transferLeadership(String name) {
    return process.callbacks.dispatch(
        process.replica.admin.submit(ServerProto.Admin.Kind.KIND_TRANSFER_LEADERSHIP, name, ""));
  }

  /** Returns this server's current view of the cluster, without blocking. */
  public RaftServerStatus status() {
    return process.replica.status();
  }

  /**
   * Stops the server, and releases its port and its data directory. A leader first transfers its
   * leadership. Requests that are still pending fail. Idempotent.
   *
   * <p>The state machine is not called after this method has returned, so its resources can be
   * released next. The method waits for a call in progress: 10 s, or 60 s for {@code restore}. A
   * call that takes longer is logged and reported to {@link RaftServerListener#failed}. If the
   * state machine itself calls this method, it only starts the shutdown.
   */
  @Override
  public void close() {
    process.close();
  }
}
