/**
 * Acquires and releases queue permits for the side effects that run on this node.
 */
@NullMarked
package io.raftoral.workflow.engine.limiter;

import org.jspecify.annotations.NullMarked;
