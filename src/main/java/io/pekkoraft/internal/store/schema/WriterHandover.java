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
 * What a writer takes over from the writers before it.
 *
 * @param formatVersion the newest that they have written; 0 in an empty group
 * @param ceiling they have promised no watermark above it and {@code lastOffset}
 * @param cleanup deletes unfinished changes; these must be the writer's first steps
 * @param unswept the ids that need a {@link Sweep}
 * @param holdsEvents whether any id has {@link HeldEvents}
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
  /** The most that the last stamp and {@link #putLastOffset} add to a batch. */
  public static final int LAST_OFFSET_BYTES = Mutations.WriteMarker.BYTES + Mutations.OVERHEAD + 11;

  /**
   * @throws IllegalStateException if the group has a newer format version. This build would erase
   *     the fields, and miss the indexes, that it does not know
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

  /** The step that must precede the first write in a format version. */
  public static Mutations beginFormat(int version) {
    return Mutations.builder()
        .put(Keys.FORMAT_VERSION, new RecordOutput().number(version).toArray())
        .build();
  }

  /** Returns the highest offset in the read handle. Later changes have higher ones. */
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
