/** Non-blocking logging and task submission for a node's threads. Depends only on SLF4J. */
@ApiStatus.Internal
@NullMarked
package io.raftoral.proto.log;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
