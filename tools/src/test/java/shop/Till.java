package shop;

import io.raftoral.workflow.Verified;
import java.util.List;

/** What a workflow class is given. */
public final class Till {
  /** Thrown to the workflow by its type. */
  public static final class ClosedException extends Exception {
    private static final long serialVersionUID = 1L;

    public ClosedException(String message) {
      super(message);
    }
  }

  /**
   * Thrown to the workflow by its type as well, with its fields; no constructor takes a message.
   */
  public static final class DeclinedException extends Exception {
    private static final long serialVersionUID = 1L;

    private final int code;

    @SuppressWarnings("serial")
    private final List<String> cards;

    public DeclinedException(int code, List<String> cards, Throwable cause) {
      super("declined with " + code, cause);
      this.code = code;
      this.cards = cards;
    }

    public int code() {
      return code;
    }

    public List<String> cards() {
      return cards;
    }
  }

  String charge(String customer, String key) {
    return customer + " paid under " + key;
  }

  Verified<String> find(String key) {
    return Verified.happened("found " + key);
  }
}
