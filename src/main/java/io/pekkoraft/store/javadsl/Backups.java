package io.pekkoraft.store.javadsl;

import static java.util.Objects.requireNonNull;

import io.pekkoraft.admin.backup.ArchiveStatus;
import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.admin.backup.BackupInfo;
import io.pekkoraft.admin.backup.BackupProgress;
import io.pekkoraft.admin.backup.RestorableRange;
import io.pekkoraft.admin.backup.RestoreResult;
import io.pekkoraft.admin.backup.RestoreTarget;
import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.core.common.util.LocalAsk;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.node.Node;
import io.pekkoraft.internal.recovery.archive.Archive;
import io.pekkoraft.internal.recovery.archive.ArchiveNode;
import io.pekkoraft.internal.recovery.archive.ArchiveTail;
import io.pekkoraft.internal.recovery.archive.RestorePoint;
import io.pekkoraft.internal.recovery.archive.SingleBackup;
import io.pekkoraft.internal.recovery.backup.BackupDirectory;
import io.pekkoraft.internal.recovery.backup.BackupNode;
import io.pekkoraft.internal.recovery.backup.BackupWriter;
import io.pekkoraft.internal.recovery.standby.LocalRestore;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.annotation.ApiMayChange;

/**
 * Backs up a running cluster, verifies backups, and founds a new cluster from one. Obtain an
 * instance from {@link #of}, with or without the journal; the static methods need no actor system.
 * Thread-safe.
 *
 * <pre>{@code
 * var backup = Path.of("/backups/monday");
 * Backups.of(system).create(backup).join();
 * Backups.restore(backup, RestoreTarget.of(List.of(Path.of("/data/restored"))));
 * }</pre>
 *
 * <p>A backup has all event groups as they were at one instant, and each plain group that has a
 * peer on this node as it was at an instant of its own. So it has each machine group, wherever its
 * replicas are. It includes every write that was acknowledged before the backup began.
 */
@ApiMayChange
public final class Backups {
  /** The default limit of a backup's bandwidth: 32 MiB/s. */
  public static final long DEFAULT_BYTES_PER_SECOND = 32 << 20;

  private final ActorSystem<?> system;
  private final BackupNode node;

  private Backups(ActorSystem<?> system) {
    this.system = system;
    this.node = BackupNode.get(system);
  }

  /** Returns the backups of the groups that an actor system runs. Starts no group. */
  public static Backups of(ActorSystem<?> system) {
    return new Backups(requireNonNull(system, "system must not be null"));
  }

  /** Like {@link #create(Path, long, Consumer)}, with {@link #DEFAULT_BYTES_PER_SECOND}. */
  public CompletableFuture<BackupInfo> create(Path directory) {
    return create(directory, DEFAULT_BYTES_PER_SECOND, progress -> {});
  }

  /**
   * Writes a backup to a directory on this node, while the cluster keeps running. Writes to the
   * event store wait for one or two round trips at the start, and at most 0.8 s at a time.
   *
   * @param directory must be new or empty
   * @param bytesPerSecond the limit of the bandwidth, at least 1 MiB/s
   * @param progress called after each 256 KiB or so, on the thread that writes the backup. It
   *     returns to 0 if a replica fails, because the backup then begins again, twice at most
   * @return completes when the backup is durable; fails with a {@link BackupException}. Cancelling
   *     it stops the backup, and deletes its files shortly afterwards
   * @throws IllegalArgumentException if {@code bytesPerSecond} is too low
   */
  public CompletableFuture<BackupInfo> create(
      Path directory, long bytesPerSecond, Consumer<BackupProgress> progress) {
    requireNonNull(directory, "directory must not be null");
    requireNonNull(progress, "progress must not be null");
    var result = new CompletableFuture<BackupInfo>();
    var writer = new BackupWriter(directory, bytesPerSecond, progress, result::isCancelled);
    CompletableFuture.supplyAsync(() -> writer.write(node::stream), RaftDispatchers.clients(system))
        .thenCompose(backup -> node.announce(backup).thenApply(done -> backup))
        .whenCompleteAsync(
            (backup, failure) ->
                LocalAsk.completing(result).accept(backup, ExceptionCauses.unwrapped(failure)),
            RaftDispatchers.clients(system));
    return result;
  }

  /**
   * The last complete backup of the cluster, whichever node or command has made it. Does not block.
   * A node that was away at that time learns of it from the others, shortly after a call of this
   * method. The value says nothing about what has happened to the files since.
   */
  public Optional<BackupInfo> last() {
    return node.last();
  }

  /**
   * The state of the continuous archive; empty unless {@code pekko-raft.archive.location} is set.
   * Does not block.
   */
  public Optional<ArchiveStatus> archive() {
    return archiveNode().map(ArchiveNode::status);
  }

  /**
   * Lets this cluster write its archive although its ownership check has failed. {@link
   * ArchiveStatus#problem} then says that the location was emptied or has gone back, the disks have
   * other node names or paths, or a copy of them has written there. Call it only on the original
   * cluster, after all copies have stopped. What such a copy has archived can't be restored
   * afterwards.
   *
   * @return completes when the archive advances. Fails with a {@link BackupException} if it needs
   *     no override, belongs to another cluster, or does not advance within 15 s
   */
  public CompletionStage<ArchiveStatus> claimArchive() {
    return withArchive(ArchiveNode::claim);
  }

