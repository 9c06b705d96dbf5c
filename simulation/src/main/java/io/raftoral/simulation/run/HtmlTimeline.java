package io.raftoral.simulation.run;

import io.raftoral.simulation.trace.Describe;
import io.raftoral.simulation.trace.Trace.TraceLine;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * Renders a trace as a self-contained HTML page. Nodes are columns, time runs downwards, messages
 * are arrows, and faults are horizontal bars.
 */
public final class HtmlTimeline {
  private static final int ROW_HEIGHT = 18;
  private static final int TOP = 40;
  private static final int LEFT = 110;
  private static final int COLUMN_WIDTH = 340;
  private static final int MAX_LISTED_EVENTS = 60;

  /** The pixels shown above a link's target. */
  private static final int SCROLL_MARGIN = 20 * ROW_HEIGHT;

  private final int nodes;
  private final StringBuilder lines = new StringBuilder();
  private final StringBuilder arrows = new StringBuilder();

  /**
   * Link anchors. They are outside the SVG, because browsers do not scroll to elements inside it.
   */
  private final StringBuilder anchors = new StringBuilder();

  private final IdentityHashMap<Object, Integer> sendY = new IdentityHashMap<>();
  private final List<String> notableEvents = new ArrayList<>();
  private final Map<Integer, Integer> leadershipStartY = new HashMap<>();

  private HtmlTimeline(int nodes) {
    this.nodes = nodes;
  }

  /** The timeline of a run as an HTML page. */
  public static String render(String title, String violation, List<TraceLine> trace, int nodes) {
    return new HtmlTimeline(nodes).page(title, violation, trace);
  }

  private String page(String title, String violation, List<TraceLine> trace) {
    int row = 0;
    for (TraceLine line : trace) {
      int y = TOP + ROW_HEIGHT * row++;
      row(line, y);
      leadership(line, y);
      addIfNotable(line, y);
    }
    for (int node = 1; node <= nodes; node++) {
      endLeadership(node, TOP + ROW_HEIGHT * row);
    }
    int height = TOP + ROW_HEIGHT * (row + 1);
    int width = LEFT + COLUMN_WIDTH * nodes;
    StringBuilder page = new StringBuilder();
    page.append("<!doctype html><html lang=\"en\"><head><meta charset=\"utf-8\"><title>")
        .append(escape(title));
    page.append(
            "</title><style>body{font:13px system-ui,sans-serif;margin:16px;color:#222}pre{background:#fdecea;")
        .append(
            "padding:8px;border-left:4px solid #c62828;white-space:pre-wrap}svg text{font:11px ui-monospace,monospace}")
        .append(
            ".t{fill:#888}.m{fill:#456}.c{fill:#777}.r{fill:#1b5e20;font-weight:bold}.p{fill:#b71c1c;font-weight:bold}")
        .append(
            ".f{fill:#e65100;font-weight:bold}.v{fill:#fff;font-weight:bold}.line{position:relative}")
        .append(
            ".line i{position:absolute}.names{position:sticky;top:0;height:24px;background:#fff;z-index:1}")
        .append(".names b{position:absolute;top:4px;color:#1b5e20}</style></head><body><h1>");
    page.append(escape(title)).append("</h1><pre>").append(escape(violation)).append("</pre>");
    page.append(
            "<p>Columns are nodes, time runs down (rows are events, not to scale). Arrows are messages that arrived; ")
        .append(
            "a message without an arrow was lost or is still in flight; heartbeats are omitted. A green bar marks a leader. ")
        .append("The violation is at the end.</p>");
    page.append("<h2>What happened</h2><ol>").append(events()).append("</ol><h2>Time line</h2>");
    page.append("<div class=\"line\"><div class=\"names\">");
    for (int node = 1; node <= nodes; node++) {
      page.append("<b style=\"left:")
          .append(x(node))
          .append("px\">node ")
          .append(node)
          .append("</b>");
    }
    page.append("</div>").append(anchors);
    page.append("<svg width=\"").append(width).append("\" height=\"").append(height).append("\">");
    page.append(
            "<defs><marker id=\"a\" markerWidth=\"7\" markerHeight=\"7\" refX=\"6\" refY=\"3\" orient=\"auto\">")
        .append("<path d=\"M0,0 L6,3 L0,6 z\" fill=\"#90a4ae\"/></marker></defs>");
    for (int node = 1; node <= nodes; node++) {
      int x = x(node);
      page.append("<line x1=\"")
          .append(x)
          .append("\" y1=\"0\" x2=\"")
          .append(x)
          .append("\" y2=\"")
          .append(height)
          .append("\" stroke=\"#cfd8dc\"/>");
    }
    return page.append(arrows).append(lines).append("</svg></div></body></html>\n").toString();
  }

