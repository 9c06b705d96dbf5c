package io.raftoral.workflow.internal.node;

import io.raftoral.node.ClusterMember;
import io.raftoral.proto.log.QueuedLog;
import io.raftoral.workflow.internal.access.AccessFile;
import io.raftoral.workflow.internal.support.Futures;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Warns about members that do not enforce this node's access file. Clients can connect to any
 * member, so the most permissive one determines what they may do.
 */
final class AccessMonitor {
  private static final Logger LOG = QueuedLog.of(AccessMonitor.class);
  private static final long CHECK_MS = 5_000;

  private final Members members;
  private final @Nullable AccessFile file;

  /** The warnings, by member ID. */
  private final Map<Long, String> mismatches = new ConcurrentHashMap<>();

  AccessMonitor(Members members, @Nullable AccessFile file) {
    this.members = members;
    this.file = file;
  }

  /** Checks periodically until the threads are closed. */
  void start(RequestThreads threads) {
    if (file != null) {
      threads.schedule(
          CHECK_MS,
          () -> {
            start(threads);
            check();
          });
    }
  }

  void check() {
    for (ClusterMember member : members.all()) {
      if (!members.isSelf(member)) {
        Futures.whenDone(
            members.request(member.id(), new Request.AskNode(true), CHECK_MS),
            answer -> compare(member, answer),
            // The cluster status reports unreachable members.
            _ -> {});
      }
    }
  }

  private void compare(ClusterMember member, Answer answer) {
    if (file == null || !(answer instanceof Answer.Node peer)) {
      return;
    }
    if (peer.accessDigest().equals(file.digest())) {
      mismatches.remove(member.id());
      return;
    }
    String warning =
        member.name()
            + (peer.accessDigest().isEmpty()
                ? " has no access file, so every client certificate is an operator there"
                : " has a different access file")
            + ": give all members the same file";
    if (!warning.equals(mismatches.put(member.id(), warning))) {
      LOG.warn("{}: {}", members.self().name(), warning);
    }
  }

  List<String> warnings() {
    return file == null
        ? List.of()
        : Stream.concat(
                file.warnings().stream(),
                StreamSupport.stream(members.all().spliterator(), false)
                    .flatMap(member -> Stream.ofNullable(mismatches.get(member.id()))))
            .toList();
  }
}
