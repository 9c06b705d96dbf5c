/** The manual's running example: the tutorial's checkout, extended in docs/workflows.md. */
@NullMarked
package io.raftoral.examples.manual.checkout;

import org.jspecify.annotations.NullMarked;
