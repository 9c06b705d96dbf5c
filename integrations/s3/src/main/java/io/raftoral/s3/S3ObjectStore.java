package io.raftoral.s3;

import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.ObjectStore;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import software.amazon.awssdk.awscore.AwsRequestOverrideConfiguration;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.GetObjectRequest;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Request;
import software.amazon.awssdk.services.s3.model.NoSuchKeyException;
import software.amazon.awssdk.services.s3.model.ObjectVersion;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.services.s3.model.S3Object;
import software.amazon.awssdk.services.s3.paginators.ListObjectVersionsIterable;

/**
 * Keeps objects in a bucket of Amazon S3 or a compatible server. It needs the permissions {@code
 * s3:GetObject}, {@code s3:PutObject}, {@code s3:DeleteObject} and {@code s3:ListBucket}. In a
 * versioned bucket, deleting an object removes all its versions, which needs {@code
 * s3:ListBucketVersions} and {@code s3:DeleteObjectVersion}.
 *
 * <p>Unless the client has an API call timeout, a call may take one minute, and one more second for
 * each MiB that it uploads.
 */
public final class S3ObjectStore implements ObjectStore, AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);
  private static final Logger LOG = LoggerFactory.getLogger(S3ObjectStore.class);

  /**
   * How many more names are read to sort a page. In a versioned bucket, SeaweedFS lists {@code a.b}
   * before {@code a}.
   */
  private static final long LOOKAHEAD = 32;

  /** The HTTP statuses of a request that is forbidden or not implemented. */
  private static final Set<Integer> NOT_ALLOWED = Set.of(400, 403, 405, 501);

  /** The name of an object that never exists. */
  private static final String PROBE = "versioning-probe";

  private final AtomicBoolean warned = new AtomicBoolean();
  private final S3Client client;
  private final String bucket;
  private final String root;
  private final Optional<Duration> clientTimeout;

  private S3ObjectStore(S3Client client, String bucket, String root) {
    this.client = client;
    this.bucket = bucket;
    this.root = root;
    clientTimeout = client.serviceClientConfiguration().overrideConfiguration().apiCallTimeout();
  }

  /**
   * Returns a store in an existing bucket, without contacting the server.
   *
   * @param prefix the folder within the bucket; empty for none
   */
  public static S3ObjectStore of(S3Client client, String bucket, String prefix) {
    if (bucket.isBlank() || bucket.contains("://")) {
      throw new ConfigurationException("\"" + bucket + "\" is not the name of an S3 bucket");
    }
    String folder = prefix.replaceAll("^/+|/+$", "");
    return new S3ObjectStore(client, bucket, folder.isEmpty() ? "" : folder + "/");
  }

  @Override
  public void put(String name, byte[] content) throws IOException {
    // RequestBody.fromBytes would copy the content.
    upload(
        name,
        content.length,
        RequestBody.fromContentProvider(
            () -> new ByteArrayInputStream(content), content.length, "application/octet-stream"));
  }

  @Override
  public void putFile(String name, Path file) throws IOException {
    upload(name, Files.size(file), RequestBody.fromFile(file));
  }

  private void upload(String name, long bytes, RequestBody body) throws IOException {
    call(() ->
        client.putObject(
            put -> put.bucket(bucket).key(root + name).overrideConfiguration(timeout(bytes)),
            body));
  }

  @Override
  public Optional<byte[]> get(String name) throws IOException {
    GetObjectRequest request =
        GetObjectRequest.builder()
            .bucket(bucket)
            .key(root + name)
            .overrideConfiguration(timeout(0))
            .build();
    return call(() -> {
      try {
        return Optional.of(client.getObject(request, S3ObjectStore::read));
      } catch (NoSuchKeyException missing) {
        return Optional.empty();
      }
    });
  }

  /**
   * Reads a response body into a single array. The SDK's own response transformer needs three times
   * as much memory.
   */
  private static byte[] read(GetObjectResponse response, InputStream body) throws IOException {
    if (response.contentLength() == null) {
      return body.readAllBytes();
    }
    byte[] content = new byte[Math.toIntExact(response.contentLength())];
    new DataInputStream(body).readFully(content);
    if (body.read() >= 0) {
      throw new IOException("the object is longer than the announced " + content.length + " bytes");
    }
    return content;
  }

  @Override
  public List<String> list(String prefix, String after, int limit) throws IOException {
    ListObjectsV2Request request =
        ListObjectsV2Request.builder()
            .bucket(bucket)
            .prefix(root + prefix)
            .startAfter(after.isEmpty() ? null : root + after)
            .maxKeys(Math.clamp(limit + LOOKAHEAD + 1, 1, 1_000))
            .overrideConfiguration(timeout(0))
            .build();
    return call(() ->
        page(
            client.listObjectsV2Paginator(request).contents().stream().map(S3Object::key),
            after,
            limit));
  }

  /**
   * A response may be empty although more follow, and SeaweedFS repeats the start key of a
   * versioned bucket.
   */
  private List<String> page(Stream<String> keys, String after, int limit) {
    return keys.map(key -> key.substring(root.length()))
        .filter(name -> name.compareTo(after) > 0 && !name.endsWith("/"))
        .distinct()
        .limit(limit + LOOKAHEAD)
        .sorted()
        .limit(limit)
        .toList();
  }

  @Override
  public List<String> listWithDeleted(String prefix, String after, int limit) throws IOException {
    // Some servers list no versions in a bucket without versioning.
    SortedSet<String> names = new TreeSet<>(list(prefix, after, limit));
    try {
      names.addAll(
          call(() ->
              page(
                  versions(prefix, after).versions().stream().map(ObjectVersion::key),
                  after,
                  limit)));
    } catch (IOException failed) {
      // Only a bucket that has had versioning responds to a deletion with a delete marker.
      if (!isNotAllowed(failed)) {
        throw failed;
      } else if (deleteVersion(prefix + PROBE, null)) {
        throw mayKeepVersions(failed);
      }
    }
    return names.stream().limit(limit).toList();
  }

  private ListObjectVersionsIterable versions(String prefix, String after) {
    return client.listObjectVersionsPaginator(list ->
        list.bucket(bucket)
            .prefix(root + prefix)
            .keyMarker(after.isEmpty() ? null : root + after)
            .overrideConfiguration(timeout(0)));
  }

  @Override
  public void delete(String name) throws IOException {
    IOException hidden = deleteOrHide(name);
    if (hidden != null && !warned.getAndSet(true)) {
      LOG.warn("{}, or expire noncurrent versions", hidden.getMessage());
    }
  }

  @Override
  public void erase(String name) throws IOException {
    IOException hidden = deleteOrHide(name);
    if (hidden != null) {
      throw hidden;
    }
  }

  /** Returns why versions remain behind a delete marker; null if none does. */
  private @Nullable IOException deleteOrHide(String name) throws IOException {
    try {
      String key = root + name;
      List<String> versions = new ArrayList<>();
      List<String> markers = new ArrayList<>();
      for (var page : call(() -> versions(name, "").stream().toList())) {
        page.versions().stream()
            .filter(version -> version.key().equals(key))
            .forEach(version -> versions.add(version.versionId()));
        page.deleteMarkers().stream()
            .filter(marker -> marker.key().equals(key))
            .forEach(marker -> markers.add(marker.versionId()));
      }
      if (versions.isEmpty() && markers.isEmpty()) {
        deleteVersion(name, null);
      }
      // Oldest first and markers last, so that an interrupted deletion uncovers no old content.
      for (String version :
          Stream.concat(versions.reversed().stream(), markers.stream()).toList()) {
        deleteVersion(name, version);
      }
      return null;
    } catch (IOException failed) {
      if (!isNotAllowed(failed)) {
        throw failed;
      }
      return deleteVersion(name, null) ? mayKeepVersions(failed) : null;
    }
  }

  private static boolean isNotAllowed(IOException failed) {
    return failed.getCause() instanceof S3Exception refused
        && NOT_ALLOWED.contains(refused.statusCode());
  }

  private IOException mayKeepVersions(IOException failed) {
    return new IOException(
        this
            + " may keep versions of deleted values ("
            + failed.getMessage()
            + "): allow s3:ListBucketVersions and s3:DeleteObjectVersion",
        failed);
  }

  /** Returns whether the server only hid the object behind a delete marker. */
  private boolean deleteVersion(String name, @Nullable String version) throws IOException {
    return Boolean.TRUE.equals(
        call(() ->
                client.deleteObject(delete ->
                    delete
                        .bucket(bucket)
                        .key(root + name)
                        .versionId(version)
                        .overrideConfiguration(timeout(0))))
            .deleteMarker());
  }

  /**
   * Returns a timeout for the whole call, because socket timeouts do not end a write to a server
   * that has stopped reading.
   */
  private AwsRequestOverrideConfiguration timeout(long uploadBytes) {
    return AwsRequestOverrideConfiguration.builder()
        .apiCallTimeout(clientTimeout.orElse(TIMEOUT.plusSeconds(uploadBytes >> 20)))
        .build();
  }

  private static <T> T call(Supplier<T> request) throws IOException {
    try {
      return request.get();
    } catch (SdkException failed) {
      throw new IOException(failed.getMessage(), failed);
    }
  }

  /** Closes the client. */
  @Override
  public void close() {
    client.close();
  }

  @Override
  public String toString() {
    return "s3://" + bucket + "/" + root;
  }
}
