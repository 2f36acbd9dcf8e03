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
import java.util.Arrays;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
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

  private static final Duration ATTEMPT_TIMEOUT = Duration.ofMinutes(1);

  private static final int NOT_FOUND = 404;
  private static final int CONFLICT = 409;
  private static final int PRECONDITION_FAILED = 412;
  private static final int NOT_IMPLEMENTED = 501;

  private final S3Address address;
  private final String bucket;
  private final @Nullable String encryption;
  private final @Nullable String kmsKey;
  private @Nullable S3Client client;

  S3Store(S3Address address) {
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
              .overrideConfiguration(it -> it.apiCallAttemptTimeout(ATTEMPT_TIMEOUT))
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
      return requestForKey.apply(address.prefix() + name);
    } catch (SdkException | UncheckedIOException e) {
      throw failure(name, e);
    }
  }

  @Override
  public Upload upload(String name) {
    return new PartedUpload(name);
  }

  @Override
  public boolean create(String name, byte[] content) {
    if (size(name).isEmpty()) { // Check first, because some servers ignore If-None-Match.
      call(name, key -> putIfAbsent(key, partOf(List.of(Bytes.wrap(content)))));
    }
    return get(name).filter(stored -> Arrays.equals(stored, content)).isPresent();
  }

  private Object putIfAbsent(String key, Part content) {
    try {
      return putWhole(key, content, "*");
    } catch (S3Exception e) {
      return switch (e.statusCode()) {
        case CONFLICT, PRECONDITION_FAILED -> e;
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
                    it.bucket(bucket).key(key).serverSideEncryption(encryption).ssekmsKeyId(kmsKey))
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
      call(name, key -> sent.isEmpty() ? putWhole(key, partOf(pieces), null) : completeParts(key));
      uploadId = null;
    }

    private Object completeParts(String key) {
      sendPart(key);
      return client()
          .completeMultipartUpload(it ->
              it.bucket(bucket)
                  .key(key)
                  .uploadId(uploadId)
                  .multipartUpload(all -> all.parts(sent)));
    }

    @Override
    public void close() {
      if (uploadId != null) {
        var key = address.prefix() + name;
        try {
          client().abortMultipartUpload(it -> it.bucket(bucket).key(key).uploadId(uploadId));
        } catch (SdkException | UncheckedIOException | IllegalStateException ignored) {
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
            return Optional.of(requiringLength(object, object.response().contentLength()));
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
              throw e;
            }
            return OptionalLong.empty();
          }
        });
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
    return call(
        folder,
        key -> {
          var sizes = new TreeMap<String, Long>();
          for (var object :
              client().listObjectsV2Paginator(it -> it.bucket(bucket).prefix(key)).contents()) {
            // Skip the marker objects that some tools store for folders.
            if (!object.key().endsWith("/")) {
              sizes.put(object.key().substring(address.prefix().length()), object.size());
            }
          }
          return sizes;
        });
  }

  @Override
  public void delete(String name) {
    call(name, key -> client().deleteObject(it -> it.bucket(bucket).key(key)));
  }

  @Override
  public synchronized void close() {
    if (client != null) {
      client.close();
    }
  }

  @Override
  public String toString() {
    return ("s3://" + bucket + "/" + address.prefix()).replaceFirst("/$", "");
  }
}
