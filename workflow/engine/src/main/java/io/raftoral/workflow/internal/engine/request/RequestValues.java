package io.raftoral.workflow.internal.engine.request;

import io.raftoral.workflow.LimitExceededException;
import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RefusedException.Code;
import io.raftoral.workflow.internal.payload.Envelopes;
import io.raftoral.workflow.internal.payload.ValueReference;
import java.util.function.UnaryOperator;

/** Encrypts and decrypts the values of client requests, and turns failures into refusals. */
public final class RequestValues {
  private RequestValues() {}

  /**
   * Decrypts what a client has sent. A codec outage is retryable; a value that a working codec
   * cannot read is a bad request.
   */
  public static byte[] open(Envelopes envelopes, String what, byte[] sent) {
    int size = ValueReference.sizeOf(sent);
    int max = envelopes.maxValueBytes(Integer.MAX_VALUE);
    if (size > max && ValueReference.is(sent)) {
      throw new LimitExceededException(
          what
              + " has "
              + size
              + " bytes, which exceeds the payload store's limit of "
              + max
              + " bytes");
    }
    try {
      return envelopes.open(what, sent);
    } catch (PayloadException failure) {
      throw refusal(
          Envelopes.isCodecOutage(failure) ? Code.UNAVAILABLE : Code.BAD_REQUEST, failure);
    }
  }

  /** Encrypts a value. A failure is never the client's fault, so it is retryable. */
  public static <T> T seal(UnaryOperator<T> sealing, T value) {
    try {
      return sealing.apply(value);
    } catch (PayloadException failure) {
      throw refusal(Code.UNAVAILABLE, failure);
    }
  }

  private static RefusedException refusal(Code code, PayloadException failure) {
    return new RefusedException(
        code, "the node cannot process the request: " + failure.getMessage());
  }
}
