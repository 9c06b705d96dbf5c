package io.raftoral.workflow.internal.node;

import io.raftoral.node.ClusterMember;
import io.raftoral.proto.log.QueuedLog;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.internal.client.ProtocolRelay;
import io.raftoral.workflow.internal.engine.WorkflowEngine;
import io.raftoral.workflow.internal.payload.LargeValues;
import io.raftoral.workflow.internal.payload.Payloads;
import io.raftoral.workflow.internal.payload.ValueReference;
import io.raftoral.workflow.internal.spi.NodeSettings;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import java.util.List;
import java.util.Objects;
import java.util.StringJoiner;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Verifies that this node has the cluster's payload store, and relays its large values through
 * other members until then. The node writes a probe object, and its store is verified once a
 * majority of the voters has read that object. Two majorities overlap, so two running nodes cannot
 * verify different stores. Nothing but large values waits for the result. Thread-safe.
 */
final class SharedStore extends ProtocolRelay {
  private static final Logger LOG = QueuedLog.of(SharedStore.class);
  private static final long PROBE_TIMEOUT_MS = 5_000;
  private static final long RELAY_TIMEOUT_MS = 30_000;
  private static final long MIN_PAUSE_MS = 100;
  private static final long MAX_PAUSE_MS = 5_000;

  private final NodeSettings settings;
  private final Supplier<WorkflowEngine> engine;
  private final Supplier<Members> members;
  private final Thread verifier;
  private volatile boolean verified;
  private volatile boolean stopped;
  private volatile @Nullable String failure;

  /** Creates the relay before the engine that uses it. */
  SharedStore(NodeSettings settings, Supplier<WorkflowEngine> engine, Supplier<Members> members) {
    super(request -> askPeers(members.get(), request), true);
    this.settings = settings;
    this.engine = engine;
    this.members = members;
    verifier =
        Thread.ofPlatform().daemon().name(settings.name() + "-store-check").unstarted(this::verify);
  }

  void start() {
    if (settings.payloadStore() != null) {
      verifier.start();
    }
  }

  void stop() {
    stopped = true;
    verifier.interrupt();
  }

  @Override
  public boolean isMember() {
    return true;
  }

  @Override
  public UploadPolicy policy(String workflowId) {
    return new UploadPolicy(
        LargeValues.tag(engine.get().clusterId(), workflowId),
        false,
        engine.get().envelopes().maxValueBytes(0),
        replacesStore());
  }

  @Override
  public @Nullable Limits limits() {
    int max = engine.get().sharedSettings().maxValueBytes();
    return max == 0 ? null : new Limits(settings.limits().maxPayloadBytes(), max);
  }

  @Override
  public boolean replacesStore() {
    return settings.payloadStore() == null ? limits() != null : !verified && !isSoleVoter();
  }

  private boolean isSoleVoter() {
    return engine.get().configuration().voters().equals(List.of(members.get().self().id()));
  }

  @Nullable String healthProblem() {
    String reason =
        settings.payloadStore() == null
            ? "it has none, unlike another member or its previous configuration"
            : failure;
    return reason == null || !replacesStore()
        ? null
        : "this node cannot use the cluster's payload store, so its large values depend on other members: "
            + reason
            + ". Configure the same store on every node, and restart this one";
  }

  private void verify() {
    LargeValues values = LargeValues.of(Objects.requireNonNull(settings.payloadStore()));
    long pauseMs = MIN_PAUSE_MS;
    while (!stopped) {
      if (isSoleVoter()) {
        verified = true;
      } else if (replacesStore()) {
        String reason = probe(values);
        pauseMs = Math.min(MAX_PAUSE_MS, 2 * pauseMs);
        // The first failures are normal while the other members start.
        if (!verified && pauseMs == MAX_PAUSE_MS) {
          boolean first = failure == null;
          failure = reason;
          if (first) {
            LOG.warn("{}: {}", settings.name(), healthProblem());
          }
        }
      }
      if (verified) {
        return;
      }
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(pauseMs));
    }
  }

  /** Tries to verify the store, and returns the errors. */
  private String probe(LargeValues values) {
    StringJoiner errors =
        new StringJoiner(
            "; ", "no majority can read what it writes to " + values.store().objects() + " (", ")");
    try {
      ValueReference probe = values.upload(LargeValues.tag("", ""), new byte[] {'0'}, 1, "");
      Request read = new Request.Download(Payloads.text(probe.encode()), 0);
      List<Long> voters = engine.get().configuration().voters();
      int readers = 0;
      for (long voter : voters) {
        if (voter != members.get().self().id()
            && send(members.get(), voter, read, PROBE_TIMEOUT_MS)
                instanceof Answer.Refused refused) {
          errors.add(members.get().nameOf(voter) + ": " + refused.message());
        } else if (++readers > voters.size() / 2) {
          verified = true;
          break;
        }
      }
      values.store().objects().delete(probe.name());
    } catch (Exception failed) {
      errors.add(failed.getMessage());
    }
    return errors.toString();
  }

  /** Returns the response of the first other member that serves a request. */
  static Answer askPeers(Members members, Request request) {
    StringJoiner errors =
        new StringJoiner("; ")
            .add(
                members.self().name()
                    + " has no payload store that it has verified with the other members");
    for (ClusterMember peer : members.all()) {
      if (!members.isSelf(peer)) {
        Answer answer = send(members, peer.id(), request, RELAY_TIMEOUT_MS);
        if (!(answer instanceof Answer.Refused refused)) {
          return answer;
        }
        errors.add(peer.name() + ": " + refused.message());
      }
    }
    throw new RefusedException(RefusedException.Code.UNAVAILABLE, errors.toString());
  }

  private static Answer send(Members members, long node, Request request, long timeoutMs) {
    return members
        .request(node, request, timeoutMs)
        .exceptionally(_ -> new Answer.Refused(Answer.Refusal.UNAVAILABLE, "no response"))
        .join();
  }
}
