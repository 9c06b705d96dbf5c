/** Faulty disks and file systems for storage and cluster tests. */
@NullMarked
package io.raftoral.storage.testing;

import org.jspecify.annotations.NullMarked;
