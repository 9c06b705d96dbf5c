/**
 * Workflow ownership: which process executes which workflows. {@code Ownership} selects an {@code
 * ExecutionStrategy}: the leader executes all workflows, or each slot has an owner. An owner talks
 * to the leader in two ways: {@code CommandRelay} forwards its workflows' commands, and {@code
 * OwnerLease} renews its lease for running side effects. Their counterparts on the leader are
 * {@code RelayReceiver} and {@code LeaseGrantor}. The latter also reassigns the slots of
 * unresponsive owners, and balances slots using {@code Placement}. {@code ApplyWatch} transfers
 * leadership away from a leader whose apply thread is stalled. The assignment itself is replicated
 * state ({@code OwnerTable}).
 *
 * <p>Depends on the state package and the runtime, but not on runs.
 */
@ApiStatus.Internal
@NullMarked
package io.raftoral.workflow.internal.engine.owners;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
