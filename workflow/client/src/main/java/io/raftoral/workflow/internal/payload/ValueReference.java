package io.raftoral.workflow.internal.payload;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Stands for a value in the payload store: {@code
 * large_value_in_payload_store(NAME:SIZE:SHA256:KEY)}. This is not JSON, so no user's value can be
 * mistaken for it, and a parser that does not know references quotes the first word in its error.
 *
 * @param name the name of the object
 * @param jsonBytes the size of the value as JSON
 * @param sha256 the checksum of the object, which is ciphertext if there is a key
 * @param keyId the encryption key; empty if the object is JSON
 */
public record ValueReference(String name, int jsonBytes, String sha256, String keyId) {
  private static final String PREFIX = "large_value_in_payload_store(";
  private static final byte[] PREFIX_BYTES = PREFIX.getBytes(StandardCharsets.US_ASCII);
  private static final int MAX_BYTES = 512;

  /** Accepts only names that {@link LargeValues} creates, since clients send references too. */
  private static final Pattern FORM =
      Pattern.compile(
          Pattern.quote(PREFIX)
              + "((?:transfers|values/[A-Za-z0-9_-]{1,64})/"
              + LargeValues.FILE_NAME
              + "):(\\d{1,9}):([0-9a-f]{64}):([A-Za-z0-9._-]{0,64})\\)");

  /** Parses a stored value as a reference. Returns null if it is not a reference. */
  public static @Nullable ValueReference of(byte[] stored) {
    if (stored.length <= PREFIX_BYTES.length
        || stored.length > MAX_BYTES
        || stored[0] != PREFIX_BYTES[0]
        || !Arrays.equals(stored, 0, PREFIX_BYTES.length, PREFIX_BYTES, 0, PREFIX_BYTES.length)) {
      return null;
    }
    Matcher found = FORM.matcher(new String(stored, StandardCharsets.ISO_8859_1));
    return found.matches() ? of(found) : null;
  }

  private static ValueReference of(Matcher found) {
    return new ValueReference(
        found.group(1), Integer.parseInt(found.group(2)), found.group(3), found.group(4));
  }

  /** Whether a stored value is a reference. */
  public static boolean is(byte[] stored) {
    return of(stored) != null;
  }

  /** Returns the size of a stored value once it has been downloaded. */
  public static int sizeOf(byte[] stored) {
    ValueReference reference = of(stored);
    return reference == null ? stored.length : reference.jsonBytes;
  }

  /** Finds the references in encoded records, including any that a user's string merely quotes. */
  public static void forEachIn(byte[] records, Consumer<ValueReference> action) {
    Matcher found = FORM.matcher(new String(records, StandardCharsets.ISO_8859_1));
    while (found.find()) {
      action.accept(of(found));
    }
  }

  /** Returns the stored form. */
  public byte[] encode() {
    return Payloads.bytes(PREFIX + name + ":" + jsonBytes + ":" + sha256 + ":" + keyId + ")");
  }
}
