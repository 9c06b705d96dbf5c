package io.raftoral.spring.boot;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;

/**
 * Settings for existing certificates.
 *
 * @param identities path of the file that maps the names in certificates to nodes and clients
 */
@ConfigurationProperties("raftoral.ssl")
record IdentityProperties(@Nullable String identities) {}
