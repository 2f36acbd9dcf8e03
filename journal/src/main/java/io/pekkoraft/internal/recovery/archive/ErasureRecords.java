package io.pekkoraft.internal.recovery.archive;

import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.internal.core.common.files.ChecksummedFile;
import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.core.common.values.RecordJson;
import io.pekkoraft.internal.recovery.objectstore.DirectoryStore;
import io.pekkoraft.internal.store.Offsets;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.UnaryOperator;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * The {@link ErasureRecord}s of an archive. Base backups and segments keep erased data until they
 * expire, so a restore reads these records and erases the data again.
 *
 * <p>The records are entries of a log. Entry N is created exclusively as {@code erased/N}, so a
 * writer learns of every earlier entry, even if its machine has cached the absence of that name.
 * Promotions and restores append entries without a record for that purpose. Each entry is also
 * stored as {@code erased/N.copy}, because the loss of the newest entry would go unnoticed.
 *
 * <p>Version 0.4.0 ignores the folder, so the log is written even before an upgrade is finalized.
 * The methods block, and throw a {@link BackupException} on failure.
 */
public record ErasureRecords(Archive archive) {
  private static final String FOLDER = "erased/";
  private static final String COPY = ".copy";

  /**
   * The time by which a record may be older than one with a lower number, because several nodes
   * write records. The limit saves a restore from reading the records of all time.
   */
  private static final Duration MAX_DISORDER = Duration.ofDays(1);

  /**
   * An entry of the log.
   *
   * @param id a random value, which keeps a writer from taking an equal entry for its own
   * @param promotions the IDs of the promotions since the last record. Each entry repeats those of
   *     its predecessor, so that a writer reads only one entry
   */
  private record Entry(String id, Optional<ErasureRecord> record, List<String> promotions) {
    static final Entry UNREADABLE = new Entry("", Optional.of(ErasureRecord.UNREADABLE), List.of());
  }

  /** Adds a record, or throws if a promotion that has not been revoked was first. */
  public void add(ErasureRecord record) {
    var stops = new ArchivedStops(archive);
    append(
        Optional.of(record),
        promotions -> {
          if (!promotions.stream().allMatch(stops::isRevoked)) {
            throw OperatorNotes.promotedWithData(archive);
          }
          return List.of();
        });
  }

  /** Makes every later {@link #add} fail, until the given promotion is revoked. */
  public void closeFor(String promotion) {
    append(
        Optional.empty(),
        earlier -> Stream.concat(earlier.stream(), Stream.of(promotion)).distinct().toList());
  }

  /** Returns the promotions for which the log is {@linkplain #closeFor closed}. */
  List<String> promotions() {
    return promotionsIn(count());
  }

  /**
   * Ensures that this process can read all records that exist now. Only a location that caches
   * absent names must be writable for that.
   */
  public void confirmAllVisible() {
    if (!archive.store().cachesAbsentNames()) {
      return;
    }
    // The nodes could not read the files of another user, and so could record no further erasure.
    if (archive.store() instanceof DirectoryStore directory
        && directory.ownerUnlessThisUser(Archive.MARKERS).isPresent()) {
      throw mayHideErasures("The archive belongs to another user.");
    }
    try {
      append(Optional.empty(), UnaryOperator.identity());
    } catch (BackupException e) {
      throw mayHideErasures(ExceptionCauses.reasonOf(e));
    }
  }

  private BackupException mayHideErasures(String reason) {
    return new BackupException(
        BackupException.Reason.FAILED,
        "The archive in ["
            + archive.store()
            + "] is on a network file system, which may hide the erasures of the last minute from"
            + " a command that does not write there. "
            + reason
            + " Run the command as the user of the nodes, with write access to the archive.");
  }

  private void append(Optional<ErasureRecord> record, UnaryOperator<List<String>> promotions) {
    var id = UUID.randomUUID().toString();
    for (var number = count() + 1; ; number++) {
      var entry = new Entry(id, record, promotions.apply(promotionsIn(number - 1)));
      var content = ChecksummedFile.withChecksum(RecordJson.write(entry));
      if (archive.store().create(FOLDER + number, content)) {
        archive.store().put(FOLDER + number + COPY, content);
        return;
      }
    }
  }

  private List<String> promotionsIn(long number) {
    return number == 0 ? List.of() : read(number).promotions();
  }

  private long count() {
    return NewestSegment.lastExisting(
        number -> archive.has(FOLDER + number) || archive.has(FOLDER + number + COPY), 0);
  }

  public boolean isEmpty() {
    return newestFirst().findFirst().isEmpty();
  }

  /** Returns the erasures that had not completed at {@code offset}, the oldest first. */
  public List<ErasureRecord> after(long offset) {
    var oldest = Offsets.microsOf(offset) - MAX_DISORDER.toMillis() * 1000;
    return newestFirst()
        .takeWhile(record -> Offsets.microsOf(record.offset()) >= oldest)
        .filter(record -> record.offset() > offset)
        .toList()
        .reversed();
  }

  private Stream<ErasureRecord> newestFirst() {
    return LongStream.iterate(count(), number -> number > 0, number -> number - 1)
        .mapToObj(this::read)
        .flatMap(entry -> entry.record().stream());
  }

  private Entry read(long number) {
    return read(FOLDER + number).or(() -> read(FOLDER + number + COPY)).orElse(Entry.UNREADABLE);
  }

  private Optional<Entry> read(String object) {
    return archive
        .store()
        .get(object)
        .flatMap(ChecksummedFile::withoutChecksum)
        .map(json -> RecordJson.read(json, Entry.class));
  }

  /** Throws if both copies of a record that a restore to {@code offset} needs are unreadable. */
  void verifyAfter(long offset) {
    if (after(offset).contains(ErasureRecord.UNREADABLE)) {
      throw archive.damaged(
          "a record in "
              + FOLDER
              + " is missing or corrupt, so a restore can't repeat its erasure");
    }
  }
}
