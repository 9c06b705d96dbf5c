/**
 * Annotations for defining workflows: {@link io.raftoral.workflow.annotation.DistributedWorkflow}
 * for the class, and others for its fields and methods. See {@code docs/annotations.md} for a
 * guide.
 */
@NullMarked
package io.raftoral.workflow.annotation;

import org.jspecify.annotations.NullMarked;
