package io.raftoral.workflow;

import java.time.Instant;

/**
 * An audit record of an operation that a user performed on a run; see {@link
 * RaftoralClient#actingFor}.
 *
 * @param at the cluster time of the operation
 * @param kind {@code signal}, {@code update}, {@code cancel}, {@code terminate}, {@code restart},
 *     {@code retry-step}, {@code fail-step} or {@code complete-step}
 * @param about the name of the signal or update, or the reason given; empty if there is none
 * @param by the user name that the client supplied
 */
public record RunAction(Instant at, String kind, String about, String by) {}
