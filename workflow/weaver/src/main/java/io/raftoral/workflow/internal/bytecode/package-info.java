/**
 * Reads class files for the weaver and the lint. Depends only on the JDK's ClassFile API, so it
 * also works inside javac.
 */
@ApiStatus.Internal
@NullMarked
package io.raftoral.workflow.internal.bytecode;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
