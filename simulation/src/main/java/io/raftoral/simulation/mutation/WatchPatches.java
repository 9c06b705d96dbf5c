package io.raftoral.simulation.mutation;

import java.lang.constant.ClassDesc;
import java.lang.constant.MethodTypeDesc;

/** The bytecode patches for the {@link PlantedBug}s in watches. */
final class WatchPatches {
  static final String WAITS = "io.raftoral.workflow.internal.engine.read.Waits";
  static final String CHANGES = "io.raftoral.workflow.internal.engine.read.VariableChanges";

  private WatchPatches() {}

  /** Registers the waiter, which is local variable 2, anew after the read. */
  static Patch registersAfterReading() {
    ClassDesc waiters = ClassDesc.of(WAITS + "$Waiters");
    ClassDesc waiter = ClassDesc.of(WAITS + "$Waiters$Waiter");
    ClassDesc key = ClassDesc.of("java.lang.Comparable");
    MethodTypeDesc add =
        MethodTypeDesc.of(ClassDesc.of("java.util.concurrent.CompletableFuture"), key);
    return new Patch.Rewrites(
        WAITS,
        "awaitChanges",
        "apply",
        (code, read) -> {
          code.with(read).aload(0).getfield(ClassDesc.of(WAITS), "watches", waiters);
          code.aload(2).checkcast(waiter).getfield(waiter, "key", key);
          code.invokevirtual(waiters, "add", add).astore(2);
        });
  }
}
