/** Applications with typical bugs, which generated fault plans must find, and their fixes. */
@NullMarked
package io.raftoral.simulation.applications;

import org.jspecify.annotations.NullMarked;
