/** Database-specific transaction handling shared by the plain JDBC and Spring scopes. Not for applications. Depends on the JDK alone. */
@NullMarked
package io.raftoral.transactions.jdbc;

import org.jspecify.annotations.NullMarked;
