package io.raftoral.workflow.internal.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

/**
 * Tests how a node decides whether its clock is wrong. The lists hold the offsets of the members'
 * clocks from this node's clock, in milliseconds.
 */
class ClockSkewMonitorTest {
  private static final long DAY = 86_400_000;
  private static final OptionalLong NO_GROUP_TIME = OptionalLong.empty();

  @Test
  void theMedianIsCorrectIfMostClocksAre() {
    assertThat(ClockSkewMonitor.ClockMedian.of(3, List.of(0L, 20L, -30L), NO_GROUP_TIME).isSkewed())
        .isFalse();
    assertThat(
            ClockSkewMonitor.ClockMedian.of(
                3, List.of(0L, -31 * DAY, -31 * DAY + 40), NO_GROUP_TIME))
        .isEqualTo(new ClockSkewMonitor.ClockMedian(true, -31 * DAY + 40))
        .matches(ClockSkewMonitor.ClockMedian::isSkewed);
    ClockSkewMonitor.ClockMedian oneIsOff =
        ClockSkewMonitor.ClockMedian.of(3, List.of(0L, 100L, 31 * DAY), NO_GROUP_TIME);
    assertThat(oneIsOff.isSkewed()).isFalse();
    assertThat(oneIsOff.agreesWith(31 * DAY)).isFalse();
  }

  @Test
  void skewIsNotDeterminedWithoutAMajorityOfClocks() {
    assertThat(ClockSkewMonitor.ClockMedian.of(3, List.of(0L), NO_GROUP_TIME).known()).isFalse();
    assertThat(ClockSkewMonitor.ClockMedian.of(0, List.of(), NO_GROUP_TIME).known()).isFalse();
    assertThat(ClockSkewMonitor.ClockMedian.of(1, List.of(0L), NO_GROUP_TIME))
        .isEqualTo(new ClockSkewMonitor.ClockMedian(true, 0));
  }

  @Test
  void groupTimeDecidesBetweenTwoDisagreeingClocks() {
    assertThat(
            ClockSkewMonitor.ClockMedian.of(
                    3, List.of(0L, -31 * DAY), OptionalLong.of(-31 * DAY - 500))
                .isSkewed())
        .isTrue();
    assertThat(
            ClockSkewMonitor.ClockMedian.of(3, List.of(0L, 31 * DAY), OptionalLong.of(-500))
                .isSkewed())
        .isFalse();
    assertThat(
            ClockSkewMonitor.ClockMedian.of(3, List.of(0L, 10L), OptionalLong.of(-3 * DAY))
                .isSkewed())
        .as("the clocks agree; the group time is old because all nodes were down")
        .isFalse();
  }

  @Test
  void withoutGroupTimeTheEarlierClockWins() {
    assertThat(ClockSkewMonitor.ClockMedian.of(3, List.of(0L, 31 * DAY), NO_GROUP_TIME))
        .isEqualTo(new ClockSkewMonitor.ClockMedian(true, 0));
    assertThat(ClockSkewMonitor.ClockMedian.of(3, List.of(0L, -31 * DAY), NO_GROUP_TIME))
        .isEqualTo(new ClockSkewMonitor.ClockMedian(true, -31 * DAY));
  }
}
