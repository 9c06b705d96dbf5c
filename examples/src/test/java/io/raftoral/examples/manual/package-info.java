/**
 * Sources of the manual's Java examples, one class per page. They exist to be compiled, and {@code
 * JavaExamplesTest} compares them with the pages. A page is an interface where possible, so that an
 * example's classes and constants can be nested in it unchanged.
 */
@NullMarked
package io.raftoral.examples.manual;

import org.jspecify.annotations.NullMarked;
