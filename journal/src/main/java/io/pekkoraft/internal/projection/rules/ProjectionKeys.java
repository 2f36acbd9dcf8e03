package io.pekkoraft.internal.projection.rules;

import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.util.Slices;
import io.pekkoraft.internal.projection.state.RowKeys;
import io.pekkoraft.internal.projection.state.SkipRecord;
import io.pekkoraft.internal.store.ProjectionIds;
import io.pekkoraft.internal.store.RecordOutput;
import io.pekkoraft.internal.store.schema.Keys;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * The storage keys of one build of a projection. A <em>build</em> consists of the offsets and rows
 * of a projection since it was created or since a rebuild started. The rows belong to the
 * projection's <em>view</em>, which is the set of tables that it fills. An <em>instance</em> is the
 * part of a projection that has one {@code ProjectionId}.
 *
 * <p>All keys of a projection contain the same Pekko Persistence slice, which is derived from its
 * name, so they are stored in one Raft group. Restores, backups and the scrub (the background
 * verification of stored data) treat them like the keys of an entity. The header record has the key
 * {@code j slice name}. It names the build that readers use and, during a rebuild, the build that
 * is being filled. A build's keys have this layout, in which single letters are literal bytes:
 *
 * <pre>
 * w slice name build v                    the state of the view (tables, indexes, sizes)
 *                    e                    the instances that could not start because of a gap
 *                    f                    the tags and entity types that the previous build read
 *                    g                    the record of the build's gaps
 *                    n instance           an instance
 *                    o instance           the offset of an instance
 *                    p partition          the offset of a partition of a source such as Kafka
 *                    r row-key            a row
 *                    s                    the summary of the skipped events
 *                    t reference          a skipped event or a move of an offset,
 *                                         identified by its instance and offset
 *                    x index-key row-key  an index entry, whose value is the row's key
 * </pre>
 *
 * In this layout, {@code instance} is the key of the instance's {@code ProjectionId}. A {@code
 * row-key} contains the name of a table and the row's key in that table. An {@code index-key}
 * contains the id of an index and an indexed value (see {@link RowKeys}).
 *
 * <p>A build has a <em>gap</em> if deleted events were physically removed before it had read them
 * (see {@link GapRules} and {@link RejectionRules}). A <em>skipped</em> event is one that the
 * projection has read but deliberately not processed, for example because its handler failed on it
 * (see {@link SkipRules}).
 */
final class ProjectionKeys {
  static final byte[] HEADERS = {'j'};
  static final byte[] CONTENT = {'w'};

  /**
   * The prefix of all keys of this build. The keys of the projection's earlier builds sort before
   * it.
   */
  final byte[] prefix;

  ProjectionKeys(String name, long buildNumber) {
    var bytes = Keys.name(name);
    this.prefix =
        Keys.begin('w', sliceOf(name), Short.BYTES + bytes.length + Integer.BYTES)
            .putShort((short) bytes.length)
            .put(bytes)
            .putInt(Math.toIntExact(buildNumber))
            .array();
  }

  static byte[] header(String name) {
    var bytes = Keys.name(name);
    return Keys.begin('j', sliceOf(name), bytes.length).put(bytes).array();
  }

  /** Extracts the name of the projection from a key of one of its builds. */
  static String nameOf(byte[] key) {
    var lengthAt = 1 + Short.BYTES;
    var length = ByteBuffer.wrap(key).getShort(lengthAt);
    return new String(key, lengthAt + Short.BYTES, length, StandardCharsets.UTF_8);
  }

  private static int sliceOf(String name) {
    return Slices.sliceOf(ProjectionIds.idOf(name));
  }

  byte[] view() {
    return key('v', Bytes.EMPTY, "");
  }

  byte[] rejections() {
    return key('e', Bytes.EMPTY, "");
  }

  byte[] formerSources() {
    return key('f', Bytes.EMPTY, "");
  }

  byte[] gap() {
    return key('g', Bytes.EMPTY, "");
  }

  byte[] instance(String key) {
    return key('n', Bytes.EMPTY, key);
  }

  byte[] offset(String key, boolean isOfPartition) {
    return key(isOfPartition ? 'p' : 'o', Bytes.EMPTY, key);
  }

  byte[] skips() {
    return key('s', Bytes.EMPTY, "");
  }

  byte[] skipList() {
    return key('t', Bytes.EMPTY, "");
  }

  byte[] skip(SkipRecord skip) {
    var reference =
        new RecordOutput().text(skip.instance()).flag(skip.reason() == SkipRecord.Reason.MOVED);
    return key('t', Bytes.wrap(reference.toArray()), skip.offset());
  }

  byte[] row(String key) {
    return key('r', Bytes.EMPTY, key);
  }

  byte[] indexEntry(Bytes indexKey, String rowKey) {
    return key('x', indexKey, rowKey);
  }

  byte[] at(Bytes position, boolean isInIndex) {
    return key(isInIndex ? 'x' : 'r', position, "");
  }

  /**
   * Returns the position of a row or an index entry, which is the part of its storage key after the
   * letter {@code r} or {@code x}. This is the inverse of {@link #at}.
   */
  byte[] positionOf(byte[] key) {
    return Arrays.copyOfRange(key, prefix.length + 1, key.length);
  }

  private byte[] key(char kind, Bytes middle, String end) {
    var text = RecordOutput.utf8(end);
    var key = ByteBuffer.allocate(prefix.length + 1 + middle.size() + text.length);
    middle.copyTo(key.put(prefix).put((byte) kind));
    return key.put(text).array();
  }
}
