/** Tests of reads and waits. */
@NullMarked
package io.raftoral.workflow.internal.engine.read;

import org.jspecify.annotations.NullMarked;
