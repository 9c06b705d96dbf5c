package io.raftoral.workflow.internal.wire;

import io.raftoral.workflow.RefusedException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.UUID;
import java.util.regex.Pattern;
import java.util.zip.CRC32;
import org.jspecify.annotations.Nullable;

/**
 * Identifies a {@link io.raftoral.workflow.Completion}, through which a workflow awaits a response
 * from an external system. The response is a signal whose name and request ID both contain {@code
 * id}. The name keeps the response away from every other completion, and the request ID makes the
 * first response win.
 *
 * <p>The text form is URL-safe Base64 of a version byte, the UUID, the name's length, the name, the
 * workflow ID and a CRC-32. The checksum turns a truncated or mistyped token into an error, instead
 * of a response that nothing awaits.
 */
public record CompletionToken(String workflowId, String name, UUID id) {
  /** Keeps the signal name within its limit of 128 characters. */
  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9._-]{1,64}");

  private static final String SIGNAL_PREFIX = "raftoral.completion:";
  private static final byte VERSION = 1;
  private static final int HEADER_BYTES = 2 + 2 * Long.BYTES;

  /** More than the longest name and workflow ID need. */
  private static final int MAX_CHARS = 512;

  /**
   * Validates the name of a completion.
   *
   * @throws IllegalArgumentException if the name is invalid
   */
  public static void checkName(String name) {
    if (!NAME.matcher(name).matches()) {
      throw new IllegalArgumentException(
          "completion name \""
              + name
              + "\" must have 1 to 64 letters, digits, dots, underscores or dashes");
    }
  }

  /**
   * Returns the ID of a new completion: a UUID of version 8 that begins with 48 bits of the run's
   * number. The journal records it, so the token stays the same on every release and after a
   * restart.
   */
  public static UUID newId(long run, UUID random) {
    return new UUID(
        run << 16 | 0x8000L | random.getMostSignificantBits() & 0xFFFL,
        random.getLeastSignificantBits());
  }

  /** Returns the run that created a completion, or 0 if release 0.4.0 created it. */
  public static long runOf(UUID id) {
    return id.version() == 8 ? id.getMostSignificantBits() >>> 16 : 0;
  }

  /** Returns the ID of the completion that a signal responds to, or null for any other signal. */
  public static @Nullable UUID idOf(String signal) {
    try {
      return isResponse(signal)
          ? UUID.fromString(signal.substring(signal.lastIndexOf(':') + 1))
          : null;
    } catch (IllegalArgumentException notAnId) {
      return null;
    }
  }

  /** Returns the name of the signal that carries the response. */
  public String signal() {
    return SIGNAL_PREFIX + name + ":" + id();
  }

  /** Returns the request ID of the response. */
  public String requestId() {
    return requestIdOf(id);
  }

  /** Returns the request ID of the response to the completion with this ID. */
  public static String requestIdOf(UUID id) {
    return "completion-" + id;
  }

  /** Returns whether a signal carries the response to a completion. */
  public static boolean isResponse(String signal) {
    return signal.startsWith(SIGNAL_PREFIX);
  }

  /**
   * Removes the UUID from a response's signal name, so that completions with one name share a key.
   */
  public static String withoutId(String signal) {
    return isResponse(signal) ? signal.substring(0, signal.lastIndexOf(':') + 1) : signal;
  }

  /** Returns the text form. */
  public String encode() {
    byte[] workflow = workflowId.getBytes(StandardCharsets.UTF_8);
    ByteBuffer bytes =
        ByteBuffer.allocate(HEADER_BYTES + name.length() + workflow.length + Integer.BYTES);
    bytes.put(VERSION).putLong(id.getMostSignificantBits()).putLong(id.getLeastSignificantBits());
    bytes.put((byte) name.length()).put(name.getBytes(StandardCharsets.US_ASCII)).put(workflow);
    bytes.putInt(checksum(bytes.array(), bytes.position()));
    return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes.array());
  }

  /**
   * Parses the text form.
   *
   * @throws RefusedException with code {@code BAD_REQUEST} if the text is not a token
   */
  public static CompletionToken parse(String token) {
    if (token.length() > MAX_CHARS) {
      throw malformed();
    }
    byte[] bytes;
    try {
      bytes = Base64.getUrlDecoder().decode(token);
    } catch (IllegalArgumentException notBase64) {
      throw malformed();
    }
    ByteBuffer buffer = ByteBuffer.wrap(bytes);
    int end = bytes.length - Integer.BYTES;
    if (end <= HEADER_BYTES
        || buffer.getInt(end) != checksum(bytes, end)
        || buffer.get() != VERSION) {
      throw malformed();
    }
    UUID id = new UUID(buffer.getLong(), buffer.getLong());
    int nameEnd = HEADER_BYTES + Byte.toUnsignedInt(buffer.get());
    if (nameEnd >= end) {
      throw malformed();
    }
    String name =
        new String(bytes, HEADER_BYTES, nameEnd - HEADER_BYTES, StandardCharsets.US_ASCII);
    if (!NAME.matcher(name).matches()) {
      throw malformed();
    }
    return new CompletionToken(
        new String(bytes, nameEnd, end - nameEnd, StandardCharsets.UTF_8), name, id);
  }

  private static int checksum(byte[] bytes, int length) {
    CRC32 crc = new CRC32();
    crc.update(bytes, 0, length);
    return (int) crc.getValue();
  }

  private static RefusedException malformed() {
    return new RefusedException(
        RefusedException.Code.BAD_REQUEST,
        "the completion token is malformed or truncated; pass the value of Completion.token() unchanged");
  }
}
