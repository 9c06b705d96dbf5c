/** Tests of the in-memory stores. */
@NullMarked
package io.raftoral.storage.memory;

import org.jspecify.annotations.NullMarked;
