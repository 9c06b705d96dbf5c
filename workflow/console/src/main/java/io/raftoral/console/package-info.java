/**
 * The console: a page for people and an HTTP interface for programs, served by a node or beside a
 * cluster. Everything that it shows and does goes through {@link
 * io.raftoral.workflow.RaftoralClient}. {@code openapi.yaml} describes the interface, and {@code
 * docs/console.md} how to use it.
 *
 * <p>{@code web} knows requests, answers and who may; this package joins them with the client. What
 * answers hold are records with the names of {@code openapi.yaml}, beside the routes that give
 * them.
 */
@ApiStatus.Internal
@NullMarked
package io.raftoral.console;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
