/**
 * Class files as the weaver and the lint read them: where their bytes come from, what they extend,
 * what is annotated. Depends on the JDK's ClassFile API alone, so that it also works inside javac.
 */
@ApiStatus.Internal
@NullMarked
package io.raftoral.workflow.bytecode;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
