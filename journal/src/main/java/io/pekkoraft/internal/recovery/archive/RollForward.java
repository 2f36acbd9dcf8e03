package io.pekkoraft.internal.recovery.archive;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.internal.core.common.values.RecordJson;
import io.pekkoraft.internal.recovery.backup.BackupDirectory;
import io.pekkoraft.internal.recovery.backup.SavedEventGroups;
import io.pekkoraft.internal.recovery.backup.SavedMachines;
import io.pekkoraft.internal.store.replica.BatchPosition;
import io.pekkoraft.internal.store.replica.Mutations;
import java.time.Instant;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/**
 * Describes and reads the data for a restore from the backup archive: first a base backup (a full
 * backup), and then the segments with the later writes, one after the other, up to a given
 * position. The writes belong to event groups, the Raft groups that store the event store's
 * entities. The {@link RestorePlanner} normally creates the instance for a restore.
 *
 * <p>A segment with the right name and checksum could still come from a clone of the cluster. Each
 * segment must therefore continue the running hash that each event group keeps over its numbered
 * batches of writes. For example, the base backup ends with batch 910, and the first segment
 * contains batches 901 to 930. The hash after the segment's batch 910 must equal the hash in the
 * backup, and only batches 911 to 930 are applied.
 *
 * <p>Archive verification, {@link ScratchRestore} (for a test restore or for reading one entity)
 * and the {@link ArchiveScrub} (the background verification of the archive) read the segments with
 * this class. A restore into data directories (the directories from which new nodes start) uses
 * this class only to learn what to restore, such as the base backup and the end position. It reads
 * the segments with {@link ArchiveTail}, which also checks the running hashes.
 *
 * <p>An instance can be used only once, and is not thread-safe.
 */
public final class RollForward {
  private final RestorePlanner planner;
  private final ReadAhead segments;
  private final BaseBackup baseEntry;
  private final BackupDirectory base;

  /**
   * The position at which the restore ends. The position has an offset, which is a place in the
   * order of all writes to the event store. An atomic write of several events has one offset per
   * event. If the position falls within such a write, the restore continues to the end of that
   * write.
   */
  private final ArchivePosition end;

  /** The total compressed size of the segments to read, which is used to report progress. */
  private final long bytes;

  private State state;

  /**
   * Records how far the segments have been applied. The JSON form of this record is the {@link
   * #resumeToken}.
   *
   * @param segment the number of the next segment to read
   * @param bytes the total compressed size of the segments that have been read
   * @param positions for each event group, the last batch that has been applied completely
   */
  private record State(long segment, long bytes, List<BatchPosition> positions) {}

  RollForward(RestorePlanner planner, BaseBackup baseEntry, ArchivePosition end) {
    this.planner = planner;
    this.segments = new ReadAhead(planner, end.segment());
    this.baseEntry = baseEntry;
    this.end = end;
    try {
      this.base = planner.archive().base(baseEntry);
      this.state =
          new State(baseEntry.startSegment(), 0, SavedEventGroups.positions(base.positions()));
      if (ArchiveCatalog.clusterIdOf(state.positions()) != planner.catalog().clusterId()) {
        throw planner.archive().damaged(baseEntry.folder() + " belongs to another cluster");
      }
    } catch (BackupException e) {
      throw planner.ofBase(e, baseEntry);
    }
    // If the last segment is missing or its catalog (the archive's table of contents) is corrupt,
    // estimate the size from the newest catalog instead of failing here. The damage is reported
    // when the segment is read, normally together with the last time that can be restored.
    var last = planner.archive().catalogIfIntact(planner.catalog().objectOf(end.segment()));
    this.bytes = last.orElse(planner.catalog()).bytes() - baseEntry.bytesBefore();
  }

  /**
   * Creates an instance for a background task that already has the catalog (the archive's table of
   * contents) and has chosen the base backup.
   */
  static RollForward of(
      Archive archive, ArchiveCatalog catalog, BaseBackup base, ArchivePosition end) {
    return new RollForward(new RestorePlanner(archive, catalog), base, end);
  }

  ArchivePosition end() {
    return end;
  }

