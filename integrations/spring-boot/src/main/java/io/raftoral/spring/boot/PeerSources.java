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
    Set<String> all = peers.stream().map(PeerSources::uniform).collect(Collectors.toSet());
    StringBuilder found = new StringBuilder();
    boolean named = false;
    for (ConfigurationPropertySource source : ConfigurationPropertySources.get(environment)) {
      named |= !names(source).isEmpty();
    }
    for (ConfigurationPropertySource source : ConfigurationPropertySources.get(environment)) {
      if (named && source.getConfigurationProperty(PEERS) != null) {
        throw new ConfigurationException(
            "raftoral.peers is a single string in "
                + nameOf(source)
                + ", which Spring ignores because other property sources have keys below it: "
                + all
                + " would bootstrap a cluster. Write raftoral.peers.NAME=HOST:PORT for each node there too, or remove it");
      }
    }
    for (ConfigurationPropertySource source : ConfigurationPropertySources.get(environment)) {
      Set<String> names = names(source);
      if (names.containsAll(all)) {
        return;
      }
      if (!names.isEmpty()) {
        found
            .append(found.isEmpty() ? "" : "; ")
            .append(String.join(", ", names))
            .append(" from ")
            .append(nameOf(source));
      }
    }
    if (!found.isEmpty()) {
      throw new ConfigurationException(
          "raftoral.peers would bootstrap a cluster of "
              + all.size()
              + " nodes, merged by Spring from several property sources: "
              + found
              + ". List all nodes in one of these sources, and remove from the others any names that are not members of this cluster");
    }
  }

  private static Set<String> names(ConfigurationPropertySource source) {
    return source instanceof IterableConfigurationPropertySource iterable
        ? iterable.stream()
            .filter(PEERS::isAncestorOf)
            .map(name -> uniform(name.subName(PEERS.getNumberOfElements()).toString()))
            .collect(Collectors.toCollection(TreeSet::new))
        : Set.of();
  }

  /** Normalizes case and dashes, as environment variables do. */
  private static String uniform(String name) {
    ConfigurationPropertyName key = ConfigurationPropertyName.adapt(name, '.');
    StringBuilder uniform = new StringBuilder();
    for (int i = 0; i < key.getNumberOfElements(); i++) {
      uniform.append(i == 0 ? "" : ".").append(key.getElement(i, Form.UNIFORM));
    }
    return uniform.toString();
  }

  private static String nameOf(ConfigurationPropertySource source) {
    return source.getUnderlyingSource() instanceof PropertySource<?> known
        ? known.getName()
        : source.toString();
  }
}
