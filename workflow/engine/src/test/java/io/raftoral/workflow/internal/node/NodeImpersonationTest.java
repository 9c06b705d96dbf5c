package io.raftoral.workflow.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftoral.transport.NettyRequestChannel;
import io.raftoral.transport.Security;
import io.raftoral.transport.testing.TestAuthority;
import io.raftoral.transport.tls.CertificateIdentity;
import io.raftoral.transport.tls.TlsContext;
import io.raftoral.transport.tls.TlsFiles;
import io.raftoral.workflow.NodeStatus;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.RunDivergence;
import io.raftoral.workflow.RunProblem;
import io.raftoral.workflow.Tls;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.client.ClientCodec;
import io.raftoral.workflow.internal.spi.HostPort;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Answer.Refusal;
import io.raftoral.workflow.internal.wire.Holder;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.internal.wire.TypeVersion;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** With certificates, a node's reports about itself are accepted only from that node. */
@Timeout(120)
class NodeImpersonationTest {
  private static final Duration DAY = Duration.ofDays(1);
  private static final WorkflowType<String, String> GREETING =
      WorkflowType.of(
          "greeting", 1, String.class, String.class, (context, whom) -> "hello " + whom);

  @TempDir private Path directory;

  private static Request announce(long node) {
    return new Request.Announce(
        node, "n" + node, List.of(new TypeVersion("other", 1)), "forged-" + node);
  }

  private static Request diverged() {
    RunProblem problem =
        new RunProblem(RunProblem.Kind.DIVERGED, "forged", 1, "", "", "", List.of());
    return new Request.Diverged("w", 1, new RunDivergence("n2", Instant.EPOCH, problem), "forged");
  }

  private static Answer ask(RaftoralNode node, Security security, Request request)
      throws Exception {
    HostPort at = HostPort.parse("address", node.address());
    try (NettyRequestChannel channel =
        NettyRequestChannel.connect(at.host(), at.port(), "shop", security)) {
      byte[] call = ClientCodec.encode(new ClientCodec.Call(request, false));
      return ClientCodec.decodeReply(channel.request(call, TestCluster.MAX_WAIT).join()).answer();
    }
  }

  private static void assertForbidden(Answer answer) {
    assertThat(answer)
        .isInstanceOfSatisfying(
            Answer.Refused.class,
            refused -> {
              assertThat(refused.refusal()).isEqualTo(Refusal.BAD_REQUEST);
              assertThat(refused.message()).contains("is not authorized");
            });
  }

  @Test
  void clientsAndOtherNodesCannotImpersonateANode() throws Exception {
    TestAuthority authority = new TestAuthority(directory.resolve("ca"));
    try (TestCluster cluster = new TestCluster(directory, 3, GREETING)) {
      cluster.owners = Owners.EVERY_NODE;
      List<RaftoralNode> nodes = new ArrayList<>();
      try {
        for (String name : List.of("n1", "n2", "n3")) {
          TlsFiles files = authority.issue(CertificateIdentity.node("shop", name), DAY);
          Tls tls = new Tls(files.authority(), files.certificate(), files.key());
          nodes.add(cluster.builder(name).cluster("shop").tls(tls).start());
        }
        RaftoralNode node = nodes.getFirst();
        // Genuine reports are accepted: every node has announced itself and owns workflows.
        await()
            .atMost(TestCluster.MAX_WAIT)
            .until(() ->
                node.client().clusterStatus().nodes().stream()
                    .map(NodeStatus::share)
                    .allMatch(share -> share > 0));
        assertThat(node.client().start(GREETING, "a", "you").result()).isEqualTo("hello you");

        Security client = security(authority, CertificateIdentity.client("shop", "mia"));
        assertForbidden(ask(node, client, announce(2)));
        assertForbidden(ask(node, client, new Request.Strict(announce(2))));
        assertForbidden(ask(node, client, diverged()));
        assertForbidden(
            ask(
                node,
                client,
                new Request.AskPermit(
                    new Holder(2, 1), true, true, false, true, 0, new BitSet(), List.of())));
        assertForbidden(ask(node, client, new Request.Bundle(new Holder(2, 1), 1, 1, List.of())));
        assertThat(ask(node, client, new Request.AskMembers(false)))
            .isInstanceOf(Answer.Members.class);

        Security third = security(authority, CertificateIdentity.node("shop", "n3"));
        assertForbidden(ask(node, third, announce(2)));
        assertThat(ask(node, third, diverged()))
            .isInstanceOfSatisfying(
                Answer.Refused.class,
                refused -> assertThat(refused.refusal()).isEqualTo(Refusal.UNKNOWN_WORKFLOW));

        Security former = security(authority, CertificateIdentity.node("shop", "n4"));
        assertForbidden(ask(node, former, diverged()));
      } finally {
        nodes.forEach(RaftoralNode::kill);
      }
    }
  }

  private static Security security(TestAuthority authority, CertificateIdentity identity)
      throws Exception {
    return new Security.Tls(TlsContext.load(authority.issue(identity, DAY)));
  }

  @Test
  void withoutCertificatesTheSenderIsNotVerified() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 1, GREETING)) {
      cluster.startAll();
      try (NettyRequestChannel channel =
          NettyRequestChannel.connect(
              "127.0.0.1",
              HostPort.parse("address", cluster.address("n1")).port(),
              "raftoral",
              Security.loopbackOnly())) {
        byte[] call = ClientCodec.encode(new ClientCodec.Call(diverged(), false));
        assertThat(
                ClientCodec.decodeReply(channel.request(call, TestCluster.MAX_WAIT).join())
                    .answer())
            .isInstanceOfSatisfying(
                Answer.Refused.class,
                refused -> assertThat(refused.refusal()).isEqualTo(Refusal.UNKNOWN_WORKFLOW));
      }
    }
  }
}
