/** Compile-only sources of the manual's Java examples; see {@code JavaExamplesTest}. */
@NullMarked
package io.raftoral.langchain4j.manual;

import org.jspecify.annotations.NullMarked;
