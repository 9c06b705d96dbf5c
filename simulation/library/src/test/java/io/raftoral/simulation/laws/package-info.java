/**
 * Checks the workflow laws on generated programs. Replicas can agree on a wrong result, so these
 * tests judge a run by its external calls and its responses to clients.
 *
 * <p>{@code Programs} generates trees of {@code Construct}s, and {@code ProgramSource} renders them
 * as annotated classes. {@code Explorer} runs a program once per event and position, each time as
 * an {@code Execution} on a fresh cluster, and {@code Laws} checks the outcome.
 *
 * <p>Every executed statement has a unique <i>tag</i>, such as {@code run0/1saga/0body/0call}. It
 * starts with the run's input or the handled message, and has the tags of the enclosing blocks as
 * prefixes. Within a branch, tags sort in program order. Calls, results and exceptions all carry
 * their tag, so the laws need no model of the engine. Facts that no external call shows, such as a
 * caught exception, are <i>notes</i>: assignments to a replicated field, read from the journal.
 */
@NullMarked
package io.raftoral.simulation.laws;

import org.jspecify.annotations.NullMarked;
