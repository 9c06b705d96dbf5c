package io.raftoral.workflow.bytecode.shipping;

/** Names {@link Shipment} only in a method descriptor. */
public interface Carrier {
  /** Books a shipment. */
  Shipment book();
}
