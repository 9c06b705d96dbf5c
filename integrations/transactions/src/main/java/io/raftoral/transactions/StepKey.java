package io.raftoral.transactions;

import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.internal.client.SimulationHost;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The primary key of a transactional step's row in {@link StepTable}: the operation key {@code
 * CLUSTER-ID/WORKFLOW/RUN/POSITION}, percent-encoded as ASCII so that keys stay distinct in every
 * database.
 */
final class StepKey {
  /**
   * The column's length. A workflow ID has at most 256 bytes, each encoded in up to three
   * characters.
   */
  private static final int MAX_LENGTH = 1024;

  private static final Pattern PARTS = Pattern.compile("([^/]*)/(.*)/(\\d{1,18})/[^/]*");

  /** The run whose side effect has made a row. */
  record Run(String cluster, String workflowId, long number) {
    /**
     * Whether the run belongs to this cluster. Keys of runs that began under release 0.1.0 have no
     * cluster ID.
     */
    boolean isOf(ClusterIdentity owner) {
      return cluster.equals(owner.name())
          || !owner.id().isEmpty() && cluster.equals(owner.name() + "-" + owner.id());
    }
  }

  private StepKey() {}

  static String encode(String operationKey) {
    StringBuilder key = new StringBuilder(operationKey.length() + 16);
    for (byte each : operationKey.getBytes(StandardCharsets.UTF_8)) {
      if (each > ' ' && each < 0x7f && each != '%' && each != '+') {
        key.append((char) each);
      } else {
        key.append('%')
            .append(Character.forDigit(each >> 4 & 0xf, 16))
            .append(Character.forDigit(each & 0xf, 16));
      }
    }
    return key.toString();
  }

  static String of(String operationKey) {
    String key = encode(operationKey);
    if (key.length() > MAX_LENGTH) {
      throw new ConfigurationException(
          "the operation key "
              + operationKey
              + " has "
              + key.length()
              + " characters, but at most "
              + MAX_LENGTH
              + " can be stored");
    }
    return key;
  }

  /** Simulated clusters repeat their operation keys, so each has its own namespace. */
  static String ofCurrentStep(String operationKey) {
    return of(
        SimulationHost.CURRENT.isBound()
            ? SimulationHost.CURRENT.get() + ":" + operationKey
            : operationKey);
  }

  /** Parses the run from a key; null if it is not an operation key. */
  static @Nullable Run run(String key) {
    Matcher parts = PARTS.matcher(key);
    return parts.matches()
        ? new Run(decoded(parts.group(1)), decoded(parts.group(2)), Long.parseLong(parts.group(3)))
        : null;
  }

  static String decoded(String part) {
    return URLDecoder.decode(part, StandardCharsets.UTF_8);
  }
}
