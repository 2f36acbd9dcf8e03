package io.pekkoraft.internal.recovery.archive;

import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.internal.core.common.files.ChecksummedFile;
import io.pekkoraft.internal.core.common.values.RecordJson;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * Writes and reads <em>notes</em>: small objects in the backup archive which normally record that
 * an operator has run a certain command. These commands leave no trace in the archive's segments
 * (the numbered objects that contain the writes). A standby is a copy of the data that follows the
 * archive. It reads only the archive, so without the notes it would never learn of the commands.
 *
 * <p>A <em>promotion</em> turns a standby into a new cluster, and normally makes the former cluster
 * stop accepting writes. There are two kinds of notes:
 *
 * <ul>
 *   <li>{@code erasures/N}: {@code ctl erase}, which removes deleted data from the files of the
 *       nodes, has run.
 *   <li>{@code reopenings/N}: {@code ctl open --force} has allowed the former cluster to accept
 *       writes again, even if a standby was promoted. A standby that was promoted earlier may
 *       therefore lack acknowledged writes, so its promotion is no longer valid.
 * </ul>
 *
 * The notes of each kind are numbered from 1, and only the newest note is read. A note does not
 * name any entity. The methods block, and throw a {@link io.pekkoraft.admin.backup.BackupException}
 * on failure.
 */
public final class OperatorNotes {
  private final Archive archive;
  private final String folder;

  /**
   * A note, which normally records that an operator's command has run.
   *
   * @param number the number of the note among the notes of its kind, starting at 1, or a random
   *     number in a copy that {@link #confirmNewest} has made
   * @param segment the number of the newest intact segment at the time when the note was written
   * @param isExact false if {@code segment} may be too low, because a later segment was corrupt or
   *     the note itself is corrupt
   */
  public record Note(long number, long segment, boolean isExact) {

    /**
     * Returns an upper bound for the number of the newest segment at the time of the command.
     * Returns {@code Long.MAX_VALUE} if that number is unknown.
     */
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
   * Records that {@code ctl erase} has just run, and then throws if the archive shows that a
   * standby has already been promoted, because that standby may still have the erased data. The
   * method writes two notes, so that one remains if the other is lost. With only one note, its loss
   * would go unnoticed, because a missing last note leaves no gap in the numbers.
   *
   * <p>A promotion without data loss first writes its own object to the archive, and then reads the
   * notes. This method uses the opposite order: it writes the notes, and then looks for a
   * promotion. As a result, either such a promotion finds the note, or this method finds the
   * promotion. If the promotion is not visible here yet, {@link ErasureRecords#add} finds it.
   *
   * @param confirmed see {@link #newestConfirmed}
   */
  static void addErasure(Archive archive, long confirmed) {
    var stops = new ArchivedStops(archive);
    if (!stops.hasArchive()) {
      throw archive.damaged("it has no segment yet, or its location is not mounted");
    }
    ofErasures(archive).add(confirmed);
    ofErasures(archive).add(confirmed);
    if (stops.promotion().isPresent()) {
      throw promotedWithData(archive);
    }
  }

  /**
   * Returns a segment that a note must cover even if a search does not find it, because this
   * machine has cached the absence of earlier segments. The nodes that have erased the data have
   * confirmed the segment with its deletion, but this node may not be one of them.
   */
  static long newestConfirmed(Archive archive, List<ArchiveReport> reports) {
    if (!archive.store().cachesAbsentNames()) {
      return 0;
    }
    return ArchiveReport.newestSeen(reports)
        .orElseThrow(() ->
            new BackupException(
                BackupException.Reason.FAILED,
                "No node has reported the archive's newest segment."))
        .segment();
  }

  static BackupException promotedWithData(Archive archive) {
    return archive.refused(
        "shows that a standby was promoted, which may still have the data. Run `pekko-raft ctl"
            + " erase` on the promoted cluster.");
  }

  /**
   * Writes a first note if the archive has no note of this kind yet, even though no command has
   * just run. The node that writes the archive calls this method for erasures. An earlier {@code
   * ctl erase} may have left no note, for example in version 0.3.0, so the absence of a note does
   * not prove that no data has been erased. The first note stands for all such earlier erasures.
   */
  void addIfNone() {
    if (count() == 0) {
      add();
    }
  }

  /** Writes a note which records that the command has just run. */
  void add() {
    add(0);
  }

  private void add(long confirmed) {
    var end = NewestSegment.search(archive);
    var segment = Math.max(confirmed, end.catalog().map(it -> it.end().segment()).orElse(0L));
    var note = new Note(count(), segment, end.damage().isEmpty());
    do {
      note = new Note(note.number() + 1, segment, note.isExact());
    } while (!create(note.number(), note));
  }

  private boolean create(long number, Note note) {
    var content = ChecksummedFile.withChecksum(RecordJson.write(note));
    return archive.store().create(folder + number, content);
  }

  /**
   * Returns the {@link #newest} note, and proves that no later note exists by creating a copy under
   * the next number. A read alone may miss a note that another machine has just written.
   */
  public Optional<Note> confirmNewest() {
    var last = count();
    if (last == 0) {
      return Optional.empty();
    }
    var note = read(last);
    // The random number keeps an existing note from being taken for this copy.
    var unique = UUID.randomUUID().getLeastSignificantBits();
    while (!create(last + 1, new Note(unique, note.segment(), note.isExact()))) {
      note = read(++last);
    }
    return Optional.of(note);
  }

  long count() {
    return NewestSegment.lastExisting(number -> archive.has(folder + number), 0);
  }

  /** Returns the newest note of this kind, or empty if the archive has no such note. */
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
