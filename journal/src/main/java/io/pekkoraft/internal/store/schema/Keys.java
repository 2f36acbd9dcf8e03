package io.pekkoraft.internal.store.schema;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.internal.core.common.util.Slices;
import io.pekkoraft.internal.store.Offsets;
import io.pekkoraft.internal.store.RecordOutput;
import io.pekkoraft.internal.store.SizeLimit;
import io.pekkoraft.internal.store.replica.EarlierDeletion;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import java.util.zip.CRC32C;

/**
 * Builds and parses the keys under which an event group (a Raft group that stores a share of the
 * event store's entities) stores its data. An instance builds the keys of one persistence id, and
 * the static members cover other keys.
 *
 * <p>The first byte of a key is a letter that identifies its kind. Numbers are big-endian, so that
 * they sort by value, and {@code ~} marks a number whose bits are inverted, so that the highest
 * number comes first. A name that is followed by a number is preceded by its length. In the tables,
 * "id" is a persistence id, "slice" is one of Pekko's 1024 partitions of the ids, and an "offset"
 * is the position of a write in the order of all writes. Keys that record a fact about other data
 * are called <em>marks</em>.
 *
 * <p><b>Entities, projections and queries.</b> A large payload is stored in pieces: "blob" is a
 * number that identifies the payload, and "piece" is the number of the piece. Each {@link
 * FeedIndex} has its own letter: E and T index events by entity type and by tag, D and C do the
 * same for durable states, and I indexes the persistence ids. The "name" in an index entry is, for
 * example, the entity type or the tag.
 *
 * <pre>
 * h slice id              the head record, with the id's sequence numbers: see {@link EntityHead}
 * e slice id sequenceNr   an event
 * s slice id ~sequenceNr  a snapshot; the newest comes first
 * d slice id              the durable state
 * p slice blob piece      a piece of a large payload: see {@link Blob}
 * u slice id              staging mark: the id has an unfinished write: see {@link StagedKeys}
 * j slice name            the header of a projection: see {@code ProjectionState.Header}
 * w slice name ...        the other keys of a projection: see {@code ProjectionKeys}
 * E|T|D|C|I name offset   an index entry for an event, a durable state or an id
 * t                       the newest {@link TimeMark}, which maps offsets to times
 * t offset                an earlier time mark, which starts at the offset
 * </pre>
 *
 * <b>Deletions.</b> A deletion hides data, and a <em>sweep</em> drops its keys, in the same write
 * or later in the background. The sweep <em>holds</em> (keeps) deleted events that a projection has
 * not processed yet, but normally only until their deletion reaches a certain age. To determine
 * that age, the hold mark lists the id's deletions whose events are not swept yet, normally each
 * with its offset.
 *
 * <p>A <em>removal</em> is a deletion of a whole entity after which projections that start from
 * scratch ignore the entity. The field "removal" is the offset of that deletion, and "tombstone" is
 * the sequence number that it consumes. A "topic" is the hash of a {@link FeedTopic}, such as a
 * tag. The marks with a topic let a projection detect that events were swept before it processed
 * them.
 *
 * <pre>
 * g slice id              sweep mark: the id needs a sweep, normally to drop deleted data
 * k slice id              hold mark: when the unswept events were deleted: see {@link HeldEvents}
 * x slice topic           the offset of the last swept event: see {@link DeletionMarks}
 * X topic offset slice    the same mark, in the order in which projections look it up
 * q slice id tombstone    a removal whose events are not all swept: see {@link EntityRemoval}
 * Q topic removal slice   the last swept event of a removal: see {@link RemovalMarks}
 * a slice age             a signal to the replicas: see below and {@link EarlierDeletion}
 * </pre>
 *
 * The key {@code a} is never stored. The replicas must erase the bytes of deleted data from their
 * files within a deadline that counts from the deletion, not from the sweep. A batch of writes that
 * sweeps data can therefore contain a delete of this key, which only tells the replicas that the
 * data was deleted "age" milliseconds ago.
 *
 * <p><b>Repairs.</b> A repair is an administrative change to an entity's history, such as replacing
 * the payload of an event. An undeletion writes a deleted entity again, from the backup archive,
 * and gives its events new offsets. The field "checksum" is a checksum of the id.
 *
 * <pre>
 * o slice checksum        the offset of the id's last repair: see {@link RepairFence}
 * y slice id              the offset of its last payload replacement: see {@link ReplacementRules}
 * z slice offset          the offset range of an {@link Undeletion}'s events; it ends at "offset"
 * </pre>
 *
 * <b>Offsets from which no query may resume.</b> A <em>gap</em> is a range of offsets whose writes,
 * if there were any, have been discarded, for example by a restore. A gap applies to a range of
 * slices, and "firstSlice" is the first of them. An <em>import</em> copies writes, with their
 * offsets and gaps, from another store. The number "gapSet" identifies the list of gaps that an
 * import has copied, so that the gaps of an earlier import can be ignored.
 *
 * <p>If a clock was ahead, a discarded write may have an offset that the group has not reached yet.
 * A query that resumes from that offset is rejected because the offset is too high. The key {@code
 * r} records the rejection, so that it still applies after new writes have passed the offset.
 *
 * <pre>
 * l ~offset firstSlice    a gap that starts after the offset: see {@link OffsetGaps}
 * r slice offset          an offset from which a query was not allowed to resume
 * i slice                 the last imported offset and the gapSet: see {@link HistoryImport}
 * i slice gapSet offset   an imported gap that ends at the offset
 * </pre>
 *
 * <b>The group as a whole.</b> When the number of groups changes, a new group may receive the same
 * key, such as {@code n}, from several old groups. Each copy is stored under {@code m}, followed by
 * the number of its old "group" and the original "key". The copies are then merged.
 *
 * <pre>
 * n                       the last offset that the group has assigned
 * c                       a new leader must assign offsets above this: see {@link WriterHandover}
 * f                       the evicted nodes whose requests are rejected: see {@link FencedNodes}
 * v                       the newest format version in which keys and values were written
 * m group key             a key of an old group: see {@link RegroupedGroupSetup}
 * </pre>
 *
 * Every new kind of key must also be added to {@link Regrouping}, which distributes the keys when
 * the number of groups changes.
 */
