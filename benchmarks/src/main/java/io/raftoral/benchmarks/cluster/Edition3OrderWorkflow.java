package io.raftoral.benchmarks.cluster;

import io.raftoral.workflow.annotation.DistributedWorkflow;

/**
 * The order workflow of node processes. The superclass stays in edition 2, because {@code
 * benchmarks/versus} runs it on releases that reject edition 3.
 */
@DistributedWorkflow
public class Edition3OrderWorkflow extends OrderWorkflow {}
