package io.raftoral.raft.driver;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.raft.driver.TestCluster.Node;
import io.raftoral.raft.membership.ConfChange;
import io.raftoral.raft.message.Message;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests a leader that readmits several members without data at once. */
class ConcurrentReadmissionsTest {
  @ParameterizedTest
  @CsvSource({"4,5,6", "4,6,5", "5,4,6", "5,6,4", "6,4,5", "6,5,4"})
  void eachResponseGoesToItsRequester(long first, long second, long third) {
    TestCluster cluster = new TestCluster(6, 3);
    cluster.groups = config -> config.withMayHaveLostData(true);
    List.of(1, 2, 3).forEach(id -> cluster.node(id).start());
    Node leader = cluster.elect(1);
    List<Long> learners = List.of(first, second, third);
    for (long id : learners) {
      leader.change(ConfChange.simple(ConfChange.Kind.ADD_LEARNER, id));
      cluster.ticks(2);
    }
    cluster.node(2).disk.stalled = cluster.node(3).disk.stalled = true;
    for (long id : learners) {
      cluster.node(id).start();
      cluster.ticks(2);
    }
    cluster.node(2).disk.stalled = false;
    cluster.settle();

    Map<Long, Long> requesters = new HashMap<>();
    Map<Long, Long> recipients = new HashMap<>();
    for (Message message : cluster.sent) {
      if (message instanceof Message.ReadIndexRequest request) {
        requesters.put(request.context(), request.from());
      } else if (message instanceof Message.ReadIndexResponse response) {
        recipients.put(response.context(), response.to());
      }
    }
    assertThat(recipients).hasSize(3).isEqualTo(requesters);
  }
}
