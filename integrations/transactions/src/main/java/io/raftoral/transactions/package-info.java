/**
 * Exactly-once workflow steps in the application's database, and a transactional outbox that starts
 * workflows. Start with {@link io.raftoral.transactions.Transactions} and the guide in {@code
 * docs/transactions.md}. This package depends only on JDBC and the public workflow API.
 */
@NullMarked
package io.raftoral.transactions;

import org.jspecify.annotations.NullMarked;
