package io.raftoral.transactions;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;

class H2StartsTest extends StartsContract {
  @Override
  DataSource source() {
    return H2OnceTest.database("starts");
  }

  @Test
  void theCountsOfAStuckDispatcherExpire() {
    var sample = new StartDispatcher.Sample(new StartCounts(0, 0, Duration.ZERO), 0, false);

    assertThat(sample.at(Duration.ofMinutes(1).toNanos()).oldest()).isZero();
    assertThat(sample.at(Duration.ofMinutes(3).toNanos()).oldest()).hasMinutes(3);
  }
}
