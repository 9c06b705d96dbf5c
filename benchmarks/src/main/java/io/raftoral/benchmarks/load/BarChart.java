package io.raftoral.benchmarks.load;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * An SVG chart with panels of horizontal bars, in the reader's light or dark mode. Each panel has
 * its own scale, starting at zero.
 */
public final class BarChart {
  private static final int WIDTH = 900;
  private static final int MARGIN = 24;
  private static final int TITLE_Y = 32;
  private static final int LINE_HEIGHT = 18;
  private static final int COLUMNS = 2;
  private static final int GAP = 36;
  private static final int PANEL_HEAD = 30;
  private static final int ROW_HEIGHT = 24;
  private static final int BAR_HEIGHT = 14;
  private static final int LABEL_WIDTH = 142;
  private static final int VALUE_WIDTH = 62;

  private static final String STYLE =
      """
      <style>
        svg { font: 12px system-ui, -apple-system, "Segoe UI", Roboto, "Liberation Sans", sans-serif; }
        .paper { fill: #ffffff; } text { fill: #1f2328; } .quiet { fill: #59636e; }
        .title { font-size: 17px; font-weight: 600; } .panel { font-size: 13px; font-weight: 600; }
        .bar { fill: #9aa7b4; } .ours { fill: #0a7d6c; } .light { fill-opacity: .45; }
        .axis { stroke: #d1d9e0; } .spread { stroke: #1f2328; stroke-width: 1.5; }
        @media (prefers-color-scheme: dark) {
          .paper { fill: #0d1117; } text { fill: #e6edf3; } .quiet { fill: #9198a1; }
          .bar { fill: #5d6875; } .ours { fill: #2fb5a0; }
          .axis { stroke: #3d444d; } .spread { stroke: #e6edf3; }
        }
      </style>
      """;

  private final String title;
  private final List<String> captions;
  private final List<Panel> panels = new ArrayList<>();

  /**
   * One bar, with a range line from {@code low} to {@code high}.
   *
   * @param note the tooltip
   * @param ours whether to highlight the bar as Raftoral's
   * @param light whether to draw it paler, because it is not fully comparable
   */
  public record Bar(
      String label,
      String note,
      double value,
      double low,
      double high,
      boolean ours,
      boolean light) {}

  private record Panel(String title, List<Bar> bars) {
    int height() {
      return PANEL_HEAD + bars.size() * ROW_HEIGHT;
    }
  }

  /** Creates an empty chart with caption lines below the title. */
  public BarChart(String title, List<String> captions) {
    this.title = title;
    this.captions = List.copyOf(captions);
  }

  public void panel(String panelTitle, List<Bar> bars) {
    panels.add(new Panel(panelTitle, List.copyOf(bars)));
  }

  /** The chart as an SVG document. */
  public String svg() {
    StringBuilder head = new StringBuilder();
    for (int i = 0; i < captions.size(); i++) {
      head.append(text("quiet", MARGIN, TITLE_Y + LINE_HEIGHT * (i + 1) + 2, captions.get(i)));
    }
    StringBuilder body = new StringBuilder();
    int panelWidth = (WIDTH - 2 * MARGIN - (COLUMNS - 1) * GAP) / COLUMNS;
    int y = TITLE_Y + LINE_HEIGHT / 2 + LINE_HEIGHT * captions.size() + LINE_HEIGHT / 2;
    for (int i = 0; i < panels.size(); i += COLUMNS) {
      List<Panel> row = panels.subList(i, Math.min(panels.size(), i + COLUMNS));
      for (int column = 0; column < row.size(); column++) {
        draw(row.get(column), MARGIN + column * (panelWidth + GAP), y, panelWidth, body);
      }
      y += row.stream().mapToInt(Panel::height).max().orElse(0) + GAP / 2;
    }
    int height = y + MARGIN / 2;
    return "<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 %d %d\" role=\"img\" aria-label=\"%s\">%n"
            .formatted(WIDTH, height, escaped(title))
        + STYLE
        + "<rect class=\"paper\" width=\"%d\" height=\"%d\" rx=\"6\"/>%n".formatted(WIDTH, height)
        + text("title", MARGIN, TITLE_Y, title)
        + head
        + body
        + "</svg>\n";
  }

  private static void draw(Panel panel, int x, int y, int width, StringBuilder out) {
    double max = panel.bars().stream().mapToDouble(Bar::high).max().orElse(1);
    int left = x + LABEL_WIDTH;
    double scale = (width - LABEL_WIDTH - VALUE_WIDTH) / Math.max(1, max);
    out.append(text("panel", x, y + 16, panel.title()));
    int row = y + PANEL_HEAD;
    for (Bar bar : panel.bars()) {
      double length = Math.max(1, bar.value() * scale);
      int middle = row + BAR_HEIGHT / 2;
      out.append(
          "<text x=\"%d\" y=\"%d\" text-anchor=\"end\">%s</text>%n"
              .formatted(left - 8, middle + 4, escaped(bar.label())));
      out.append(
          String.format(
              Locale.ROOT,
              "<rect class=\"%s%s\" x=\"%d\" y=\"%d\" width=\"%.1f\" height=\"%d\"><title>%s</title></rect>%n",
              bar.ours() ? "ours" : "bar",
              bar.light() ? " light" : "",
              left,
              row,
              length,
              BAR_HEIGHT,
              escaped(bar.note())));
      if (bar.high() > bar.low()) {
        out.append(
            String.format(
                Locale.ROOT,
                "<path class=\"spread\" d=\"M%.1f %dH%.1f\"/>%n",
                left + bar.low() * scale,
                middle,
                left + bar.high() * scale));
      }
      double end = Math.max(length, bar.high() * scale);
      out.append(
          String.format(
              Locale.ROOT,
              "<text x=\"%.1f\" y=\"%d\">%,.0f</text>%n",
              left + end + 6,
              middle + 4,
              bar.value()));
      row += ROW_HEIGHT;
    }
    out.append(
        "<path class=\"axis\" d=\"M%d %dV%d\"/>%n"
            .formatted(left, y + PANEL_HEAD - 4, row - ROW_HEIGHT + BAR_HEIGHT + 4));
  }

  private static String text(String style, int x, int y, String text) {
    return "<text class=\"%s\" x=\"%d\" y=\"%d\">%s</text>%n".formatted(style, x, y, escaped(text));
  }

  private static String escaped(String text) {
    return text.replace("&", "&amp;").replace("<", "&lt;").replace("\"", "&quot;");
  }
}
