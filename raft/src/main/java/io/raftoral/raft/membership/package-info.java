/**
 * Group configurations, quorum calculations and membership changes, as pure functions. This package
 * depends on no other.
 */
@NullMarked
package io.raftoral.raft.membership;

import org.jspecify.annotations.NullMarked;
