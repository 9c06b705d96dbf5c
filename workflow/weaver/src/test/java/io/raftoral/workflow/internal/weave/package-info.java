/** Tests of the runtime support for woven classes. */
@NullMarked
package io.raftoral.workflow.internal.weave;

import org.jspecify.annotations.NullMarked;
