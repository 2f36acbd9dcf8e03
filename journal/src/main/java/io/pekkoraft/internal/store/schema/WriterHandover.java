package io.pekkoraft.internal.store.schema;

import io.pekkoraft.internal.core.common.util.FormatVersions;
import io.pekkoraft.internal.store.DeletionHolds;
import io.pekkoraft.internal.store.EventRequest.Sweep;
import io.pekkoraft.internal.store.RecordInput;
import io.pekkoraft.internal.store.RecordOutput;
import io.pekkoraft.internal.store.replica.Mutations;
import io.pekkoraft.internal.store.replica.ReadHandle;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The stored state that a new writer of an event group takes over from the previous writers. An
 * event group is a Raft group that stores a share of the event store's entities. Its
 * <em>writer</em> is the actor on the leader's node that validates requests and proposes batches of
 * writes. The writer gives each write an <em>offset</em>, which is the write's position in the
 * order of all writes to the event store.
 *
 * <p>The writer reads this state when it starts, so that it can continue the sequence of offsets
 * and complete any unfinished work. The static methods read and write some of the underlying keys.
 *
 * @param formatVersion the newest version of the storage format that any writer has used, or 0 in
 *     an empty group
 * @param lastOffset the highest offset that the group has stored
 * @param ceiling a limit for the watermarks of the previous writers. A watermark is a promise to
 *     queries that no further write will get an offset at or below it. No watermark has exceeded
 *     the larger of {@code ceiling} and {@code lastOffset}, so the new writer must assign offsets
 *     above both
 * @param cleanup the mutations that delete the keys of unfinished writes (see {@link StagedKeys}).
 *     The new writer must write them before anything else
 * @param unswept the ids that have unfinished background work, for example because their deleted
 *     data has too many keys for the earlier batches to have removed them all. The new writer
 *     starts a {@link Sweep} for each id to continue that work
 * @param holdsEvents whether the group still stores any deleted events, including those that cannot
 *     be removed yet. Deleted events are normally kept for a limited time if a projection has not
 *     processed them (see {@link HeldEvents}), so the new writer must check later whether it can
 *     remove them
 * @param fenced the nodes whose requests the group rejects because they have been evicted from the
 *     cluster
 * @param timeMark the record of how the group's offsets currently map to times, if there is one
 */
public record WriterHandover(
    int formatVersion,
    long lastOffset,
    long ceiling,
    List<Mutations> cleanup,
    List<String> unswept,
    boolean holdsEvents,
    FencedNodes fenced,
    Optional<TimeMark> timeMark) {
  /**
   * The maximum number of bytes that the final write marker and {@link #putLastOffset} add to a
   * batch. A write marker marks the end of one write in a batch, and records its offsets and time.
   * The last offset takes 1 byte for its key and up to 10 bytes for its value.
   */
  public static final int LAST_OFFSET_BYTES = Mutations.WriteMarker.BYTES + Mutations.OVERHEAD + 11;

  /**
   * Reads the state that the previous writers have left in a group's data.
   *
   * @throws IllegalStateException if the group has been written in a newer format version than this
   *     release supports. This release would drop the fields that it does not know, and would fail
   *     to maintain unknown indexes
   */
  public static WriterHandover read(ReadHandle handle) {
    int formatVersion =
        handle.get(Keys.FORMAT_VERSION).map(WriterHandover::supportedVersion).orElse(0);
    var unswept = new ArrayList<String>();
    handle.scan(
        Keys.SWEEP_MARKS,
        Keys.endOf(Keys.SWEEP_MARKS),
        (key, value) -> unswept.add(Keys.idOf(key)));
    return new WriterHandover(
        formatVersion,
        lastOffset(handle),
        numberAt(Keys.CEILING, handle),
        StagedKeys.cleanup(handle),
        unswept,
        !HeldEvents.find(handle, "", 1, DeletionHolds.UNKNOWN).isEmpty(),
        FencedNodes.read(handle),
        TimeMark.readOpen(handle));
  }

  static int supportedVersion(byte[] value) {
    var version = new RecordInput(value).integer();
    FormatVersions.SUPPORTED.requireNotNewer("The group", version);
    return version;
  }

  /**
   * Returns the mutations that record a format version. They must be written before the first write
   * that uses this version.
   */
  public static Mutations beginFormat(int version) {
    return Mutations.builder()
        .put(Keys.FORMAT_VERSION, new RecordOutput().number(version).toArray())
        .build();
  }

  /**
   * Returns the highest offset that the read handle includes, or 0 if no offset has been stored
   * yet. All offsets that the group assigns later are higher.
   */
  public static long lastOffset(ReadHandle handle) {
    return numberAt(Keys.LAST_OFFSET, handle);
  }

  public static Mutations raiseCeiling(long ceiling) {
    return Mutations.builder()
        .put(Keys.CEILING, new RecordOutput().number(ceiling).toArray())
        .build();
  }

  private static long numberAt(byte[] key, ReadHandle handle) {
    return handle.get(key).map(value -> new RecordInput(value).number()).orElse(0L);
  }

  public static void putLastOffset(Mutations.Builder batch, long offset) {
    batch.put(Keys.LAST_OFFSET, new RecordOutput().number(offset).toArray());
  }
}
