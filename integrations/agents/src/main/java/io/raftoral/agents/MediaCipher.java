package io.raftoral.agents;

import io.raftoral.workflow.NodeStatus;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.ValueCodec;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.internal.client.ProtocolClient;
import io.raftoral.workflow.internal.support.CommitGuard;
import io.raftoral.workflow.internal.wire.Format;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Encrypts media objects with the codec of the node that executes the current side effect, or else
 * with that of a client. An encrypted object is {@code raftoral-encrypted:KEY:} and the ciphertext.
 */
final class MediaCipher {
  private static final String PREFIX = "raftoral-encrypted:";
  private static final Pattern HEADER = Pattern.compile(PREFIX + "([\\w.-]{1,64}):");
  private static final int MAX_HEADER_BYTES = 128;

  private final Supplier<@Nullable RaftoralClient> client;
  private volatile boolean isUpgraded;

  MediaCipher(Supplier<@Nullable RaftoralClient> client) {
    this.client = client;
  }

  /** Returns the object to store, which is {@code content} itself if nothing is encrypted. */
  byte[] seal(byte[] content) {
    ValueCodec codec = codec();
    if (codec == null || !codec.encodes() || hasOlderNodes()) {
      return content;
    }
    ValueCodec.Encoded encoded = codec.encode(content);
    byte[] header = (PREFIX + encoded.key() + ":").getBytes(StandardCharsets.US_ASCII);
    return ByteBuffer.allocate(header.length + encoded.bytes().length)
        .put(header)
        .put(encoded.bytes())
        .array();
  }

  /** Decrypts an object, or returns it unchanged if it is not encrypted. */
  byte[] open(byte[] stored) {
    int length = Math.min(stored.length, MAX_HEADER_BYTES);
    Matcher header = HEADER.matcher(new String(stored, 0, length, StandardCharsets.ISO_8859_1));
    if (!header.lookingAt()) {
      return stored;
    }
    ValueCodec codec = codec();
    if (codec == null) {
      throw new IllegalStateException(
          "it is encrypted with key "
              + header.group(1)
              + ": configure the cluster's value codec, and outside of a side effect use LargeMedia.withCodecOf");
    }
    return codec.decode(
        new ValueCodec.Encoded(
            header.group(1), Arrays.copyOfRange(stored, header.end(), stored.length)));
  }

  private static @Nullable CommitGuard step() {
    return Workflow.isEffect() && Workflow.effect().progress() instanceof CommitGuard step
        ? step
        : null;
  }

  private @Nullable ValueCodec codec() {
    CommitGuard step = step();
    if (step != null) {
      return step.valueCodec();
    }
    return client.get() instanceof ProtocolClient own ? own.envelopes().codec() : null;
  }

  /** A node of 0.10.0 would take an encrypted object for a corrupt one, and fail its run. */
  private boolean hasOlderNodes() {
    CommitGuard step = step();
    if (step != null) {
      return step.format() < Format.ELEVENTH;
    }
    if (isUpgraded) {
      return false;
    }
    int format =
        Objects.requireNonNull(client.get()).clusterStatus(false).nodes().stream()
            .mapToInt(NodeStatus::format)
            .max()
            .orElseThrow();
    isUpgraded = format >= Format.ELEVENTH;
    return Format.hasBeenRaised(format) && format < Format.ELEVENTH;
  }
}
