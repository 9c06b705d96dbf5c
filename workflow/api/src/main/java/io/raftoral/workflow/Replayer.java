package io.raftoral.workflow;

import io.raftoral.workflow.internal.spi.NodeProvider;
import io.raftoral.workflow.internal.spi.Providers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Replays recorded runs with the current workflow code, without a cluster and without executing
 * side effects. Use it in a test to check that a build is compatible with production runs, or in a
 * debugger to step through one of them:
 *
 * <pre>{@code
 * Replayer.ofBackup(Path.of("nightly.backup")).register(Checkout.class, bank).assertCompatible();
 * }</pre>
 *
 * <p>The file is not changed. It is unpacked into a temporary directory, which is deleted
 * afterwards. Requires the {@code raftoral-workflow} artifact. This class is not thread-safe.
 */
public final class Replayer {
  private final Path file;
  private final boolean export;
  private final List<WorkflowType<?, ?>> types = new ArrayList<>();
  private final List<WorkflowInterceptor> interceptors = new ArrayList<>();
  private final Set<String> excluded = new HashSet<>();
  private @Nullable ValueCodec valueCodec;
  private @Nullable PayloadStore payloadStore;
  private RunLimits limits = RunLimits.DEFAULT;
  private @Nullable String workflowId;
  private @Nullable Duration timeout;

  private Replayer(Path file, boolean export) {
    this.file = file;
    this.export = export;
  }

  /**
   * Replays all open runs in a file written by {@link RaftoralClient#backup} or {@code raftoral
   * backup}.
   */
  public static Replayer ofBackup(Path file) {
    return new Replayer(file, false);
  }

  /**
   * Replays the run, open or finished, in a file written by {@code raftoral workflow export} or
   * copied from {@link FinishedRun#openHistory}.
   */
  public static Replayer ofExport(Path file) {
    return new Replayer(file, true);
  }

  /**
   * Registers a workflow type. A run whose type and version are not registered fails, as it would
   * block a node.
   */
  public Replayer register(WorkflowType<?, ?> type) {
    types.add(type);
    return this;
  }

  /**
   * Registers an annotated workflow class.
   *
   * @param dependencies the constructor arguments. Side effects are not executed, so services may
   *     be stubs
   * @throws ConfigurationException if the class is not a valid workflow
   */
  public Replayer register(Class<?> workflow, Object... dependencies) {
    return register(WorkflowType.of(workflow, dependencies));
  }

  /**
   * Adds an interceptor; see {@link NodeBuilder#interceptor}. Needed if the workflow code depends
   * on it.
   */
  public Replayer interceptor(WorkflowInterceptor interceptor) {
    interceptors.add(interceptor);
    return this;
  }

  /**
   * Sets the codec with the cluster's encryption keys. Runs whose values cannot be decrypted fail.
   */
  public Replayer valueCodec(ValueCodec codec) {
    valueCodec = codec;
    return this;
  }

  /** Sets the cluster's payload store, which is only read. Runs with large values need it. */
  public Replayer payloadStore(PayloadStore store) {
    payloadStore = store;
    return this;
  }

  /** Sets the limits on payloads and journals. Needed if the nodes do not use the defaults. */
  public Replayer limits(RunLimits limits) {
    this.limits = limits;
    return this;
  }

  /** Replays only the newest run of this workflow ID, even if it has finished. */
  public Replayer only(String workflowId) {
    this.workflowId = workflowId;
    return this;
  }

  /**
   * Leaves out the runs and schedules with these IDs, such as those that are already broken in
   * production.
   */
  public Replayer exclude(String... ids) {
    excluded.addAll(List.of(ids));
    return this;
  }

  /**
   * Sets how long the code may take between two journal entries. Default: 30 s, or none if the JVM
   * was started with a debugger.
   */
  public Replayer timeout(Duration timeout) {
    if (!timeout.isPositive()) {
      throw new ConfigurationException("the replay timeout must be positive, but is " + timeout);
    }
    this.timeout = timeout;
    return this;
  }

  /**
   * Replays the runs and reports those that the code cannot replay.
   *
   * @throws ConfigurationException if the file is unreadable or corrupt, or lacks the requested run
   */
  public ReplayReport replay() {
    return Providers.nodes()
        .replay(
            new NodeProvider.Replay(
                file,
                export,
                List.copyOf(types),
                List.copyOf(interceptors),
                valueCodec,
                payloadStore,
                limits,
                workflowId,
                timeout),
            Set.copyOf(excluded));
  }

  /**
   * Like {@link #replay()}, but fails unless every run can be replayed.
   *
   * @throws AssertionError with the first failures, each with its position and source line; or if
   *     there was no run to replay
   */
  public void assertCompatible() {
    ReplayReport report = replay();
    if (report.failedRuns() > 0) {
      throw new AssertionError(file + ": " + report);
    }
    if (report.replayedRuns() == 0) {
      throw new AssertionError(
          file
              + ": no run was replayed, so nothing was checked. Use a backup with open runs, or call replay() to accept that");
    }
  }
}
