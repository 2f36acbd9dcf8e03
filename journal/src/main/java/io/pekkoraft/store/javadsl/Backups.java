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
import io.pekkoraft.internal.node.JournalNode;
import io.pekkoraft.internal.recovery.archive.Archive;
import io.pekkoraft.internal.recovery.archive.ArchiveNode;
import io.pekkoraft.internal.recovery.archive.ArchiveTail;
import io.pekkoraft.internal.recovery.archive.RestorePoint;
import io.pekkoraft.internal.recovery.archive.SingleBackup;
import io.pekkoraft.internal.recovery.backup.BackupDirectory;
import io.pekkoraft.internal.recovery.backup.BackupExclusions;
import io.pekkoraft.internal.recovery.backup.BackupNode;
import io.pekkoraft.internal.recovery.backup.BackupWriter;
import io.pekkoraft.internal.recovery.standby.LocalRestore;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.annotation.ApiMayChange;

/**
 * Backs up a running cluster, verifies backups, and restores a backup into the data directories of
 * a new cluster. A data directory holds the data that one node stores. Obtain an instance from
 * {@link #of}, which also works in a cluster that does not use the replicated journal. The static
 * methods for verifying and restoring need no actor system. This class is thread-safe.
 *
 * <pre>{@code
 * var backup = Path.of("/backups/monday");
 * Backups.of(system).create(backup).join();
 * Backups.restore(backup, RestoreTarget.of(List.of(Path.of("/data/restored"))));
 * }</pre>
 *
 * <p>A backup includes every write that was acknowledged before the backup started. It contains
 * these Raft groups:
 *
 * <ul>
 *   <li>All <em>event groups</em>, which hold the data of the event store, as they were at one
 *       common instant.
 *   <li>Each <em>machine group</em> (a group that {@code ClusterRaft} runs for a state machine of
 *       the application), regardless of which nodes store it. Each is captured at a separate
 *       instant.
 *   <li>Each <em>plain group</em> (a group whose peers the application spawns itself), unless
 *       {@code pekko-raft.backup.excluded-groups} names it. Each is captured at a separate instant.
 * </ul>
 *
 * <p>This class also manages the <em>archive</em>, which is a continuous backup for point-in-time
 * recovery. The archive consists of periodic full backups, called <em>base backups</em>, and the
 * writes that follow them. See {@code docs/operations/backup.md}.
 */
@ApiMayChange
public final class Backups {
  /** The default bandwidth limit for a backup, which is 32 MiB/s. */
  public static final long DEFAULT_BYTES_PER_SECOND = 32 << 20;

  private final ActorSystem<?> system;
  private final BackupNode node;

  private final BackupExclusions exclusions;

  private Backups(ActorSystem<?> system, BackupExclusions exclusions) {
    this.exclusions = exclusions;
    this.system = system;
    this.node = BackupNode.get(system);
  }

  /**
   * Returns an instance that backs up the Raft groups of an actor system. This method does not
   * start any group.
   */
  public static Backups of(ActorSystem<?> system) {
    return new Backups(requireNonNull(system, "system must not be null"), BackupExclusions.NONE);
  }

  /**
   * Returns an instance whose backups succeed even if the given nodes do not report their plain
   * groups, for example because they are down or run release 0.4.0. Such a backup lacks the plain
   * groups that run only on these nodes. By default, the backup fails and names the nodes.
   *
   * @param nodes the names of the nodes, as in that error
   */
  public Backups withoutNodes(Set<String> nodes) {
    requireNonNull(nodes, "nodes must not be null");
    return new Backups(system, new BackupExclusions(nodes, exclusions.groups()));
  }

  /** Returns an instance whose backups leave out the plain groups with the given names. */
  public Backups withoutGroups(Set<String> groups) {
    requireNonNull(groups, "groups must not be null");
    return new Backups(system, new BackupExclusions(exclusions.nodes(), groups));
  }

  /**
   * Writes a backup like {@link #create(Path, long, Consumer)}, with the bandwidth limit {@link
   * #DEFAULT_BYTES_PER_SECOND} and without progress reports.
   */
  public CompletableFuture<BackupInfo> create(Path directory) {
    return create(directory, DEFAULT_BYTES_PER_SECOND, progress -> {});
  }

