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
import io.pekkoraft.internal.recovery.objectstore.ObjectStores;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Optional;
import java.util.stream.Stream;
import java.util.zip.GZIPInputStream;

/**
 * Reads and writes the objects of an archive, which is the continuous backup for point-in-time
 * recovery. The archive is stored in a directory or in S3, and consists mainly of base backups
 * (full backups) and segments (normally the writes of a few seconds each). Each segment is stored
 * together with a catalog, which is the table of contents of the whole archive at that time. These
 * objects are grouped into archive generations, each of which is written by a single node. In the
 * following names, G is the number of the generation, and N is the number of the object:
 *
 * <pre>
 *   claims/G                    the marker of {@link ArchiveGeneration} G, which contains its random ID
 *   generation-G/ID/segment-N   length of the catalog (4 bytes), {@link ArchiveCatalog}, {@link ArchiveSegment}
 *   generation-G/ID/base-N/     a base backup, in the format of an ordinary backup
 *   generation-G/ID/machines-N/ snapshots of the application's state machines; see {@link ArchivedMachines}
 *   drills/N                    the result of a test restore; see {@link DrillReport}
 * </pre>
 *
 * <p>S3-compatible servers differ in how they overwrite objects, and their listings can be outdated
 * or incomplete. These objects are therefore never replaced, and they are numbered so that a reader
 * can find them without a listing.
 *
 * <p>The catalog is encoded as JSON and the segment as CBOR. Both are compressed with gzip, which
 * also provides a checksum for each. The methods block, and throw a {@link BackupException} on
 * failure.
 */
public record Archive(ObjectStore store) implements AutoCloseable {
  static final String MARKERS = "claims/";

  private static final int MAX_CATALOG_BYTES = 64 << 20;

  /**
   * Opens the archive at a location, which is a directory or an S3 address. See {@link
   * ObjectStores#at}.
   */
  public static Archive at(String location) {
    return new Archive(ObjectStores.at(location));
  }

  /**
   * Returns true if the location should be treated as an archive rather than as a single backup,
   * for commands that accept both. An S3 location always counts as an archive.
   */
  public static boolean isAt(String location) {
    try (var store = ObjectStores.at(location)) {
      return !(store instanceof DirectoryStore directory)
          || directory.hasEntry(name -> name.matches("claims|generation-\\d+"));
    }
  }

  /**
   * Finds the newest readable segment, and returns a planner for restores that is based on that
   * segment's {@link ArchiveCatalog}, the table of contents of the whole archive.
   */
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

  // Archive generations.

  /**
   * Starts an archive generation by creating its marker object. Returns false if another archiver
   * (a node that writes the archive) has already created the marker with that number.
   */
  boolean begin(ArchiveGeneration generation) {
    return store.create(MARKERS + generation.number(), generation.archiverId().getBytes(UTF_8));
  }

  boolean hasBegun(long number) {
    return has(MARKERS + number);
  }

  /**
   * Reads the marker object of the archive generation with the given number. Returns empty if the
   * marker is missing or does not contain a well-formed ID.
   */
  Optional<ArchiveGeneration> generation(int number) {
    return store
        .get(MARKERS + number)
        .map(archiverId -> new String(archiverId, UTF_8))
        .filter(archiverId -> archiverId.matches("\\w+"))
        .map(archiverId -> new ArchiveGeneration(number, archiverId));
  }

  /**
   * Returns true if the marker object of the archive generation still exists and contains the
   * generation's ID. The marker is missing if the location was emptied or unmounted.
   */
  boolean has(ArchiveGeneration generation) {
    return generation(generation.number()).equals(Optional.of(generation));
  }

  /**
   * Returns true if the archive generation's marker is still intact and the next generation has no
   * marker, which normally means that no later generation has started. In that case, the next
   * archiver will find all segments that were uploaded before this call, because it searches for
   * the newest segment again after it has created its own marker.
   */
  boolean isNewest(ArchiveGeneration generation) {
    return has(generation) && !hasBegun(generation.number() + 1);
  }

  // Segments.

  /**
   * The decoded content of a segment object.
   *
   * @param size the compressed size of the segment in bytes, excluding the catalog
   */
  record StoredSegment(ArchiveCatalog catalog, ArchiveSegment segment, int size) {}

  static byte[] compress(ArchiveSegment segment) {
    return Gzip.compress(RaftCbor.write(segment));
  }

  /**
   * Uploads a {@link #compress compressed} segment together with its catalog as one object. The
   * catalog determines the name of the object.
   */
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

  /**
   * Returns the content of an object if the object is smaller than {@code limit} bytes, or empty
   * otherwise.
   */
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
        throw damaged(object + " belongs to another cluster, or was renamed");
      }
      return catalog;
    } catch (IllegalArgumentException e) {
      throw damaged(object + " is not a valid archive segment");
    }
  }

  /**
   * Parses a catalog. A catalog with an unsupported format version is rejected as such, even if its
   * JSON no longer matches {@link ArchiveCatalog}, so that it is not mistaken for a corrupt object.
   */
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

  /**
   * Opens a base backup. Opening the backup checks that none of its files is missing or has been
   * truncated to zero length.
   */
  BackupDirectory base(BaseBackup base) {
    return new BackupDirectory(store, base.folder());
  }

  boolean hasAllFilesOf(BaseBackup base) {
    return damageOf(() -> base(base)).isEmpty();
  }

  /**
   * Runs a read, and returns the resulting exception if an object is missing or corrupt, or empty
   * if the read succeeds. Other errors, such as a timeout, reveal nothing about the state of the
   * object and are rethrown.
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

  /**
   * Reads the catalog of a segment. Returns empty if the segment object is missing or its catalog
   * is corrupt.
   */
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