public final class Keys {
  static final int MAX_NAME_BYTES = SizeLimit.MAX_NAME_BYTES;
  static final byte[] CEILING = {'c'};
  static final byte[] DELETION_MARKS = {'x'};
  static final byte[] SWEPT_EVENTS = {'X'};
  static final byte[] REMOVALS = {'q'};
  static final byte[] REMOVAL_MARKS = {'Q'};
  static final byte[] HOLD_MARKS = {'k'};
  static final byte[] HEADS = {'h'};
  static final byte[] REFUSED_OFFSETS = {'r'};
  static final byte[] FENCED_NODES = {'f'};
  static final byte[] LAST_OFFSET = {'n'};
  static final byte[] OPEN_TIME_MARK = {'t'};
  static final byte[] SET_ASIDE = {'m'};
  static final byte[] STAGING_MARKS = {'u'};
  static final byte[] FORMAT_VERSION = {'v'};
  static final byte[] SWEEP_MARKS = {'g'};
  static final byte[] UNDELETION_MARKS = {'z'};
  private static final int ID_START = 3;

  private final int slice;
  private final byte[] id;

  /** Creates a builder for the keys of one persistence id. */
  public Keys(String persistenceId) {
    this.slice = Slices.sliceOf(persistenceId);
    this.id = name(persistenceId);
  }

  byte[] head() {
    return key('h', slice, id);
  }

  byte[] state() {
    return key('d', slice, id);
  }

