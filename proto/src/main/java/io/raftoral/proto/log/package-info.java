/**
 * How a node logs, and hands other work over, without waiting for whoever takes it. For all modules
 * that have threads of a node; depends on SLF4J alone.
 */
@ApiStatus.Internal
@NullMarked
package io.raftoral.proto.log;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
