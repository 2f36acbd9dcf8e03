package io.pekkoraft.internal.store.transfer;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.common.util.Causes;
import io.pekkoraft.internal.core.common.util.Job.Next;
import io.pekkoraft.internal.core.common.util.SystemClock;
import io.pekkoraft.internal.core.common.util.Throttle;
import io.pekkoraft.internal.core.raft.persistence.DiskState.CopyProgress;
import io.pekkoraft.internal.store.replica.Backlog;
import io.pekkoraft.internal.store.replica.BatchPosition;
import io.pekkoraft.internal.store.replica.Checkpoint;
import io.pekkoraft.internal.store.replica.Checkpoint.Purpose;
import io.pekkoraft.internal.store.replica.NodeStore;
import io.pekkoraft.internal.store.replica.Replica;
import io.pekkoraft.internal.store.transfer.CheckpointHolder.Open;
import io.pekkoraft.internal.store.transfer.CheckpointService.RemoteCheckpoint;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import org.apache.pekko.actor.Address;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Fills a replica whose data is older than the log that its leader still has.
 *
 * <p>A large replica takes an hour, in which the group may write tens of GB and change its leader.
 * No two replicas have the same files, so the copy keeps one <em>source</em>, whether or not that
 * leads. It fetches the files of a checkpoint, switches the replica to them, and then pulls the
 * batches that the source has retained since. Example: the checkpoint has batch 900. After the
 * switch, the leader offers its snapshot of batch 5 000. When the copy has pulled that many, the
 * peer installs the snapshot, and goes on with the log.
 *
 * <p>After any failure, the copy opens its checkpoint again, and continues from what is on the
 * disk, exactly as it does after a restart. Only {@link Copies} calls it.
 */
final class Copy {
  /** The copy ends when its peer has not needed it for this long. */
  static final Duration LINGER = Duration.ofSeconds(5);

  /**
   * The shortest wait for a source that fails. A longer failure is a problem, and ends the turn.
   */
  static final Duration MIN_PATIENCE = Duration.ofSeconds(5);

  static final Duration SPACE_RECHECK = Duration.ofMinutes(5);

  /** The copy waits for a source about as long as it would take to fetch its files again. */
  private static final long BYTES_PER_SECOND_OF_PATIENCE = 32 << 20;

  /** If the leader's offers pause for longer, this node was probably cut off. */
  static final Duration SILENCE = Duration.ofSeconds(2);

  private static final Duration RETRY_DELAY = Duration.ofMillis(500);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(50);
  private static final int PAGE_BYTES = 512 << 10;
  private static final long MIB = 1 << 20;
  private static final Logger LOG = LoggerFactory.getLogger(Copy.class);

  private enum State {
    /** For a request, for its turn, for disk space, or after a failure. */
    WAITING,
    OPENING,
    FETCHING,
    /** Pulls batches until the source has no more. */
    CATCHING_UP,
    /** Pulls only the batches that a snapshot needs. The next leader may offer a newer one. */
    STANDING_BY
  }

  /** What all copies of a node share. */
  record Setup(
      NodeStore store,
      CheckpointService checkpoints,
      Function<PeerId, Optional<Address>> nodeOf,
      Throttle throttle,
      SystemClock clock) {}

  /** The peer needs at least {@code batch}. */
  private record Request(PeerId leader, long batch) {}

  /** The first failure since the copy last advanced, with the reason of the latest one. */
  private record Failure(long sinceNanos, String reason) {}

  /** The last attempt has found that the disk lacks space. */
  private record Shortage(long sinceNanos, long requiredBytes) {}

  private record Pull(BatchPosition after, CompletableFuture<Backlog.Page> page) {}

  private final Replica replica;
  private final Setup setup;
  private final ReplyTimeout timeout;
  private State state = State.WAITING;
  private Optional<Request> request = Optional.empty();
  private long requestedNanos;
  private long requestIntervalNanos;
  private long pauseEndNanos;
  private boolean hasTurn;

  private Optional<Failure> failure = Optional.empty();

  /** The checkpoint that was opened last, also before a restart. */
  private Optional<RemoteCheckpoint> source = Optional.empty();

  /** The most bytes of that checkpoint that the disk has had. */
  private long copiedBytes;

  /** What another source would have to send again. After a restart, all of it is assumed. */
  private long bytesAtStake;

