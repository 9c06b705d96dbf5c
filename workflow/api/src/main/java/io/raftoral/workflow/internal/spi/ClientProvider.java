package io.raftoral.workflow.internal.spi;

import io.raftoral.workflow.ClientInterceptor;
import io.raftoral.workflow.ClientOptions;
import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.PayloadStore;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralException;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunDescription;
import io.raftoral.workflow.ValueCodec;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.restart.RestartPoint;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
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
  RaftoralClient withPayloadStore(RaftoralClient client, PayloadStore store);

  /** Like {@link #withPayloadStore}, for a codec that may be configured later. */
  RaftoralClient withCodec(RaftoralClient client, Supplier<@Nullable ValueCodec> codec);

  /** Marks a failure of the value codec, whose exception class and cause programs can observe. */
  enum CodecFailure {
    ENCRYPTION,
    DECRYPTION;

    /** Returns null unless the codec has failed. */
    public static @Nullable CodecFailure of(PayloadException failure) {
      return failure.codecFailure;
    }

    /** Marks a new exception, and returns it. */
    public PayloadException attachTo(PayloadException failure) {
      failure.codecFailure = this;
      return failure;
    }
  }

  /** Refines {@link RefusedException.Code}, which cannot grow without breaking users' switches. */
  enum RefusalDetail {
    NONE,
    /** The caller lacks a certificate, a role or the right to take a task. */
    DENIED,
    /** The node cannot read the request, usually because it runs an older release. */
    UNSUPPORTED;

    /** Returns the detail of a failed request. */
    public static RefusalDetail of(RaftoralException failure) {
      if (!(failure instanceof RefusedException refused)) {
        return NONE;
      }
      return refused.detail != null ? refused.detail : infer(String.valueOf(refused.getMessage()));
    }

    /**
     * The only place that recognizes a refusal by its message. An exception that an interceptor has
     * copied lacks the detail, and a denial must not count as a permanent failure.
     */
    public static RefusalDetail infer(String message) {
      if (message.matches("[\\w.-]+ is not authorized: .*")) {
        return DENIED;
      }
      return message.matches("(?s)[^:\"]+ cannot read the request: .*") ? UNSUPPORTED : NONE;
    }

    /** Adds this detail to a new exception, and returns the exception. */
    public RaftoralException attachTo(RaftoralException failure) {
      if (failure instanceof RefusedException refused) {
        refused.detail = this;
      }
      return failure;
    }
  }

  /** Returns the position from which {@link RaftoralClient#retryStep} restarts a finished run. */
  static long retryPoint(RaftoralClient client, RunDescription run, String step) {
    return retryPoint(client, run, step, warning -> {});
  }

  /** Returns the position of a retry, and reports a risk that does not refuse it. */
  static long retryPoint(
      RaftoralClient client, RunDescription run, String step, Consumer<String> onWarning) {
    return RestartPoint.forRetry(client, run, step, onWarning);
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
