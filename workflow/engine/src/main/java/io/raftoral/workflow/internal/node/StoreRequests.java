package io.raftoral.workflow.internal.node;

import io.raftoral.proto.log.Workers;
import io.raftoral.workflow.LimitExceededException;
import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RefusedException.Code;
import io.raftoral.workflow.internal.client.Deadline;
import io.raftoral.workflow.internal.client.ProtocolRelay;
import io.raftoral.workflow.internal.engine.WorkflowEngine;
import io.raftoral.workflow.internal.engine.lifecycle.PayloadCollector;
import io.raftoral.workflow.internal.engine.request.RequestValues;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.payload.Envelopes;
import io.raftoral.workflow.internal.payload.LargeValues;
import io.raftoral.workflow.internal.payload.ValueReference;
import io.raftoral.workflow.internal.payload.ValueRelay.UploadPolicy;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import java.io.IOException;
import java.lang.ref.SoftReference;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Serves the requests with which clients and other members use this node's payload store. */
final class StoreRequests {
  private static final int MAX_WAITING_ERASURES = 64;

  private final WorkflowEngine engine;
  private final Members members;
  private final SharedStore store;
  private final RequestThreads threads;
  private final Executor eraser;

  /** The object of the latest download, whose other parts are probably requested next. */
  private volatile SoftReference<Map.@Nullable Entry<ValueReference, byte[]>> latest =
      new SoftReference<>(null);

  StoreRequests(WorkflowEngine engine, Members members, SharedStore store, RequestThreads threads) {
    this.engine = engine;
    this.members = members;
    this.store = store;
    this.threads = threads;
    eraser =
        Workers.occasional(
            MAX_WAITING_ERASURES,
            Thread.ofPlatform().daemon().name(members.self().name() + "-erase").factory());
  }

  /** Serves a request. Does not block. */
  void serve(Request.OfStore request, RequestServer.PendingRequest call) {
    CompletableFuture<Answer> answer = call.answer();
    threads.completeAtDeadline(
        call.deadline(),
        answer,
        () ->
            new Answer.Refused(
                Answer.Refusal.UNAVAILABLE, "the payload store did not respond in time"));
    // Checksums protect downloads, so they need no verified store. No request is relayed twice.
    if (call.forwarded() && !(request instanceof Request.Download) && store.replacesStore()) {
      throw new RefusedException(Code.UNAVAILABLE, "its payload store is missing or not verified");
    }
    Envelopes envelopes =
        call.forwarded() ? engine.envelopes().withRelay(null) : engine.envelopes();
    switch (request) {
      case Request.PrepareUpload prepare -> {
        UploadPolicy own = store.policy(prepare.workflowId());
        answer.complete(
            ProtocolRelay.response(
                new UploadPolicy(
                    own.tag(), envelopes.areSecret(), own.maxValueBytes(), own.relay())));
      }
      case Request.Upload upload -> threads.submit(answer, () -> upload(envelopes, upload));
      case Request.Download part -> threads.submit(answer, () -> download(envelopes, part));
      case Request.EraseValues erase ->
          eraser.execute(
              () -> RequestThreads.complete(answer, () -> erase(erase, call.deadline())));
    }
  }

  private static Answer upload(Envelopes envelopes, Request.Upload request) {
    if (!request.tag().matches("[0-9a-f]{16}")) {
      throw new RefusedException(Code.BAD_REQUEST, "the upload has a malformed tag");
    }
    byte[] last = RequestValues.open(envelopes, "an uploaded part", request.lastPart());
    List<ValueReference> parts = request.earlierParts().stream().map(StoreRequests::parse).toList();
    if (parts.stream()
            .map(ValueReference::name)
            .filter(name ->
                name.startsWith(LargeValues.TRANSFERS)
                    && LargeValues.tagIn(name).equals(request.tag()))
            .distinct()
            .count()
        != parts.size()) {
      throw new RefusedException(
          Code.BAD_REQUEST, "the parts must be distinct uploads with the same tag");
    }
    long bytes = parts.stream().mapToLong(ValueReference::jsonBytes).sum() + last.length - 1;
    int max = envelopes.maxValueBytes(0);
    if (last.length < 2 || bytes > max) {
      throw new LimitExceededException(
          "the value has " + bytes + " bytes, but the node's payload store takes up to " + max);
    }
    List<byte[]> contents = new ArrayList<>();
    for (ValueReference part : parts) {
      byte[] content = RequestValues.open(envelopes, "an uploaded part", part.encode());
      if (content.length != part.jsonBytes()) {
        throw new RefusedException(Code.BAD_REQUEST, part.name() + " has another size");
      }
      contents.add(content);
    }
    ByteBuffer json = ByteBuffer.allocate((int) bytes);
    contents.forEach(json::put);
    contents.clear();
    json.put(last, 1, last.length - 1);
    Envelopes target = request.forState() ? envelopes : envelopes.forTransfer();
    return new Answer.Answered(
        RequestValues.seal(value -> target.upload(request.tag(), value, false), json.array()));
  }

  private Answer download(Envelopes envelopes, Request.Download request) {
    ValueReference reference = parse(request.reference());
    Map.Entry<ValueReference, byte[]> object = latest.get();
    if (request.offset() == 0 || object == null || !object.getKey().equals(reference)) {
      try {
        object = Map.entry(reference, envelopes.fetchObject(reference));
      } catch (PayloadException failed) {
        throw new RefusedException(
            LargeValues.isOutage(failed) ? Code.UNAVAILABLE : Code.BAD_REQUEST,
            String.valueOf(Objects.requireNonNull(failed.getCause()).getMessage()));
      }
      latest = new SoftReference<>(object);
    }
    return ProtocolRelay.part(object.getValue(), request.offset());
  }

  static ValueReference parse(String text) {
    ValueReference reference = ValueReference.of(text.getBytes(StandardCharsets.UTF_8));
    if (reference == null) {
      throw new RefusedException(Code.BAD_REQUEST, "the reference to a large value is malformed");
    }
    return reference;
  }

  private Answer erase(Request.EraseValues request, Deadline deadline) {
    String id = request.workflowId();
    Runnable barrier =
        () -> {
          try {
            engine.readBarrier().orTimeout(deadline.leftMs(), TimeUnit.MILLISECONDS).join();
          } catch (CompletionException unconfirmed) {
            throw new RefusedException(Code.NO_LEADER, "no leader confirmed the erasure in time");
          }
          if (engine.views().exists(id)) {
            throw new RefusedException(
                Code.BAD_REQUEST, "workflow \"" + id + "\" was started again during its erasure");
          }
        };
    RunInfo.checkId(id);
    barrier.run();
    if (store.replacesStore()) {
      return SharedStore.askPeers(members, request);
    }
    PayloadCollector collector = engine.payloadCollector();
    // Uploads that precede the cluster's ID, or its upgrade, are tagged without that ID.
    List<String> tags = List.of(store.policy(id).tag(), UploadPolicy.unknown(id).tag());
    try {
      String next =
          collector == null || engine.clusterId().isEmpty()
              ? ""
              : collector.erase(tags, request.cursor(), barrier);
      return new Answer.Answered(next.getBytes(StandardCharsets.UTF_8));
    } catch (IOException failed) {
      throw new RefusedException(
          Code.UNAVAILABLE,
          "the large values of \"" + id + "\" cannot be erased: " + failed.getMessage());
    }
  }
}