  /**
   * Lists the latest faults, restarts, elections and the violation, with links into the timeline.
   */
  private String events() {
    StringBuilder list = new StringBuilder();
    List<String> shown =
        notableEvents.subList(
            Math.max(0, notableEvents.size() - MAX_LISTED_EVENTS), notableEvents.size());
    shown.forEach(list::append);
    return list.toString();
  }

  private void addIfNotable(TraceLine line, int y) {
    if (line.kind() == TraceLine.Kind.ROLE && !leads(line)) {
      return;
    }
    switch (line.kind()) {
      case FAULT, PROCESS, ROLE, SNAPSHOT, VIOLATION -> {
        anchors
            .append("<i id=\"y")
            .append(y)
            .append("\" style=\"top:")
            .append(Math.max(0, y - SCROLL_MARGIN))
            .append("px\"></i>");
        String where = line.node() == 0 ? "" : "node " + line.node() + ": ";
        notableEvents.add(
            String.format(
                Locale.ROOT,
                "<li><a href=\"#y%d\">%.3f ms</a> %s</li>",
                y,
                line.atNanos() / 1e6,
                escape(where + Describe.subject(line.subject()))));
      }
      case SEND, RECEIVE, DROP, DURABLE, APPLY, CLIENT, WORKFLOW -> {}
    }
  }

  private void leadership(TraceLine line, int y) {
    boolean role = line.kind() == TraceLine.Kind.ROLE;
    if (role || line.kind() == TraceLine.Kind.PROCESS) {
      endLeadership(line.node(), y);
      if (role && leads(line)) {
        leadershipStartY.put(line.node(), y);
      }
    }
  }

  private static boolean leads(TraceLine line) {
    return String.valueOf(line.subject()).contains("leads term");
  }

  private void endLeadership(int node, int y) {
    Integer from = leadershipStartY.remove(node);
    if (from != null) {
      arrows
          .append("<rect x=\"")
          .append(x(node) - 5)
          .append("\" y=\"")
          .append(from - 10)
          .append("\" width=\"4\" height=\"")
          .append(y - from)
          .append("\" fill=\"#66bb6a\"/>");
    }
  }

  private static int x(int node) {
    return LEFT + COLUMN_WIDTH * (node - 1);
  }

  private void row(TraceLine line, int y) {
    text(4, y, "t", String.format(Locale.ROOT, "%.3f ms", line.atNanos() / 1e6));
    Object subject = line.subject();
    String text = Describe.subject(subject);
    int x = line.node() == 0 ? LEFT : x(line.node());
    switch (line.kind()) {
      case SEND -> {
        if (subject != null) {
          sendY.put(subject, y);
        }
        text(x + 6, y, "m", "→ " + line.peer() + " " + text);
      }
      case RECEIVE -> {
        Integer from = subject == null ? null : sendY.get(subject);
        if (from != null) {
          arrow(x(line.peer()), from - 4, x(line.node()), y - 4);
        }
        text(x + 6, y, "m", "← " + line.peer() + " " + text);
      }
      case DROP -> text(x + 6, y, "c", "✗ " + line.peer() + " " + text);
      case ROLE -> text(x + 6, y, "r", text);
      case DURABLE, APPLY, SNAPSHOT, WORKFLOW -> text(x + 6, y, "m", text);
      case CLIENT -> text(x + 6, y, "c", text);
      case FAULT -> bar(y, "#fff3e0", "f", text);
      case PROCESS -> text(x + 6, y, "p", text);
      case VIOLATION ->
          bar(
              y,
              "#c62828",
              "v",
              "violation on "
                  + (line.node() == 0 ? "the cluster" : "node " + line.node())
                  + ": "
                  + text);
    }
  }

  private void bar(int y, String colour, String style, String text) {
    lines
        .append("<rect x=\"")
        .append(LEFT - 6)
        .append("\" y=\"")
        .append(y - 13)
        .append("\" width=\"")
        .append(COLUMN_WIDTH * nodes)
        .append("\" height=\"16\" fill=\"")
        .append(colour)
        .append("\"/>");
    text(LEFT, y, style, text);
  }

  private void text(int x, int y, String style, String text) {
    lines
        .append("<text x=\"")
        .append(x)
        .append("\" y=\"")
        .append(y)
        .append("\" class=\"")
        .append(style)
        .append("\">")
        .append(escape(text))
        .append("</text>");
  }

  private void arrow(int fromX, int fromY, int toX, int toY) {
    arrows
        .append("<line x1=\"")
        .append(fromX)
        .append("\" y1=\"")
        .append(fromY)
        .append("\" x2=\"")
        .append(toX)
        .append("\" y2=\"")
        .append(toY)
        .append("\" stroke=\"#90a4ae\" marker-end=\"url(#a)\"/>");
  }

  private static String escape(String text) {
    return text.replace("&", "&amp;").replace("<", "&lt;").replace(">", "&gt;");
  }
}
