/**
 * Manages all runs of a node: creates and drops replicas, puts runs to sleep, reports blocked runs, hands off slots and
 * deletes expired runs. Start with {@code Runs}.
 */
@NullMarked
package io.raftoral.workflow.engine.lifecycle;

import org.jspecify.annotations.NullMarked;