  private Optional<Shortage> shortage = Optional.empty();

  // What the states OPENING, FETCHING and CATCHING_UP wait for.
  private CompletableFuture<RemoteCheckpoint> opening;
  private FileFetcher files;
  private Optional<Pull> pull = Optional.empty();

  Copy(Replica replica, Setup setup) {
    this.replica = replica;
    this.setup = setup;
    this.timeout = new ReplyTimeout(setup.clock());
    this.requestedNanos = now();
    this.pauseEndNanos = now();
  }

  private long now() {
    return setup.clock().nanoTime();
  }

  private boolean hasPassed(Duration duration, long sinceNanos) {
    return now() - sinceNanos > duration.toNanos();
  }

  void request(PeerId leader, long batch) {
    // Offers that are always far apart must not interrupt a slow source again and again.
    var interval = now() - requestedNanos;
    var wasCutOff = interval > Math.max(SILENCE.toNanos(), 2 * requestIntervalNanos);
    if (wasCutOff && awaitsReply()) {
      // The partition has probably swallowed the request, and its timeout can be a minute.
      state = State.WAITING;
      pull = Optional.empty();
    }
    request = Optional.of(new Request(leader, batch));
    requestedNanos = now();
    requestIntervalNanos = interval;
  }

  private boolean awaitsReply() {
    return switch (state) {
      case WAITING -> false;
      case OPENING -> !opening.isDone();
      case FETCHING -> files.awaitsPiece();
      case CATCHING_UP, STANDING_BY -> pull.filter(it -> !it.page().isDone()).isPresent();
    };
  }

  /** Whether the other copies have to wait for this one. */
  boolean isBusy() {
    return hasTurn && !hasFailedFor(MIN_PATIENCE);
  }

  private boolean hasFailedFor(Duration duration) {
    return failure.filter(it -> hasPassed(duration, it.sinceNanos())).isPresent();
  }

  /** Empty when the copy has caught up with its source, or is not wanted. */
  Optional<CopyProgress> progress() {
    if (state == State.STANDING_BY || request.isEmpty()) {
      return Optional.empty();
    }
    var totalBytes = source.map(it -> it.manifest().bytes()).orElse(0L);
    var problem = failure.filter(it -> hasFailedFor(MIN_PATIENCE)).map(Failure::reason);
    return Optional.of(new CopyProgress(copiedBytes, totalBytes, problem));
  }

