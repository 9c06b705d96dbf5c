/** Utilities that the API shares with its implementations. Depends only on the JDK. */
@ApiStatus.Internal
@NullMarked
package io.raftoral.workflow.internal.base;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
