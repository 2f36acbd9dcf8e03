package io.pekkoraft.internal.recovery.archive;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.util.FormatVersions;
import io.pekkoraft.internal.core.common.values.RecordJson;
import io.pekkoraft.internal.core.raft.serialization.RaftCbor;
import io.pekkoraft.internal.recovery.backup.BackupDirectory;
import io.pekkoraft.internal.recovery.objectstore.DirectoryStore;
import io.pekkoraft.internal.recovery.objectstore.ObjectStore;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Optional;
import java.util.stream.Stream;
import java.util.zip.GZIPInputStream;

/**
 * Reads and writes the objects of an archive, in a directory or in S3.
 *
 * <pre>
 *   claims/G                    the marker of {@link ArchiveGeneration} G; it contains the random ID
 *   generation-G/ID/segment-N   length of the catalog (4 bytes), {@link ArchiveCatalog}, {@link ArchiveSegment}
 *   generation-G/ID/base-N/     an ordinary backup
 *   generation-G/ID/machines-N/ a backup of only the machine groups; see {@link ArchivedMachines}
 *   drills/N                    the result of a restore drill; see {@link DrillReport}
 * </pre>
 *
 * <p>S3-compatible servers differ in how they overwrite objects, and their listings can be late or
 * incomplete. So no object is ever replaced, and all are numbered, so that a reader finds them
 * without a listing.
 *
 * <p>The catalog is JSON, and the segment CBOR. Both are compressed with gzip, which also gives
 * each a checksum. The methods block, and throw a {@link BackupException}.
 */
public record Archive(ObjectStore store) implements AutoCloseable {
  static final String MARKERS = "claims/";

  private static final int MAX_CATALOG_BYTES = 64 << 20;

  /** See {@link ObjectStore#at}. */
  public static Archive at(String location) {
    return new Archive(ObjectStore.at(location));
  }

  /** Tells an archive from a single backup, for the commands that accept both. */
  public static boolean isAt(String location) {
    try (var store = ObjectStore.at(location)) {
      return !(store instanceof DirectoryStore directory)
          || directory.hasEntry(name -> name.matches("claims|generation-\\d+"));
    }
  }

  /** Finds the newest segment, and returns a planner for its catalog. */
  public RestorePlanner planner() {
    return new RestorePlanner(this, NewestSegment.search(this));
  }

  BackupException refused(String problem) {
    return new BackupException(
        BackupException.Reason.REFUSED, "The archive in [" + store + "] " + problem);
  }

  static boolean isRefusal(Throwable error) {
    return error instanceof BackupException known
        && known.reason() == BackupException.Reason.REFUSED;
  }

  BackupException damaged(String problem) {
    return new BackupException(
        BackupException.Reason.DAMAGED,
        "The archive in [" + store + "] is damaged: " + problem + ".");
  }

  boolean has(String object) {
    return store.size(object).isPresent();
  }

  // Generations.

  /** Creates the marker of a generation. Returns false if another archiver was first. */
  boolean begin(ArchiveGeneration generation) {
    return store.create(MARKERS + generation.number(), generation.archiverId().getBytes(UTF_8));
  }

  boolean hasBegun(long number) {
    return has(MARKERS + number);
  }

  /** Reads a marker; empty if it is missing or damaged. */
  Optional<ArchiveGeneration> generation(int number) {
    return store
        .get(MARKERS + number)
        .map(archiverId -> new String(archiverId, UTF_8))
        .filter(archiverId -> archiverId.matches("\\w+"))
        .map(archiverId -> new ArchiveGeneration(number, archiverId));
  }

  /** Whether the marker is still there. It is not if the location was emptied or unmounted. */
  boolean has(ArchiveGeneration generation) {
    return generation(generation.number()).equals(Optional.of(generation));
  }

  /**
   * Whether no later generation has begun. If so, the next archiver will find all segments that
   * were uploaded before this call, because it searches after it has created its marker.
   */
  boolean isNewest(ArchiveGeneration generation) {
    return has(generation) && !hasBegun(generation.number() + 1);
  }

  // Segments.

  /**
   * The content of a segment's object.
   *
   * @param size of the compressed segment in bytes, without the catalog
   */
  record StoredSegment(ArchiveCatalog catalog, ArchiveSegment segment, int size) {}

  static byte[] compress(ArchiveSegment segment) {
    return Gzip.compress(RaftCbor.write(segment));
  }

