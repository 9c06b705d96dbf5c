/** Inserts the same step behind a marker. */
@NullMarked
package io.raftoral.spring.boot.rollout.compatible;

import org.jspecify.annotations.NullMarked;
