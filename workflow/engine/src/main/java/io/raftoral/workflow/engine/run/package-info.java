/**
 * Running workflows: the replicas of runs on this node, their threads, and the rules by which a thread may act. A {@code
 * RunHost} has an {@code Incarnation} at a time, which has a {@code Branch} for each sequential part of the run.
 *
 * <p>What happens to an assignment, in the order of the classes that deal with it:
 *
 * <pre>
 *   Variable        encodes the value
 *   Branch          the thread: asks its journal for the outcome, and produces one if there is none
 *   BranchJournal   passes the next recorded outcome; or, where this node is active, adds one and keeps it until it is applied
 *   Proposer        proposes them to the group
 *     … the log, and the applier of engine.state …
 *   Runs            finds the RunHost of what was applied
 *   RunHost         tells the thread that produced it (Incarnation.confirmed), or gives it to one that follows
 *                   (BranchJournal.publish)
 * </pre>
 *
 * A thread that waits is woken by whatever was applied: {@code RunHost.advanced} wakes one that follows and has its next outcome, or
 * that waits until all of its own are committed; {@code Incarnation.confirmed} hands an outcome back to the thread that produced it.
 *
 * <p>Other operations go the same way. {@code EffectCall}, {@code BranchWaits}, {@code SignalReception}, {@code Children} and
 * {@code ForkJoin} have what each of them does before. The body of a side effect begins in {@code EffectSlot}, when {@code
 * EffectGuard} lets it; one with a limit gets its place from {@code Places} before.
 *
 * <p>Depends on the state package for what was applied, on the runtime for threads, and on payloads; never on the facade.
 */
@NullMarked
package io.raftoral.workflow.engine.run;

import org.jspecify.annotations.NullMarked;
