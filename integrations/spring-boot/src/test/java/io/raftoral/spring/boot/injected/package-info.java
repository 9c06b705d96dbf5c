/** A workflow that cannot be registered. */
@NullMarked
package io.raftoral.spring.boot.injected;

import org.jspecify.annotations.NullMarked;
