package io.raftoral.benchmarks.compare;

import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * One measurement window of a {@link ReplicatedTrial}. The components are JSON field names.
 *
 * @param cpuMs the CPU time of all processes, per order
 * @param othersCores the cores that unrelated processes used
 * @param retried the orders whose request was sent more than once
 */
record PhaseResult(
    String phase,
    double perSecond,
    double p50Ms,
    double p99Ms,
    double maxMs,
    double cpuMs,
    double othersCores,
    long retried,
    long failed,
    long unanswered) {
  static final String PREFIX = "phase\t";

  /** Encodes the result without a JSON library, because each peer has its own class path. */
  String line() {
    return Stream.<Object>of(
            phase, perSecond, p50Ms, p99Ms, maxMs, cpuMs, othersCores, retried, failed, unanswered)
        .map(String::valueOf)
        .collect(Collectors.joining("\t", PREFIX, ""));
  }

  static PhaseResult parse(String line) {
    String[] cells = line.split("\t", -1);
    double[] n = Stream.of(cells).skip(2).mapToDouble(Double::parseDouble).toArray();
    return new PhaseResult(
        cells[1], n[0], n[1], n[2], n[3], n[4], n[5], (long) n[6], (long) n[7], (long) n[8]);
  }
}
