/** Tests of project-wide rules. They are in this module because it depends on all the others. */
@NullMarked
package io.raftoral.architecture;

import org.jspecify.annotations.NullMarked;
