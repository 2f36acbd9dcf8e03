package io.pekkoraft.internal.store.transfer;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.common.util.BackgroundJob.Next;
import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.core.common.util.SystemClock;
import io.pekkoraft.internal.core.common.util.Throttle;
import io.pekkoraft.internal.core.raft.persistence.DiskState.CopyProgress;
import io.pekkoraft.internal.store.replica.BatchPosition;
import io.pekkoraft.internal.store.replica.Checkpoint;
import io.pekkoraft.internal.store.replica.Checkpoint.Purpose;
import io.pekkoraft.internal.store.replica.NodeStore;
import io.pekkoraft.internal.store.replica.Replica;
import io.pekkoraft.internal.store.replica.RetainedBatches;
import io.pekkoraft.internal.store.transfer.CheckpointHolder.Open;
import io.pekkoraft.internal.store.transfer.CheckpointService.RemoteCheckpoint;
import io.pekkoraft.internal.store.transfer.DownloadState.Event;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import org.apache.pekko.actor.Address;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies the data of an event store replica from another node. A replica stores the numbered
 * batches of writes that its <em>peer</em> (its Raft actor) applies. The replica needs a copy if it
 * lacks batches that the Raft log can no longer supply. The leader then offers a Raft snapshot,
 * which names a batch but does not contain the data. The peer can install the snapshot only once
 * the replica has all data up to that batch.
 *
 * <p>Copying a large replica can take an hour, during which the group may write tens of GB and
 * change its leader. Each replica writes its own files, so the download stays with one
 * <em>source</em> peer, whether or not that peer is still the leader. The download fetches the
 * files of a <em>checkpoint</em> (a consistent snapshot of the source's database files), switches
 * the replica to these files, and then pulls the batches that the source has retained since the
 * checkpoint.
 *
 * <p>For example, the checkpoint includes batch 900. After the switch, the leader offers its
 * snapshot of batch 5,000. Once the download has pulled the batches up to 5,000, the peer installs
 * the snapshot and continues with the Raft log.
 *
 * <p>After a failure or a restart, the download normally opens its checkpoint again and continues
 * from the data that is already on disk. If the source keeps failing, the download normally opens a
 * new checkpoint at the leader. {@link DownloadState} defines the states and transitions, and
 * {@link DownloadTimeout} defines the timeouts. Only {@link ReplicaCopyQueue} calls this class.
 * That queue normally lets the downloads of a node run one at a time, and the download that is
 * allowed to run <em>has the turn</em>.
 */
final class CheckpointDownload {
  private static final int PAGE_BYTES = 512 << 10;
  private static final long MIB = 1 << 20;
  private static final Logger LOG = LoggerFactory.getLogger(CheckpointDownload.class);

  /** The dependencies that all downloads of a node share. */
  record Setup(
      NodeStore store,
      CheckpointService checkpoints,
      Function<PeerId, Optional<Address>> nodeOf,
      Throttle throttle,
      SystemClock clock) {}

  /**
   * A request from the local peer, which needs the data up to at least {@code batch} to install the
   * snapshot that {@code leader} has offered.
   */
  private record Request(PeerId leader, long batch) {}

  /**
   * A series of failures during which the download has made no progress.
   *
   * @param sinceNanos the approximate time of the first failure
   * @param reason the reason for the latest failure
   */
  private record Failure(long sinceNanos, String reason) {}

  private record Shortage(long sinceNanos, long requiredBytes) {}

  private record Pull(BatchPosition after, CompletableFuture<RetainedBatches.Page> page) {}

  private final Replica replica;
  private final Setup setup;
  private final ReplyTimeout replyTimeout;
  private DownloadState state = DownloadState.QUEUED;
  private Optional<Request> request = Optional.empty();
  private long requestedNanos;
  private long pauseEndNanos;
  private Optional<Failure> failure = Optional.empty();

  /**
   * The checkpoint that was opened most recently. After a restart, it is restored from the
   * unfinished copy on disk.
   */
  private Optional<RemoteCheckpoint> source = Optional.empty();

  /**
   * The furthest progress that this download has recorded for the current checkpoint, in bytes. The
   * number of bytes on the local disk can be lower, for example because a retry fetches a partly
   * received file again from its first byte.
   */
  private long copiedBytes;

  /**
   * The number of bytes that would have to be fetched again if the download switched to another
   * source. This determines how long the download waits for a failing source. After a restart, this
   * number is assumed to be the size of the whole checkpoint.
   */
  private long bytesAtStake;

  /** The pending request to open a checkpoint. Valid only in the state {@code OPENING}. */
  private CompletableFuture<RemoteCheckpoint> opening;

  /** Fetches the files of the checkpoint. Valid only in the state {@code FETCHING}. */
  private FileFetcher files;

  /**
   * When the disk was found to be too small, and how much free space the copy needs. Valid only in
   * the state {@code WAITING_FOR_SPACE}.
   */
  private Shortage shortage;

  /** The pending request for batches, in the states {@code CATCHING_UP} and {@code STANDING_BY}. */
  private Optional<Pull> pull = Optional.empty();

  CheckpointDownload(Replica replica, Setup setup) {
    this.replica = replica;
    this.setup = setup;
    this.replyTimeout = new ReplyTimeout(setup.clock());
    this.requestedNanos = now();
    this.pauseEndNanos = now();
  }

  /**
   * Performs the state transition for an event, and discards any pending request for batches. No
   * other method changes {@link #state}.
   */
  private void on(Event event) {
    state = state.after(event);
    pull = Optional.empty();
  }

  private long now() {
    return setup.clock().nanoTime();
  }

  private boolean hasPassed(Duration duration, long sinceNanos) {
    return now() - sinceNanos > duration.toNanos();
  }

  /**
   * Records that the local peer needs the data up to {@code batch}. This method is called for each
   * snapshot that a leader offers and that the peer cannot install yet because its data is behind.
   *
   * <p>The leader repeats its offer regularly until the peer has installed the snapshot. If the
   * offers resume after an unusually long pause, this node was probably cut off from the network. A
   * pending request to the source is then treated as lost, and is retried.
   */
  void request(PeerId leader, long batch) {
    var wasCutOff = replyTimeout.endsSilence(Duration.ofNanos(now() - requestedNanos));
    if (wasCutOff && awaitsReply()) {
      on(Event.INTERRUPTED);
    } else if (state == DownloadState.STANDING_BY) {
      // The new offer may need further batches. Ask the source for them at once, because a source
      // that lacked them at the last attempt has probably caught up by now.
      pauseEndNanos = now();
    }
    request = Optional.of(new Request(leader, batch));
    requestedNanos = now();
  }

  private boolean awaitsReply() {
    return switch (state) {
      case QUEUED, RETRYING, WAITING_FOR_SPACE -> false;
      case OPENING -> !opening.isDone();
      case FETCHING -> files.awaitsPiece();
      case CATCHING_UP, STANDING_BY -> pull.filter(it -> !it.page().isDone()).isPresent();
    };
  }

  /**
   * Returns true if this download has the turn and is not {@linkplain #isStalled stalled}, so that
   * the node's other downloads must wait.
   */
  boolean isBusy() {
    return state.hasTurn() && problem().isEmpty();
  }

  /**
   * Returns true if this download has the turn, but has been failing for so long that other
   * downloads may run too.
   */
  boolean isStalled() {
    return state.hasTurn() && problem().isPresent();
  }

  /**
   * Returns the peer whose checkpoint was opened most recently, or the leader if no checkpoint has
   * been opened yet. The result is empty until the local peer has requested the download.
   */
  Optional<PeerId> sourcePeer() {
    return request.map(it -> source.map(opened -> opened.manifest().peer()).orElse(it.leader()));
  }

  /**
   * Returns the reason for the latest failure if the download has been failing for longer than
   * {@link DownloadTimeout#MIN}, and empty otherwise.
   */
  private Optional<String> problem() {
    return failure
        .filter(it -> hasPassed(DownloadTimeout.MIN, it.sinceNanos()))
        .map(Failure::reason);
  }

  /**
   * Returns the progress of the copy. The result is empty if the download has caught up with its
   * source, or if the local peer has not requested the download.
   */
  Optional<CopyProgress> progress() {
    if (state == DownloadState.STANDING_BY || request.isEmpty()) {
      return Optional.empty();
    }
    var totalBytes = source.map(it -> it.manifest().bytes()).orElse(0L);
    return Optional.of(new CopyProgress(copiedBytes, totalBytes, problem()));
  }

  /**
   * Performs the next step of the download, and returns a value that says when the following step
   * is due. Returns {@code Next.END} if the download is no longer needed.
   *
   * @param isTurnFree true if no other download on this node is {@linkplain #isBusy busy}
   */
  Next step(boolean isTurnFree) {
    try {
      var position = replica.position();
      if (source.isEmpty()) {
        replica.unfinishedCopy().ifPresent(this::resume);
      }
      if (isSuperfluous(position)) {
        abandonSource();
        return Next.END;
      }
      if (position.isEmpty() || request.isEmpty()) {
        on(Event.NOT_REQUESTED);
        return Next.after(DownloadTimeout.MIN);
      }
      if (pauseEndNanos - now() > 0) {
        return Next.after(Duration.ofNanos(pauseEndNanos - now()));
      }
      return switch (state) {
        case QUEUED, RETRYING -> open(isTurnFree);
        case OPENING -> begin(position.get());
        case FETCHING -> fetch();
        case WAITING_FOR_SPACE -> awaitSpace();
        case CATCHING_UP, STANDING_BY -> pullBatches(position.get());
      };
    } catch (RuntimeException e) {
      return retryAfter(e);
    }
  }

  private void resume(Checkpoint manifest) {
    var node = setup.nodeOf().apply(manifest.peer());
    source = Optional.of(setup.checkpoints().attach(manifest, node));
    bytesAtStake = manifest.bytes();
  }

  /**
   * Returns true if the download is no longer needed. That is normally the case once the local peer
   * has not repeated its request for some time. The download waits longer if the replica does not
   * have the requested data yet.
   *
   * <p>The download ends at once if it has no unfinished copy on disk and no running peer has
   * requested it. This happens, for example, if the replica has been removed from this node. It
   * also happens when the node starts, because the queue then creates a download for every replica
   * to look for unfinished copies.
   *
   * @param position the last batch that the local peer has applied, or empty while that peer is not
   *     running
   */
  private boolean isSuperfluous(Optional<BatchPosition> position) {
    if ((position.isEmpty() || request.isEmpty()) && replica.unfinishedCopy().isEmpty()) {
      return true;
    }
    var isSatisfied = position.filter(this::satisfiesRequest).isPresent();
    return hasPassed(isSatisfied ? DownloadTimeout.MIN : DownloadTimeout.MAX, requestedNanos);
  }

  private boolean satisfiesRequest(BatchPosition position) {
    return request.filter(it -> position.batch() >= it.batch()).isPresent();
  }

  private Next pause(Duration duration) {
    pauseEndNanos = now() + duration.toNanos();
    return Next.after(duration);
  }

  // Opening a checkpoint.

  private Next open(boolean isTurnFree) {
    if (!isBusy() && !isTurnFree) {
      on(Event.TURN_REFUSED);
      failure = Optional.empty();
      return Next.after(DownloadTimeout.RETRY_INTERVAL);
    }
    on(Event.TURN_GRANTED);
    var leader = request.orElseThrow().leader();
    // Reopen the earlier checkpoint only if its unfinished copy still exists. The copy may have
    // been discarded by an erasure, which removes deleted data from the node's files. Fetching the
    // same checkpoint again could bring that data back.
    var earlier = replica.unfinishedCopy();
    if (earlier.isEmpty()) {
      opening = openAt(leader, Optional.empty());
    } else {
      var former = earlier.get().peer();
      opening = openAt(former, Optional.of(earlier.get().id()));
      if (failure.isPresent() && !former.equals(leader)) {
        opening = orAtLeaderAfterTimeout(opening, leader);
      }
    }
    return Next.when(opening);
  }

  /**
   * Returns the checkpoint reopened at the former source (the peer from which the unfinished copy
   * came), or opens a checkpoint at the leader if the former source is still failing at the
   * {@linkplain #sourceDeadlineNanos deadline}. A pending request to the former source times out no
   * later than one retry interval after that deadline. If the deadline has already passed, the
   * interval counts from this call. The switch is urgent, because the group may need this replica
   * to form a quorum.
   */
  private CompletableFuture<RemoteCheckpoint> orAtLeaderAfterTimeout(
      CompletableFuture<RemoteCheckpoint> atFormer, PeerId leader) {
    var deadlineNanos = sourceDeadlineNanos();
    var remaining = Duration.ofNanos(Math.max(0, deadlineNanos - now()));
    return setup
        .clock()
        .orTimeout(atFormer, remaining.plus(DownloadTimeout.RETRY_INTERVAL))
        .exceptionallyCompose(failed ->
            now() - deadlineNanos > 0
                ? openAt(leader, Optional.empty())
                : CompletableFuture.failedFuture(failed));
  }

  private CompletableFuture<RemoteCheckpoint> openAt(PeerId peer, Optional<Long> earlier) {
    var open = new Open(replica.group(), peer, Purpose.COPY, earlier);
    return setup.checkpoints().open(open, setup.nodeOf().apply(peer), replyTimeout);
  }

  /** Returns the time at which the download abandons a source that keeps failing. */
  private long sourceDeadlineNanos() {
    return failure.orElseThrow().sinceNanos() + DownloadTimeout.of(bytesAtStake).toNanos();
  }

  private Next begin(BatchPosition own) {
    if (!opening.isDone()) {
      return Next.when(opening);
    }
    var opened = opening.join();
    var manifest = opened.manifest();
    if (source.filter(opened::isSameAs).isEmpty()) {
      source.ifPresent(RemoteCheckpoint::close);
      copiedBytes = 0;
      bytesAtStake = 0;
      LOG.info(
          "Replica {} copies {} MiB from peer {}.",
          replica.name(),
          manifest.bytes() / MIB,
          manifest.peer());
    }
    source = Optional.of(opened);
    if (manifest.position().group() != own.group()) {
      abandonSource();
      throw new IllegalStateException("peer " + manifest.peer() + " has the data of another group");
    }
    if (manifest.position().batch() <= own.batch()) {
      copiedBytes = manifest.bytes();
      on(Event.FILES_PRESENT);
    } else {
      files = new FileFetcher(opened, replica.beginCopy(manifest));
      on(Event.FILES_MISSING);
    }
    return Next.NOW;
  }

  /**
   * Closes the checkpoint at the source, and deletes the partially copied files. The next attempt
   * opens a new checkpoint at the leader.
   */
  private void abandonSource() {
    source.ifPresent(RemoteCheckpoint::close);
    replica.discardCopy();
  }

  // Fetching the files.

  private Next fetch() {
    if (files.isComplete()) {
      replica.switchToCopy();
      on(Event.FILES_PRESENT);
      return Next.NOW;
    }
    var lackingBytes = files.missingBytes() - setup.store().spareBytes();
    if (lackingBytes > 0) {
      return stopForSpace(lackingBytes);
    }
    var piece = files.nextPiece();
    if (!piece.isDone()) {
      return Next.when(piece);
    }
    var bytes = files.storePiece();
    var stored = source.orElseThrow().manifest().bytes() - files.missingBytes();
    if (stored > copiedBytes) {
      copiedBytes = stored;
      bytesAtStake = stored;
      failure = Optional.empty();
    }
    return pause(setup.throttle().pauseAfter(bytes));
  }

  /**
   * Suspends the download because the missing files do not fit on the local disk. The checkpoint is
   * closed, because the source would otherwise keep retaining its new writes while the download
   * waits for space.
   */
  private Next stopForSpace(long lackingBytes) {
    source.ifPresent(RemoteCheckpoint::close);
    shortage = new Shortage(now(), files.missingBytes());
    reportFailure(
        "the disk needs another "
            + lackingBytes
            + " bytes to hold the copy and still keep pekko-raft.event-store.min-free-space free."
            + " Enlarge the disk",
        now());
    on(Event.DISK_TOO_SMALL);
    return pause(DownloadTimeout.RETRY_INTERVAL);
  }

  private Next awaitSpace() {
    if (setup.store().spareBytes() < shortage.requiredBytes()
        && !hasPassed(DownloadTimeout.MAX, shortage.sinceNanos())) {
      return Next.after(DownloadTimeout.RETRY_INTERVAL);
    }
    on(Event.SPACE_LIKELY);
    return Next.NOW;
  }

  // Pulling the batches that were written after the checkpoint.

  private Next pullBatches(BatchPosition own) {
    if (state == DownloadState.STANDING_BY && satisfiesRequest(own)) {
      failure = Optional.empty();
      pull = Optional.empty();
      return Next.after(DownloadTimeout.MIN);
    }
    if (pull.isEmpty()) {
      pull = Optional.of(new Pull(own, source.orElseThrow().batchesAfter(own, PAGE_BYTES)));
    }
    var current = pull.get();
    if (!current.page().isDone()) {
      return Next.when(current.page());
    }
    pull = Optional.empty();
    var page = current.page().join();
    if (state == DownloadState.CATCHING_UP && CheckpointHolder.bytesOf(page) < PAGE_BYTES / 2) {
      LOG.info("Replica {} has caught up with the source of its copy.", replica.name());
      on(Event.CAUGHT_UP);
    }
    if (page.batches().isEmpty()) {
      return satisfiesRequest(own) ? Next.NOW : awaitSource();
    }
    // This call does nothing if the Raft log has delivered these batches in the meantime.
    replica.catchUp(current.after(), page);
    failure = Optional.empty();
    return Next.NOW;
  }

  /**
   * Waits for a source that does not yet have the batches that the local peer needs, and abandons
   * the source when its timeout expires. The source may never catch up, because it may be cut off
   * from its leader or may have left the group.
   */
  private Next awaitSource() {
    noteFailure(
        "the peer from which it copies the data has not yet applied all writes that the leader's"
            + " snapshot includes",
        now());
    if (now() - sourceDeadlineNanos() > 0) {
      abandonSource();
      on(Event.INTERRUPTED);
    }
    return pause(DownloadTimeout.RETRY_INTERVAL);
  }

  // Failures.

  private Next retryAfter(RuntimeException cause) {
    if (request.isEmpty()) {
      // The local peer has not requested the download yet, so the failure is local and does not
      // count against the source.
      return Next.after(DownloadTimeout.MIN);
    }
    // If a request to the source has timed out, date the failure back, because the request has
    // already gone unanswered for at least the minimum reply timeout.
    var isSilent = ExceptionCauses.unwrapped(cause) instanceof TimeoutException;
    reportFailure(
        ExceptionCauses.reasonOf(cause), now() - (isSilent ? ReplyTimeout.MIN.toNanos() : 0));
    on(Event.INTERRUPTED);
    return pause(DownloadTimeout.RETRY_INTERVAL);
  }

  private void reportFailure(String cause, long sinceNanos) {
    var reason = "its copy of the data has stalled: " + cause;
    if (failure.isEmpty()) {
      LOG.warn("Replica {} tries again, because {}", replica.name(), reason);
    }
    noteFailure(reason, sinceNanos);
  }

  private void noteFailure(String reason, long sinceNanos) {
    var since = failure.map(Failure::sinceNanos).orElse(sinceNanos);
    failure = Optional.of(new Failure(since, reason));
  }
}
