package io.raftoral.workflow.internal.wire;

/** A version of a workflow type. */
public record TypeVersion(String type, int version) {}
