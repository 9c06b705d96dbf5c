package io.raftoral.workflow.bytecode.shipping;

import java.util.List;

/** Names {@link Speed} only in a generic signature. */
public record Shipment(List<Speed> legs) {}
