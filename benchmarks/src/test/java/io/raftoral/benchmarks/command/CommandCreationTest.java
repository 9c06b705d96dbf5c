package io.raftoral.benchmarks.command;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import java.lang.management.ManagementFactory;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/** The CLI creates the benchmark commands whenever it starts, whichever command is run. */
@NullMarked
class CommandCreationTest {
  static List<Class<?>> commands() {
    return Arrays.asList(BenchCommand.class.getAnnotation(Command.class).subcommands());
  }

  @ParameterizedTest
  @MethodSource("commands")
  void creatingACommandGeneratesNoSampleData(Class<?> command) throws Exception {
    ThreadMXBean threads = ManagementFactory.getPlatformMXBean(ThreadMXBean.class);
    // The first instance loads classes.
    var _ = CommandLine.defaultFactory().create(command);

    long before = threads.getCurrentThreadAllocatedBytes();
    var _ = CommandLine.defaultFactory().create(command);

    assertThat(threads.getCurrentThreadAllocatedBytes() - before).isLessThan(1 << 20);
  }
}
