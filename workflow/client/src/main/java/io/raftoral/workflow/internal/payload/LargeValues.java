package io.raftoral.workflow.internal.payload;

import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.PayloadStore;
import io.raftoral.workflow.RaftoralException;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.internal.support.Sha256;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Writes and reads the objects of a payload store. Every upload gets a new name, {@code
 * FOLDER/TIME-TAG} and a random number, so an object that nothing refers to is never needed again.
 * Thread-safe.
 *
 * @param folder supplies the folder for new uploads
 */
public record LargeValues(
    PayloadStore store, Supplier<String> folder, LongSupplier nowMs, LongSupplier random) {
  /** The folder for values on their way between a node and a client or worker. */
  public static final String TRANSFERS = "transfers/";

  /** The pattern of a name within its folder. */
  public static final String FILE_NAME = "\\d{1,18}-[0-9a-f]{32}";

  private static final int TAG_CHARS = 16;
  private static final String CANNOT_WRITE = " cannot be written to the payload store";
  private static final String CANNOT_READ = " cannot be read from the payload store";
  private static final String UNAVAILABLE = " is unavailable: ";
  private static final String RELAY = "the transfer through a node" + UNAVAILABLE;

  /** The cause of every exception that is due to the payload store. */
  private static final class StoreFailure extends Exception {
    private static final long serialVersionUID = 1L;

    /** Takes the store's exception; null if the store has responded. */
    StoreFailure(String message, @Nullable Exception outage) {
      super(message, outage, false, false);
    }
  }

  /** Creates the instance for a client or worker, which uploads to {@link #TRANSFERS}. */
  public static LargeValues of(PayloadStore store) {
    return new LargeValues(
        store, () -> TRANSFERS, System::currentTimeMillis, new SecureRandom()::nextLong);
  }

  /** Returns the folder for the values to which a cluster's state refers. */
  public static String folderOf(String clusterId) {
    if (clusterId.isEmpty()) {
      throw new IllegalStateException("the cluster has no ID yet");
    }
    return "values/" + clusterId + "/";
  }

  /**
   * Returns the part of an object's name that identifies its workflow ID, so that the object can be
   * erased even after its run has expired.
   */
  public static String tag(String clusterId, String workflowId) {
    return Sha256.hex(Payloads.bytes(clusterId + "/" + workflowId)).substring(0, TAG_CHARS);
  }

  /** Returns the tag in an object's name. Release 0.5.0 wrote a random number in its place. */
  public static String tagIn(String name) {
    int start = name.lastIndexOf('-') + 1;
    return name.substring(start, start + TAG_CHARS);
  }

  /** Stores an object under a new name. */
  public ValueReference upload(String tag, byte[] content, int jsonBytes, String keyId) {
    HexFormat hex = HexFormat.of();
    try {
      String name =
          folder.get() + nowMs.getAsLong() + "-" + tag + hex.toHexDigits(random.getAsLong());
      store.objects().put(name, content);
      return new ValueReference(name, jsonBytes, Sha256.hex(content), keyId);
    } catch (Exception outage) {
      Envelopes.restoreInterrupt(outage);
      throw failure(
          "a value of " + jsonBytes + " bytes" + CANNOT_WRITE,
          store.objects() + UNAVAILABLE + outage,
          outage);
    }
  }

  byte[] download(String what, ValueReference reference) {
    String object = "object " + reference.name() + " in " + store.objects();
    Optional<byte[]> content;
    try {
      content = store.objects().get(reference.name());
    } catch (Exception outage) {
      Envelopes.restoreInterrupt(outage);
      throw failure(what + CANNOT_READ, object + UNAVAILABLE + outage, outage);
    }
    if (content.isEmpty()) {
      throw failure(
          what + CANNOT_READ,
          object + " is missing; restore it, or check that all processes use the same store",
          null);
    }
    if (!Sha256.hex(content.get()).equals(reference.sha256())) {
      throw failure(
          what + CANNOT_READ,
          object + " is corrupt; restore the version with SHA-256 " + reference.sha256(),
          null);
    }
    return content.get();
  }

  /** Returns the error of a process that has no payload store. */
  static PayloadException notConfigured(String what, ValueReference reference) {
    return failure(
        what + CANNOT_READ,
        "it is object "
            + reference.name()
            + " of "
            + reference.jsonBytes()
            + " bytes, and this process has no payload store; configure the cluster's store",
        null);
  }

  /** Returns the error for an upload that no node has accepted. */
  public static PayloadException uploadNotRelayed(RaftoralException cause) {
    return failure("a value" + CANNOT_WRITE, RELAY + cause.getMessage(), cause);
  }

  /** Returns the error for a download that no node has served. */
  public static PayloadException downloadNotRelayed(String what, RefusedException cause) {
    return cause.retryable()
        ? failure(what + CANNOT_READ, RELAY + cause.getMessage(), cause)
        : failure(what + CANNOT_READ, String.valueOf(cause.getMessage()), null);
  }

  private static PayloadException failure(String what, String why, @Nullable Exception outage) {
    return new PayloadException(what + ": " + why, new StoreFailure(why, outage));
  }

  /** Whether the store is unavailable or not configured, or an object is missing or corrupt. */
  public static boolean isFailure(PayloadException failure) {
    return failure.getCause() instanceof StoreFailure;
  }

  /** Whether the store is unavailable, so that a retry may succeed. */
  public static boolean isOutage(PayloadException failure) {
    return failure.getCause() instanceof StoreFailure cause && cause.getCause() != null;
  }
}
