package io.raftoral.transport.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.LastHttpContent;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Test;

class BodyBudgetTest {
  private final Semaphore budget = new Semaphore(100);

  private EmbeddedChannel receiving(int chargedBytes) {
    EmbeddedChannel channel = new EmbeddedChannel(new BodyBudget(budget));
    channel.writeInbound(
        new DefaultHttpContent(
            Unpooled.wrappedBuffer(new byte[BodyBudget.FREE_BYTES + chargedBytes])));
    return channel;
  }

  @Test
  void anExhaustedBudgetClosesOnlyConnectionsWithLargeBodies() {
    assertThat(receiving(100).isOpen()).isTrue();
    assertThat(receiving(1).isOpen()).isFalse();
    assertThat(receiving(0).isOpen()).isTrue();
  }

  @Test
  void aResponseOrADisconnectReleasesTheBody() {
    receiving(60).writeOutbound(LastHttpContent.EMPTY_LAST_CONTENT);
    receiving(30).finishAndReleaseAll();

    assertThat(budget.availablePermits()).isEqualTo(100);
  }
}