  /**
   * Returns the offset up to which writes are restored. If the offset falls within an atomic write,
   * the rest of that write is restored too.
   */
  public long offset() {
    return end.offset();
  }

  long nextSegment() {
    return state.segment();
  }

  /**
   * Returns, for each event group, the last complete batch in the base backup and the segments that
   * have been applied so far.
   */
  List<BatchPosition> positions() {
    return state.positions();
  }

  public BackupDirectory base() {
    return base;
  }

  public Instant time() {
    return end.millis() == 0 ? baseEntry.time() : Instant.ofEpochMilli(end.millis());
  }

  /**
   * Returns the archived snapshots from which the machine groups (the Raft groups that {@code
   * ClusterRaft} runs) are restored. These are the newest intact snapshots that are not later than
   * the end of the restore, or the snapshots in the base backup; see {@link ArchivedMachines#upTo}.
   *
   * <p>Snapshots are uploaded separately from the segments, so the newest snapshots may be later
   * than the archive's last segment. A restore to the very end of the archive uses these snapshots
   * anyway, in order to restore everything that was archived.
   */
  public SavedMachines machines() {
    try {
      return new ArchivedMachines(planner.archive())
          .upTo(planner.catalog(), baseEntry, end, time());
    } catch (BackupException e) {
      throw planner.ofBase(e, baseEntry);
    }
  }

  public long bytes() {
    return bytes;
  }

  RestoreSource.Route route() {
    return new RestoreSource.Route(
        baseEntry.folder(), base.info().bytes(), baseEntry.bytesBefore(), bytes);
  }

  public int groups() {
    return planner.catalog().groups().count();
  }

  /**
   * Verifies all files of the base backup against their checksums.
   *
   * @param progress receives the number of bytes of each read
   */
  void verifyBase(LongConsumer progress) {
    readBase(backup -> backup.verifyFiles(progress));
  }

  /**
   * Passes the base backup to {@code reader}. If the reader finds a missing or corrupt file, the
   * exception is normally extended with the last restorable time before this backup, if there is
   * one.
   */
  public void readBase(Consumer<BackupDirectory> reader) {
    try {
      reader.accept(base);
    } catch (BackupException e) {
      throw planner.ofBase(e, baseEntry);
    }
  }

  /**
   * Reads and checks the next segment, and passes its changes to {@code receiver}, together with
   * the number of their event group.
   *
   * @return true if more segments follow, or false if this was the last segment
   */
  public boolean applyNext(BiConsumer<Integer, Mutations> receiver, LongConsumer progress) {
    var stored = segments.read(state.segment());
    var segment = linked(stored.segment());
    var isLast = state.segment() >= end.segment();
    var boundary = isLast ? segment.boundaryAtOrAfter(end.offset()) : segment.to();
    segment.applyThrough(boundary, /* withParts= */ isLast, receiver);
    progress.accept(stored.size());
    state =
        new State(
            state.segment() + 1, state.bytes() + stored.size(), segment.positionsAt(boundary));
    return !isLast;
  }

  /**
   * Reads and checks the next segment, and discards its writes. Returns false if this was the last
   * segment.
   */
  boolean verifyNext(LongConsumer progress) {
    return applyNext((group, changes) -> {}, progress);
  }

  /**
   * Checks that a segment continues the batches that have been applied so far, and returns the
   * segment without those batches.
   */
  private ArchiveSegment linked(ArchiveSegment stored) {
    return stored
        .after(state.positions())
        .orElseThrow(() ->
            planner.ofSegment(
                planner
                    .archive()
                    .damaged(
                        planner.catalog().objectOf(state.segment())
                            + " does not continue the writes before it"),
                baseEntry.generation(),
                state.segment()));
  }

  /**
   * Returns a token that records how far the segments have been read, so that the {@link
   * ArchiveScrub} can {@link #resume} later, even after a restart.
   */
  String resumeToken() {
    return RecordJson.tree(state).toString();
  }

  void resume(String resumeToken, LongConsumer progress) {
    state = RecordJson.read(resumeToken.getBytes(UTF_8), State.class);
    progress.accept(state.bytes());
  }
}
