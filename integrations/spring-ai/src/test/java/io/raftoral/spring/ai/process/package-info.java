/** An agent on nodes in processes of their own, which are killed. */
@NullMarked
package io.raftoral.spring.ai.process;

import org.jspecify.annotations.NullMarked;
