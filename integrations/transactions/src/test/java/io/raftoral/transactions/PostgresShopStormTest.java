package io.raftoral.transactions;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

class PostgresShopStormTest {
  private static final int ORDERS = 500;

  @Test
  @Timeout(600)
  void theDatabaseStaysConsistentWhileNodesAndTheServerAreKilled() throws Exception {
    ShopStorm.Books books = ShopStorm.run(ORDERS, line -> {});
    assertThat(books)
        .isEqualTo(
            new ShopStorm.Books(
                ORDERS,
                ORDERS,
                ORDERS,
                0,
                books.wanted(),
                books.wanted(),
                books.wanted(),
                ORDERS,
                0));
  }
}
