package shop.woven;

import io.raftoral.workflow.annotation.SideEffect;

/** A shared service whose method is a durable step. */
public interface Carrier {
  @SideEffect(timeout = "1m")
  String book(String parcel);
}
