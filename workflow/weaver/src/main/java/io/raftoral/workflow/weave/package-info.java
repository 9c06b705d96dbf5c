/** The main class that users' builds name to weave their classes. */
@ApiStatus.Internal
@NullMarked
package io.raftoral.workflow.weave;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
