package io.raftoral.workflow.internal.client;

import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.internal.worker.WorkerRuntime;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The requester that a client shares with all its copies and handles. Integrations change it after
 * the application has obtained those: the outbox delays requests, and a test redirects them.
 */
public final class RequestRouter implements Requester {
  /** Decides when a request is sent. */
  public interface Gate {
    /** Returns the response to a request, which {@code send} sends. */
    Answer pass(Request request, Deadline deadline, Supplier<Answer> send);
  }

  private final Requester own;
  private final List<Gate> gates = new CopyOnWriteArrayList<>();
  private volatile Requester target;

  RequestRouter(Requester own) {
    this.own = own;
    target = own;
  }

  /** Returns a client's router; null for an application's own implementation, such as a mock. */
  public static @Nullable RequestRouter of(RaftoralClient client) {
    return client instanceof ProtocolClient own && own.requester() instanceof RequestRouter router
        ? router
        : null;
  }

  /** Adds a gate, and returns the action that removes it. */
  public Runnable add(Gate gate) {
    gates.add(gate);
    return () -> gates.remove(gate);
  }

  /** Sends all requests to another cluster, until the returned action is called. */
  public Runnable redirectTo(Requester other) {
    target = other;
    return () -> target = own;
  }

  @Override
  public Answer ask(Request request, Deadline deadline) {
    Supplier<Answer> send = () -> target.ask(request, deadline);
    for (Gate gate : gates) {
      Supplier<Answer> inner = send;
      send = () -> gate.pass(request, deadline, inner);
    }
    return send.get();
  }

  @Override
  public CompletableFuture<Answer> askNode(String address, Request request, long timeoutMs) {
    return target.askNode(address, request, timeoutMs);
  }

  @Override
  public void checkStart(Request.Start start) {
    target.checkStart(start);
  }

  @Override
  public String localNode() {
    return target.localNode();
  }

  @Override
  public boolean isClosed() {
    return target.isClosed();
  }

  @Override
  public boolean needsCallerThread() {
    return target.needsCallerThread();
  }

  @Override
  public @Nullable SimulationHost simulation() {
    return target.simulation();
  }

  @Override
  public long nanoTime() {
    return target.nanoTime();
  }

  @Override
  public WorkerRuntime newWorkerRuntime() {
    return target.newWorkerRuntime();
  }

  @Override
  public void close() {
    own.close();
  }
}
