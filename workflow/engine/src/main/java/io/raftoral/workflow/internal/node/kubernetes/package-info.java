/**
 * What the Helm chart needs to manage a cluster: how a pod starts its node, and the jobs that
 * change the members, take backups and request restores. Nothing here uses the Kubernetes API.
 */
@ApiStatus.Internal
@NullMarked
package io.raftoral.workflow.internal.node.kubernetes;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
