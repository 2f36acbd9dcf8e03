package io.pekkoraft.internal.archive;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.internal.adminapi.AdminJson;
import io.pekkoraft.internal.backup.BackupDirectory;
import io.pekkoraft.internal.common.util.Bytes;
import io.pekkoraft.internal.common.util.FormatVersions;
import io.pekkoraft.internal.objectstore.DirectoryStore;
import io.pekkoraft.internal.objectstore.ObjectStore;
import io.pekkoraft.internal.raft.serialization.RaftCbor;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Optional;
import java.util.function.LongConsumer;
import java.util.stream.Stream;
import java.util.zip.GZIPInputStream;

/**
 * The objects of an archive. None is ever replaced, and each can be found without a listing. The
 * methods block, and throw a {@link BackupException}.
 *
 * <pre>
 *   claims/G                        the writer of generation G: see {@link Claim}
 *   generation-G/WRITER/segment-N   length of the index (4 bytes), {@link Index}, {@link Segment}
 *   generation-G/WRITER/base-N/     an ordinary backup, and its positions.json
 * </pre>
 *
 * <p>The index is JSON, and the segment CBOR. Both are compressed with gzip, which also gives each
 * a checksum.
 */
public record Archive(ObjectStore store) implements AutoCloseable {
  static final String POSITIONS = "positions.json";
  static final String CLAIMS = "claims/";

  /** Only the format before the first release had this object. */
  private static final String FORMER_HEAD = "head.json.gz";

  private static final int MAX_INDEX_BYTES = 64 << 20;

  /** See {@link ObjectStore#at}. */
  public static Archive at(String location) {
    return new Archive(ObjectStore.at(location));
  }

  /** Whether the location is no single backup in a directory. */
  public static boolean isAt(String location) {
    try (var store = ObjectStore.at(location)) {
      return !(store instanceof DirectoryStore directory)
          || directory.hasEntry(name -> name.matches("claims|generation-\\d+|" + FORMER_HEAD));
    }
  }

  public Catalog catalog() {
    return new Catalog(this, EndSearch.thorough(this));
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

  void requireNoFormerFormat() {
    if (has(FORMER_HEAD)) {
      throw refused(
          "has a format from before the first release. Restore it with the build that has written"
              + " it, and give this one a new location.");
    }
  }

  boolean has(String object) {
    return store.size(object).isPresent();
  }

  // Claims.

  /** Returns false if the generation is taken. */
  boolean claim(Claim claim) {
    return store.create(CLAIMS + claim.generation(), claim.writer().getBytes(UTF_8));
  }

  boolean isClaimed(long generation) {
    return has(CLAIMS + generation);
  }

  Optional<Claim> claimOf(int generation) {
    return store
        .get(CLAIMS + generation)
        .map(writer -> new String(writer, UTF_8))
        .filter(writer -> writer.matches("\\w+"))
        .map(writer -> new Claim(generation, writer));
  }

  /** False if the location has vanished or was emptied. */
  boolean has(Claim claim) {
    return claimOf(claim.generation()).equals(Optional.of(claim));
  }

  /**
   * Whether no later generation has begun. Its archiver looks for the end only after its claim, and
   * so finds all that was written before this call.
   */
  boolean isNewest(Claim claim) {
    return has(claim) && !isClaimed(claim.generation() + 1);
  }

  // Segments.

  /** The content of a segment's object. */
  record Stored(Index index, Segment segment, int size) {}

  static byte[] compress(Segment segment) {
    return Gzip.compress(RaftCbor.write(segment));
  }

  /**
   * @param segment see {@link #compress}
   */
  void put(Index index, byte[] segment) {
    var head = Gzip.compress(AdminJson.write(index));
    var length = ByteBuffer.allocate(Integer.BYTES).putInt(head.length).array();
    store.put(index.mark().object(), Stream.of(length, head, segment).map(Bytes::wrap).iterator());
  }

  /** Reads only the beginning of a segment. */
  Index index(String object) {
    return read(object, in -> indexIn(in, object));
  }

  Stored segment(String object) {
    return read(object, in -> segmentIn(in, object));
  }

  Stored segment(String object, byte[] downloaded) {
    try (var in = new ByteArrayInputStream(downloaded)) {
      return segmentIn(in, object);
    } catch (IOException e) {
      throw store.failure(object, e);
    }
  }

  private Stored segmentIn(InputStream in, String object) throws IOException {
    var index = indexIn(in, object);
    var content = in.readAllBytes();
    var segment = RaftCbor.read(Bytes.wrap(decompressed(content, object)), Segment.class);
    return new Stored(index, segment, content.length);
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

  private Index indexIn(InputStream in, String object) throws IOException {
    var prefix = in.readNBytes(Integer.BYTES);
    var length = prefix.length < Integer.BYTES ? 0 : ByteBuffer.wrap(prefix).getInt();
    var json =
        decompressed(in.readNBytes(length < 0 || length > MAX_INDEX_BYTES ? 0 : length), object);
    try {
      var index = parse(json);
      if (!index.mark().object().equals(object)) {
        throw damaged(object + " belongs to another cluster, or has another name");
      }
      return index;
    } catch (IllegalArgumentException e) {
      throw damaged(object + " is no segment");
    }
  }

  /** A newer format is refused, whether or not it still looks like an index. */
  private static Index parse(byte[] json) {
    try {
      var index = AdminJson.read(json, Index.class);
      requireSupported(index.format());
      return index;
    } catch (IllegalArgumentException e) {
      requireSupported(AdminJson.read(json, JsonNode.class).required("format").asInt());
      throw e;
    }
  }

  private static void requireSupported(int format) {
    var refusal = FormatVersions.SUPPORTED.refusal("The archive", format);
    if (refusal.isPresent()) {
      throw new BackupException(BackupException.Reason.REFUSED, refusal.get());
    }
  }

  BackupDirectory base(Base base) {
    return new BackupDirectory(store, base.folder());
  }

  /** Compares each file that a restore needs of a base with its checksum. */
  void verifyBase(Base base, LongConsumer progress) {
    var files = base(base);
    files.readAll(POSITIONS);
    files.verifyFiles(progress);
  }

  /** Returns the damage that a read has found. Other errors are thrown. */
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
  Optional<Index> indexIfSound(String object) {
    var found = new ArrayList<Index>();
    damageOf(() -> found.add(index(object)));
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
