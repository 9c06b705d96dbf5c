package io.raftoral.benchmarks.compare;

import io.raftoral.benchmarks.load.ClosedLoop;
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

  private static final int PREWARM_OUTSTANDING = 256;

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
    if (plan.prewarmSeconds() > 0) {
      int most = plan.outstanding().stream().mapToInt(Integer::intValue).max().orElse(1);
      contender.run(Math.min(PREWARM_OUTSTANDING, most), plan.prewarmSeconds(), 0);
    }
    for (int each : plan.outstanding()) {
      ClosedLoop.Outcome outcome = contender.run(each, plan.warmSeconds(), plan.seconds());
      out.println(Figures.of(each, outcome, plan.countsSteps()).line());
      out.flush();
    }
  }
}
