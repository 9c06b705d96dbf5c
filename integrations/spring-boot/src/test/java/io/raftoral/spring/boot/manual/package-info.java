/** Compile-only sources of the manual's Java examples; see {@code JavaExamplesTest}. */
@NullMarked
package io.raftoral.spring.boot.manual;

import org.jspecify.annotations.NullMarked;
