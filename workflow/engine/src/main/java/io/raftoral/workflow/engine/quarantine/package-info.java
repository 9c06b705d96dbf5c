/**
 * Finds runs that crash the process, and stops executing them on this node (decision 0045).
 */
@NullMarked
package io.raftoral.workflow.engine.quarantine;

import org.jspecify.annotations.NullMarked;
