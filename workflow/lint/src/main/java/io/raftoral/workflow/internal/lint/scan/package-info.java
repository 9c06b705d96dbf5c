/**
 * The search for code that is not deterministic: a table of what the rules forbid ({@code
 * shipped.rules}) and a scan over class files ({@code Scan}), run when a class is registered and,
 * by {@code lint.javac}, when it is compiled. Depends on {@code bytecode} and on the shape of
 * workflow classes in {@code weave}.
 */
@ApiStatus.Internal
@NullMarked
package io.raftoral.workflow.internal.lint.scan;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
