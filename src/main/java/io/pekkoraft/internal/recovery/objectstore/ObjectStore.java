package io.pekkoraft.internal.recovery.objectstore;

import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.util.OptionalDependency;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;

/**
 * Named objects, each of which is written as a whole. Names have {@code /} between their parts.
 * Thread-safe. The methods block, and throw a {@link BackupException} with the reason {@code
 * FAILED}. {@code toString} is the location.
 */
public interface ObjectStore extends AutoCloseable {
  /**
   * Does not access the location yet.
   *
   * @param location a directory, or {@code s3://BUCKET/PREFIX}
   * @throws IllegalArgumentException if the location is neither
   * @throws IllegalStateException if the application lacks the AWS SDK
   */
  static ObjectStore at(String location) {
    if (location.isBlank() || location.matches("(?is)\\W*\\w{2,}:/.*|s3:.*")) {
      var address = S3Address.parse(location);
      OptionalDependency.AWS_S3.requireFor("Archives in S3");
      return new S3Store(address);
    }
    return new DirectoryStore(Path.of(location));
  }

  /**
   * Creates the directory of a new location. No other method does, because a mount may be missing.
   */
  default void prepare() {}

  /**
   * Creates an object unless it exists, and returns whether it has this content then. Some servers
   * let two concurrent calls both succeed.
   */
  boolean create(String name, byte[] content);

  /** In bytes; empty if there is no such object. */
  OptionalLong size(String name);

  /** Begins to create an object. The caller must choose a name that is not in use. */
  Upload upload(String name);

  /** An object that is written piece by piece, and is not visible yet. Not thread-safe. */
  interface Upload extends AutoCloseable {
    /** The caller must not change the piece afterwards. */
    void append(Bytes piece);

    /** Creates the object, atomically and durably. */
    void complete();

    /** Discards the pieces, as far as possible, unless the object is complete. Never throws. */
    @Override
    void close();
  }

  /** A whole {@link #upload}. */
  default void put(String name, Iterator<Bytes> content) {
    try (var upload = upload(name)) {
      content.forEachRemaining(upload::append);
      upload.complete();
    }
  }

  default void put(String name, byte[] content) {
    put(name, List.of(Bytes.wrap(content)).iterator());
  }

  /** Empty if there is no such object. */
  Optional<InputStream> open(String name);

  /** How many objects a reader should request in advance, to hide the latency of a request. */
  default int readAhead() {
    return 0;
  }

  default Optional<byte[]> get(String name) {
    return open(name)
        .map(
            stream -> {
              try (stream) {
                return stream.readAllBytes();
              } catch (IOException e) {
                throw failure(name, e);
              }
            });
  }

  /**
   * The sizes of the objects in bytes, by their full names. A server may leave objects out, and
   * list deleted ones.
   *
   * @param folder empty, or ends with {@code /}
   */
  SortedMap<String, Long> list(String folder);

  /** Does nothing if there is no such object. */
  void delete(String name);

  /** The location, whatever the working directory is. */
  default String absoluteLocation() {
    return toString();
  }

  default BackupException failure(String name, Exception cause) {
    return new BackupException(
        BackupException.Reason.FAILED,
        "["
            + this
            + "/"
            + name
            + "] can't be accessed: "
            + cause
            + ". Check the location, its permissions and its free space.",
        cause);
  }

  @Override
  default void close() {}
}
