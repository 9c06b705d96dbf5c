/** A sample application that defines its own chat client builder. */
@NullMarked
package io.raftoral.spring.ai.builders;

import org.jspecify.annotations.NullMarked;
