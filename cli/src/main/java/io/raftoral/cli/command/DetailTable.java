package io.raftoral.cli.command;

import io.raftoral.cli.text.Screen;
import io.raftoral.cli.text.ScreenTable;
import io.raftoral.cli.text.ScreenTable.Cell;
import io.raftoral.cli.text.ScreenTable.Column;
import java.util.List;

/** Prints one name and value per line. Values are not truncated to the screen width. */
final class DetailTable {
  /** The maximum number of characters shown per value. */
  private static final int MAX_SHOWN = 2_000;

  private final ScreenTable table = new ScreenTable(List.of(Column.text(""), Column.text("")));

  void add(String name, String value) {
    table.row(
        List.of(Cell.of(name), Cell.of(value.length() <= MAX_SHOWN ? value : truncate(value))));
  }

  private static String truncate(String value) {
    int end = Character.isHighSurrogate(value.charAt(MAX_SHOWN - 1)) ? MAX_SHOWN - 1 : MAX_SHOWN;
    return value.substring(0, end) + "… (" + value.length() + " characters; --json shows them all)";
  }

  void print(Screen screen) {
    // Skip the empty header row.
    table.render(screen.width(), screen.colour()).stream().skip(1).forEach(screen::line);
  }
}
