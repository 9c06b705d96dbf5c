package io.raftoral.benchmarks.compare;

import java.util.ArrayList;
import java.util.List;
import java.util.function.ToDoubleFunction;

/**
 * Detects the end of a warm-up from consecutive measurement windows. Constant throughput is not
 * enough: throughput also stays constant while the JIT compiler works through its queue.
 */
final class SteadyState {
  static final double WINDOW_SECONDS = 5;

  /** This many of the newest windows are compared with as many before them. */
  private static final int SPAN = 3;

  private static final double MAX_CHANGE = 0.05;
  private static final double MAX_JIT_CORES = 0.1;

  private record Window(double perSecond, double jitCores) {}

  private final List<Window> windows = new ArrayList<>();

  void add(double perSecond, double jitCores) {
    windows.add(new Window(perSecond, Math.max(0, jitCores)));
  }

  boolean isReached() {
    int end = windows.size();
    if (end < 2 * SPAN) {
      return false;
    }
    double before = mean(end - SPAN, Window::perSecond);
    return Math.abs(mean(end, Window::perSecond) - before) < MAX_CHANGE * before
        && mean(end, Window::jitCores) < MAX_JIT_CORES;
  }

  private double mean(int end, ToDoubleFunction<Window> figure) {
    return windows.subList(end - SPAN, end).stream().mapToDouble(figure).sum() / SPAN;
  }
}
