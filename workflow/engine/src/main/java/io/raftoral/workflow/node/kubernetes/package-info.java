/** The main class that copies of the Helm chart name. */
@ApiStatus.Internal
@NullMarked
package io.raftoral.workflow.node.kubernetes;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
