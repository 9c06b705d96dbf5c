/**
 * What the API and the engine both need and that names nothing of either: texts that are read, cut
 * or stored, and the variables that a thread sees. Depends on the JDK alone.
 */
@ApiStatus.Internal
@NullMarked
package io.raftoral.workflow.base;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
