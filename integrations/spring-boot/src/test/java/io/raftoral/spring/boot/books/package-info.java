/** A service with a database, for tests. */
@NullMarked
package io.raftoral.spring.boot.books;

import org.jspecify.annotations.NullMarked;
