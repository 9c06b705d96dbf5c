/** Tests of reads and waits. */
@NullMarked
package io.raftoral.workflow.engine.read;

import org.jspecify.annotations.NullMarked;
