/** Small sample workflows, one per file. */
@NullMarked
package io.raftoral.examples.samples;

import org.jspecify.annotations.NullMarked;
