/**
 * The same lint while javac compiles: an annotation processor that waits until the class files are
 * written, and scans them. Loaded by javac alone; nothing else may depend on it, and it uses the
 * exported {@code com.sun.source} API only.
 */
@ApiStatus.Internal
@NullMarked
package io.raftoral.workflow.internal.lint.javac;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