  /**
   * Asks the archive for a new base backup, and notes that in the audit log. It shortens later
   * restores. Data that was erased before this call expires when the base is as old as {@code
   * pekko-raft.archive.retention}.
   *
   * @return completes when the archive has recorded the request, which then outlasts restarts. The
   *     base follows in the background. Fails with a {@link BackupException} if the archive is off,
   *     or no node writes it at present, or after 10 s
   */
  public CompletionStage<ArchiveStatus> requestBase() {
    return withArchive(ArchiveNode::requestBase);
  }

  private Optional<ArchiveNode> archiveNode() {
    return Node.find(system).flatMap(Node::archive);
  }

  private <T> CompletionStage<T> withArchive(Function<ArchiveNode, CompletionStage<T>> command) {
    return archiveNode()
        .map(command)
        .orElseGet(() -> CompletableFuture.failedStage(ArchiveNode.isOff(system)));
  }

  /** Like {@link #verify(Path, Consumer)}, without progress. */
  public static BackupInfo verify(Path backup) {
    return verify(backup, progress -> {});
  }

  /**
   * Reads a whole backup, and checks that it is complete and matches its checksums. Blocks.
   *
   * @throws BackupException if the backup can't be restored
   */
  public static BackupInfo verify(Path backup, Consumer<BackupProgress> progress) {
    requireNonNull(backup, "backup must not be null");
    requireNonNull(progress, "progress must not be null");
    return BackupDirectory.open(backup).verify(progress);
  }

  /** Like {@link #restore(Path, RestoreTarget, Consumer)}, without progress. */
  public static RestoreResult restore(Path backup, RestoreTarget target) {
    return restore(backup, target, progress -> {});
  }

  /**
   * Verifies a backup, and writes the data directories of a new cluster from it. Start one node on
   * each directory afterwards. Blocks; an exception from {@code progress} cancels the restore. If
   * the process is killed, the same call resumes the restore.
   *
   * @param progress called by one thread at a time, which need not be the caller's
   * @throws BackupException if the backup is damaged, or the target has data or does not suit the
   *     backup. Nothing is changed then
   */
  public static RestoreResult restore(
      Path backup, RestoreTarget target, Consumer<BackupProgress> progress) {
    requireNonNull(backup, "backup must not be null");
    requireNonNull(target, "target must not be null");
    requireNonNull(progress, "progress must not be null");
    var source = new SingleBackup(BackupDirectory.open(backup));
    return LocalRestore.run(() -> source, RestorePoint.newest(), target, progress);
  }

  /**
   * The times that an archive can restore, in ascending order. It does not verify the objects.
   * Blocks.
   *
   * @param archive a value of {@code pekko-raft.archive.location}
   * @throws BackupException if the archive can't be read
   */
  public static List<RestorableRange> listArchive(String archive) {
    try (var opened = Archive.at(archive)) {
      return opened.planner().ranges();
    }
  }

  /**
   * Like {@link #listArchive}, but reads and checks all objects.
   *
   * @throws BackupException with the last good instant, if an object is missing, damaged or foreign
   */
  public static List<RestorableRange> verifyArchive(
      String archive, Consumer<BackupProgress> progress) {
    try (var opened = Archive.at(archive)) {
      return opened.planner().verify(progress);
    }
  }

  /**
   * Writes the data directories of a new cluster, with the event store as it was at a time. Plain
   * groups are those of the base backup before it. Machine groups have the state of their last
   * snapshot before that time; see {@link RestoreResult#machineGroups}. Blocks; an exception from
   * {@code progress} interrupts the restore.
   *
   * @param archive a value of {@code pekko-raft.archive.location}
   * @param time empty for all that is archived. Otherwise the result has each write that was
   *     acknowledged before it, and none that began after it, within a skew of 1 s. An event is
   *     included at its own timestamp, and an atomic write as a whole
   * @param progress called by one thread at a time, which need not be the caller's
   * @throws BackupException with the nearest restorable instants, if the time is uncertain or not
   *     in the archive. After the reason {@code FAILED}, the same call resumes the restore
   */
  public static RestoreResult restoreArchive(
      String archive,
      Optional<Instant> time,
      RestoreTarget target,
      Consumer<BackupProgress> progress) {
    return restore(
        archive, time.map(RestorePoint::at).orElse(RestorePoint.newest()), target, progress);
  }

  /**
   * Like {@link #restoreArchive}, up to an event and the rest of its atomic write. It depends on no
   * clock.
   *
   * @param offset the value of the {@code Sequence} with which a query has delivered the event
   * @throws BackupException with the offsets that the archive has, if this is none of them
   */
  public static RestoreResult restoreArchiveToOffset(
      String archive, long offset, RestoreTarget target, Consumer<BackupProgress> progress) {
    return restore(archive, RestorePoint.atOffset(offset), target, progress);
  }

  private static RestoreResult restore(
      String archive, RestorePoint point, RestoreTarget target, Consumer<BackupProgress> progress) {
    requireNonNull(target, "target must not be null");
    requireNonNull(progress, "progress must not be null");
    try (var opened = Archive.at(archive)) {
      return LocalRestore.run(() -> new ArchiveTail(opened), point, target, progress);
    }
  }
}
