/** Tests of agents in workflows, against a scripted provider. */
@NullMarked
package io.raftoral.spring.ai;

import org.jspecify.annotations.NullMarked;
