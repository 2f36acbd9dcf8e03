package io.pekkoraft.internal.recovery.archive;

import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.internal.core.common.clock.ClusterClock;
import io.pekkoraft.internal.core.common.util.BackgroundJob;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.util.CompletionStages;
import io.pekkoraft.internal.core.common.util.Throttle;
import io.pekkoraft.internal.recovery.backup.BackupContent;
import io.pekkoraft.internal.recovery.backup.BackupDirectory;
import io.pekkoraft.internal.recovery.backup.BackupUpload;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;

/**
 * Takes one base backup, a chunk in each step, and adds it to the catalog. A step throws if the
 * backup fails, or if this node no longer writes its generation; {@link #close} then deletes it.
 */
final class BaseUpload implements BackgroundJob {
  private enum State {
    /** For the {@link #cut}. */
    OPENING_CUT,

    /** For the {@link #offset}, above which the cut has no write. */
    READING_WATERMARK,

    /** For the next {@link #chunk} of the first of the {@link #unsent} files. */
    UPLOADING,

    /** Compares the stored files with their checksums. */
    READING_BACK,

    COMPLETE
  }

  private final Archive archive;
  private final ArchivedCluster cluster;
  private final Archiver archiver;
  private final ClusterClock clock;
  private final Throttle throttle;
  private final ArchiveCatalog before;
  private final LongSupplier nextAttempt;
  private final CompletableFuture<? extends BackupContent> cut;

  private State state = State.OPENING_CUT;
  private CompletableFuture<Long> offset = new CompletableFuture<>();
  private CompletableFuture<Bytes> chunk = new CompletableFuture<>();
  private final Deque<String> unsent = new ArrayDeque<>();

  /** The number of the backup's folder, from the state {@link State#UPLOADING} on. */
  private long attempt;

  private Optional<BackupUpload> upload = Optional.empty();
  private Optional<BackupDirectory.Verification> verification = Optional.empty();

  /**
   * Begins to open the cut.
   *
   * @param before a catalog that is already confirmed, so the backup has all its writes
   * @param nextAttempt gives the number of a new folder in that catalog's generation
   */
  BaseUpload(
      Archive archive,
      ArchivedCluster cluster,
      Archiver archiver,
      ClusterClock clock,
      Throttle throttle,
      ArchiveCatalog before,
      LongSupplier nextAttempt) {
    this.archive = archive;
    this.cluster = cluster;
    this.archiver = archiver;
    this.clock = clock;
    this.throttle = throttle;
    this.before = before;
    this.nextAttempt = nextAttempt;
    this.cut = cluster.openCut();
  }

  @Override
  public Next step() {
    archiver.requireWriting(before.generation());
    return switch (state) {
      case OPENING_CUT -> Next.withResultOf(cut, opened -> readWatermark());
      case READING_WATERMARK -> Next.withResultOf(offset, reached -> beginUpload());
      case UPLOADING -> Next.withResultOf(chunk, this::send);
      case READING_BACK -> readBackChunk();
      case COMPLETE -> Next.END;
    };
  }

  private BackupContent content() {
    return cut.getNow(null);
  }

  private String folder() {
    return before.generation().base(attempt);
  }

  private Next readWatermark() {
    offset = cluster.watermark(before.end().offset());
    state = State.READING_WATERMARK;
    return Next.when(offset);
  }

  private Next beginUpload() {
    attempt = nextAttempt.getAsLong();
    upload = Optional.of(new BackupUpload(archive.store(), folder()));
    unsent.addAll(content().files());
    chunk = content().next(unsent.getFirst());
    state = State.UPLOADING;
    return Next.when(chunk);
  }

  /**
   * @param piece empty at the end of a file
   */
  private Next send(Bytes piece) {
    if (piece.size() > 0) {
      upload.orElseThrow().append(unsent.getFirst(), piece);
    } else {
      upload.orElseThrow().endFile(unsent.removeFirst());
    }
    if (unsent.isEmpty()) {
      return beginReadBack();
    }
    chunk = content().next(unsent.getFirst());
    return Next.after(throttle.pauseAfter(piece.size()));
  }

  /** The cut is closed first, because it keeps replaced files on the disks of the nodes. */
  private Next beginReadBack() {
    upload.orElseThrow().finish();
    state = State.READING_BACK;
    content().close();
    verification = Optional.of(new BackupDirectory(archive.store(), folder()).verification());
    return Next.NOW;
  }

  private Next readBackChunk() {
    var size = verification.orElseThrow().next();
    return size < 0 ? addToCatalog() : Next.after(throttle.pauseAfter(size));
  }

  private Next addToCatalog() {
    var info = new BackupDirectory(archive.store(), folder()).info();
    if (!archive.has(before.generation())) {
      // The files may have gone to the disk under a missing mount.
      throw new CancellationException("The archive has vanished during a base backup.");
    }
    var base =
        new BaseBackup(
            before.generation(),
            attempt,
            before.end().segment() + 1,
            before.bytes(),
            CompletionStages.await(offset),
            Optional.empty(),
            0,
            Instant.ofEpochMilli(clock.baselineMicros() / 1000),
            BaseBackup.DrillResult.NOT_YET,
            /* isMissing= */ false,
            /* isDamaged= */ false);
    state = State.COMPLETE;
    archiver.update(base.generation(), inventory -> inventory.with(base));
    content().stored(info);
    return Next.END;
  }

  @Override
  public void close() {
    if (state.compareTo(State.READING_BACK) < 0) {
      cut.thenAccept(BackupContent::close);
    }
    verification.ifPresent(BackupDirectory.Verification::close);
    upload.ifPresent(BackupUpload::close);
    if (upload.isPresent() && state != State.COMPLETE) {
      discard();
    }
  }

  /** The manifest stays, so that {@link ArchiveExpiry} can find what remains. */
  private void discard() {
    try {
      archive.store().delete(folder() + BackupDirectory.CHECKSUMS);
      content().files().stream()
          .filter(file -> !file.equals(BackupDirectory.MANIFEST))
          .forEach(file -> archive.store().delete(folder() + file));
    } catch (BackupException unreachable) {
      // The files expire with their generation.
    }
  }
}
