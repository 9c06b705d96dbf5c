package io.raftoral.benchmarks.command;

import io.raftoral.benchmarks.count.BaselineCounts;
import io.raftoral.benchmarks.count.Cost;
import io.raftoral.benchmarks.count.CountedStep;
import io.raftoral.benchmarks.count.CountingProcess;
import io.raftoral.benchmarks.count.Counts;
import io.raftoral.benchmarks.count.Growth;
import io.raftoral.benchmarks.load.TextTable;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;
import picocli.CommandLine.Unmatched;

/**
 * Runs the JMH benchmarks of checkpoints and individual components, passing its arguments to JMH.
 * With {@code --check}, counts the costs per step instead.
 */
@Command(
    name = "parts",
    aliases = "jmh",
    mixinStandardHelpOptions = true,
    description =
        "Run the JMH benchmarks of checkpoints and individual components. Accepts JMH arguments.",
    customSynopsis = {
      "raftoral bench parts [PATTERN...] [JMH OPTIONS]",
      "raftoral bench parts --check [--accept]"
    },
    footer = {
      "",
      "  raftoral bench jmh -l                            lists the benchmarks",
      "  raftoral bench jmh CoreBenchmark -prof gc        entries/s and bytes allocated per entry",
      "  raftoral bench parts --check                     checks bytes, syncs and wake-ups per step for regressions",
    })
final class PartsCommand implements Callable<Integer> {
  @Spec private CommandSpec spec = CommandSpec.create();

  @Option(
      names = "--check",
      description =
          "Count allocations, syncs, wake-ups, writes and sends per step, and compare them with the committed"
              + " baseline. Exit code 1 if any has grown by more than 10 percent (wake-ups: 30 percent), or if an"
              + " operation costs more per item at a larger size. Takes about 45 s, and is insensitive to other load.")
  private boolean check;

  @Option(names = "--accept", description = "With --check: save the results as the new baseline.")
  private boolean accept;

  @Unmatched private List<String> arguments = new ArrayList<>();

  @Override
  public Integer call() throws IOException, InterruptedException {
    if (check || accept) {
      if (!check || !arguments.isEmpty()) {
        throw new ParameterException(
            spec.commandLine(), "--check can be combined only with --accept");
      }
      return Math.max(check(), accept ? 0 : checkGrowth());
    }
    List<String> options = new ArrayList<>(arguments);
    if (!options.contains("-foe")) {
      // By default, JMH continues after a failed benchmark and exits successfully.
      options.addAll(List.of("-foe", "true"));
    }
    org.openjdk.jmh.Main.main(options.toArray(new String[0]));
    return 0;
  }

  private int check() throws IOException, InterruptedException {
    PrintWriter out = spec.commandLine().getOut();
    Counts counts = CountingProcess.count();
    Counts baseline = BaselineCounts.read();
    if (!accept && !counts.regressionsSince(baseline).isEmpty()) {
      // Measure again to filter out noise from other load on the machine.
      counts = counts.min(CountingProcess.count());
    }
    print(counts, out);
    if (accept) {
      out.println(
          "written to "
              + BaselineCounts.write(Path.of(System.getProperty("raftoral.root", ".")), counts));
      return 0;
    }
    List<String> regressions = counts.regressionsSince(baseline);
    out.println(
        regressions.isEmpty()
            ? "Nothing has grown by more than a tenth."
            : "Grown by more than a tenth:");
    regressions.forEach(each -> out.println("  " + each));
    out.flush();
    return regressions.isEmpty() ? 0 : 1;
  }

  private int checkGrowth() throws IOException, InterruptedException {
    PrintWriter out = spec.commandLine().getOut();
    TextTable table =
        new TextTable(9, "bytes per item", Growth.FEW + " items", Growth.MANY + " items", "linear");
    out.println();
    out.println(table.header());
    List<Growth> cases = CountingProcess.countGrowth();
    for (Growth each : cases) {
      out.println(
          table.row(
              each.operation(),
              rounded((double) each.bytesWithFew()),
              rounded((double) each.bytesWithMany()),
              each.isLinear() ? "yes" : "NO"));
    }
    out.flush();
    return cases.stream().allMatch(Growth::isLinear) ? 0 : 1;
  }

  private static void print(Counts counts, PrintWriter out) {
    List<String> headings = new ArrayList<>(List.of("per step"));
    Stream.of(Cost.values()).map(Cost::toString).forEach(headings::add);
    TextTable table = new TextTable(9, headings.toArray(String[]::new));
    out.println(table.header());
    for (CountedStep step : CountedStep.values()) {
      List<String> cells = new ArrayList<>(List.of(step.toString()));
      for (Cost cost : Cost.values()) {
        cells.add(counts.of(step, cost).map(PartsCommand::rounded).orElse("-"));
      }
      out.println(table.row(cells.toArray(String[]::new)));
    }
    out.println();
    out.flush();
  }

  private static String rounded(double count) {
    return String.format(count < 1 ? "%.2f" : count < 100 ? "%,.1f" : "%,.0f", count);
  }
}
