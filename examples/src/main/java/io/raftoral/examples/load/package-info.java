/** Workloads for failover tests and {@code raftoral storm}. They are not examples to copy. */
@NullMarked
package io.raftoral.examples.load;

import org.jspecify.annotations.NullMarked;
