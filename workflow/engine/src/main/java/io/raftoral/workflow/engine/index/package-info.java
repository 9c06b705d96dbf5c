/**
 * What this node remembers to find runs quickly, and to show what happens: an index in memory, and counts of the last hour.
 * Nothing of it is replicated or stored. It follows from the applied state, and is built in the background with the first
 * search.
 */
@NullMarked
package io.raftoral.workflow.engine.index;

import org.jspecify.annotations.NullMarked;
