/**
 * Client requests that change state: validates them, translates them into log commands, and
 * responds once they are applied.
 */
@ApiStatus.Internal
@NullMarked
package io.raftoral.workflow.internal.engine.request;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
