package io.pekkoraft.internal.recovery.archive;

import io.pekkoraft.internal.core.common.files.ChecksummedFile;
import io.pekkoraft.internal.core.common.values.RecordJson;
import io.pekkoraft.internal.store.Offsets;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;

/**
 * The {@link ErasureRecord}s of an archive. Base backups and segments keep erased data until they
 * expire, so a restore reads these records and erases the data again.
 *
 * <p>Record N is stored as {@code erased/N} and as {@code erased/N.copy}. Without the copy, the
 * loss of the newest record would go unnoticed. The methods block, and throw a {@link
 * io.pekkoraft.admin.backup.BackupException} on failure.
 */
public record ErasureRecords(Archive archive) {
  /** The first format version with records. Older releases would restore without reading them. */
  public static final int FIRST_FORMAT = 10;

  private static final String FOLDER = "erased/";
  private static final String COPY = ".copy";

  /**
   * The time by which a record may be older than one with a lower number, because several nodes
   * write records. The limit saves a restore from reading the records of all time.
   */
  private static final Duration MAX_DISORDER = Duration.ofDays(1);

  public void add(ErasureRecord record) {
    var content = ChecksummedFile.withChecksum(RecordJson.write(record));
    var number = count() + 1;
    while (!archive.store().create(FOLDER + number, content)) {
      number++;
    }
    archive.store().put(FOLDER + number + COPY, content);
  }

  public long count() {
    return NewestSegment.lastExisting(
        number -> archive.has(FOLDER + number) || archive.has(FOLDER + number + COPY), 0);
  }

  /** Returns the erasures that had not completed at {@code offset}, the oldest first. */
  public List<ErasureRecord> after(long offset) {
    var oldest = Offsets.microsOf(offset) - MAX_DISORDER.toMillis() * 1000;
    return LongStream.iterate(count(), number -> number > 0, number -> number - 1)
        .mapToObj(this::read)
        .takeWhile(record -> Offsets.microsOf(record.offset()) >= oldest)
        .filter(record -> record.offset() > offset)
        .toList()
        .reversed();
  }

  private ErasureRecord read(long number) {
    return read(FOLDER + number)
        .or(() -> read(FOLDER + number + COPY))
        .orElse(ErasureRecord.UNREADABLE);
  }

  private Optional<ErasureRecord> read(String object) {
    return archive
        .store()
        .get(object)
        .flatMap(ChecksummedFile::withoutChecksum)
        .map(json -> RecordJson.read(json, ErasureRecord.class));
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
