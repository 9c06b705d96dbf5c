package shop.woven;

import io.raftoral.workflow.annotation.Retry;
import io.raftoral.workflow.annotation.SideEffect;

/** A shared service whose method is a durable step. */
public interface Carrier {
  @SideEffect(timeout = "1m", retry = @Retry(attempts = 1))
  String book(String parcel);
}
