/**
 * A payment workflow, and an HTTP client for the payment provider that it calls. The package uses
 * only the public API, and can be copied as a whole. See docs/calling-services.md.
 */
@NullMarked
package io.raftoral.examples.payments;

import org.jspecify.annotations.NullMarked;
