/** A workflow whose constructor takes all that Spring can give. */
@NullMarked
package io.raftoral.spring.boot.parameters;

import org.jspecify.annotations.NullMarked;
