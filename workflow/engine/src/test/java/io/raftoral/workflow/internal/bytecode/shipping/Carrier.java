package io.raftoral.workflow.internal.bytecode.shipping;

/**
 * Sample code for {@code CodeFingerprintTest} that refers to {@link Shipment} only in a method
 * descriptor.
 */
public interface Carrier {
  /** Books a shipment. */
  Shipment book();
}
