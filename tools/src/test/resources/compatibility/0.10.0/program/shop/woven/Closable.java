package shop.woven;

import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.Signal;

/** A package-private superclass with a public handler. */
abstract class Closable {
  @Replicated boolean closed;

  @Signal(name = "finish")
  public void close(String word) {
    closed = true;
  }
}