  public byte[] sweepMark() {
    return key('g', slice, id);
  }

  byte[] holdMark() {
    return key('k', slice, id);
  }

  byte[] removal(long tombstone) {
    return numbered('q', tombstone);
  }

  /** Returns the persistence id in a key that was created by {@link #removal}. */
  static String idOfRemoval(byte[] key) {
    var start = ID_START + Short.BYTES;
    return new String(key, start, key.length - start - Long.BYTES, UTF_8);
  }

  byte[] replacementMark() {
    return key('y', slice, id);
  }

  /**
   * Returns the key that stores the offset of the id's last repair (see {@link RepairFence}). This
   * key outlives a deletion of the entity and a reset of its sequence numbers. It therefore
   * contains only a checksum of the id, so that it does not keep the id of a deleted entity on
   * disk.
   */
  byte[] repairMark() {
    var checksum = new CRC32C();
    checksum.update(id);
    return begin('o', slice, Integer.BYTES).putInt((int) checksum.getValue()).array();
  }

  byte[] undeletionMark(long lastOffset) {
    return begin('z', slice, Long.BYTES).putLong(lastOffset).array();
  }

  byte[] stagingMark() {
    return key('u', slice, id);
  }

  byte[] event(long sequenceNr) {
    return numbered('e', sequenceNr);
  }

  byte[] snapshot(long sequenceNr) {
    return numbered('s', ~sequenceNr);
  }

  /**
   * Returns true if a key may hold this id's head record, events, snapshots, durable state, payload
   * pieces or replacement mark. The key of a payload piece contains only a slice and no id, so the
   * result is true for all pieces in the id's slice.
   */
  boolean mayOwn(byte[] key) {
    if (key.length <= ID_START || sliceOf(key) != slice) {
      return false;
    }
    return switch (key[0]) {
      case 'h', 'd', 'y' -> Arrays.equals(key, key((char) key[0], slice, id));
      case 'e', 's' -> Arrays.equals(key, numbered((char) key[0], numberOf(key)));
      default -> key[0] == 'p';
    };
  }

  /**
   * Returns key prefixes that together cover every key that the id {@linkplain #mayOwn may own}.
   * The prefixes also cover the other ids of the slice.
   */
  List<byte[]> ownedPrefixes() {
    return "hdyesp".chars().mapToObj(kind -> key((char) kind, slice, new byte[0])).toList();
  }

  /**
   * Returns a key that consists of the kind, the slice, the length of the id, the id and a number.
   * Without the length, the keys of an id such as {@code ab} could sort between the keys of the id
   * {@code a}.
   */
  private byte[] numbered(char kind, long number) {
    return begin(kind, slice, Short.BYTES + id.length + Long.BYTES)
        .putShort((short) id.length)
        .put(id)
        .putLong(number)
        .array();
  }

  /**
   * Returns the common key prefix of the head records in a slice whose persistence ids start with
   * {@code prefix}.
   */
  static byte[] heads(int slice, String prefix) {
    return key('h', slice, name(prefix));
  }

  static List<byte[]> pieces(int slice, long blob, int count) {
    return IntStream.range(0, count)
        .mapToObj(index ->
            begin('p', slice, Long.BYTES + Integer.BYTES).putLong(blob).putInt(index).array())
        .toList();
  }

  static byte[] indexEntry(FeedIndex index, String name, long offset) {
    var bytes = name(name);
    return begin(index.kind(), bytes.length, bytes.length + Long.BYTES)
        .put(bytes)
        .putLong(offset)
        .array();
  }

  static byte[] timeMark(long first) {
    return ByteBuffer.allocate(1 + Long.BYTES).put(OPEN_TIME_MARK).putLong(first).array();
  }

  static byte[] offsetGap(long after, int firstSlice) {
    return ByteBuffer.allocate(1 + Long.BYTES + Short.BYTES)
        .put((byte) 'l')
        .putLong(~after)
        .putShort((short) firstSlice)
        .array();
  }

