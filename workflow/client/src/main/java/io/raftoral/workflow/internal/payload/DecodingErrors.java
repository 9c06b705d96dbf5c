package io.raftoral.workflow.internal.payload;

import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.internal.base.Texts;
import java.time.DateTimeException;
import tools.jackson.core.JacksonException;
import tools.jackson.core.exc.StreamReadException;
import tools.jackson.databind.exc.InvalidFormatException;
import tools.jackson.databind.exc.InvalidTypeIdException;

/**
 * Words the refusals of request values. A sender may have copied a ciphertext without having its
 * key, so the reason for refusing an encrypted value is encrypted too: it may name properties, or
 * quote the value or an exception.
 */
public final class DecodingErrors {
  /** Precedes the envelope, and also starts its content, so that no other value is opened. */
  private static final String REFUSED = "the encrypted value is not valid: ";

  private static final int MAX_REASON_CHARS = 2_000;

  private DecodingErrors() {}

  /** Returns the message for the sender of a value that cannot be decoded. */
  public static String forSender(PayloadException failure, Envelopes envelopes, byte[] sent) {
    String message = String.valueOf(failure.getMessage());
    boolean isEncrypted = envelopes.areSecret() && Envelopes.isSealed(sent);
    return forSender(
        isEncrypted && failure.getCause() instanceof JacksonException cause
            ? withoutQuotation(message, cause)
            : message,
        envelopes,
        sent);
  }

  /** Even a sender with the key may log the message, or store it as a failed outbox start. */
  private static String withoutQuotation(String message, JacksonException cause) {
    String quoting = String.valueOf(cause.getOriginalMessage());
    return switch (cause) {
      case InvalidFormatException invalid ->
          message.replace(
              quoting, "the encrypted value is not valid for " + invalid.getTargetType());
      case InvalidTypeIdException ignored ->
          message.replace(quoting, "the encrypted value names no known subtype");
      case StreamReadException ignored ->
          message.replace(quoting, "the encrypted value is malformed or out of range");
      default ->
          cause.getCause() instanceof DateTimeException
              ? message.replace(quoting, "the encrypted value is not a valid time")
              : message;
    };
  }

  /** Returns the message for the sender of a refused value. It must end the refusal. */
  public static String forSender(String reason, Envelopes envelopes, byte[] sent) {
    if (!envelopes.areSecret() || !Envelopes.isSealed(sent)) {
      return reason;
    }
    String withheld = REFUSED + "this node cannot encrypt the reason";
    try {
      String sealed = envelopes.seal(REFUSED + Texts.cut(reason, MAX_REASON_CHARS));
      return Envelopes.isSealed(sealed) ? REFUSED + sealed : withheld;
    } catch (PayloadException codecOutage) {
      return withheld;
    }
  }

  /** Decrypts the reason at the end of a refusal, if there is one and the key is available. */
  public static String open(String message, Envelopes envelopes) {
    int start = message.lastIndexOf(REFUSED);
    if (start < 0) {
      return message;
    }
    String sealed = message.substring(start + REFUSED.length());
    boolean isOneEnvelope =
        Envelopes.isSealed(sealed) && sealed.indexOf(')') == sealed.length() - 1;
    String reason = isOneEnvelope ? envelopes.showText(sealed) : "";
    return message.substring(0, start)
        + (reason.startsWith(REFUSED)
            ? reason.substring(REFUSED.length())
            : REFUSED + Envelopes.NONE.showText(sealed));
  }
}
