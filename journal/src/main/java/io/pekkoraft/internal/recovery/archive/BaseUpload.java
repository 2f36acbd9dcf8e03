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
 * A background job that takes one base backup and adds it to the {@link ArchiveCatalog}. The
 * archive is the cluster's continuous backup. It consists of <em>base backups</em>, which are full
 * backups, and of numbered <em>segments</em>, each of which holds the writes of a few seconds. An
 * {@linkplain ArchiveGeneration archive generation} is a period in which a single node writes to
 * the archive, and has its own folder.
 *
 * <p>The job opens a <em>consistent cut</em>, which contains the event store's data as of a single
 * instant, together with snapshots of the application's own Raft groups. It then uploads the cut's
 * files, one chunk per step, and reads them back to verify them.
 *
 * <p>A step throws if the backup fails, or if this node is no longer writing the archive generation
 * in which the backup began. In that case, {@link #close} discards the incomplete backup.
 */
final class BaseUpload implements BackgroundJob {
  private enum State {
    /** Waiting for the consistent {@link #cut} to be opened. */
    OPENING_CUT,

    /**
     * Waiting for the {@link #offset}, which is an upper bound for the offsets of the writes in the
     * cut. A write's offset is its position in the order of all writes to the event store.
     */
    READING_WATERMARK,

    /**
     * Waiting for the next {@link #chunk} of the first file in {@link #unsent}, in order to upload
     * that chunk.
     */
    UPLOADING,

    /** Reading the uploaded files back and verifying their checksums. */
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

  /**
   * The number of the backup's folder within its archive generation. It is valid from the state
   * {@link State#UPLOADING} on.
   */
  private long attempt;

  private Optional<BackupUpload> upload = Optional.empty();
  private Optional<BackupDirectory.Verification> verification = Optional.empty();

  /**
   * Creates the job, and starts opening the consistent cut.
   *
   * @param before the archive's catalog as of a segment that the {@link Archiver} has already
   *     uploaded and verified. The cut is opened later, so the backup is certain to contain all
   *     writes up to the end of that segment
   * @param nextAttempt a function that returns the number of a new folder in the archive generation
   *     of {@code before}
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
   * Uploads one chunk of the current file, and requests the next chunk unless all files have been
   * uploaded.
   *
   * @param piece the chunk, which is empty at the end of a file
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

  /**
   * Finishes the upload and starts the verification. The cut is closed before the verification,
   * because an open cut keeps database checkpoints on the nodes, which prevent the deletion of
   * obsolete database files.
   */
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
      // Abort, because the object that marks the start of the archive generation is gone. The
      // archive's file system may have been unmounted, in which case the backup's files were
      // written to the local disk under the mount point.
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
            /* isDamaged= */ false,
            content().silentNodes());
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

  /**
   * Deletes the files of an incomplete backup, except for the manifest, which lists the backup's
   * files. {@link ArchiveExpiry} uses the manifests to find the folders of base backups when it
   * deletes the archive generation.
   */
  private void discard() {
    try {
      archive.store().delete(folder() + BackupDirectory.CHECKSUMS);
      content().files().stream()
          .filter(file -> !file.equals(BackupDirectory.MANIFEST))
          .forEach(file -> archive.store().delete(folder() + file));
    } catch (BackupException unreachable) {
      // Ignore the failure. The remaining files are deleted when their archive generation expires.
    }
  }
}
