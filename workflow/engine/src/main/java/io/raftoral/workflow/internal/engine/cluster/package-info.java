/**
 * What running workflows need from their node and cluster: configuration, registered types, the
 * group's clock, and a way to propose commands.
 */
@ApiStatus.Internal
@NullMarked
package io.raftoral.workflow.internal.engine.cluster;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
