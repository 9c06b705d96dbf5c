/**
 * The web console and HTTP API, served by a node or standalone. All access to the cluster goes
 * through {@link io.raftoral.workflow.RaftoralClient}. See {@code openapi.yaml} and {@code
 * docs/runs.md}.
 *
 * <p>The {@code web} package handles routing and authorization, and this package implements the
 * routes. Response bodies are records, which are named as in {@code openapi.yaml} and declared next
 * to their routes.
 */
@ApiStatus.Internal
@NullMarked
package io.raftoral.console;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
