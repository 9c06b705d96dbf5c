package io.raftoral.spring.boot;

import io.raftoral.workflow.ConfigurationException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName.Form;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.context.properties.source.IterableConfigurationPropertySource;
import org.springframework.core.env.Environment;
import org.springframework.core.env.PropertySource;

/**
 * Requires that one property source lists all initial members. Spring merges maps from all sources,
 * so a development peer in the jar and three peers from the environment would bootstrap a cluster
 * of four. The missing member would count towards the quorum.
 */
final class PeerSources {
  private static final ConfigurationPropertyName PEERS =
      ConfigurationPropertyName.of("raftoral.peers");

  /** This file exists in the data directory of a node that has already been initialized. */
  private static final String IDENTITY = "identity";

  private PeerSources() {}

  /**
   * Rejects a peer list that was merged from several sources.
   *
   * @throws ConfigurationException if the node would bootstrap a cluster from it
   */
  static void check(Collection<String> peers, Path data, Environment environment) {
    if (Files.exists(data.resolve(IDENTITY))) {
      return;
    }
    Set<String> allPeers = peers.stream().map(PeerSources::normalize).collect(Collectors.toSet());
    StringBuilder peersBySource = new StringBuilder();
    boolean hasPerNodeKeys = false;
    for (ConfigurationPropertySource source : ConfigurationPropertySources.get(environment)) {
      hasPerNodeKeys |= !names(source).isEmpty();
    }
    for (ConfigurationPropertySource source : ConfigurationPropertySources.get(environment)) {
      if (hasPerNodeKeys && source.getConfigurationProperty(PEERS) != null) {
        throw new ConfigurationException(
            "raftoral.peers is a single string in "
                + nameOf(source)
                + ", which Spring ignores because other property sources have keys below it: "
                + allPeers
                + " would bootstrap a cluster. Write raftoral.peers.NAME=HOST:PORT for each node there too, or remove it");
      }
    }
    for (ConfigurationPropertySource source : ConfigurationPropertySources.get(environment)) {
      Set<String> names = names(source);
      if (names.containsAll(allPeers)) {
        return;
      }
      if (!names.isEmpty()) {
        peersBySource
            .append(peersBySource.isEmpty() ? "" : "; ")
            .append(String.join(", ", names))
            .append(" from ")
            .append(nameOf(source));
      }
    }
    if (!peersBySource.isEmpty()) {
      throw new ConfigurationException(
          "raftoral.peers would bootstrap a cluster of "
              + allPeers.size()
              + " nodes, merged by Spring from several property sources: "
              + peersBySource
              + ". List all nodes in one of these sources, and remove from the others any names that are not members of this cluster");
    }
  }

  private static Set<String> names(ConfigurationPropertySource source) {
    return source instanceof IterableConfigurationPropertySource iterable
        ? iterable.stream()
            .filter(PEERS::isAncestorOf)
            .map(name -> normalize(name.subName(PEERS.getNumberOfElements()).toString()))
            .collect(Collectors.toCollection(TreeSet::new))
        : Set.of();
  }

  /** Normalizes case and dashes, as environment variables do. */
  private static String normalize(String name) {
    ConfigurationPropertyName key = ConfigurationPropertyName.adapt(name, '.');
    StringBuilder normalized = new StringBuilder();
    for (int i = 0; i < key.getNumberOfElements(); i++) {
      normalized.append(i == 0 ? "" : ".").append(key.getElement(i, Form.UNIFORM));
    }
    return normalized.toString();
  }

  private static String nameOf(ConfigurationPropertySource source) {
    return source.getUnderlyingSource() instanceof PropertySource<?> propertySource
        ? propertySource.getName()
        : source.toString();
  }
}
