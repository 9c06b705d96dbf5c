/** The classes of {@code raftoral-client} that the JVM and javac call. */
@ApiStatus.Internal
@NullMarked
package io.raftoral.workflow.internal.launch;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
