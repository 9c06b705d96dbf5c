package io.raftoral.workflow.internal.payload;

import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.PayloadException.CodecFailure;
import io.raftoral.workflow.PayloadStore;
import io.raftoral.workflow.ValueCodec;
import io.raftoral.workflow.ValueCodec.Encoded;
import io.raftoral.workflow.internal.spi.NodeSettings;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Base64;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Wraps values that a {@link ValueCodec} has encoded, as {@code encrypted(KEY:BYTES)} in Base64.
 * Inputs and messages, which must be comparable, use {@code encrypted(KEY:BYTES:DIGEST)}. No JSON
 * has this prefix, so envelopes are self-describing. They are text because they are also embedded
 * in strings, such as stack traces.
 *
 * <p><em>Sealing</em> puts a value into an envelope, and <em>opening</em> takes it out. A large
 * value is <em>offloaded</em> to the payload store instead. Its {@link ValueReference} counts as
 * sealed, and opening it blocks for the download.
 */
public final class Envelopes {
  /** Ends the error of a process that needs an encrypted value, and has no codec. */
  public static final String NO_CODEC =
      ", and no value codec is configured: configure the cluster's value codec on this node or client";

  /** Without a codec: values stay as they are, and those in envelopes cannot be read. */
  public static final Envelopes NONE = new Envelopes(() -> null, null, null, false);

  private static final String PREFIX = "encrypted(";
  private static final byte[] PREFIX_BYTES = PREFIX.getBytes(StandardCharsets.US_ASCII);

  /** Matches an embedded envelope, which may be truncated. */
  private static final Pattern EMBEDDED_ENVELOPE =
      Pattern.compile(
          "encrypted\\(([A-Za-z0-9._-]{1,64}):([A-Za-z0-9_-]++)(?::([A-Za-z0-9_-]++))?+(\\)|…|$)");

  /**
   * Twelve bytes, the length of a nonce alone. If something shorter looks like an envelope and does
   * not open, it is the application's own text, such as {@code encrypted(aes:256)}.
   */
  private static final int MIN_CIPHERTEXT_CHARS = 16;

  private static final Pattern KEY_ID = Pattern.compile("encrypted\\(([A-Za-z0-9._-]{1,64}):");

  private static final Pattern PLACEHOLDER =
      Pattern.compile("\\s*\"encrypted \\(key [A-Za-z0-9._-]{1,64}, \\d+ bytes\\)\"\\s*");
  private static final Base64.Encoder ENCODER = Base64.getUrlEncoder().withoutPadding();

  private final Supplier<@Nullable ValueCodec> codec;
  private final @Nullable LargeValues large;
  private final @Nullable ValueRelay relay;

  /** See {@link #forTransfer}. */
  private final boolean transfer;

  /** The parts of an envelope. */
  private record Parts(Encoded value, String digest) {}

  private Envelopes(
      Supplier<@Nullable ValueCodec> codec,
      @Nullable LargeValues large,
      @Nullable ValueRelay relay,
      boolean transfer) {
    this.relay = relay;
    this.transfer = transfer;
    this.large = large;
    this.codec = codec;
  }

  /** Returns the envelopes for a codec, which may be null. */
  public static Envelopes of(@Nullable ValueCodec codec) {
    return codec == null ? NONE : NONE.withCodec(() -> codec);
  }

  /** Returns a copy that looks up its codec on each use. */
  public Envelopes withCodec(Supplier<@Nullable ValueCodec> changed) {
    return new Envelopes(changed, large, relay, transfer);
  }

  /** Returns a copy that uses a payload store as a client does; null for none. */
  public Envelopes withStore(@Nullable PayloadStore store) {
    return new Envelopes(codec, store == null ? null : LargeValues.of(store), relay, transfer);
  }

  /** Returns a copy with the given access to a payload store. */
  public Envelopes with(LargeValues changed) {
    return new Envelopes(codec, changed, relay, transfer);
  }

  /** Returns a copy that can transfer large values through a node; null for one that cannot. */
  public Envelopes withRelay(@Nullable ValueRelay changed) {
    return new Envelopes(codec, large, changed, transfer);
  }

  /**
   * Returns a copy for what a node sends to clients and workers. It offloads only what does not fit
   * into a message, since the receiver may have no store.
   */
  public Envelopes forTransfer() {
    LargeValues temporary =
        large == null
            ? null
            : new LargeValues(
                large.store(), () -> LargeValues.TRANSFERS, large.nowMs(), large.random());
    return new Envelopes(codec, temporary, relay, true);
  }

