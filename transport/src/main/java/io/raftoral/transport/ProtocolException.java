package io.raftoral.transport;

import io.raftoral.proto.v1.CloseCode;

/** A protocol violation. The connection closes, and both sides learn the code and the reason. */
public final class ProtocolException extends Exception {
  private static final long serialVersionUID = 1L;

  private final CloseCode code;

  ProtocolException(CloseCode code, String reason) {
    super(reason);
    this.code = code;
  }

  static ProtocolException malformed(String reason) {
    return new ProtocolException(CloseCode.CLOSE_CODE_MALFORMED, reason);
  }

  /** Returns the code with which the connection is closed. */
  public CloseCode code() {
    return code;
  }

  String reason() {
    return String.valueOf(getMessage());
  }
}
