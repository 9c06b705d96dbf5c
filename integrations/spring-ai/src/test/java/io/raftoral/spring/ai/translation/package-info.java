/** An application whose tools ask models of their own. */
@NullMarked
package io.raftoral.spring.ai.translation;

import org.jspecify.annotations.NullMarked;
