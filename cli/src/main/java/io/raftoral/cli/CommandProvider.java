package io.raftoral.cli;

import io.raftoral.cli.text.Screen;
import java.util.List;

/**
 * Supplies the top-level commands that only some distributions include. Implementations are found
 * with {@link java.util.ServiceLoader}. This interface is not public API.
 */
public interface CommandProvider {
  /** Returns new picocli command objects that print to {@code screen}. */
  List<Object> commands(Screen screen);
}
