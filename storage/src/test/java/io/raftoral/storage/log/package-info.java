/** Tests of the log's record format. */
@NullMarked
package io.raftoral.storage.log;

import org.jspecify.annotations.NullMarked;
