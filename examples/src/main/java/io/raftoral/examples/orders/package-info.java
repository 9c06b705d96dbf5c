/** A small shop's order-fulfilment workflow, with its input, services and expected outcomes. */
@NullMarked
package io.raftoral.examples.orders;

import org.jspecify.annotations.NullMarked;
