/** Golden-file tests of the Raft core. See {@code GoldenTest}. */
@NullMarked
package io.raftoral.raft.golden;

import org.jspecify.annotations.NullMarked;
