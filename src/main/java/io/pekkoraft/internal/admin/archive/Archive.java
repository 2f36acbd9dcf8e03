package io.pekkoraft.internal.admin.archive;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import io.pekkoraft.backup.BackupException;
import io.pekkoraft.internal.admin.api.AdminJson;
import io.pekkoraft.internal.admin.backup.BackupDirectory;
import io.pekkoraft.internal.admin.objectstore.DirectoryStore;
import io.pekkoraft.internal.admin.objectstore.ObjectStore;
import io.pekkoraft.internal.common.util.FormatVersions;
import io.pekkoraft.internal.common.util.Sha256;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.HexFormat;
import java.util.Optional;
import java.util.Set;
import java.util.zip.Deflater;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;

/**
 * The objects of an archive. The methods block, and throw a {@link BackupException}.
 *
 * <pre>
 *   cluster/ID                    the only cluster that may write here
 *   head.json.gz                  the {@link ChainHead}; no other object ever changes
 *   chain-N/segments/NAME.gz      a {@link Segment}
 *   chain-N/bases/NAME/           an ordinary backup, and its positions.json
 * </pre>
 */
public record Archive(ObjectStore store) implements AutoCloseable {
  static final String HEAD = "head.json.gz";
  static final String OWNERS = "cluster/";
  static final String POSITIONS = "positions.json";

  /** See {@link ObjectStore#at}. */
  public static Archive at(String location) {
    return new Archive(ObjectStore.at(location));
  }

  /** Whether the location is no single backup in a directory. */
  public static boolean isAt(String location) {
    try (var store = ObjectStore.at(location)) {
      return !(store instanceof DirectoryStore directory)
          || directory.hasEntry(name -> name.equals(HEAD) || name.startsWith("chain-"));
    }
  }

  public Catalog catalog() {
    return new Catalog(this);
  }

  /** Of two clusters that claim at the same time, at least one finds the other's mark. */
  void claim(String cluster) {
    var own = OWNERS + cluster;
    if (store.list(OWNERS).isEmpty()) {
      store.put(own, cluster.getBytes(UTF_8));
    }
    if (!store.list(OWNERS).keySet().equals(Set.of(own))) {
      store.delete(own);
      throw foreign();
    }
  }

  BackupException foreign() {
    return refused(
        "belongs to another cluster, or to this one before a restore, a recovery or a copy of its"
            + " disks. Set pekko-raft.archive.location to a new location.");
  }

  BackupException refused(String problem) {
    return new BackupException(
        BackupException.Reason.REFUSED, "The archive in [" + store + "] " + problem);
  }

  BackupException damaged(String problem) {
    return new BackupException(
        BackupException.Reason.DAMAGED,
        "The archive in [" + store + "] is damaged: " + problem + ".");
  }

  static int supported(int format) {
    var refusal = FormatVersions.SUPPORTED.refusal("The archive", format);
    if (refusal.isPresent()) {
      throw new BackupException(BackupException.Reason.REFUSED, refusal.get());
    }
    return format;
  }

  /**
   * Empty if it is missing or damaged. Not each server hides a replacement from a reader, so it is
   * read twice then.
   */
  Optional<ChainHead> head() {
    return readHead().or(this::readHead);
  }

  private Optional<ChainHead> readHead() {
    var json = store.get(HEAD).flatMap(Archive::decompressed);
    try {
      json.ifPresent(
          it -> supported(AdminJson.read(it, JsonNode.class).required("format").asInt()));
      return json.map(it -> AdminJson.read(it, ChainHead.class));
    } catch (IllegalArgumentException e) {
      return Optional.empty();
    }
  }

  void put(ChainHead head) {
    store.put(HEAD, compressed(AdminJson.write(head)));
  }

  /** Returns the head after the segment, without storing it. */
  ChainHead append(ChainHead head, Segment segment) {
    var next = head.after(segment);
    var content = compressed(segment.encode());
    store.put(
        new ObjectName(
                head.chain(), false, segment.from(), segment.to(), next.batches(), idOf(content))
            .toString(),
        content);
    return next;
  }

  Segment segment(ObjectName name) {
    var content = store.get(name.toString()).orElseThrow(() -> damaged(name + " is missing"));
    return Optional.of(content)
        .filter(it -> idOf(it).equals(name.id()))
        .flatMap(Archive::decompressed)
        .map(Segment::decode)
        .filter(segment -> segment.from() == name.from() && segment.to() == name.to())
        .orElseThrow(() -> damaged(name + " does not match its checksum"));
  }

  BackupDirectory base(ObjectName name) {
    return new BackupDirectory(store, name.toString());
  }

  private static String idOf(byte[] content) {
    return HexFormat.of()
        .formatHex(Sha256.newDigest().digest(content))
        .substring(0, ObjectName.ID_LENGTH);
  }

  private static byte[] compressed(byte[] content) {
    var bytes = new ByteArrayOutputStream();
    try (var out = new FastGzip(bytes)) {
      out.write(content);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return bytes.toByteArray();
  }

  private static final class FastGzip extends GZIPOutputStream {
    FastGzip(OutputStream out) throws IOException {
      super(out, 8 << 10);
      def.setLevel(Deflater.BEST_SPEED);
    }
  }

  private static Optional<byte[]> decompressed(byte[] content) {
    try (var in = new GZIPInputStream(new ByteArrayInputStream(content))) {
      return Optional.of(in.readAllBytes());
    } catch (IOException damage) {
      return Optional.empty();
    }
  }

  @Override
  public void close() {
    store.close();
  }
}
