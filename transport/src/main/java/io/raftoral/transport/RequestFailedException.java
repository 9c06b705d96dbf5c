package io.raftoral.transport;

/** A request failed without a response. */
public final class RequestFailedException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  /** Why the request failed. */
  public enum Reason {
    /**
     * No connection could be made: the connection is refused, the name does not resolve, the
     * handshake timed out.
     */
    UNREACHABLE,
    /**
     * The node rejected the connection: wrong cluster or protocol version, bad certificate, or no
     * capacity.
     */
    REFUSED,
    /**
     * The node, or this channel, has too many requests outstanding. Try again later or elsewhere.
     */
    OVERLOADED,
    /** The request exceeds the node's size limit. Retrying cannot help. */
    TOO_LARGE,
    /** The node accepted the request but failed to produce a response. */
    FAILED,
    /** The request's timeout expired. */
    TIMED_OUT,
    /** The connection broke after the request was sent. */
    CONNECTION_LOST,
    /** This channel was closed. */
    CLOSED
  }

  private final Reason reason;

  /** Whether the request can have reached the node. */
  private final boolean maybeExecuted;

  /** Creates an exception that records whether the request may have been executed. */
  public RequestFailedException(Reason reason, String message, boolean maybeExecuted) {
    super(message);
    this.reason = reason;
    this.maybeExecuted = maybeExecuted;
  }

  /** Returns why the request failed. */
  public Reason reason() {
    return reason;
  }

  /**
   * False if the request surely was not executed, so that sending it elsewhere cannot run it twice.
   */
  public boolean maybeExecuted() {
    return maybeExecuted;
  }
}
