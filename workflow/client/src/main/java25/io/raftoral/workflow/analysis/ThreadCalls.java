package io.raftoral.workflow.analysis;

import io.raftoral.workflow.bytecode.ClassIndex;
import java.util.regex.Pattern;

/**
 * The calls that use or wait for other threads, and so keep an edition 1 type on the {@code
 * THREADS} scheduler. Unlike the lint's rules, this list must never change: released programs would
 * get another scheduler.
 */
final class ThreadCalls {
  private static final Pattern CALLS =
      Pattern.compile(
          """
            java/lang/Thread:(<init>|start|startVirtualThread|ofVirtual|ofPlatform|join|currentThread
                |yield|onSpinWait|interrupt|interrupted|isInterrupted|isAlive|threadId|getId
                |activeCount|getAllStackTraces|getThreadGroup):
          | java/(lang/ThreadGroup|util/Timer|util/concurrent/ThreadFactory):
          | java/lang/Thread[$]Builder
          | java/lang/(Inheritable)?ThreadLocal:(get|set|withInitial|remove|<init>):
          | java/lang/ScopedValue:(get|isBound|orElse|orElseThrow):
          | java/lang/Object:(wait|notify|notifyAll):
          | java/util/(Collection|List|Set|ArrayList):parallelStream:
          | java/util/stream/(Base|Int|Long|Double)?Stream:parallel:
          | java/util/Arrays:parallel(Prefix|SetAll|Sort):
          | java/util/concurrent/Future(Task)?:(get|resultNow):
          | java/util/concurrent/(CountDownLatch|CyclicBarrier|Phaser|Semaphore|Exchanger|locks/Condition)
                :(await|awaitAdvance|arriveAndAwaitAdvance|acquire(Uninterruptibly)?|tryAcquire|exchange):
          | java/util/concurrent/[A-Za-z]*(Blocking|Synchronous|Delay|Transfer)(Queue|Deque)
                :((take|put)(First|Last)?:|transfer:|(poll|offer):.*TimeUnit;[)])
          | org/slf4j/MDC:(get|getCopyOfContextMap):
          | org/apache/logging/log4j/ThreadContext:get:
          | org/springframework/(security/core/context/Security|web/context/request/Request)ContextHolder:
          | com/google/common/util/concurrent/RateLimiter:
          | reactor/core/publisher/(Flux:blockFirst|Mono:block):
          | kotlin/concurrent/
          | io/github/resilience4j/
          """,
          Pattern.COMMENTS);

  private ThreadCalls() {}

  static boolean contains(String owner, String name, String descriptor) {
    return !ClassIndex.isThrowable(owner)
        && CALLS.matcher(owner + ":" + name + ":" + descriptor).lookingAt();
  }
}
