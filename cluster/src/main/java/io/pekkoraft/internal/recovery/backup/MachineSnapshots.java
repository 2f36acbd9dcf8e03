package io.pekkoraft.internal.recovery.backup;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.admin.Problem;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.internal.cluster.placement.Placement;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.util.CompletionStages;
import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.core.common.util.SystemClock;
import io.pekkoraft.internal.core.common.values.RaftStatusValue;
import io.pekkoraft.internal.core.group.ConfirmedLeader;
import io.pekkoraft.internal.core.group.LocalSnapshots;
import io.pekkoraft.internal.core.raft.persistence.SnapshotForBackup;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotMeta;
import io.pekkoraft.internal.core.transport.node.TypedService;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Fetches snapshots of the machine groups for a backup or for the archive (the continuous backup).
 * A machine group is a Raft group that runs an application's state machine and that the library
 * places on the cluster nodes. The node that takes the backup may have no replica of a group, so it
 * requests the snapshot from the node of the group's leader. This class also answers such requests
 * from other nodes.
 *
 * <p>Each snapshot is copied to a local temporary file immediately. A backup may run for hours
 * before it reads the snapshot, and by then the leader may have replaced its own snapshot file.
 * With a local copy, the leader does not have to keep a file open, and a later failure of the
 * leader does not fail the backup.
 *
 * <p>This class is thread-safe, and its methods do not block.
 */
public final class MachineSnapshots {
  static final int CHUNK_BYTES = 256 << 10;
  static final Duration TAKE_TIMEOUT = Duration.ofMinutes(10);
  private static final Duration BACKOFF = Duration.ofMillis(100);

  private final ActorSystem<?> system;
  private final Placement placement;
  private final Executor mayBlock;
  private final LocalSnapshots local;
  private final TypedService<Take, SnapshotMeta> takes;
  private final SnapshotDownloads downloads;

  /** Requests a snapshot of {@code group} that includes the log entry at index {@code barrier}. */
  record Take(String group, LogIndex barrier) {}

  record Read(String group, PeerId peer, SnapshotMeta snapshot, long offset) {}

  record Chunk(Bytes content) {}

  /**
   * A local copy of a snapshot's content in a temporary file. Closing the copy deletes the file.
   */
  record Copy(BackupManifest.MachineGroup group, SnapshotForBackup content)
      implements AutoCloseable {
    int formatVersion() {
      return content.formatVersion();
    }

    /** Returns the chunk that starts at byte {@code offset}, or no bytes at the end of the file. */
    Bytes read(long offset) {
      return content.read(offset, CHUNK_BYTES);
    }

    @Override
    public void close() {
      content.close();
    }
  }

  /**
   * Creates the service, and starts answering snapshot requests from other nodes.
   *
   * @param temporaryFiles the directory in which the local copies of snapshots are created
   */
  public MachineSnapshots(ActorSystem<?> system, Placement placement, String temporaryFiles) {
    this.system = system;
    this.placement = placement;
    this.local = new LocalSnapshots(system);
    this.mayBlock = RaftDispatchers.clients(system);
    this.takes =
        new TypedService<>(
            placement.node(),
            "raft-machine-snapshot/1",
            Take.class,
            SnapshotMeta.class,
            this::answer);
    this.downloads =
        new SnapshotDownloads(
            system, placement.node(), "raft-machine-chunk/1", () -> Path.of(temporaryFiles));
  }

  private CompletableFuture<SnapshotMeta> answer(Take take) {
    return local
        .take(take.group(), take.barrier())
        .thenApply(taken -> {
          taken.content().close();
          return taken.meta();
        });
  }

  /**
   * Returns the names of the machine groups that accept requests, and may therefore have data. A
   * new group is normally omitted until it has all its replicas. The names come from this node's
   * copy of the placement table, which records the groups and the nodes of their replicas. That
   * copy may be out of date.
   */
  public List<String> groups() {
    return placement.machines().serving();
  }

  /**
   * The end of a machine group's log. The archive uses this information to avoid copying the
   * snapshot of a group that has not changed.
   *
   * @param lastChanged the index of the last entry that counts as a change of the group's state.
   *     The later entries, such as the no-op of a new leader, need no new snapshot
   * @param lastIndex the index of the last entry in the leader's log
   */
  public record LogEnd(LogIndex lastChanged, LogIndex lastIndex) {
    /**
     * Derives the end of the log from the leader's status. If the leader has not applied all of its
     * entries yet, the last entry counts as a change, because an unapplied entry may be a command.
     */
    static LogEnd of(RaftStatus leader, boolean countsElapsedTime) {
      var last = leader.lastIndex();
      if (countsElapsedTime && leader.pendingTimers() > 0) {
        return new LogEnd(last, last);
      }
      return leader instanceof RaftStatusValue status && status.lastApplied().equals(last)
          ? new LogEnd(status.lastChanged(), last)
          : new LogEnd(last, last);
    }

