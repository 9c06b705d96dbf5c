/**
 * The client implementation: protocol codecs, retries and failover. The same client works inside a
 * node and over the network.
 *
 * <p>A call passes from a handle such as {@code RunHandle} to {@code ProtocolClient}, which builds
 * the request, and then to {@code NetworkRequester}, which delivers and retries it.
 */
@ApiStatus.Internal
@NullMarked
package io.raftoral.workflow.internal.client;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