  /** Returns the access to the payload store, or null if there is none. */
  public @Nullable LargeValues largeValues() {
    return large;
  }

  /** Returns the size limit of values: the payload store's, if there is one. */
  public int maxValueBytes(int withoutStore) {
    ValueRelay.Limits limits = limits();
    return limits == null ? withoutStore : limits.maxValueBytes();
  }

  private ValueRelay.@Nullable Limits limits() {
    if (large != null) {
      return new ValueRelay.Limits(large.store().thresholdBytes(), large.store().maxValueBytes());
    }
    return relay == null ? null : relay.limits();
  }

  /** Whether large values go to a payload store, directly or through another node. */
  public boolean offloads() {
    return limits() != null;
  }

  /** Returns what the cluster requires of an upload. A client asks a node for it. */
  public ValueRelay.UploadPolicy uploadPolicy(String workflowId) {
    return relay == null ? ValueRelay.UploadPolicy.unknown(workflowId) : relay.policy(workflowId);
  }

  /** Whether {@link #offload} would write a value to the payload store. */
  public boolean isLarge(byte[] json) {
    ValueRelay.Limits limits = limits();
    return limits != null
        && json.length > (transfer ? NodeSettings.MAX_PAYLOAD_BYTES : limits.thresholdBytes())
        && !isSealed(json);
  }

  /**
   * Writes a large value to the payload store, encrypted if values are, and returns its reference.
   * Returns any other value unchanged.
   *
   * @throws PayloadException if the store or the codec fails
   */
  public byte[] offload(String workflowId, byte[] json) {
    return isLarge(json) ? upload(uploadPolicy(workflowId), json) : json;
  }

  /** Like {@link #offload}, for a value of any size. */
  public byte[] upload(ValueRelay.UploadPolicy policy, byte[] json) {
    return upload(policy.tag(), json, policy.relay() || policy.encrypted() && !seal());
  }

  /** Writes a value to the store, or relays it if this process cannot do that safely. */
  public byte[] upload(String tag, byte[] json, boolean mustRelay) {
    TransferScope.admit(json.length);
    if (large == null || mustRelay || relay != null && relay.replacesStore()) {
      return Objects.requireNonNull(relay).upload(tag, json, transfer, this::seal);
    }
    if (!seal()) {
      return large.upload(tag, json, json.length, "").encode();
    }
    Encoded encoded = encode(Objects.requireNonNull(codec.get()), json);
    return large.upload(tag, encoded.bytes(), json.length, encoded.key()).encode();
  }

  /**
   * Downloads and verifies an object, without decrypting it.
   *
   * @throws PayloadException if the store fails, or the object is missing or corrupt
   */
  public byte[] fetchObject(ValueReference reference) {
    return download("a value", reference);
  }

  private byte[] download(String what, ValueReference reference) {
    try {
      return downloadDirectly(what, reference);
    } catch (PayloadException failed) {
      if (relay == null
          || !relay.replacesStore() && (relay.isMember() || LargeValues.isOutage(failed))) {
        throw failed;
      }
      if (large == null) {
        TransferScope.admit(reference.jsonBytes());
      }
      try {
        return relay.download(what, reference);
      } catch (PayloadException notRelayed) {
        throw relay.replacesStore() || LargeValues.isOutage(notRelayed) ? notRelayed : failed;
      }
    }
  }

  private byte[] downloadDirectly(String what, ValueReference reference) {
    if (large == null) {
      throw LargeValues.notConfigured(what, reference);
    }
    TransferScope.admit(reference.jsonBytes());
    return large.download(what, reference);
  }

  /** Returns a value as it would be stored without a payload store: as JSON, or in an envelope. */
  public byte[] inline(String what, byte[] stored) {
    ValueReference reference = ValueReference.of(stored);
    if (reference == null) {
      return stored;
    }
    byte[] content = download(what, reference);
    return reference.keyId().isEmpty()
        ? content
        : Payloads.bytes(PREFIX + reference.keyId() + ":" + ENCODER.encodeToString(content) + ")");
  }

  /** Returns the codec, or null if there is none. */
  public @Nullable ValueCodec codec() {
    return codec.get();
  }

  /** Whether a codec is configured. Values are then confidential, and must not be logged. */
  public boolean areSecret() {
    return codec.get() != null;
  }

