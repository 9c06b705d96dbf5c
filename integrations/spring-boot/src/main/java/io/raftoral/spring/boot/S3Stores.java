package io.raftoral.spring.boot;

import io.raftoral.s3.S3ObjectStore;
import io.raftoral.workflow.ObjectStore;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;

/**
 * Creates S3 object stores from properties. No other class refers to the S3 module, so that it
 * stays an optional dependency.
 */
final class S3Stores {
  private S3Stores() {}

  static ObjectStore open(String bucket, ObjectStoreProperties.S3 s3) {
    S3ClientBuilder client = S3Client.builder();
    if (s3.endpoint() != null) {
      client.endpointOverride(s3.endpoint()).forcePathStyle(true).region(Region.US_EAST_1);
    }
    if (s3.region() != null) {
      client.region(Region.of(s3.region()));
    }
    if (s3.accessKey() != null) {
      client.credentialsProvider(
          StaticCredentialsProvider.create(
              AwsBasicCredentials.create(s3.accessKey(), s3.secretKey())));
    }
    if (!s3.checksums()) {
      client.requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED);
    }
    return S3ObjectStore.of(client.build(), bucket, s3.prefix());
  }
}