  /**
   * Writes a backup to a directory on this node, while the cluster keeps running. At the start of
   * the backup, writes to the event store are paused for one or two network round trips. The pause
   * lets the backup capture all event groups at one instant. If that attempt fails, it may be
   * repeated with another pause. No pause lasts longer than 0.8 seconds.
   *
   * @param directory the target directory, which must be empty or not exist yet
   * @param bytesPerSecond the bandwidth limit, at least 1 MiB/s
   * @param progress a callback that is invoked after each chunk of up to about 1 MiB, on the thread
   *     that writes the backup. If a replica that is being read fails, the backup restarts, at most
   *     twice, and the reported progress returns to 0
   * @return a future that completes when the backup is durable, or fails with a {@link
   *     BackupException}. Canceling the future stops the backup, and deletes its files shortly
   *     afterward
   * @throws IllegalArgumentException if {@code bytesPerSecond} is too low
   */
  public CompletableFuture<BackupInfo> create(
      Path directory, long bytesPerSecond, Consumer<BackupProgress> progress) {
    requireNonNull(directory, "directory must not be null");
    requireNonNull(progress, "progress must not be null");
    var result = new CompletableFuture<BackupInfo>();
    var writer = new BackupWriter(directory, bytesPerSecond, progress, result::isCancelled);
    CompletableFuture.supplyAsync(
            () -> writer.write(() -> node.stream(exclusions)), RaftDispatchers.clients(system))
        .thenCompose(backup -> node.announce(backup).thenApply(done -> backup))
        .whenCompleteAsync(
            (backup, failure) ->
                LocalAsk.completing(result).accept(backup, ExceptionCauses.unwrapped(failure)),
            RaftDispatchers.clients(system));
    return result;
  }

  /**
   * Returns the last complete backup of the cluster, regardless of which node or command created
   * it. This method does not block. If this node was down or unreachable when the backup was made,
   * this call may not return that backup yet. Calling this method makes the node ask the other
   * nodes in the background, at most once every 15 seconds, so a later call normally returns the
   * backup. The result does not indicate whether the backup's files still exist or are intact.
   */
  public Optional<BackupInfo> last() {
    return node.last();
  }

  /**
   * Returns the status of the archive (the continuous backup), or empty if {@code
   * pekko-raft.archive.location} is not set or this node does not run the replicated journal. This
   * method does not block.
   */
  public Optional<ArchiveStatus> archive() {
    return archiveNode().map(ArchiveNode::status);
  }

  /**
   * Allows this cluster to write to its archive (the continuous backup) although the ownership
   * check has failed. That check prevents two copies of a cluster from writing to the same
   * location. When it fails, {@link ArchiveStatus#problem} reports the cause, for example: the
   * location was emptied or reverted to an older state, the cluster's data directories are now used
   * by nodes with other names or at other paths, or a cluster that runs on copies of these
   * directories has written to the location.
   *
   * <p>Call this method on the original cluster. The claim fails while another cluster is writing
   * the archive. Data that a copy has archived may no longer be restorable afterward.
   *
   * @return a stage that completes when the archive makes progress again. It fails with a {@link
   *     BackupException} if the ownership check has not failed, if the archive belongs to another
   *     cluster, or if the archive makes no progress within 15 seconds
   */
  public CompletionStage<ArchiveStatus> claimArchive() {
    return withArchive(ArchiveNode::claim);
  }

  /**
   * Requests a new base backup (a full backup from which a restore starts) in the archive, and
   * records the request in the audit log. A recent base backup shortens later restores. The archive
   * may still contain deleted data that was erased (removed from the nodes' files) before this
   * call. That data normally expires from the archive when the new base backup is as old as {@code
   * pekko-raft.archive.retention}.
   *
   * @return a stage that completes when the archive has recorded the request, which then survives
   *     restarts. The base backup itself is taken later, in the background. The stage fails with a
   *     {@link BackupException} if the archive is disabled, if no node is currently writing the
   *     archive, or if the request is not recorded within 10 seconds
   */
  public CompletionStage<ArchiveStatus> requestBase() {
    return withArchive(ArchiveNode::requestBase);
  }

  private Optional<ArchiveNode> archiveNode() {
    return JournalNode.find(system).flatMap(JournalNode::archive);
  }

  private <T> CompletionStage<T> withArchive(Function<ArchiveNode, CompletionStage<T>> command) {
    return archiveNode()
        .map(command)
        .orElseGet(() -> CompletableFuture.failedStage(ArchiveNode.isOff(system)));
  }

