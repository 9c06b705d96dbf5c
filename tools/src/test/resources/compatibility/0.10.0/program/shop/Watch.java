package shop;

import io.raftoral.workflow.ClientCall;
import io.raftoral.workflow.ClientInterceptor;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.InterceptedRun;
import io.raftoral.workflow.WorkflowInterceptor;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/** Stands around calls, workflow code and effects. */
final class Watch implements ClientInterceptor, WorkflowInterceptor {
  private final AtomicLong seen = new AtomicLong();

  @Override
  public <T> T intercept(ClientCall call, Supplier<T> next) {
    call.header("from", "the counter");
    return next.get();
  }

  @Override
  public <T> T run(InterceptedRun run, Callable<T> code) throws Exception {
    if (run.isLive()) {
      seen.incrementAndGet();
    }
    return code.call();
  }

  @Override
  public <T> T effect(EffectContext effect, Callable<T> attempt) throws Exception {
    seen.addAndGet(effect.attempt());
    return attempt.call();
  }
}
