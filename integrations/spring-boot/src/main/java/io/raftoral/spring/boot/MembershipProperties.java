package io.raftoral.spring.boot;

import io.raftoral.raft.BootstrapPolicy;
import io.raftoral.workflow.NodeBuilder;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Bootstrap and address settings below {@code raftoral}.
 *
 * @param bootstrap which initial members must be running and empty to create a cluster: majority,
 *     all or never; all unless set
 * @param bootstrapWait how long an empty initial member first listens for an existing cluster; 2s
 *     unless set
 * @param addresses local overrides for members that have moved, as host:port by node name
 * @param standby whether this learner only replicates the state, for disaster recovery
 * @param avoidSlowNodes whether work moves away from a slow or failing node, unless any node turns
 *     it off
 */
@ConfigurationProperties("raftoral")
record MembershipProperties(
    @Nullable BootstrapPolicy bootstrap,
    @Nullable Duration bootstrapWait,
    @DefaultValue @PeerList Map<String, String> addresses,
    @DefaultValue("false") boolean standby,
    @DefaultValue("true") boolean avoidSlowNodes,
    @DefaultValue Kubernetes kubernetes) {
  /**
   * The settings of the Helm chart.
   *
   * @param managed set by the Helm chart: peers lists the current pods instead of the initial
   *     members, and the node determines whether to bootstrap or join
   * @param restoreRequest set by the Helm chart: the directory that its restore job has created
   */
  record Kubernetes(@DefaultValue("false") boolean managed, @Nullable Path restoreRequest) {}

  void applyTo(NodeBuilder builder) {
    builder.standby(standby).avoidSlowNodes(avoidSlowNodes);
    if (bootstrap != null) {
      builder.bootstrap(bootstrap);
    }
    if (bootstrapWait != null) {
      builder.bootstrapWait(bootstrapWait);
    }
    if (!addresses.isEmpty()) {
      builder.addresses(
          addresses.entrySet().stream()
              .map(member -> member.getKey() + "=" + member.getValue())
              .collect(Collectors.joining(",")));
    }
  }
}
