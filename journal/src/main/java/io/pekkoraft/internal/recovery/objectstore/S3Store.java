package io.pekkoraft.internal.recovery.objectstore;

import io.pekkoraft.internal.core.common.util.Bytes;
import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.CompletedPart;
import software.amazon.awssdk.services.s3.model.NoSuchBucketException;
import software.amazon.awssdk.services.s3.model.NoSuchKeyException;
import software.amazon.awssdk.services.s3.model.S3Exception;

/**
 * An {@link ObjectStore} that keeps its objects in a bucket of Amazon S3 or of an S3-compatible
 * server. It requires the AWS SDK, which is an optional dependency.
 */
final class S3Store implements ObjectStore {
  /**
   * The initial target size of a part of a multipart upload. S3 allows at most 10,000 parts, so the
   * part size grows by this amount after every 1,000 parts. An object can therefore have up to
   * about 430 GiB.
   */
  private static final int PART_BYTES = 8 << 20;

  /** The limit for one call, in request timeouts. The SDK makes up to four attempts. */
  private static final int TIMEOUTS_PER_CALL = 5;

  private static final Duration PAUSE_AFTER_CONFLICT = Duration.ofMillis(100);

  /** The key of the metadata that identifies the multipart upload that has created an object. */
  private static final String UPLOAD_TOKEN = "upload";

  private static final int NOT_FOUND = 404;
  private static final int CONFLICT = 409;
  private static final int PRECONDITION_FAILED = 412;
  private static final int NOT_IMPLEMENTED = 501;

  private final S3Address address;
  private final String bucket;
  private final @Nullable String encryption;
  private final @Nullable String kmsKey;
  private final Duration requestTimeout;
  private final CallTimeout timeout;
  private volatile @Nullable S3Client client;

  S3Store(S3Address address, Duration requestTimeout) {
    this.requestTimeout = requestTimeout;
    this.timeout = CallTimeout.forSockets(requestTimeout.multipliedBy(TIMEOUTS_PER_CALL));
    this.address = address;
    this.bucket = address.bucket();
    this.encryption = address.options().get("encryption");
    this.kmsKey = address.options().get("kms-key");
  }

