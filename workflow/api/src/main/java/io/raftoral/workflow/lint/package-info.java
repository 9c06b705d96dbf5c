/** The rules and severities of the determinism lint. The analysis is in {@code lint.scan}. */
@ApiStatus.Internal
@NullMarked
package io.raftoral.workflow.lint;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
