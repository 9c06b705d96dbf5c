/**
 * The API for writing, running and calling durable workflows. Most applications need only these
 * twelve types.
 *
 * <h2>Write a workflow</h2>
 *
 * <ul>
 *   <li>{@link io.raftoral.workflow.annotation.DistributedWorkflow} marks a workflow class.
 *   <li>{@link io.raftoral.workflow.annotation.SideEffect} marks a method that calls another
 *       service, and sets its timeout and retry policy.
 *   <li>{@link io.raftoral.workflow.annotation.Replicated} marks a field whose assignments are
 *       checkpoints.
 *   <li>{@link io.raftoral.workflow.annotation.Signal}, {@link
 *       io.raftoral.workflow.annotation.Update} and {@link io.raftoral.workflow.annotation.Query}
 *       mark the methods that clients call on a run.
 *   <li>{@link Workflow} has timers, waits, sagas, parallel branches and child workflows.
 * </ul>
 *
 * <h2>Run a node</h2>
 *
 * <ul>
 *   <li>{@link Raftoral} creates a {@link NodeBuilder}, which registers workflows and has every
 *       node option.
 *   <li>{@link RaftoralNode} is the running node. It provides a client, and reports its health.
 * </ul>
 *
 * <h2>Call a workflow</h2>
 *
 * <ul>
 *   <li>{@link RaftoralClient} starts and finds runs, from a node or from another process.
 *   <li>{@link TypedRun} signals, updates, queries or cancels one run, and waits for its result.
 * </ul>
 *
 * <h2>Reading the overloads</h2>
 *
 * <p>Methods such as {@code start} and {@code startChild} have one overload for each shape of
 * method reference: up to three parameters, with or without a result. The compiler selects it, so
 * all overloads of {@code startChild} for a workflow class come down to three forms:
 *
 * <pre>{@code
 * Workflow.startChild(Shipment::run, id, order);
 * Workflow.startChild(Shipment::run, id, order, ParentClosePolicy.ABANDON);
 * Workflow.startChild(Shipment::run, id, order, QueueEntry.in("shipping"));
 * }</pre>
 *
 * <p>Overloads that take a {@link WorkflowType} belong to the plain API, which is needed only for
 * workflows that are defined at run time.
 *
 * <h2>Rolling upgrades</h2>
 *
 * <p>This documentation assumes that every node runs this release. The upgrade notes, {@code
 * UPGRADING.md}, list what differs for runs that started on an older release.
 */
// This package loads the code that starts nodes, connects clients and weaves classes through
// internal.spi.
@NullMarked
package io.raftoral.workflow;

import org.jspecify.annotations.NullMarked;
