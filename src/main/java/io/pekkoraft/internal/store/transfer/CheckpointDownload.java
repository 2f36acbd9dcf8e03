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
 * Copies a replica from another node, because its own data is older than the log that its leader
 * still has.
 *
 * <p>A large replica takes an hour, in which the group may write tens of GB and change its leader.
 * No two replicas have the same files, so the download keeps one <em>source</em>, whether or not
 * that peer leads. It fetches the files of a checkpoint, switches the replica to them, and then
 * pulls the batches that the source has retained since. Example: the checkpoint has batch 900.
 * After the switch, the leader offers its snapshot of batch 5 000. When the download has pulled
 * that many, the peer installs the snapshot, and goes on with the log.
 *
 * <p>After any failure, the download opens its checkpoint again, and continues from what is on the
 * disk, exactly as it does after a restart. {@link DownloadState} has the states and transitions,
 * and {@link DownloadTimeout} has the rule for all waits. Only {@link ReplicaCopyQueue} calls this
 * class.
 */
final class CheckpointDownload {
  private static final int PAGE_BYTES = 512 << 10;
  private static final long MIB = 1 << 20;
  private static final Logger LOG = LoggerFactory.getLogger(CheckpointDownload.class);

  /** What all downloads of a node share. */
  record Setup(
      NodeStore store,
      CheckpointService checkpoints,
      Function<PeerId, Optional<Address>> nodeOf,
      Throttle throttle,
      SystemClock clock) {}

  /** The peer needs at least {@code batch}. */
  private record Request(PeerId leader, long batch) {}

  /** The first failure since the download last advanced, with the reason of the latest one. */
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

  /** The checkpoint that was opened last, also before a restart. */
  private Optional<RemoteCheckpoint> source = Optional.empty();

  /** The most bytes of that checkpoint that the disk has had. */
  private long copiedBytes;

  /** What another source would have to send again. After a restart, all of it is assumed. */
  private long bytesAtStake;

  /** Valid in the state {@code OPENING}. */
  private CompletableFuture<RemoteCheckpoint> opening;

  /** Valid in the state {@code FETCHING}. */
  private FileFetcher files;

  /** Valid in the state {@code WAITING_FOR_SPACE}. */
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

  /** The only place that changes the state. */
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

  /** The peer calls this for each snapshot that a leader offers. */
  void request(PeerId leader, long batch) {
    var wasCutOff = replyTimeout.endsSilence(Duration.ofNanos(now() - requestedNanos));
    if (wasCutOff && awaitsReply()) {
      on(Event.INTERRUPTED);
    } else if (state == DownloadState.STANDING_BY) {
      pauseEndNanos = now(); // A source that was slightly behind has probably caught up.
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

  /** Whether the other downloads have to wait for this one. */
  boolean isBusy() {
    return state.hasTurn() && problem().isEmpty();
  }

  /** Whether this download is trying to advance, but has failed for so long that others may run. */
  boolean isStalled() {
    return state.hasTurn() && problem().isPresent();
  }

  /** The peer of the last checkpoint, or else the leader; empty until the download is requested. */
  Optional<PeerId> sourcePeer() {
    return request.map(it -> source.map(opened -> opened.manifest().peer()).orElse(it.leader()));
  }

  /** The reason of a failure that has outlasted the shortest timeout. */
  private Optional<String> problem() {
    return failure
        .filter(it -> hasPassed(DownloadTimeout.MIN, it.sinceNanos()))
        .map(Failure::reason);
  }

  /** Empty when the download has caught up with its source, or is not wanted. */
  Optional<CopyProgress> progress() {
    if (state == DownloadState.STANDING_BY || request.isEmpty()) {
      return Optional.empty();
    }
    var totalBytes = source.map(it -> it.manifest().bytes()).orElse(0L);
    return Optional.of(new CopyProgress(copiedBytes, totalBytes, problem()));
  }

  /**
   * @param isTurnFree whether no other download is busy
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
   * @param position empty while the peer does not run
   */
  private boolean isSuperfluous(Optional<BatchPosition> position) {
    if ((position.isEmpty() || request.isEmpty()) && replica.unfinishedCopy().isEmpty()) {
      return true; // The replica was removed, or there is nothing to resume.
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
    // An erasure discards an unfinished copy that has deleted data, so its checkpoint has too.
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
   * Turns to the leader if the former source is still failing when its timeout expires. The group
   * may have no quorum without this download, so a request may outlast that timeout by only one
   * retry interval.
   */
  private CompletableFuture<RemoteCheckpoint> orAtLeaderAfterTimeout(
      CompletableFuture<RemoteCheckpoint> atFormer, PeerId leader) {
    var deadlineNanos = sourceDeadlineNanos();
    var remaining = Duration.ofNanos(Math.max(0, deadlineNanos - now()));
    return setup
        .clock()
        .orTimeout(atFormer, remaining.plus(DownloadTimeout.RETRY_INTERVAL))
        .exceptionallyCompose(
            failed ->
                now() - deadlineNanos > 0
                    ? openAt(leader, Optional.empty())
                    : CompletableFuture.failedFuture(failed));
  }

  private CompletableFuture<RemoteCheckpoint> openAt(PeerId peer, Optional<Long> earlier) {
    var open = new Open(replica.group(), peer, Purpose.COPY, earlier);
    return setup.checkpoints().open(open, setup.nodeOf().apply(peer), replyTimeout);
  }

  /** The time at which the download gives up a source that keeps failing. */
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

  /** Closes the checkpoint, and deletes the unfinished files. A further attempt asks the leader. */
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

  /** The source must not retain its writes until an operator has enlarged this disk. */
  private Next stopForSpace(long lackingBytes) {
    source.ifPresent(RemoteCheckpoint::close);
    shortage = new Shortage(now(), files.missingBytes());
    reportFailure(
        "the disk lacks "
            + lackingBytes
            + " bytes for the copy, besides pekko-raft.event-store.min-free-space. Enlarge the"
            + " disk",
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

  // Pulling the later batches.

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
    replica.catchUp(current.after(), page); // Does nothing if the log has brought them meanwhile.
    failure = Optional.empty();
    return Next.NOW;
  }

  /** The source may be cut off from its leader, or have left the group. */
  private Next awaitSource() {
    noteFailure(
        "its source has not applied the batches that the leader's snapshot includes", now());
    if (now() - sourceDeadlineNanos() > 0) {
      abandonSource();
      on(Event.INTERRUPTED);
    }
    return pause(DownloadTimeout.RETRY_INTERVAL);
  }

  // Failures.

  private Next retryAfter(RuntimeException cause) {
    if (request.isEmpty()) {
      return Next.after(DownloadTimeout.MIN); // The disk has failed, which the peer reports.
    }
    // A source that has not answered in time has been silent for a while already.
    var isSilent = ExceptionCauses.unwrapped(cause) instanceof TimeoutException;
    reportFailure(
        ExceptionCauses.reasonOf(cause), now() - (isSilent ? ReplyTimeout.MIN.toNanos() : 0));
    on(Event.INTERRUPTED);
    return pause(DownloadTimeout.RETRY_INTERVAL);
  }

  private void reportFailure(String cause, long sinceNanos) {
    var reason = "its copy of the data stands still: " + cause;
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
