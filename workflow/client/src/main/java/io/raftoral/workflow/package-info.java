/**
 * The public API for services that embed Raftoral: workflow types, the workflow context, the node, the client and their
 * exceptions. Start with {@link io.raftoral.workflow.Raftoral#node}.
 *
 * <p>This package depends only on {@code lint} (for settings) and {@code base}. The implementations that start nodes,
 * connect clients and weave classes are loaded as service providers.
 *
 * <p>Among the other packages, {@code annotation} contains the workflow annotations, {@code lint} the determinism
 * policy, {@code metrics} the Micrometer integration and {@code weave} the build-time weaver. The rest are not intended
 * for direct use.
 */
@NullMarked
package io.raftoral.workflow;

import org.jspecify.annotations.NullMarked;
