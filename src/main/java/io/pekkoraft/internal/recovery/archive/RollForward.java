package io.pekkoraft.internal.recovery.archive;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.internal.core.common.values.RecordJson;
import io.pekkoraft.internal.recovery.backup.BackupDirectory;
import io.pekkoraft.internal.recovery.backup.SavedMachines;
import io.pekkoraft.internal.store.replica.BatchPosition;
import io.pekkoraft.internal.store.replica.Mutations;
import java.time.Instant;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/**
 * Reads the data of a restore: a base backup, and then one segment after the other up to a
 * position. Verifications, the drill and the scrub read with this class. A restore into data
 * directories takes its plan from it, and applies the same checks in {@link ArchiveTail}.
 *
 * <p>A segment with the right name and checksum could still come from a clone of the cluster. So
 * each segment must continue the running hash of each group's batches. Example: the base backup
 * ends with batch 910, and the first segment has batches 901 to 930. The hash after its batch 910
 * must equal that of the backup, and only 911 to 930 are applied.
 *
 * <p>For one use, by one thread.
 */
public final class RollForward {
  private final RestorePlanner planner;
  private final ReadAhead segments;
  private final BaseBackup baseEntry;
  private final BackupDirectory base;

  /** Where the restore ends. An atomic write that has this offset is included as a whole. */
  private final ArchivePosition end;

  /** The compressed size of the segments to read, for the progress. */
  private final long bytes;

  private State state;

  /**
   * How far the segments are applied. As JSON, it is the {@link #resumeToken}.
   *
   * @param segment the number of the next segment
   * @param bytes the compressed size of the segments so far
   * @param positions for each group, the last batch that is applied as a whole
   */
  private record State(long segment, long bytes, List<BatchPosition> positions) {}

  RollForward(RestorePlanner planner, BaseBackup baseEntry, ArchivePosition end) {
    this.planner = planner;
    this.segments = new ReadAhead(planner, end.segment());
    this.baseEntry = baseEntry;
    this.end = end;
    try {
      this.base = planner.archive().base(baseEntry);
      this.state = new State(baseEntry.startSegment(), 0, base.positions());
      if (ArchiveCatalog.clusterIdOf(state.positions()) != planner.catalog().clusterId()) {
        throw planner.archive().damaged(baseEntry.folder() + " belongs to another cluster");
      }
    } catch (BackupException e) {
      throw planner.ofBase(e, baseEntry);
    }
    // If the last segment is damaged, applyNext() reports that, with the last good instant.
    var last = planner.archive().catalogIfIntact(planner.catalog().objectOf(end.segment()));
    this.bytes = last.orElse(planner.catalog()).bytes() - baseEntry.bytesBefore();
  }

  /** For a background task, which already has the catalog, and has chosen the base backup. */
  static RollForward of(
      Archive archive, ArchiveCatalog catalog, BaseBackup base, ArchivePosition end) {
    return new RollForward(new RestorePlanner(archive, catalog), base, end);
  }

  ArchivePosition end() {
    return end;
  }

  /** The offset of the last write that is restored. */
  public long offset() {
    return end.offset();
  }

  long nextSegment() {
    return state.segment();
  }

  /** Where each group is after the steps so far. */
  List<BatchPosition> positions() {
    return state.positions();
  }

  public BackupDirectory base() {
    return base;
  }

  public Instant time() {
    return end.millis() == 0 ? baseEntry.time() : Instant.ofEpochMilli(end.millis());
  }

  /** The newest snapshots of the machine groups that are not after the end. */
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
   * @param progress gets the size of each read
   */
  void verifyBase(LongConsumer progress) {
    readBase(backup -> backup.verifyFiles(progress));
  }

  /** Lets a caller read the base backup. The error for damage names the last good instant. */
  public void readBase(Consumer<BackupDirectory> reader) {
    try {
      reader.accept(base);
    } catch (BackupException e) {
      throw planner.ofBase(e, baseEntry);
    }
  }

  /** Passes on the changes of the next segment. Returns false after the last segment. */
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

  /** Reads and checks the next segment, and discards its writes. Returns false after the last. */
  boolean verifyNext(LongConsumer progress) {
    return applyNext((group, changes) -> {}, progress);
  }

  /**
   * Checks that a segment continues the batches so far, and drops those that are already applied.
   */
  private ArchiveSegment linked(ArchiveSegment stored) {
    return stored
        .after(state.positions())
        .orElseThrow(
            () ->
                planner.ofSegment(
                    planner
                        .archive()
                        .damaged(
                            planner.catalog().objectOf(state.segment())
                                + " does not continue the writes before it"),
                    baseEntry.generation(),
                    state.segment()));
  }

  /** Describes the segments so far, so that the scrub can {@link #resume} after a restart. */
  String resumeToken() {
    return RecordJson.tree(state).toString();
  }

  void resume(String resumeToken, LongConsumer progress) {
    state = RecordJson.read(resumeToken.getBytes(UTF_8), State.class);
    progress.accept(state.bytes());
  }
}
