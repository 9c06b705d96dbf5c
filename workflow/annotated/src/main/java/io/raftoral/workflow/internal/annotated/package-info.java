/**
 * Adapts annotated classes to the plain API: validation, instantiation, execution and typed client
 * calls. Depends on {@code weave}, {@code lint}, {@code payload} and the public API.
 */
@ApiStatus.Internal
@NullMarked
package io.raftoral.workflow.internal.annotated;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
