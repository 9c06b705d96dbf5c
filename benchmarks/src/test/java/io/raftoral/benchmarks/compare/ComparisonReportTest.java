package io.raftoral.benchmarks.compare;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import javax.xml.parsers.DocumentBuilderFactory;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.w3c.dom.Document;
import org.xml.sax.InputSource;

@NullMarked
class ComparisonReportTest {
  private static RoundResult result(String name, int outstanding, double perSecond) {
    return new RoundResult(
        SystemSetup.named(name),
        new Figures(outstanding, perSecond, 1_000, 2_000, 3, 4, 1.5, 0, 77, 65, perSecond < 1_000));
  }

  private static final List<RoundResult> RESULTS =
      List.of(
          result("raftoral", 256, 300),
          result("aeron", 256, 90),
          result("raftoral", 256, 200),
          result("aeron", 256, 100),
          result("raftoral", 256, 1_000),
          result("restate", 256, 50));

  @Test
  void tablesShowTheMedianTheRangeAndTheRatioToRaftoral() {
    List<String> lines = new ComparisonReport(RESULTS).tables();
    assertThat(lines)
        .anySatisfy(line ->
            assertThat(line)
                .contains("Raftoral", " 300 ", "200-1,000", "1.00", " 77 ", " 65 ", "2/3"))
        .anySatisfy(line -> assertThat(line).contains("Aeron Cluster", " 95 ", "90-100", "0.32"))
        .anySatisfy(line -> assertThat(line).contains("Workflow steps/s"))
        .anySatisfy(line -> assertThat(line).contains("Restate: 1 node"));
  }

  @Test
  void theChartIsWellFormedAndHasABarForEachMedian() throws Exception {
    String svg = new ComparisonReport(RESULTS).chart("one machine & one day");
    Document document =
        DocumentBuilderFactory.newInstance()
            .newDocumentBuilder()
            .parse(new InputSource(new StringReader(svg)));
    // The background and three bars.
    assertThat(document.getElementsByTagName("rect").getLength()).isEqualTo(4);
    assertThat(svg).contains("prefers-color-scheme: dark", ">300</text>", ">95</text>");
  }

  @Test
  void theChartExplainsPaleBarsIfItHasAny() {
    List<RoundResult> withMemory =
        Stream.concat(RESULTS.stream(), Stream.of(result("temporal", 256, 70))).toList();
    assertThat(new ComparisonReport(withMemory).chart(""))
        .contains("class=\"bar light\"", "Pale: in memory only");
    assertThat(new ComparisonReport(RESULTS).chart(""))
        .doesNotContain("class=\"bar light\"", "Pale");
  }

  @Test
  void plansAndResultsRoundTripThroughTheirTextFormats() {
    TrialPlan plan =
        new TrialPlan("", Path.of("/tmp/a b"), 256, 100, true, 10, 240, 0.5, 5, 16);
    assertThat(TrialPlan.parse(plan.arguments().toArray(String[]::new))).isEqualTo(plan);

    Figures figures = new Figures(16, 1234.5, 1, 2, 3, 4, 1.9, 0.1, 600, 95, true);
    assertThat(Figures.isLine(figures.line())).isTrue();
    assertThat(Figures.parse(figures.line())).isEqualTo(figures);
  }

  @Test
  void resultsSavedWithoutWarmUpFiguresCanStillBeRead(@TempDir Path directory) throws Exception {
    Path file =
        Files.writeString(
            directory.resolve("old.jsonl"),
            ResultFile.json(RESULTS.getFirst())
                .remove(List.of("coldPerSecond", "warmUpSeconds", "steady"))
                .toString());
    assertThat(ResultFile.read(file).results().getFirst().figures())
        .isEqualTo(new Figures(256, 300, 1_000, 2_000, 3, 4, 1.5, 0, 0, 0, false));
  }
}