  /** Verifies a backup like {@link #verify(Path, Consumer)}, without progress reports. */
  public static BackupInfo verify(Path backup) {
    return verify(backup, progress -> {});
  }

  /**
   * Reads a whole backup, and checks that it is complete and matches its checksums. This method
   * blocks.
   *
   * @throws BackupException if the backup cannot be restored
   */
  public static BackupInfo verify(Path backup, Consumer<BackupProgress> progress) {
    requireNonNull(backup, "backup must not be null");
    requireNonNull(progress, "progress must not be null");
    return BackupDirectory.open(backup).verify(progress);
  }

  /**
   * Restores a backup like {@link #restore(Path, RestoreTarget, Consumer)}, without progress
   * reports.
   */
  public static RestoreResult restore(Path backup, RestoreTarget target) {
    return restore(backup, target, progress -> {});
  }

  /**
   * Verifies a backup, and creates the data directories of a new cluster from it. Afterward, start
   * one node on each directory. This method blocks. If the process is killed, calling the method
   * again with the same arguments resumes the restore. A restore that was almost finished may be
   * resumable only for a limited time.
   *
   * @param progress a callback that is invoked by one thread at a time, which may not be the
   *     calling thread. If the callback throws an exception, the restore is canceled
   * @throws BackupException if the backup is corrupt, if a target directory already contains other
   *     data, or if the options in {@code target} do not suit the backup. In these cases nothing is
   *     changed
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
   * Returns the time ranges to which an archive (a continuous backup) can be restored, in ascending
   * order. This method blocks. It does not verify the contents of the archive.
   *
   * @param archive the location of the archive, in the format of {@code
   *     pekko-raft.archive.location}
   * @throws BackupException if the archive cannot be read
   */
  public static List<RestorableRange> listArchive(String archive) {
    try (var opened = Archive.at(archive)) {
      return opened.planner().ranges();
    }
  }

  /**
   * Returns the restorable time ranges like {@link #listArchive}, but also reads and verifies the
   * objects (files) that are needed to restore these ranges.
   *
   * @throws BackupException if one of these objects is missing, is corrupt, or does not belong to
   *     this archive. The message usually names the last restorable instant before the damage
   */
  public static List<RestorableRange> verifyArchive(
      String archive, Consumer<BackupProgress> progress) {
    try (var opened = Archive.at(archive)) {
      return opened.planner().verify(progress);
    }
  }

  /**
   * Creates the data directories of a new cluster from an archive (a continuous backup), with the
   * event store as it was at the given time. This method blocks.
   *
   * <p>The application's own state machines may be restored to a state that is older than the given
   * time. Plain groups (groups whose peers the application spawns itself) are restored from a base
   * backup (full backup) before that time. Machine groups (groups that {@code ClusterRaft} runs)
   * are restored from their last archived snapshot before that time; see {@link
   * RestoreResult#machineGroups}.
   *
   * <p>An entity that was erased after that time is erased again. The restore fails if other erased
   * data would return (see {@link RestoreTarget#evenIfErased}), or if a machine group has no
   * snapshot (see {@link RestoreTarget#withoutGroups}).
   *
   * @param archive the location of the archive, in the format of {@code
   *     pekko-raft.archive.location}
   * @param time the time to restore, or empty to restore everything that is archived. The result
   *     contains each write that was acknowledged before this time, and no write that started after
   *     it, with a tolerance of 1 second for clock skew. If the time equals the timestamp of an
   *     event, that event is included. An atomic write is included as a whole
   * @param progress a callback that is invoked by one thread at a time, which may not be the
   *     calling thread. If the callback throws an exception, the restore is interrupted
   * @throws BackupException if the archive does not cover the time, or if the time is uncertain,
   *     for example because a clock was wrong. The message then normally names the nearest
   *     restorable instants. The exception is also thrown for a failure that may be temporary, such
   *     as an I/O error. Its {@link BackupException#reason} is then {@code FAILED}, and calling the
   *     method again with the same arguments normally resumes the restore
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
   * Restores an archive like {@link #restoreArchive}, but up to and including a given event and the
   * rest of that event's atomic write. Unlike in a restore to a time, the choice of the restored
   * events does not depend on any clock.
   *
   * @param offset the value of the {@code Sequence} offset with which a query delivered the event
   * @throws BackupException if the archive does not cover the offset. The message normally names
   *     the offsets that the archive covers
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
