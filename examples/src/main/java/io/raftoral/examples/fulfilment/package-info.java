/** A saga with a child workflow, a signal and an update. */
@NullMarked
package io.raftoral.examples.fulfilment;

import org.jspecify.annotations.NullMarked;
