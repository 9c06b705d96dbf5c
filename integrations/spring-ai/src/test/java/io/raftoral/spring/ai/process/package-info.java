/** Tests an agent on node processes that are killed. */
@NullMarked
package io.raftoral.spring.ai.process;

import org.jspecify.annotations.NullMarked;
