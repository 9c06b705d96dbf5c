/**
 * What the determinism lint looks for, and what its findings do: settings, which a node and the
 * compiler are given. The search itself is in {@code lint.scan}.
 */
@ApiStatus.Internal
@NullMarked
package io.raftoral.workflow.lint;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