  /** Uploads a {@link #compress compressed} segment, under the name that its catalog gives it. */
  void put(ArchiveCatalog catalog, byte[] segment) {
    var head = Gzip.compress(RecordJson.write(catalog));
    var length = ByteBuffer.allocate(Integer.BYTES).putInt(head.length).array();
    store.put(
        catalog.segmentId().object(), Stream.of(length, head, segment).map(Bytes::wrap).iterator());
  }

  /** Reads the catalog of a segment, without downloading its writes. */
  ArchiveCatalog catalog(String object) {
    return read(object, in -> catalogIn(in, object));
  }

  StoredSegment segment(String object) {
    return read(object, in -> segmentIn(in, object));
  }

  StoredSegment segment(String object, byte[] downloaded) {
    try (var in = new ByteArrayInputStream(downloaded)) {
      return segmentIn(in, object);
    } catch (IOException e) {
      throw store.failure(object, e);
    }
  }

  boolean hasIntactSegment(String object) {
    return damageOf(() -> segment(object)).isEmpty();
  }

  private StoredSegment segmentIn(InputStream in, String object) throws IOException {
    var catalog = catalogIn(in, object);
    var content = in.readAllBytes();
    var segment = RaftCbor.read(Bytes.wrap(decompressed(content, object)), ArchiveSegment.class);
    return new StoredSegment(catalog, segment, content.length);
  }

  /** Empty unless the object has fewer bytes than the limit. */
  Optional<byte[]> contentBelow(int limit, String object) {
    return Optional.of(read(object, in -> in.readNBytes(limit))).filter(it -> it.length < limit);
  }

  private interface Reader<T> {
    T read(InputStream in) throws IOException;
  }

  private <T> T read(String object, Reader<T> reader) {
    try (var in = store.open(object).orElseThrow(() -> damaged(object + " is missing"))) {
      return reader.read(in);
    } catch (IOException e) {
      throw store.failure(object, e);
    }
  }

  private ArchiveCatalog catalogIn(InputStream in, String object) throws IOException {
    var prefix = in.readNBytes(Integer.BYTES);
    var length = prefix.length < Integer.BYTES ? 0 : ByteBuffer.wrap(prefix).getInt();
    var json =
        decompressed(in.readNBytes(length < 0 || length > MAX_CATALOG_BYTES ? 0 : length), object);
    try {
      var catalog = parse(json);
      if (!catalog.segmentId().object().equals(object)) {
        throw damaged(object + " belongs to another cluster, or has another name");
      }
      return catalog;
    } catch (IllegalArgumentException e) {
      throw damaged(object + " is no segment");
    }
  }

  /** A newer format is refused, whether or not it still looks like a catalog. */
  private static ArchiveCatalog parse(byte[] json) {
    try {
      var catalog = RecordJson.read(json, ArchiveCatalog.class);
      requireSupported(catalog.format());
      return catalog;
    } catch (IllegalArgumentException e) {
      requireSupported(RecordJson.read(json, JsonNode.class).required("format").asInt());
      throw e;
    }
  }

  private static void requireSupported(int format) {
    var refusal = FormatVersions.SUPPORTED.refusal("The archive", format);
    if (refusal.isPresent()) {
      throw new BackupException(BackupException.Reason.REFUSED, refusal.get());
    }
  }

  /** Opens a base backup, which checks that none of its files is missing or emptied. */
  BackupDirectory base(BaseBackup base) {
    return new BackupDirectory(store, base.folder());
  }

  boolean hasAllFilesOf(BaseBackup base) {
    return damageOf(() -> base(base)).isEmpty();
  }

  /**
   * Runs a read, and returns its error if an object is missing or damaged. Other errors, such as a
   * timeout, say nothing about the object, and are thrown.
   */
  static Optional<BackupException> damageOf(Runnable read) {
    try {
      read.run();
      return Optional.empty();
    } catch (BackupException e) {
      if (e.reason() != BackupException.Reason.DAMAGED) {
        throw e;
      }
      return Optional.of(e);
    }
  }

  /** Empty if the segment is missing or damaged. */
  Optional<ArchiveCatalog> catalogIfIntact(String object) {
    var found = new ArrayList<ArchiveCatalog>();
    damageOf(() -> found.add(catalog(object)));
    return found.stream().findFirst();
  }

  private byte[] decompressed(byte[] content, String object) {
    try (var in = new GZIPInputStream(new ByteArrayInputStream(content), 8 << 10)) {
      return in.readAllBytes();
    } catch (IOException damage) {
      throw damaged(object + " does not match its checksum");
    }
  }

  @Override
  public void close() {
    store.close();
  }
}
