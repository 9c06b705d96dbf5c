/** Inserts a step before the charge, without a marker. */
@NullMarked
package io.raftoral.spring.boot.rollout.incompatible;

import org.jspecify.annotations.NullMarked;
