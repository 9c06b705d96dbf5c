/** Tests of annotated workflow classes. */
@NullMarked
package io.raftoral.workflow.internal.annotated;

import org.jspecify.annotations.NullMarked;
