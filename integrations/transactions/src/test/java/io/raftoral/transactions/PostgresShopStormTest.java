package io.raftoral.transactions;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Runs {@link ShopStorm}, a fault-injection test that processes orders while nodes and PostgreSQL
 * are killed, and checks that every order was paid and shipped exactly once.
 */
@Tag("long")
class PostgresShopStormTest {
  private static final int ORDERS = 500;

  @Test
  @Timeout(600)
  void theDatabaseStaysConsistentWhileNodesAndTheServerAreKilled() throws Exception {
    ShopStorm.Books totals = ShopStorm.run(ORDERS, line -> {});
    long expectedCents = totals.wanted();
    // No row was written twice, and both the running totals in the database (tills) and the
    // workflow results (receipts) add up to the expected amount.
    assertThat(totals)
        .isEqualTo(
            new ShopStorm.Books(
                /* orders= */ ORDERS,
                /* payments= */ ORDERS,
                /* parcels= */ ORDERS,
                /* twice= */ 0,
                expectedCents,
                /* tills= */ expectedCents,
                /* receipts= */ expectedCents,
                /* workflows= */ ORDERS,
                /* failedStarts= */ 0));
  }
}
