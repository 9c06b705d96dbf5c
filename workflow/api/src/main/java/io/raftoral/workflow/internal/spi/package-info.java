/** What the API needs from its implementations, which it loads as services. */
@ApiStatus.Internal
@NullMarked
package io.raftoral.workflow.internal.spi;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