  /**
   * Whether new values are currently encrypted.
   *
   * @throws PayloadException if the codec cannot tell; the caller must not store the value
   */
  public boolean seal() {
    try {
      ValueCodec valueCodec = codec.get();
      return valueCodec != null && valueCodec.encodes();
    } catch (Exception failed) {
      throw cannotEncrypt(failed);
    }
  }

  /** A codec or store that is written in Kotlin can throw any checked exception. */
  static void restoreInterrupt(Exception caught) {
    if (caught instanceof InterruptedException) {
      Thread.currentThread().interrupt();
    }
  }

  private static PayloadException cannotEncrypt(Exception failed) {
    restoreInterrupt(failed);
    return CodecFailure.ENCRYPTION.attachTo(
        new PayloadException("a value cannot be encrypted: " + failed.getMessage(), failed));
  }

  /** Whether the codec failed to encrypt or decrypt a value. */
  public static boolean isCodecFailure(PayloadException failure) {
    return CodecFailure.of(failure) != null;
  }

  /** Whether the codec failed to encrypt a value, as opposed to decrypting one. */
  public static boolean isEncryptionFailure(PayloadException failure) {
    return CodecFailure.of(failure) == CodecFailure.ENCRYPTION;
  }

  /**
   * Whether {@link #open} failed because the codec or the payload store is down, and not because a
   * working codec rejected the value.
   */
  public static boolean isCodecOutage(PayloadException failure) {
    return LargeValues.isFailure(failure)
        ? LargeValues.isOutage(failure)
        : failure.getCause() != null && !(failure.getCause() instanceof PayloadException);
  }

  /** Seals a value. Returns it unchanged if it is already sealed or encryption is off. */
  public byte[] seal(byte[] json) {
    return seal(json, false);
  }

  /** Seals the input of a start, with a digest for {@link #compare}. */
  public byte[] sealInput(byte[] json) {
    return seal(json, true);
  }

  /** Seals the value of a signal or update, with a digest for its {@link MessageHash}. */
  public byte[] sealMessage(String requestId, byte[] json) {
    return seal(json, valueCodec -> MessageHash.digest(valueCodec, requestId, json));
  }

  static MessageHash messageHash(byte[] envelope) {
    Parts parts = parts(Payloads.text(envelope));
    try {
      return parts == null
          ? MessageHash.NONE
          : MessageHash.ofDigest(parts.value.key(), Base64.getUrlDecoder().decode(parts.digest));
    } catch (IllegalArgumentException malformed) {
      return MessageHash.NONE;
    }
  }

  private byte[] seal(byte[] json, boolean withDigest) {
    return seal(json, withDigest ? valueCodec -> valueCodec.digest(json) : null);
  }

  private byte[] seal(byte[] json, @Nullable Function<ValueCodec, byte[]> digester) {
    ValueCodec valueCodec = codec.get();
    return valueCodec == null || isSealed(json) || !seal()
        ? json
        : Payloads.bytes(envelope(valueCodec, json, digester));
  }

  private static Encoded encode(ValueCodec valueCodec, byte[] value) {
    try {
      return Objects.requireNonNull(valueCodec.encode(value), "the codec returned null");
    } catch (Exception failed) {
      throw cannotEncrypt(failed);
    }
  }

  private static String envelope(
      ValueCodec valueCodec, byte[] value, @Nullable Function<ValueCodec, byte[]> digester) {
    Encoded encoded = encode(valueCodec, value);
    byte[] digest;
    try {
      digest = digester == null ? new byte[0] : digester.apply(valueCodec);
    } catch (Exception failed) {
      throw cannotEncrypt(failed);
    }
    return PREFIX
        + encoded.key()
        + ":"
        + ENCODER.encodeToString(encoded.bytes())
        + (digest.length == 0 ? "" : ":" + ENCODER.encodeToString(digest))
        + ")";
  }

  /**
   * Seals a non-empty string, such as an exception message. The caller must know that it is not
   * sealed yet, because plain text can look like an envelope.
   */
  public String seal(String text) {
    ValueCodec valueCodec = codec.get();
    return valueCodec == null || text.isEmpty() || !seal()
        ? text
        : envelope(valueCodec, Payloads.bytes(text), null);
  }

