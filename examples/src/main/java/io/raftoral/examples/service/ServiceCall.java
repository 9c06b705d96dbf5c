package io.raftoral.examples.service;

import io.raftoral.workflow.EffectContext;

/**
 * One execution of a side effect, as a ledger records it.
 *
 * @param workflow the workflow ID
 * @param step the side effect's name
 * @param attempt the attempt number, starting at 1
 * @param idempotencyKey the same for all attempts of an at-least-once side effect
 * @param term the fencing token of the run's owner
 * @param node the executing node
 */
public record ServiceCall(
    String workflow, String step, int attempt, String idempotencyKey, long term, String node) {
  /** The call that a side effect is about to make. */
  public static ServiceCall of(EffectContext context) {
    return new ServiceCall(
        context.workflowId(),
        context.effect(),
        context.attempt(),
        context.idempotencyKey(),
        context.fencingToken(),
        context.node());
  }
}
