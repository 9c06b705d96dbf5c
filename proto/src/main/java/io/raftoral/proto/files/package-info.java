/** Creates files that only their owner can read. Like the log package, it depends on nothing. */
@ApiStatus.Internal
@NullMarked
package io.raftoral.proto.files;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