  /**
   * Returns the client, and creates it on first use. The constructor does not create the client,
   * because looking up the AWS region may use the network and may fail.
   */
  private synchronized S3Client client() {
    if (client == null) {
      var builder =
          S3Client.builder()
              .httpClientBuilder(UrlConnectionHttpClient.builder())
              .overrideConfiguration(it -> it.apiCallAttemptTimeout(requestTimeout))
              // With "Expect: 100-continue", the JDK drops the body of an error, and so its code.
              .serviceConfiguration(it -> it.expectContinueEnabled(false))
              // Use the SDK's newer checksums only where required, because not all servers support
              // them. Each request that uploads content carries an MD5 hash instead.
              .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
              .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED);
      address
          .option("endpoint")
          .ifPresent(url -> builder.endpointOverride(URI.create(url)).forcePathStyle(true));
      address.option("region").map(Region::of).ifPresent(builder::region);
      client = builder.build();
    }
    return client;
  }

  private <T> T call(String name, Function<String, T> requestForKey) {
    try {
      return timeout.call(() -> requestForKey.apply(address.prefix() + name));
    } catch (SdkException | UncheckedIOException | IOException e) {
      throw failure(name, e);
    }
  }

  @Override
  public Upload upload(String name) {
    return new PartedUpload(name);
  }

  @Override
  public void putIfAbsent(String name, byte[] content) {
    call(name, key -> putConditionally(key, partOf(List.of(Bytes.wrap(content)))));
  }

  private Object putConditionally(String key, Part content) {
    try {
      return putWhole(key, content, "*");
    } catch (S3Exception e) {
      return switch (e.statusCode()) {
        case PRECONDITION_FAILED -> e;
        case CONFLICT -> {
          LockSupport.parkNanos(PAUSE_AFTER_CONFLICT.toNanos()); // The caller may retry.
          yield e;
        }
        case NOT_IMPLEMENTED -> putWhole(key, content, null);
        default -> throw e;
      };
    }
  }

  private Object putWhole(String key, Part content, @Nullable String ifNoneMatch) {
    return client()
        .putObject(
            it ->
                it.bucket(bucket)
                    .key(key)
                    .ifNoneMatch(ifNoneMatch)
                    .contentMD5(content.md5())
                    .serverSideEncryption(encryption)
                    .ssekmsKeyId(kmsKey),
            content.body());
  }

  /**
   * An upload that sends a small object in a single request, and a larger object as a multipart
   * upload.
   */
  private final class PartedUpload implements Upload {
    private final String name;
    private final String token = UUID.randomUUID().toString();
    private final List<CompletedPart> sent = new ArrayList<>();

    /** The buffered pieces that will form the next part. */
    private List<Bytes> pieces = new ArrayList<>();

    private long bytes;

    /**
     * The id of the multipart upload in progress, or null if no multipart upload is in progress.
     */
    private @Nullable String uploadId;

    PartedUpload(String name) {
      this.name = name;
    }

    @Override
    public void append(Bytes piece) {
      if (piece.size() > 0 && bytes >= PART_BYTES * (1 + (sent.size() + 1) / 1000)) {
        call(name, this::sendPart);
      }
      pieces.add(piece);
      bytes += piece.size();
    }

    private Object sendPart(String key) {
      if (uploadId == null) {
        uploadId =
            client()
                .createMultipartUpload(it ->
                    it.bucket(bucket)
                        .key(key)
                        .metadata(Map.of(UPLOAD_TOKEN, token))
                        .serverSideEncryption(encryption)
                        .ssekmsKeyId(kmsKey))
                .uploadId();
      }
      var number = sent.size() + 1;
      var part = partOf(pieces);
      var stored =
          client()
              .uploadPart(
                  it ->
                      it.bucket(bucket)
                          .key(key)
                          .uploadId(uploadId)
                          .partNumber(number)
                          .contentMD5(part.md5()),
                  part.body());
      sent.add(CompletedPart.builder().partNumber(number).eTag(stored.eTag()).build());
      pieces = new ArrayList<>();
      bytes = 0;
      return stored;
    }

    @Override
    public void complete() {
      if (sent.isEmpty()) {
        call(name, key -> putWhole(key, partOf(pieces), null));
      } else {
        call(name, this::sendPart);
        call(name, this::completeParts);
      }
      uploadId = null;
    }

    private Object completeParts(String key) {
      try {
        return client()
            .completeMultipartUpload(it ->
                it.bucket(bucket)
                    .key(key)
                    .uploadId(uploadId)
                    .multipartUpload(all -> all.parts(sent)));
      } catch (SdkException e) {
        // If a reply is lost, the SDK repeats the request, which may then fail with NoSuchUpload.
        if (!isStored(key)) {
          throw e;
        }
        return e;
      }
    }

    private boolean isStored(String key) {
      try {
        var metadata = client().headObject(it -> it.bucket(bucket).key(key)).metadata();
        // Some servers capitalize the keys of metadata.
        return metadata.containsValue(token);
      } catch (SdkException e) {
        return false;
      }
    }

    @Override
    public void close() {
      var id = uploadId;
      if (id != null) {
        var key = address.prefix() + name;
        try {
          timeout.run(
              () -> client().abortMultipartUpload(it -> it.bucket(bucket).key(key).uploadId(id)));
        } catch (SdkException
            | UncheckedIOException
            | IOException
            | IllegalStateException ignored) {
          // Ignore the failure. The parts of an unfinished upload stay invisible, and a lifecycle
          // rule of the bucket can delete them.
        }
        uploadId = null;
      }
    }
  }

  /**
   * The content of one upload request, which is either a whole object or one part of a multipart
   * upload.
   *
   * @param md5 the MD5 hash of the content, in Base64, with which the server can verify the upload.
   *     Amazon S3 requires a checksum for a bucket with a default Object Lock retention period
   */
  private record Part(RequestBody body, String md5) {}

  private static MessageDigest newMd5() {
    try {
      return MessageDigest.getInstance("MD5");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("Uploads to S3 need MD5, which this JVM lacks.", e);
    }
  }

  private static Part partOf(List<Bytes> chunks) {
    var md5 = newMd5();
    var size = 0L;
    for (var chunk : chunks) {
      md5.update(chunk.buffer());
      size += chunk.size();
    }
    return new Part(
        RequestBody.fromContentProvider(() -> streamOf(chunks), size, "application/octet-stream"),
        Base64.getEncoder().encodeToString(md5.digest()));
  }

  private static InputStream streamOf(List<Bytes> chunks) {
    var streams =
        chunks.stream().map(it -> new ByteArrayInputStream(it.array(), it.offset(), it.size()));
    return new SequenceInputStream(Collections.enumeration(streams.toList()));
  }

  @Override
  public int readAhead() {
    return 8;
  }

  @Override
  public Optional<InputStream> open(String name) {
    return call(
        name,
        key -> {
          try {
            var object = client().getObject(it -> it.bucket(bucket).key(key));
            return Optional.of(
                timeout.limit(requiringLength(object, object.response().contentLength())));
          } catch (NoSuchKeyException | NoSuchBucketException e) {
            return Optional.empty();
          }
        });
  }

  @Override
  public OptionalLong size(String name) {
    return call(
        name,
        key -> {
          try {
            return OptionalLong.of(
                client().headObject(it -> it.bucket(bucket).key(key)).contentLength());
          } catch (S3Exception e) {
            if (e.statusCode() != NOT_FOUND) {
              throw withErrorCode(e, key);
            }
            return OptionalLong.empty();
          }
        });
  }

  /**
   * The reply to a HEAD request has no body, and so lacks the error code, such as {@code
   * ExpiredToken}. Returns the error of the same request as a GET, if that fails in the same way.
   */
  private S3Exception withErrorCode(S3Exception ofHead, String key) {
    try {
      if (ofHead.statusCode() / 100 == 4) {
        client().getObject(it -> it.bucket(bucket).key(key)).abort();
      }
      return ofHead;
    } catch (S3Exception ofGet) {
      return ofGet.statusCode() == ofHead.statusCode() ? ofGet : ofHead;
    }
  }

  /**
   * Wraps a download so that it throws an {@link EOFException} if it ends before {@code length}
   * bytes have been read. Otherwise, an interrupted download would be mistaken for a corrupt
   * object.
   */
  private static InputStream requiringLength(InputStream download, @Nullable Long length) {
    return new FilterInputStream(download) {
      private long missing = length == null ? 0 : length;

      @Override
      public int read() throws IOException {
        var one = new byte[1];
        return read(one) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
      }

      @Override
      public int read(byte[] target, int offset, int size) throws IOException {
        var count = super.read(target, offset, size);
        if (count < 0 && missing > 0) {
          throw new EOFException("the download broke off");
        }
        missing -= Math.max(0, count);
        return count;
      }
    };
  }

  @Override
  public SortedMap<String, Long> list(String folder) {
    var sizes = new TreeMap<String, Long>();
    var pages =
        call(
            folder,
            key -> client().listObjectsV2Paginator(it -> it.bucket(bucket).prefix(key)).iterator());
    while (pages.hasNext()) {
      for (var object : call(folder, _ -> pages.next()).contents()) {
        // Skip the marker objects that some tools store for folders.
        if (!object.key().endsWith("/")) {
          sizes.put(object.key().substring(address.prefix().length()), object.size());
        }
      }
    }
    return sizes;
  }

  @Override
  public void delete(String name) {
    call(name, key -> client().deleteObject(it -> it.bucket(bucket).key(key)));
  }

  @Override
  public void close() {
    var created = client; // Without the monitor, which an abandoned call may hold.
    if (created != null) {
      created.close();
    }
  }

  @Override
  public String toString() {
    return ("s3://" + bucket + "/" + address.prefix()).replaceFirst("/$", "");
  }
}
