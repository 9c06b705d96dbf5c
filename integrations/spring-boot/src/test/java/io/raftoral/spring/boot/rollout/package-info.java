/**
 * A service that is deployed as real processes, with one package for each build of its workflow.
 */
@NullMarked
package io.raftoral.spring.boot.rollout;

import org.jspecify.annotations.NullMarked;
