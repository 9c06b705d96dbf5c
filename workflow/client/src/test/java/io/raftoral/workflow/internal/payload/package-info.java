/** Tests of JSON payload encoding. */
@NullMarked
package io.raftoral.workflow.internal.payload;

import org.jspecify.annotations.NullMarked;
