/** The build that is deployed first. */
@NullMarked
package io.raftoral.spring.boot.rollout.first;

import org.jspecify.annotations.NullMarked;
