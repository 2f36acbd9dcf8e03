package io.pekkoraft.internal.recovery.objectstore;

import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.internal.core.common.util.Bytes;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.UUID;

/**
 * A location that stores named objects, such as those of backups or of the archive (the continuous
 * backup), either in a directory or in an S3 bucket. Each object is written as a whole and becomes
 * visible only when it is complete. The parts of a name are separated by {@code /}.
 *
 * <p>Implementations are thread-safe. The methods block, and report a failure by throwing a {@link
 * BackupException} with the reason {@code FAILED}. {@code toString} returns the location.
 *
 * <p>A write that fails may still take effect, even later. A read may miss an object that another
 * machine has just created, because an NFS client caches the absence of a name for up to a minute.
 * Only {@link #create} can therefore decide a race.
 */
public interface ObjectStore extends AutoCloseable {
  /** The time limit for one request to the location of an archive. */
  Duration REQUEST_TIMEOUT = Duration.ofMinutes(1);

  /** Ends a sentence about a location that fails {@link #honorsConditionalWrites}. */
  String NO_CONDITIONAL_WRITES =
      "does not honor conditional writes (If-None-Match in S3, hard links in a directory).";

  /**
   * Creates the directory of a new location. No other method creates that directory, because a
   * missing directory may mean that a volume is not mounted.
   */
  default void prepare() {}

  /**
   * Creates an object unless it already exists, and returns true if the object then has exactly
   * this content. Whatever the result is, the object exists, and this process can read it. Two
   * concurrent calls with different content can both return true only if the storage does not
   * {@linkplain #honorsConditionalWrites honor conditional writes}.
   */
  default boolean create(String name, byte[] content) {
    var stored = get(name); // Look first, in case the storage ignores the condition.
    for (var attempts = 0; stored.isEmpty(); attempts++) {
      if (attempts == 5) {
        throw failure(name, new IOException("it can neither be created nor be read"));
      }
      putIfAbsent(name, content);
      stored = get(name);
    }
    return Arrays.equals(stored.get(), content);
  }

  /**
   * Sends one conditional write; use {@link #create} instead. The object may still be missing
   * afterward, because S3 rejects a write that conflicts with a concurrent request.
   */
  void putIfAbsent(String name, byte[] content);

  /**
   * Tests whether the storage rejects a conditional write to an existing object. Some S3-compatible
   * servers do not, and neither does a file system without hard links.
   *
   * @param folder the folder for a temporary object, as in {@link #list}
   */
  default boolean honorsConditionalWrites(String folder) {
    var name = folder + "probe-" + UUID.randomUUID();
    var first = new byte[] {1};
    create(name, first);
    // Write twice, because a rejection for a conflict says nothing about the condition.
    putIfAbsent(name, new byte[] {2});
    putIfAbsent(name, new byte[] {2});
    var stored = get(name).orElseThrow(() -> failure(name, new IOException("it has vanished")));
    try {
      delete(name);
    } catch (BackupException ignored) {
      // Nothing reads the object, and a bucket's policy may forbid deletions.
    }
    return Arrays.equals(stored, first);
  }

  /** Returns true if a read may miss an object that another machine has just created. */
  default boolean cachesAbsentNames() {
    return false;
  }

  /** Returns the size of an object in bytes, or empty if the object does not exist. */
  OptionalLong size(String name);

  /**
   * Starts uploading an object. The caller should normally choose a name that is not in use,
   * because S3-compatible servers differ in how they overwrite objects.
   */
  Upload upload(String name);

  /**
   * The upload of an object that is written piece by piece. The object is not visible until {@link
   * #complete} is called. An upload is not thread-safe.
   */
  interface Upload extends AutoCloseable {
    /** Appends bytes to the object. The caller must not modify {@code piece} afterwards. */
    void append(Bytes piece);

    /** Creates the object, atomically and durably. */
    void complete();

    /**
     * Discards the uploaded pieces, as far as possible, unless {@link #complete} has succeeded.
     * This method never throws.
     */
    @Override
    void close();
  }

  /** Creates an object from the given pieces, by starting and completing an {@link #upload}. */
  default void put(String name, Iterator<Bytes> content) {
    try (var upload = upload(name)) {
      content.forEachRemaining(upload::append);
      upload.complete();
    }
  }

  default void put(String name, byte[] content) {
    put(name, List.of(Bytes.wrap(content)).iterator());
  }

  /** Opens an object for reading. Returns empty if the object does not exist. */
  Optional<InputStream> open(String name);

  /**
   * Returns the number of objects that a reader should request in advance to hide the latency of a
   * request.
   */
  default int readAhead() {
    return 0;
  }

  default Optional<byte[]> get(String name) {
    return open(name)
        .map(stream -> {
          try (stream) {
            return stream.readAllBytes();
          } catch (IOException e) {
            throw failure(name, e);
          }
        });
  }

  /**
   * Returns the size in bytes of each object in a folder and its subfolders, keyed by the full name
   * of the object. The listing may be out of date: a server may omit existing objects and include
   * deleted objects.
   *
   * @param folder a name prefix that ends with {@code /}, or the empty string to list all objects
   */
  SortedMap<String, Long> list(String folder);

  /** Deletes an object. Does nothing if the object does not exist. */
  void delete(String name);

  /** Returns the location in a form that does not depend on the working directory. */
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
