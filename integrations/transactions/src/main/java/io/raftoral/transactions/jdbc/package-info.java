/**
 * Database-specific transaction handling shared by the plain JDBC and Spring scopes. Not for
 * applications. Depends on the JDK alone.
 */
@ApiStatus.Internal
@NullMarked
package io.raftoral.transactions.jdbc;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
