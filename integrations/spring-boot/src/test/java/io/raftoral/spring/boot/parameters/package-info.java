/** A workflow that uses several kinds of constructor injection. */
@NullMarked
package io.raftoral.spring.boot.parameters;

import org.jspecify.annotations.NullMarked;
