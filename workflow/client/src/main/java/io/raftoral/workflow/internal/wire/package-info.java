/**
 * Records that clients and nodes exchange and that the state keeps as well: results and failures,
 * schedules, members, formats. Depends on the public API, on {@code payload} and on the schema.
 */
@ApiStatus.Internal
@NullMarked
package io.raftoral.workflow.internal.wire;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
