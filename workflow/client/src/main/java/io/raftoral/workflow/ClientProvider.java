package io.raftoral.workflow;

import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Creates clients on behalf of {@link RaftoralClient#connect(ClientOptions)}. This is a service
 * provider interface, not intended for applications.
 */
public interface ClientProvider {
  /** Creates a remote client; see {@link RaftoralClient#connect(ClientOptions)}. */
  RaftoralClient connect(ClientOptions options);

  /**
   * Creates a client for a node in this process, which it obtains from the supplier on each
   * request; see {@link NodeBuilder#client()}.
   */
  RaftoralClient of(
      Supplier<RaftoralNode> node,
      Duration timeout,
      List<ClientInterceptor> interceptors,
      @Nullable ValueCodec codec);

  /**
   * Adds a payload store to a client that this provider created. Use the returned client instead of
   * the given one.
   */
  default RaftoralClient withPayloadStore(RaftoralClient client, PayloadStore store) {
    throw new UnsupportedOperationException("this provider cannot use " + store);
  }

  /** Like {@link #withPayloadStore}, for a codec that may be configured later. */
  default RaftoralClient withCodec(RaftoralClient client, Supplier<@Nullable ValueCodec> codec) {
    return client;
  }

  /** Returns the position from which {@link RaftoralClient#retryStep} restarts a finished run. */
  static long retryPoint(RaftoralClient client, RunDescription run, String step) {
    return RestartPoint.forRetry(client, run, step);
  }

  /** Says which step the suggested restart of a run may apply twice; empty if none. */
  static String restartKeyWarning(RaftoralClient client, String id, long run) {
    return RestartPoint.keyWarning(client, id, run);
  }

  /**
   * Whether a restart with this request ID was executed. Asks for a position that no journal has,
   * which only a duplicate gets past.
   */
  static boolean isRepeatedRestart(RaftoralClient client, String id, String requestId) {
    try {
      client.restart(id, Long.MAX_VALUE, requestId);
      return true;
    } catch (RefusedException refused) {
      if (refused.code() != RefusedException.Code.BAD_REQUEST) {
        throw refused;
      }
      return false;
    }
  }

  /** The calls that typed operations need beyond the public API. */
  interface JsonCalls {
    /**
     * Update-with-start for a specific version of a type, with the update's value and result as
     * JSON.
     */
    <I> String startAndUpdateJson(
        WorkflowType<I, ?> type, String id, I input, String update, String json);
  }
}