  /**
   * @param isTurnFree whether no other copy is busy
   */
  Next step(boolean isTurnFree) {
    try {
      var position = replica.position();
      if (source.isEmpty()) {
        replica.unfinishedCopy().ifPresent(this::resume);
      }
      if (isSuperfluous(position)) {
        source.ifPresent(RemoteCheckpoint::close);
        replica.discardCopy();
        return Next.END;
      }
      if (position.isEmpty() || request.isEmpty()) {
        state = State.WAITING;
        hasTurn = false;
        return Next.after(LINGER);
      }
      if (pauseEndNanos - now() > 0) {
        return Next.after(Duration.ofNanos(pauseEndNanos - now()));
      }
      return switch (state) {
        case WAITING -> open(isTurnFree);
        case OPENING -> begin(position.get());
        case FETCHING -> fetch();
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
    return hasPassed(isSatisfied ? LINGER : CheckpointLeases.LONG, requestedNanos);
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
    if (waitsForSpace()) {
      return Next.after(RETRY_DELAY);
    }
    if (!isBusy() && !isTurnFree) {
      hasTurn = false;
      failure = Optional.empty();
      return Next.after(RETRY_DELAY);
    }
    hasTurn = true;
    state = State.OPENING;
    var leader = request.orElseThrow().leader();
    // An erasure discards an unfinished copy that has deleted data, so its checkpoint has too.
    var earlier = replica.unfinishedCopy();
    if (earlier.isEmpty()) {
      opening = openAt(leader, Optional.empty());
    } else {
      var former = earlier.get().peer();
      opening = openAt(former, Optional.of(earlier.get().id()));
      if (failure.isPresent() && !former.equals(leader)) {
        opening = orAtLeaderAfter(patienceLeft(), opening, leader);
      }
    }
    return Next.when(opening);
  }

  /** The group may have no quorum without this copy, so no request may outlast its patience. */
  private CompletableFuture<RemoteCheckpoint> orAtLeaderAfter(
      Duration patience, CompletableFuture<RemoteCheckpoint> atFormer, PeerId leader) {
    var endNanos = now() + patience.toNanos();
    return setup
        .clock()
        .orTimeout(atFormer, Collections.max(List.of(patience, RETRY_DELAY)).plus(POLL_INTERVAL))
        .exceptionallyCompose(
            failed ->
                now() - endNanos > 0
                    ? openAt(leader, Optional.empty())
                    : CompletableFuture.failedFuture(failed));
  }

  /** It tries again from time to time, because deletions may have made the source smaller. */
  private boolean waitsForSpace() {
    return shortage
        .filter(it -> setup.store().spareBytes() < it.requiredBytes())
        .filter(it -> !hasPassed(SPACE_RECHECK, it.sinceNanos()))
        .isPresent();
  }

  private CompletableFuture<RemoteCheckpoint> openAt(PeerId peer, Optional<Long> earlier) {
    var open = new Open(replica.group(), peer, Purpose.COPY, earlier);
    return setup.checkpoints().open(open, setup.nodeOf().apply(peer), timeout);
  }

  /** How much longer it waits for a source that has failed; negative if it has waited enough. */
  private Duration patienceLeft() {
    var seconds =
        Math.min(bytesAtStake / BYTES_PER_SECOND_OF_PATIENCE, CheckpointLeases.LONG.toSeconds());
    return MIN_PATIENCE.plusSeconds(seconds).minusNanos(now() - failure.orElseThrow().sinceNanos());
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
      state = State.CATCHING_UP;
    } else {
      files = new FileFetcher(opened, replica.beginCopy(manifest));
      state = State.FETCHING;
    }
    return Next.NOW;
  }

  /** The next attempt asks the leader. */
  private void abandonSource() {
    source.ifPresent(RemoteCheckpoint::close);
    replica.discardCopy();
  }

  // Fetching the files.

  private Next fetch() {
    if (files.isComplete()) {
      replica.switchToCopy();
      state = State.CATCHING_UP;
      return Next.NOW;
    }
    requireSpace(files.missingBytes());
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
  private void requireSpace(long bytes) {
    var lacking = bytes - setup.store().spareBytes();
    shortage = Optional.empty();
    if (lacking > 0) {
      shortage = Optional.of(new Shortage(now(), bytes));
      source.ifPresent(RemoteCheckpoint::close);
      throw new IllegalStateException(
          "the disk lacks "
              + lacking
              + " bytes for the copy, besides pekko-raft.event-store.min-free-space. Enlarge the"
              + " disk");
    }
  }

  // Pulling the later batches.

  private Next pullBatches(BatchPosition own) {
    if (state == State.STANDING_BY && satisfiesRequest(own)) {
      failure = Optional.empty();
      pull = Optional.empty();
      return Next.after(LINGER);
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
    if (state == State.CATCHING_UP && CheckpointHolder.bytesOf(page) < PAGE_BYTES / 2) {
      LOG.info("Replica {} has caught up with the source of its copy.", replica.name());
      state = State.STANDING_BY;
      hasTurn = false;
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
    if (patienceLeft().isNegative()) {
      abandonSource();
      state = State.WAITING;
    }
    return pause(POLL_INTERVAL);
  }

  // Failures.

  private Next retryAfter(RuntimeException cause) {
    if (request.isEmpty()) {
      return Next.after(LINGER); // The disk has failed, which the peer reports.
    }
    var reason = "its copy of the data stands still: " + Causes.reasonOf(cause);
    if (failure.isEmpty()) {
      LOG.warn("Replica {} tries again, because {}", replica.name(), reason);
    }

    // A source that has not answered in time has been silent for a while already.
    var isSilent = Causes.unwrapped(cause) instanceof TimeoutException;
    noteFailure(reason, now() - (isSilent ? ReplyTimeout.MIN.toNanos() : 0));
    state = State.WAITING;
    pull = Optional.empty();
    return pause(RETRY_DELAY);
  }

  private void noteFailure(String reason, long sinceNanos) {
    var since = failure.map(Failure::sinceNanos).orElse(sinceNanos);
    failure = Optional.of(new Failure(since, reason));
  }
}
