/**
 * Steps that commit with an application's own rows, once, and transactions that start workflows. {@link
 * io.raftoral.transactions.Transactions} is where to begin; {@code docs/transactions.md} is the guide. Knows JDBC and the public API
 * of workflows alone.
 */
@NullMarked
package io.raftoral.transactions;

import org.jspecify.annotations.NullMarked;
