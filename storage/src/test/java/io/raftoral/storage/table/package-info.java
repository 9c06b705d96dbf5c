/** Tests of the write batch encoding. */
@NullMarked
package io.raftoral.storage.table;

import org.jspecify.annotations.NullMarked;
