package io.raftoral.server;

import io.raftoral.server.internal.ClientHost;
import io.raftoral.transport.NettyRequestChannel;
import io.raftoral.transport.NetworkAddress;
import io.raftoral.transport.RequestChannel;
import io.raftoral.transport.RequestFailedException;
import io.raftoral.transport.Security;
import io.raftoral.transport.TransportException;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * Sends commands and reads to a cluster of {@link RaftServer}s that {@linkplain
 * RaftServerBuilder#acceptClients accept clients}. Thread-safe; share one client per process.
 *
 * <pre>{@code
 * try (RaftClient client = RaftClient.builder("127.0.0.1:7101", "127.0.0.1:7102").build()) {
 *   byte[] result = client.submit(command).join();
 *   byte[] value = client.read(query).join();
 * }
 * }</pre>
 *
 * <p>The client discovers the members, prefers the leader, and retries on other servers until the
 * {@linkplain RaftClientBuilder#requestTimeout request timeout}. A future fails with {@link
 * NotAppliedException} if the request had no effect, and with {@link UnknownOutcomeException} if it
 * may have had one. Cancelling a future does not withdraw its request. Callbacks may block, as for
 * {@link RaftServer}.
 *
 * <p>The replicated session that deduplicates a client's commands has no time limit. It ends when
 * the client closes, when the cluster is restored from a backup, or when {@code maxClientSessions}
 * is exceeded and it has been idle the longest. The client's pending commands then fail, and its
 * next command opens a new session.
 *
 * <p>Sessions keep the results of their latest batch, up to 32 MiB for all sessions together. A
 * resent command whose result was dropped fails with {@code isResultLost()}. Commands are also
 * resent if a batch's results exceed 3 MiB, so keep fewer than 32 MiB of results in flight.
 */
public final class RaftClient implements AutoCloseable {
  private static final String THREAD_PREFIX = "raftoral-raft-client";

  private final CallbackDispatcher callbacks = new CallbackDispatcher(THREAD_PREFIX);
  private final Connections connections;
  private final ClientQueue commands;
  private final ClientQueue reads;

  RaftClient(List<String> addresses, String cluster, Security security, RequestLimits limits) {
    connections = new Connections(cluster, security);
    ServerSelector servers = new ServerSelector(connections, addresses);
    commands = new ClientQueue(connections, servers, limits, false, new SecureRandom().nextLong());
    reads = new ClientQueue(connections, servers, limits, true, 0);
  }

  /**
   * Returns a builder for a client.
   *
   * @param addresses the {@code host:port} of one or more members
   * @throws IllegalArgumentException if there is no address, or one is invalid
   */
  public static RaftClientBuilder builder(String... addresses) {
    return new RaftClientBuilder(addresses);
  }

  /**
   * Replicates a command and returns the result of {@link RaftStateMachine#apply}. Each call is
   * applied at most once, however often the client resends it, and a client's commands are applied
   * in submission order.
   */
  public CompletableFuture<byte[]> submit(byte[] command) {
    return callbacks.dispatch(commands.add(command));
  }

  /**
   * Returns the result of {@link RaftStateMachine#query}. The read is linearizable: it sees every
   * command that completed before this call. It may overtake pending commands.
   */
  public CompletableFuture<byte[]> read(byte[] query) {
    return callbacks.dispatch(reads.add(query));
  }

  /** Fails the pending requests, and closes the session and the connections. Idempotent. */
  @Override
  public void close() {
    CompletableFuture.allOf(reads.close(), commands.close()).join();
    connections.close();
    callbacks.flush();
  }

  private static final class Connections implements ClientHost {
    private final String cluster;
    private final Security security;
    private final Map<String, RequestChannel> channels = new ConcurrentHashMap<>();
    private final ScheduledThreadPoolExecutor timer =
        new ScheduledThreadPoolExecutor(
            1,
            Thread.ofPlatform().daemon().name(THREAD_PREFIX).factory(),
            new ThreadPoolExecutor.DiscardPolicy());

    Connections(String cluster, Security security) {
      this.cluster = cluster;
      this.security = security;
      // At the thread limit, submit would otherwise throw after it has queued its command.
      timer.prestartCoreThread();
    }

    @Override
    public void schedule(long delayMs, Runnable task) {
      var ignored = timer.schedule(task, delayMs, TimeUnit.MILLISECONDS);
    }

    @Override
    public CompletableFuture<byte[]> request(String address, byte[] body, long timeoutMs) {
      try {
        return channels
            .computeIfAbsent(address, this::connect)
            .request(body, Duration.ofMillis(timeoutMs));
      } catch (TransportException | IllegalArgumentException unusableAddress) {
        return CompletableFuture.failedFuture(
            new RequestFailedException(
                RequestFailedException.Reason.UNREACHABLE,
                String.valueOf(unusableAddress.getMessage()),
                false));
      } catch (RuntimeException | OutOfMemoryError e) {
        // The process may lack file descriptors or threads. The queue retries a failed attempt.
        return CompletableFuture.failedFuture(e);
      }
    }

    private RequestChannel connect(String address) {
      NetworkAddress parsed = NetworkAddress.parse("member", address);
      return NettyRequestChannel.connect(parsed.host(), parsed.port(), cluster, security);
    }

    @Override
    public void retainConnections(List<String> addresses) {
      schedule(0, () -> closeAllBut(addresses));
    }

    private void closeAllBut(List<String> addresses) {
      channels.forEach((address, channel) -> {
        if (!addresses.contains(address) && channels.remove(address, channel)) {
          channel.close();
        }
      });
    }

    void close() {
      timer.shutdown();
      closeAllBut(List.of());
    }
  }
}