  /**
   * Returns a stored value encrypted with the current key. Returns the same array if the value
   * already uses that key, or if new values are not encrypted.
   *
   * @throws PayloadException if the value cannot be decrypted or encrypted
   */
  public byte[] reseal(byte[] stored) {
    return reseal(stored, false);
  }

  /** Like {@link #reseal}, for the input of a start. */
  public byte[] resealInput(byte[] stored) {
    return reseal(stored, true);
  }

  private byte[] reseal(byte[] stored, boolean withDigest) {
    if (!seal()) {
      return stored;
    }
    ValueReference reference = ValueReference.of(stored);
    if (reference != null) {
      String currentKey = keyId(seal(Payloads.bytes("null")));
      return currentKey.equals(reference.keyId())
          ? stored
          : upload(LargeValues.tagIn(reference.name()), open("a stored value", stored), false);
    }
    byte[] resealed = seal(open("a stored value", stored), withDigest);
    return !isSealed(resealed) || keyId(resealed).equals(keyId(stored)) ? stored : resealed;
  }

  /** The ID of the key that a stored value needs; empty if the value is not sealed. */
  private static String keyId(byte[] stored) {
    Parts parts = isSealed(stored) ? parts(Payloads.text(stored)) : null;
    return parts == null ? "" : parts.value.key();
  }

  /** Whether a value is in an envelope or in the payload store. */
  public static boolean isSealed(byte[] value) {
    return value.length > PREFIX_BYTES.length
            && value[0] == PREFIX_BYTES[0]
            && Arrays.equals(value, 0, PREFIX_BYTES.length, PREFIX_BYTES, 0, PREFIX_BYTES.length)
        || ValueReference.is(value);
  }

  /** Whether a text is in an envelope, or begins with one. */
  public static boolean isSealed(String text) {
    return text.startsWith(PREFIX);
  }

  /**
   * Returns the JSON of a stored value.
   *
   * @param what names the value in errors
   * @throws PayloadException if it is sealed and cannot be opened here
   */
  public byte[] open(String what, byte[] stored) {
    if (!isSealed(stored)) {
      return stored;
    }
    ValueReference reference = ValueReference.of(stored);
    if (reference != null) {
      return open(what, reference);
    }
    Parts parts = parts(Payloads.text(stored));
    if (parts == null) {
      throw new PayloadException(what + " is neither JSON nor an encrypted value");
    }
    ValueCodec valueCodec = codec.get();
    if (valueCodec == null) {
      throw unreadable(what, stored);
    }
    return decode(valueCodec, what, parts.value);
  }

  private byte[] open(String what, ValueReference reference) {
    if (reference.keyId().isEmpty()) {
      return download(what, reference);
    }
    ValueCodec valueCodec = codec.get();
    if (valueCodec == null) {
      throw withoutCodec(what, notice(reference.keyId(), reference.jsonBytes() + " bytes"));
    }
    return decode(valueCodec, what, new Encoded(reference.keyId(), download(what, reference)));
  }

  private static byte[] decode(ValueCodec valueCodec, String what, Encoded value) {
    try {
      return Objects.requireNonNull(valueCodec.decode(value), "the codec returned null");
    } catch (Exception failed) {
      restoreInterrupt(failed);
      throw CodecFailure.DECRYPTION.attachTo(
          new PayloadException(what + " cannot be decrypted: " + failed.getMessage(), failed));
    }
  }

  /** Returns the exception for a value that is unexpectedly sealed. */
  static PayloadException unreadable(String what, byte[] stored) {
    ValueReference reference = ValueReference.of(stored);
    return reference == null
        ? withoutCodec(what, NONE.showText(Payloads.text(stored)))
        : LargeValues.notConfigured(what, reference);
  }

  private static PayloadException withoutCodec(String what, String shown) {
    return new PayloadException(what + " is " + shown + NO_CODEC);
  }

  /** Opens a string that {@link #seal(String)} has sealed. */
  public String open(String what, String text) {
    return isSealed(text) ? Payloads.text(open(what, Payloads.bytes(text))) : text;
  }

  /**
   * Parses a string that is exactly one envelope, or returns null. Avoids regular expressions,
   * because values can be large.
   */
  private static @Nullable Parts parts(String text) {
    int keyEnd = text.indexOf(':');
    int bytesEnd = text.indexOf(':', keyEnd + 1);
    int end = text.length() - 1;
    return text.startsWith(PREFIX) && keyEnd > 0 && text.indexOf(')') == end
        ? parts(
            text.substring(PREFIX.length(), keyEnd),
            text.substring(keyEnd + 1, bytesEnd < 0 ? end : bytesEnd),
            bytesEnd < 0 ? "" : text.substring(bytesEnd + 1, end))
        : null;
  }

