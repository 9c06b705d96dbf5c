package io.raftoral.workflow.internal.engine.state.model;

import io.raftoral.workflow.RunStatus;

/**
 * The finished runs with one workflow type and final status. They share a retention period, so they
 * expire in the order of their end times.
 */
public record ExpiryPartition(String type, RunStatus status) {}
