/** A subscription service with a database, and its tests. */
@NullMarked
package io.raftoral.spring.boot.test.billing;

import org.jspecify.annotations.NullMarked;
