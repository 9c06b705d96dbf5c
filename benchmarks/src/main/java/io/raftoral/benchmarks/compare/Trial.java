package io.raftoral.benchmarks.compare;

import io.raftoral.benchmarks.load.ClosedLoop;
import io.raftoral.benchmarks.load.JitTime;
import java.io.PrintStream;

/**
 * The main method of every contender: starts it, measures it, prints the figures, and ends the JVM.
 */
public final class Trial {
  /**
   * Exit code of a JVM whose contender lacks something. What, is on the last line of standard
   * output.
   */
  static final int UNAVAILABLE = 3;

  private Trial() {}

  /**
   * Carries out the plan that {@code arguments} hold. Does not return: some systems leave threads
   * behind.
   */
  public static void main(String[] arguments, Contender.Factory factory) {
    TrialPlan plan = TrialPlan.parse(arguments);
    int exit = 0;
    try (Contender contender = factory.start(plan)) {
      measure(plan, contender, System.out);
    } catch (Contender.UnavailableException e) {
      System.out.println(e.getMessage());
      exit = UNAVAILABLE;
    } catch (
        Throwable
            e) { // A library that is missing is an Error, and the JVM would not end by itself.
      e.printStackTrace();
      exit = 1;
    }
    System.out.flush();
    System.exit(exit);
  }

  static void measure(TrialPlan plan, Contender contender, PrintStream out)
      throws InterruptedException {
    long start = System.nanoTime();
    double coldPerSecond = 0;
    SteadyState steady = new SteadyState();
    if (plan.prewarmSeconds() > 0) {
      coldPerSecond = plan.perSecond(contender.run(plan.outstanding(), 0, plan.prewarmSeconds()));
      while (!steady.isReached() && secondsSince(start) < plan.maxWarmSeconds()) {
        long windowStart = System.nanoTime();
        double jitBefore = JitTime.seconds();
        ClosedLoop.Outcome window =
            contender.run(plan.outstanding(), 0, SteadyState.WINDOW_SECONDS);
        steady.add(
            plan.perSecond(window), (JitTime.seconds() - jitBefore) / secondsSince(windowStart));
      }
    }
    double warmUpSeconds = secondsSince(start) + plan.warmSeconds();
    ClosedLoop.Outcome outcome =
        contender.run(plan.outstanding(), plan.warmSeconds(), plan.seconds());
    out.println(Figures.of(plan, outcome, coldPerSecond, warmUpSeconds, steady.isReached()).line());
  }

  private static double secondsSince(long nanos) {
    return (System.nanoTime() - nanos) / 1e9;
  }
}
