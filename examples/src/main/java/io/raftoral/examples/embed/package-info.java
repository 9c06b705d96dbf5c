/** The README's examples of embedding Raftoral in a service. They use only the public API. */
@NullMarked
package io.raftoral.examples.embed;

import org.jspecify.annotations.NullMarked;
