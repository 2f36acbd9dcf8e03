package io.pekkoraft.internal.recovery.archive;

import io.pekkoraft.internal.core.common.files.ChecksummedFile;
import io.pekkoraft.internal.core.common.values.RecordJson;
import java.util.Optional;

/**
 * Records in the archive that an operator's command has run, for commands that leave no trace in
 * the segments. A standby reads only the archive, so it would otherwise never learn of them.
 *
 * <pre>
 *   erasures/N    {@code ctl erase} has removed all deleted data from the files of the nodes
 *   reopenings/N  {@code ctl open --force} has given up any promotion so far
 * </pre>
 *
 * <p>The objects are numbered from 1, and only the newest one is read. They name no entity. The
 * methods block, and throw a {@link io.pekkoraft.admin.backup.BackupException}.
 */
public final class OperatorNotes {
  private final Archive archive;
  private final String folder;

  /**
   * @param number counts the notes of one kind from 1
   * @param segment the newest intact segment when the note was written
   * @param isExact false if a later segment was corrupt, or if the note itself is corrupt
   */
  public record Note(long number, long segment, boolean isExact) {

    /** A segment that is not before the command. The maximum if that segment is unknown. */
    public long segmentAtMost() {
      return isExact ? segment : Long.MAX_VALUE;
    }
  }

  private OperatorNotes(Archive archive, String folder) {
    this.archive = archive;
    this.folder = folder;
  }

  public static OperatorNotes ofErasures(Archive archive) {
    return new OperatorNotes(archive, "erasures/");
  }

  static OperatorNotes ofReopenings(Archive archive) {
    return new OperatorNotes(archive, "reopenings/");
  }

  /**
   * Notes that {@code ctl erase} has run now. It writes two notes, because nothing would show that
   * the newest one is lost.
   *
   * <p>A promotion first writes its own object, and then reads the notes. This method takes the
   * opposite order, so either the promotion finds the note, or this method finds the promotion.
   */
  static void addErasure(Archive archive) {
    var stops = new ArchivedStops(archive);
    if (!stops.hasArchive()) {
      throw archive.damaged("it has no segment yet, or its location is not mounted");
    }
    ofErasures(archive).add();
    ofErasures(archive).add();
    if (stops.promotion().isPresent()) {
      throw archive.refused(
          "shows that a standby was promoted, which may still have the data. Run `pekko-raft ctl"
              + " erase` on the promoted cluster.");
    }
  }

  /**
   * Writes a first note, which stands for all erasures that have none, such as those of version
   * 0.3.0. An archive without any note therefore proves nothing about erasures.
   */
  void addIfNone() {
    if (count() == 0) {
      add();
    }
  }

  /** Notes that the command has run now. */
  void add() {
    var end = NewestSegment.search(archive);
    long segment = end.catalog().map(it -> it.end().segment()).orElse(0L);
    var note = new Note(count(), segment, end.damage().isEmpty());
    do {
      note = new Note(note.number() + 1, segment, note.isExact());
    } while (!archive
        .store()
        .create(folder + note.number(), ChecksummedFile.withChecksum(RecordJson.write(note))));
  }

  long count() {
    return NewestSegment.lastExisting(number -> archive.has(folder + number), 0);
  }

  /** Returns empty if the archive has no note. */
  public Optional<Note> newest() {
    return Optional.of(count()).filter(number -> number > 0).map(this::read);
  }

  private Note read(long number) {
    return archive
        .store()
        .get(folder + number)
        .flatMap(ChecksummedFile::withoutChecksum)
        .map(json -> RecordJson.read(json, Note.class))
        .orElse(new Note(number, 0, /* isExact= */ false));
  }
}