  private static @Nullable Parts parts(String key, String bytes, String digest) {
    try {
      return new Parts(new Encoded(key, Base64.getUrlDecoder().decode(bytes)), digest);
    } catch (IllegalArgumentException | ConfigurationException malformed) {
      return null;
    }
  }

  /** Whether two stored inputs are the same value. */
  public enum Comparison {
    SAME,
    DIFFERENT,
    /** The inputs must be decrypted to compare them: only one is sealed, or their keys differ. */
    UNKNOWN
  }

  /** Compares stored inputs without decrypting them, so the result is the same on every node. */
  public static Comparison compare(byte[] one, byte[] other) {
    if (Arrays.equals(one, other)) {
      return Comparison.SAME;
    }
    if (!isSealed(one) && !isSealed(other)) {
      return Comparison.DIFFERENT;
    }
    ValueReference left = ValueReference.of(one);
    ValueReference right = ValueReference.of(other);
    if (left != null && right != null && left.keyId().isEmpty() && right.keyId().isEmpty()) {
      return left.sha256().equals(right.sha256()) ? Comparison.SAME : Comparison.DIFFERENT;
    }
    Parts first = isSealed(one) ? parts(Payloads.text(one)) : null;
    Parts second = isSealed(other) ? parts(Payloads.text(other)) : null;
    if (first == null
        || second == null
        || first.digest.isEmpty()
        || second.digest.isEmpty()
        || !first.value.key().equals(second.value.key())) {
      return Comparison.UNKNOWN;
    }
    return first.digest.equals(second.digest) ? Comparison.SAME : Comparison.DIFFERENT;
  }

  /** Whether a string contains an envelope, which {@link #showText} would replace. */
  public static boolean isEmbeddedIn(String text) {
    return text.contains(PREFIX);
  }

  /** Whether JSON is what {@link #show} returns for a value that it cannot decrypt. */
  public static boolean isPlaceholder(String json) {
    return PLACEHOLDER.matcher(json).matches();
  }

  /** A stored value for display: JSON, or a JSON string which says that it is encrypted. */
  public String show(String stored) {
    Parts parts = isSealed(stored) ? parts(stored) : null;
    if (parts == null) {
      return showText(stored);
    }
    String value = opened(parts);
    return value == null
        ? "\"" + notice(parts.value.key(), parts.value.bytes().length + " bytes") + "\""
        : value;
  }

  /**
   * Passes the key ID of every envelope in a string to {@code action}, including envelopes that
   * were cut off.
   */
  public static void forEachKeyId(String text, Consumer<String> action) {
    Matcher match = KEY_ID.matcher(text);
    while (match.find()) {
      action.accept(match.group(1));
    }
  }

  /**
   * Prepares a string with embedded envelopes, such as a stack trace, for display. JSON is returned
   * unchanged, because a value is only ever sealed as a whole.
   */
  public String showText(String text) {
    return text.contains(PREFIX) && !JsonTrees.isJson(text)
        ? EMBEDDED_ENVELOPE
            .matcher(text)
            .replaceAll(match -> Matcher.quoteReplacement(shown(match)))
        : text;
  }

  private String shown(MatchResult match) {
    boolean complete = match.group(4).equals(")");
    Parts parts = complete ? parts(match.group(1), match.group(2), "") : null;
    String value = parts == null ? null : opened(parts);
    if (value == null && complete && match.group(2).length() < MIN_CIPHERTEXT_CHARS) {
      return match.group();
    }
    return value != null
        ? value
        : parts == null
            ? notice(match.group(1), "too long to be shown") + (complete ? "" : match.group(4))
            : notice(match.group(1), parts.value.bytes().length + " bytes");
  }

  private static String notice(String key, String size) {
    return "encrypted (key " + key + ", " + size + ")";
  }

  /** Decrypts an envelope; null if the codec or key is missing. */
  private @Nullable String opened(Parts parts) {
    try {
      ValueCodec valueCodec = codec.get();
      return valueCodec == null ? null : Payloads.text(valueCodec.decode(parts.value));
    } catch (Exception withoutKey) {
      restoreInterrupt(withoutKey);
      return null;
    }
  }
}
