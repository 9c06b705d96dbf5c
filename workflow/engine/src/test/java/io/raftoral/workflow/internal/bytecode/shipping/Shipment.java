package io.raftoral.workflow.internal.bytecode.shipping;

import java.util.List;

/**
 * Sample code for {@code CodeFingerprintTest} that refers to {@link Speed} only in a generic
 * signature.
 */
public record Shipment(List<Speed> legs) {}
