package io.raftoral.examples.rawnode;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.raftoral.raft.Ready;
import io.raftoral.raft.RoleName;
import io.raftoral.raft.SoftState;
import io.raftoral.raft.message.Entry;
import io.raftoral.raft.message.HardState;
import io.raftoral.raft.message.Message;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;

/** Describes a {@link Ready}, with one line per action in the required order. */
final class ReadyText {
  private ReadyText() {}

  static String of(long node, Ready ready) {
    List<String> lines = new ArrayList<>();
    if (ready.softState() != null) {
      lines.add("is     " + role(ready.softState()));
    }
    send(ready.messages(), lines);
    if (ready.hasWrites()) {
      lines.add("write  " + writes(ready) + (ready.mustSync() ? ", synced" : ""));
    }
    send(ready.messagesAfterPersist(), lines);
    if (!ready.committedEntries().isEmpty()) {
      lines.add("apply  " + entries(ready.committedEntries()));
    }
    String head = "  n%d Ready %-2d  ".formatted(node, ready.number());
    return head + String.join("\n" + " ".repeat(head.length()), lines);
  }

  private static String role(SoftState state) {
    String role = state.role().name().toLowerCase(Locale.ROOT).replace('_', '-');
    return state.role() == RoleName.FOLLOWER && state.leader() != Message.NOBODY
        ? role + " of n" + state.leader()
        : role;
  }

  private static String writes(Ready ready) {
    List<String> writes = new ArrayList<>();
    HardState hardState = ready.hardState();
    if (!ready.entries().isEmpty()) {
      writes.add(entries(ready.entries()));
    }
    if (hardState != null) {
      String vote =
          hardState.vote() == Message.NOBODY ? "no vote" : "vote for n" + hardState.vote();
      writes.add("term " + hardState.term() + ", " + vote + ", commit index " + hardState.commit());
    }
    return String.join("; ", writes);
  }

  private static String entries(List<Entry> entries) {
    return entries.stream().map(ReadyText::entry).collect(Collectors.joining(", "));
  }

  private static String entry(Entry entry) {
    return "entry "
        + entry.index()
        + switch (entry) {
          case Entry.Normal blank when blank.data().length == 0 -> " (blank)";
          case Entry.Normal command -> " \"" + new String(command.data(), UTF_8) + "\"";
          case Entry.Membership change -> " " + change.change();
        };
  }

  /** Combines identical messages to several nodes into one line. */
  private static void send(List<Message> messages, List<String> lines) {
    Map<String, String> receivers = new LinkedHashMap<>();
    messages.forEach(
        message -> receivers.merge(text(message), "n" + message.to(), (a, b) -> a + ", " + b));
    receivers.forEach((text, to) -> lines.add("send   " + text + " to " + to));
  }

  private static String text(Message message) {
    return message.getClass().getSimpleName()
        + switch (message) {
          case Message.AppendRequest append when append.entries().isEmpty() ->
              " (commit index " + append.commit() + ")";
          case Message.AppendRequest append -> " (" + entries(append.entries()) + ")";
          case Message.AppendAccepted accepted -> " (up to index " + accepted.matchIndex() + ")";
          case Message.PreVoteResponse vote -> vote.granted() ? " (yes)" : " (no)";
          case Message.VoteResponse vote -> vote.granted() ? " (yes)" : " (no)";
          default -> "";
        };
  }
}