    /**
     * Returns true if the existing snapshot whose last index is {@code snapshot} includes {@link
     * #lastChanged} and does not extend beyond the log, so that no new snapshot is needed.
     */
    public boolean isCoveredBy(LogIndex snapshot) {
      return snapshot.isAtLeast(lastChanged) && lastIndex.isAtLeast(snapshot);
    }
  }

  /**
   * Returns the end of the log of each of the {@link #groups}, keyed by group name. The value is
   * empty unless the group has a leader and a quorum of its peers is still in that leader's term
   * (see {@link ConfirmedLeader}).
   *
   * @param countsElapsedTime true to count every log entry as a change while a replicated timer
   *     that the state machine has started is pending. An entry can record how much time has passed
   *     in the group, so even an entry without a command can shorten the timer's remaining delay,
   *     which is part of the snapshot
   */
  public CompletableFuture<SortedMap<String, Optional<LogEnd>>> logEnds(boolean countsElapsedTime) {
    var requests = new TreeMap<String, CompletableFuture<Optional<LogEnd>>>();
    for (var group : groups()) {
      requests.put(
          group,
          ConfirmedLeader.of(system, group)
              .handle((leader, noLeader) ->
                  Optional.ofNullable(leader).map(it -> LogEnd.of(it, countsElapsedTime))));
    }
    return CompletionStages.all(requests.values())
        .thenApply(done -> {
          var ends = new TreeMap<String, Optional<LogEnd>>();
          requests.forEach((group, request) -> ends.put(group, request.join()));
          return ends;
        });
  }

  /**
   * Works like {@link #groups}, but in a cluster reads the list from the placement group (the Raft
   * group that replicates the placement table) if that group has a quorum.
   */
  public CompletableFuture<List<String>> groupsNow() {
    return placement.machines().servingNow().toCompletableFuture();
  }

  /**
   * Copies a snapshot of each of the given groups, one group at a time. Each snapshot includes all
   * commands that were committed before this call. The returned future does not fail; a group that
   * cannot be copied is reported as missing in the result.
   *
   * @param patience how long a failed attempt to copy a group is retried before the group counts as
   *     missing
   */
  public CompletableFuture<MachineCopies> copy(
      List<String> groups, Duration patience, BooleanSupplier isCancelled) {
    var copies = new ArrayList<Copy>();
    var missing = new TreeMap<String, String>();
    var previous = CompletableFuture.<Void>completedFuture(null);
    for (var group : groups) {
      previous =
          previous
              .thenCompose(done -> patiently(() -> copy(group, isCancelled), patience, isCancelled))
              .thenAccept(copies::add)
              .exceptionally(failure -> {
                missing.put(group, whyMissing(group, failure));
                return null;
              });
    }
    return previous.thenApply(done -> new MachineCopies(copies, missing));
  }

  private <T> CompletableFuture<T> patiently(
      Supplier<CompletableFuture<T>> attempt, Duration patience, BooleanSupplier isCancelled) {
    return BackupRetries.patiently(attempt, patience, BACKOFF, SystemClock.of(system), isCancelled);
  }

  private String whyMissing(String group, Throwable failure) {
    return placement.machines().problems().stream()
        .filter(problem -> problem.groups().contains(group))
        .map(Problem::description)
        .findFirst()
        .orElse(
            "The machine group "
                + group
                + " did not provide a snapshot: "
                + ExceptionCauses.reasonOf(failure));
  }

  private CompletableFuture<Copy> copy(String group, BooleanSupplier isCancelled) {
    return ConfirmedLeader.of(system, group)
        .thenCompose(leader -> {
          var node = placement.nodeOf(leader.id());
          var take = new Take(group, leader.lastIndex());
          // Retry briefly, because a busy leader needs a moment to apply the entries that it
          // has already appended.
          return patiently(
                  () -> takes.call(node, take, TAKE_TIMEOUT), Duration.ofSeconds(1), isCancelled)
              .thenComposeAsync(
                  meta ->
                      downloads.download(node, new Read(group, leader.id(), meta, 0), isCancelled),
                  mayBlock);
        });
  }
}
