/** Tests of calls of models and tools, without a library for them. */
@NullMarked
package io.raftoral.agents;

import org.jspecify.annotations.NullMarked;
