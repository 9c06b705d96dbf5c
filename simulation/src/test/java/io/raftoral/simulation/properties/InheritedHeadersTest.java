package io.raftoral.simulation.properties;

import static io.raftoral.simulation.properties.StateReplica.JSON;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.internal.engine.state.model.Applied;
import io.raftoral.workflow.internal.engine.state.model.ChildPolicy;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.engine.state.store.IdFilter;
import io.raftoral.workflow.internal.engine.state.store.StateWriter;
import io.raftoral.workflow.internal.wire.Format;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Each child that the applier loads has its own copy of its parent's headers. */
class InheritedHeadersTest {
  private static final int HEADER_BYTES = 16_000;
  private static final List<String> CHILDREN =
      IntStream.range(0, 30).mapToObj(i -> "c" + i).toList();

  private final StateReplica state = new StateReplica(HEADER_BYTES);

  @BeforeEach
  void startFamily() {
    state.apply(new Command.RaiseFormat(state.nowMs(), Format.NEWEST, "id"));
    Map<String, String> headers = Map.of("h", "x".repeat(HEADER_BYTES));
    state.apply(new Command.Start(state.nowMs(), "root", "t", 1, JSON, 500_000, headers));
    state.apply(
        state.checkpoint(
            "root",
            CHILDREN.stream()
                .map(id -> StateReplica.child(id, ChildPolicy.TERMINATE, null))
                .toList()));
  }

  @Test
  void headersCountTowardsTheBudgetOfACommand() {
    List<Applied> events =
        state.apply(new Command.Cancel(state.nowMs(), "root", "stop", "why", true));

    assertThat(events.stream().filter(Applied.Ended.class::isInstance).count()).isLessThan(12);
    while (state.hasDeferredWork()) {
      state.apply(state.step());
    }
    assertThat(CHILDREN).allMatch(id -> state.reader.head(state.run(id)).status().ended());
  }

  @Test
  void headersCountTowardsTheCacheOfOpenRuns() {
    StateWriter writer = new StateWriter(StateReplica.KEYS, state.store, new IdFilter());
    writer.load();
    writer.setMaxCachedBytes(20L * HEADER_BYTES);

    CHILDREN.forEach(id -> assertThat(writer.openRun(state.run(id))).isNotNull());

    assertThat(writer.isBatchFull()).isTrue();
  }
}
