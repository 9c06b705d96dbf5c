package io.raftoral.workflow.internal.spi;

import io.micrometer.observation.ObservationRegistry;
import io.raftoral.workflow.AesGcm;
import io.raftoral.workflow.ClientInterceptor;
import io.raftoral.workflow.ClientOptions;
import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.ObjectStore;
import io.raftoral.workflow.PayloadStore;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.RestartPlan;
import io.raftoral.workflow.ValueCodec;
import io.raftoral.workflow.WorkflowType;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/** What the API needs from the client module: clients, and the code behind its factories. */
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

  /** See {@link RaftoralClient#restartPlan}. */
  RestartPlan restartPlan(RaftoralClient client, String id, long run);

  /** See {@link ObjectStore#directory}. */
  ObjectStore directoryStore(Path directory);

  /** See {@link HostPort#parse}. */
  HostPort parseAddress(String what, String text);

  /** See {@link HostPort#isLoopback}. */
  boolean isLoopback(HostPort address);

  /** Returns a logger that never blocks its caller. */
  Logger logger(Class<?> owner);

  /** Returns the implementation of {@code RaftoralTraces}. */
  SpanRecorder tracer(ObservationRegistry registry);

  /** Returns the cipher of {@link AesGcm}. */
  ValueCipher aesGcm();

  /** Encrypts values with a given key. */
  interface ValueCipher {
    /** Encrypts a value, after compressing it if that is requested and makes it shorter. */
    byte[] encrypt(String keyId, byte[] key, byte[] value, boolean compress);

    /** Reverses {@link #encrypt}. */
    byte[] decrypt(String keyId, byte[] key, byte[] encrypted);

    /** See {@link ValueCodec#digest}. */
    byte[] digest(String keyId, byte[] key, byte[] value);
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
