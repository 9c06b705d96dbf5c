package io.raftoral.spring.boot;

import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.ObjectStore;
import java.net.URI;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.util.ClassUtils;

/**
 * The location of an object store.
 *
 * @param directory an existing directory that all processes share
 * @param s3 a bucket; needs the artifact raftoral-s3
 */
record ObjectStoreProperties(@Nullable Path directory, @Nullable S3 s3) {
  /**
   * A bucket of Amazon S3 or a compatible server.
   *
   * @param bucket the name of an existing bucket
   * @param prefix the folder within the bucket
   * @param endpoint the URL of a server other than Amazon S3
   * @param region the bucket's region; unless set, us-east-1 with an endpoint, and otherwise the
   *     AWS SDK's default
   * @param accessKey the access key ID; the AWS SDK's default credentials unless set
   * @param secretKey the secret of the access key
   * @param checksums whether uploads carry checksum trailers, which some servers reject
   */
  record S3(
      @Nullable String bucket,
      @DefaultValue("") String prefix,
      @Nullable URI endpoint,
      @Nullable String region,
      @Nullable String accessKey,
      @Nullable String secretKey,
      @DefaultValue("true") boolean checksums) {
    /** Omits the credentials. */
    @Override
    public String toString() {
      return "s3://" + bucket + "/" + prefix;
    }
  }

  /**
   * Returns the store, or null if none is configured. The caller closes it if it is {@link
   * AutoCloseable}.
   *
   * @param property the name of these properties, for errors
   */
  @Nullable ObjectStore open(String property) {
    if (s3 == null) {
      return directory == null ? null : ObjectStore.directory(directory);
    }
    if (directory != null) {
      throw new ConfigurationException(property + " has both a directory and s3: choose one");
    }
    String bucket = s3.bucket();
    if (bucket == null) {
      throw new ConfigurationException(property + ".s3.bucket is not set");
    }
    if ((s3.accessKey() == null) != (s3.secretKey() == null)) {
      throw new ConfigurationException(
          property + ".s3 needs both access-key and secret-key, or neither");
    }
    if (!ClassUtils.isPresent("io.raftoral.s3.S3ObjectStore", getClass().getClassLoader())) {
      throw new ConfigurationException(
          property + ".s3 needs the dependency io.raftoral:raftoral-s3");
    }
    return S3Stores.open(bucket, s3);
  }
}