  static byte[] deletionMark(int slice, int topic) {
    return begin('x', slice, Integer.BYTES).putInt(topic).array();
  }

  static byte[] sweptEvent(int topic, long offset, int slice) {
    return byTopic(SWEPT_EVENTS, topic, offset, slice);
  }

  static byte[] removalMark(int topic, long removedAt, int slice) {
    return byTopic(REMOVAL_MARKS, topic, removedAt, slice);
  }

  private static byte[] byTopic(byte[] kind, int topic, long offset, int slice) {
    return ByteBuffer.allocate(1 + Integer.BYTES + Long.BYTES + Short.BYTES)
        .put(kind)
        .putInt(topic)
        .putLong(offset)
        .putShort((short) slice)
        .array();
  }

  static byte[] lastImportedOffset(int slice) {
    return begin('i', slice, 0).array();
  }

  static byte[] importedGap(int slice, int gapSet, long to) {
    return begin('i', slice, Integer.BYTES + Long.BYTES).putInt(gapSet).putLong(to).array();
  }

  static byte[] refusedOffset(long offset) {
    return begin('r', Offsets.sliceOf(offset), Long.BYTES).putLong(offset).array();
  }

  /**
   * Returns the persistence id in a key that consists of a kind, a slice and an id, such as the key
   * of a head record or a sweep mark.
   */
  public static String idOf(byte[] key) {
    return new String(key, ID_START, key.length - ID_START, UTF_8);
  }

  /**
   * Returns the number in the last 8 bytes of a key, such as the sequence number of an event or the
   * offset of an index entry.
   */
  static long numberOf(byte[] key) {
    return ByteBuffer.wrap(key).getLong(key.length - Long.BYTES);
  }

  /** Returns the name, such as a tag or an entity type, in the key of an index entry. */
  static String nameOf(byte[] key) {
    return new String(key, ID_START, key.length - ID_START - Long.BYTES, UTF_8);
  }

  /**
   * Returns the slice in a key. The key must be of a kind that has a "slice" field in the tables of
   * the class comment.
   */
  public static int sliceOf(byte[] key) {
    var isByTopic = key[0] == SWEPT_EVENTS[0] || key[0] == REMOVAL_MARKS[0];
    return ByteBuffer.wrap(key).getShort(isByTopic ? key.length - Short.BYTES : 1);
  }

  static long sequenceNrOfSnapshot(byte[] key) {
    return ~numberOf(key);
  }

  /** Returns the smallest key that is greater than {@code key}. */
  public static byte[] after(byte[] key) {
    return Arrays.copyOf(key, key.length + 1);
  }

  /**
   * Returns the exclusive upper bound of all keys that start with {@code prefix}, which is the
   * smallest key above them.
   *
   * @param prefix must start with the letter of a kind of key
   */
  public static byte[] endOf(byte[] prefix) {
    var length = prefix.length;
    while (prefix[length - 1] == (byte) 0xff) {
      length--;
    }
    var end = Arrays.copyOf(prefix, length);
    end[length - 1]++;
    return end;
  }

  private static byte[] key(char kind, int slice, byte[] id) {
    return begin(kind, slice, id.length).put(id).array();
  }

  public static ByteBuffer begin(char kind, int sliceOrLength, int furtherBytes) {
    return ByteBuffer.allocate(ID_START + furtherBytes)
        .put((byte) kind)
        .putShort((short) sliceOrLength);
  }

  public static byte[] name(String name) {
    var bytes = RecordOutput.utf8(name);
    if (bytes.length > MAX_NAME_BYTES) {
      throw new CommandRefused(
          CommandRefused.Reason.TOO_LARGE,
          "A persistence id or tag has "
              + bytes.length
              + " bytes; at most "
              + MAX_NAME_BYTES
              + " are allowed.");
    }
    return bytes;
  }
}
