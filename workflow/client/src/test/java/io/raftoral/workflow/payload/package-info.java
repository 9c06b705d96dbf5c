/** Tests of JSON payload encoding. */
@NullMarked
package io.raftoral.workflow.payload;

import org.jspecify.annotations.NullMarked;
