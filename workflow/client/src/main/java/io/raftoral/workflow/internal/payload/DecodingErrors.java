package io.raftoral.workflow.internal.payload;

import io.raftoral.workflow.PayloadException;
import java.time.DateTimeException;
import tools.jackson.core.JacksonException;
import tools.jackson.core.exc.StreamReadException;
import tools.jackson.databind.exc.InvalidFormatException;
import tools.jackson.databind.exc.InvalidTypeIdException;

/** Words the refusals of request values that cannot be decoded. */
public final class DecodingErrors {
  private DecodingErrors() {}

  /**
   * Returns the message for the sender, without Jackson's quotation of a value that was sent
   * encrypted. The sender may have copied that ciphertext without having its key.
   */
  public static String forSender(PayloadException failure, Envelopes envelopes, byte[] sent) {
    String message = String.valueOf(failure.getMessage());
    if (!envelopes.areSecret()
        || !Envelopes.isSealed(sent)
        || !(failure.getCause() instanceof JacksonException cause)) {
      return message;
    }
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
}
