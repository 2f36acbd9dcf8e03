package io.pekkoraft.internal.raft.leader;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.internal.common.util.Bytes;
import io.pekkoraft.internal.raft.peer.Outbox;
import io.pekkoraft.internal.raft.peer.PeerContext;
import io.pekkoraft.internal.raft.peer.PeerSnapshots;
import io.pekkoraft.internal.raft.peer.PeerState;
import io.pekkoraft.internal.raft.persistence.SnapshotReader;
import io.pekkoraft.internal.raft.protocol.PeerMessage.ContinueCopy;
import io.pekkoraft.internal.raft.protocol.PeerMessage.InstallSnapshot;
import io.pekkoraft.internal.raft.protocol.PeerMessage.InstallSnapshotReply;
import io.pekkoraft.internal.raft.protocol.PeerMessage.KeepChanges;
import io.pekkoraft.internal.raft.protocol.SnapshotProgress.ChunkNotRead;
import io.pekkoraft.internal.raft.protocol.SnapshotProgress.ChunkRead;
import io.pekkoraft.internal.raft.protocol.SnapshotProgress.PartRead;
import io.pekkoraft.internal.raft.protocol.SnapshotProgress.ReadResult;
import io.pekkoraft.internal.raft.rules.snapshot.CopyCursor;
import io.pekkoraft.internal.raft.rules.snapshot.SnapshotChunk;
import io.pekkoraft.internal.raft.rules.snapshot.SnapshotMeta;
import io.pekkoraft.internal.raft.rules.snapshot.SnapshotSender;
import io.pekkoraft.internal.raft.rules.snapshot.SnapshotSender.ChunkRange;
import io.pekkoraft.internal.raft.rules.snapshot.SnapshotTransfer;
import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.slf4j.event.Level;

/**
 * Sends snapshots to followers whose next entries the leader has discarded (§7). Each follower
 * receives one snapshot at a time, in chunks that the {@code SnapshotReader} actor reads from disk.
 *
 * <p>Data on disk is sent as a copy, whose parts are transferred like snapshots, one after the
 * other. Each part comes with the checkpoint that is in effect then, so the log need not be kept
 * for the whole copy.
 */
public final class LeaderSnapshots {
  /** A part has so many windows of new data: 4 MiB. */
  private static final int WINDOWS_PER_PART = 4;

  /**
   * How long a copy waits for this leader to apply as much as its predecessor has sent. If the
   * quorum needs the follower, only the return of another voter lets the leader commit that much.
   */
  private static final Duration MAX_STANDSTILL = Duration.ofMinutes(1);

  private final PeerContext context;
  private final PeerState state;
  private final Outbox outbox;
  private final PeerSnapshots snapshots;

  private final SortedMap<PeerId, SnapshotSender> senders = new TreeMap<>();

  /** The number of chunks of each transfer that are still being read from this peer's disk. */
  private final Map<SnapshotTransfer, Integer> pendingReads = new LinkedHashMap<>();

  /**
   * The followers whose transfer has failed because the leader could not read its snapshot. These
   * transfers start again with the next heartbeat.
   */
  private final SortedSet<PeerId> toRestart = new TreeSet<>();

  private final SortedMap<PeerId, Copy> copies = new TreeMap<>();

  private long lastTransferNumber;

  private static final class Copy {
    /** Empty until the follower has answered the first part. */
    Optional<CopyCursor> cursor = Optional.empty();

    Bytes part = Bytes.EMPTY;

    /** The highest estimate so far. A lower one would look like a transfer that begins again. */
    double progress;

    /** When the cursor last moved, in nanoseconds. */
    long movedAt;

    /** Whether the last part has not moved the cursor. The next one then waits for a heartbeat. */
    boolean standsStill;
  }

  LeaderSnapshots(PeerContext context, PeerState state, Outbox outbox, PeerSnapshots snapshots) {
    this.context = context;
    this.state = state;
    this.outbox = outbox;
    this.snapshots = snapshots;
  }

  void begin(PeerId follower) {
    if (senders.containsKey(follower) || toRestart.contains(follower)) {
      return;
    }

    snapshots.inEffect().ifPresent(meta -> beginTransfer(follower, meta));
  }

  private void beginTransfer(PeerId follower, SnapshotMeta meta) {
    var sender =
        newSender(follower, new SnapshotTransfer(state.term(), ++lastTransferNumber), meta);
    if (sendsCopies()) {
      readPart(copies.computeIfAbsent(follower, absent -> new Copy()), sender);
    } else {
      sendNextChunks(follower, sender);
    }
  }

  private SnapshotSender newSender(PeerId follower, SnapshotTransfer transfer, SnapshotMeta meta) {
    var sender = new SnapshotSender(transfer, meta, context.settings().limits().snapshotTransfer());
    senders.put(follower, sender);
    return sender;
  }

  /**
   * Whether the snapshot includes an applied entry. If not, the peer takes one for the next
   * attempt.
   */
  boolean ensureIncludes(LogIndex index) {
    var isIncluded = snapshots.includes(index);
    if (!isIncluded) {
      snapshots.takeIfApplied(index);
    }
    return isIncluded;
  }

  /** Whether a transfer that begins now may have more than one chunk. */
  boolean mayTakeLong() {
    var chunkBytes = context.settings().limits().snapshotTransfer().chunkBytes();
    return sendsCopies()
        || snapshots.inEffect().filter(meta -> meta.length() > chunkBytes).isPresent();
  }

  private boolean sendsCopies() {
    return context.diskState().isPresent();
  }

  /**
   * The sender of the checkpoint sends nothing. It keeps the checkpoint until the sender of the
   * part replaces it.
   */
  private void readPart(Copy copy, SnapshotSender sender) {
    var newBytes = WINDOWS_PER_PART * context.settings().limits().snapshotTransfer().windowBytes();
    copy.part = Bytes.EMPTY;
    pendingReads.put(sender.transfer(), 1);
    snapshots
        .workers()
        .reader()
        .tell(
            new SnapshotReader.ReadPart(
                sender.meta(),
                copy.cursor,
                Math.toIntExact(newBytes),
                sender.next().orElseThrow()));
  }

  private void sendPart(PeerId follower, PartRead part) {
    copies.get(follower).part = part.content();
    sendNextChunks(follower, newSender(follower, part.range().transfer(), part.meta()));
  }

  /** Reads the part that follows the one which a follower has stored. */
  public void onContinueCopy(ContinueCopy request) {
    var copy = copies.get(request.from());
    if (copy != null && senders.get(request.from()).transfer().equals(request.transfer())) {
      copy.standsStill =
          copy.cursor.map(CopyCursor::position).equals(Optional.of(request.cursor().position()));
      copy.cursor = Optional.of(request.cursor());
      if (copy.progress == 0 && request.cursor().progress() > 0) {
        // The copy has all applied entries, which the follower need not get from the log again.
        snapshots.renew();
      }
      copy.progress = Math.max(copy.progress, request.cursor().progress());
      pendingReads.remove(request.transfer());
      keepChanges();
      if (!copy.standsStill) {
        copy.movedAt = context.nanoTime();
        beginTransfer(request.from(), snapshots.inEffect().orElseThrow());
      }
    }
  }

  private void retryIfStandingStill(PeerId follower, Copy copy) {
    if (!copy.standsStill) {
      return;
    }
    copy.standsStill = false;
    if (context.nanoTime() - copy.movedAt > MAX_STANDSTILL.toNanos()) {
      context
          .peerEventLog()
          .log(
              Level.WARN,
              "begins the copy to {} again, because it has stood still for {} s. An earlier leader"
                  + " has sent changes that this one can't commit without that follower.",
              follower,
              MAX_STANDSTILL.toSeconds());
      copy.cursor = copy.cursor.map(CopyCursor::rewound);
    }
    beginTransfer(follower, snapshots.inEffect().orElseThrow());
  }

  /** Tells this peer, and each one that could succeed it, which changes the copies still need. */
  private void keepChanges() {
    var after =
        copies.values().stream()
            // A follower that has not answered yet may be at any position.
            .mapToLong(copy -> copy.cursor.map(CopyCursor::keepAfter).orElse(0L))
            .min()
            .orElse(CopyCursor.KEEP_NONE);
    snapshots.workers().reader().tell(new SnapshotReader.KeepChanges(after));
    for (var voter : state.otherVoters()) {
      outbox.sendNow(voter, new KeepChanges(state.id(), state.term(), after));
    }
  }

  /** The last index of the snapshot that is being sent; zero if there is none. */
  LogIndex indexSentTo(PeerId follower) {
    return isSendingTo(follower) ? senders.get(follower).meta().position().index() : LogIndex.ZERO;
  }

  boolean isSendingTo(PeerId follower) {
    return senders.containsKey(follower);
  }

  private void sendNextChunks(PeerId follower, SnapshotSender sender) {
    for (var range = sender.next(); range.isPresent(); range = sender.next()) {
      if (range.get().size() == 0) {
        send(follower, sender, range.get(), Bytes.EMPTY);
      } else if (sendsCopies()) {
        var part = copies.get(follower).part;
        var offset = part.offset() + (int) range.get().offset();
        send(follower, sender, range.get(), new Bytes(part.array(), offset, range.get().size()));
      } else {
        pendingReads.merge(sender.transfer(), 1, Integer::sum);
        snapshots.workers().reader().tell(new SnapshotReader.Read(sender.meta().id(), range.get()));
      }
    }
  }

  private void send(PeerId follower, SnapshotSender sender, ChunkRange range, Bytes content) {
    var chunk = SnapshotChunk.of(sender.meta(), range, content);
    outbox.sendNow(follower, new InstallSnapshot(state.id(), state.term(), chunk));
  }

  /** Sends a chunk that has been read from disk, or handles the failure to read it. */
  public void onReadResult(ReadResult result) {
    pendingReads.computeIfPresent(result.range().transfer(), (transfer, count) -> count - 1);
    findSender(result.range())
        .ifPresent(
            followerAndSender -> {
              if (result instanceof ChunkRead read) {
                send(
                    followerAndSender.getKey(),
                    followerAndSender.getValue(),
                    read.range(),
                    read.content());
              } else if (result instanceof PartRead part) {
                sendPart(followerAndSender.getKey(), part);
              } else if (result instanceof ChunkNotRead failed) {
                replaceUnreadable(
                    followerAndSender.getKey(),
                    followerAndSender.getValue().meta(),
                    failed.reason());
              }
            });
  }

  private void replaceUnreadable(PeerId follower, SnapshotMeta meta, String reason) {
    end(follower);
    toRestart.add(follower);
    if (snapshots.takeIfApplied(meta.position().index())) {
      context
          .peerEventLog()
          .log(
              Level.ERROR,
              "can't read its snapshot at index {}, so it takes a new snapshot for follower {}."
                  + " Check this node's disk for errors. Cause: {}",
              meta.position().index(),
              follower,
              reason);
    }
  }

  private Optional<Map.Entry<PeerId, SnapshotSender>> findSender(ChunkRange range) {
    return senders.entrySet().stream()
        .filter(followerAndSender -> followerAndSender.getValue().isCurrent(range))
        .findFirst();
  }

  /**
   * Handles a follower's progress report.
   *
   * @return the last index of the snapshot if the follower has installed it
   */
  Optional<LogIndex> onInstallSnapshotReply(InstallSnapshotReply reply) {
    var sender = senders.get(reply.from());
    if (sender == null) {
      return Optional.empty();
    }

    sender.onAck(reply.ack());
    if (sender.isInstalled()) {
      end(reply.from());
      if (sendsCopies()) {
        keepChanges();
      }
      return Optional.of(sender.meta().position().index());
    }
    sendNextChunks(reply.from(), sender);
    return Optional.empty();
  }

  /**
   * The fraction of a snapshot that a follower has written, from 0 to 1; 0 if none is being sent.
   */
  double progress(PeerId follower) {
    if (copies.containsKey(follower)) {
      return copies.get(follower).progress;
    }
    return senders.containsKey(follower) ? senders.get(follower).progress() : 0;
  }

  /**
   * Whether a transfer waits for work that shows no progress, and takes long for a large state:
   * this leader reads the snapshot, or the follower loads it. The progress of a copy is only an
   * estimate, so any part counts that the follower accepts.
   */
  boolean isWaitingForDisk(PeerId follower) {
    var sender = senders.get(follower);
    if (sender == null) {
      return false;
    }
    var resendAfter = context.settings().limits().snapshotTransfer().resendAfterHeartbeats();
    return pendingReads.getOrDefault(sender.transfer(), 0) > 0
        || (sendsCopies()
            ? sender.progress() > 0 && sender.ticksWithoutReply() <= 2 * resendAfter
            : sender.progress() == 1);
  }

  /**
   * How long a follower has not answered its transfer, for example for lack of disk space. The
   * leader keeps its log for the transfer, so it must not wait forever.
   */
  Duration unansweredFor(PeerId follower) {
    var sender = senders.get(follower);
    return sender == null
        ? Duration.ZERO
        : context.settings().heartbeatInterval().multipliedBy(sender.ticksWithoutReply());
  }

  /**
   * Restarts the transfers whose snapshot could not be read, and resends chunks that may have been
   * lost. Called with each regular heartbeat.
   */
  void tick() {
    var followers = List.copyOf(toRestart);
    toRestart.clear();
    followers.forEach(this::begin);
    copies.forEach(this::retryIfStandingStill);
    senders.forEach(
        (follower, sender) -> {
          // Resend nothing while chunks of this transfer are still being read from disk, because
          // further reads would delay those chunks.
          if (pendingReads.getOrDefault(sender.transfer(), 0) == 0) {
            sender.tick();
          }
          sendNextChunks(follower, sender);
        });
  }

  void end(PeerId follower) {
    toRestart.remove(follower);
    copies.remove(follower);
    var sender = senders.remove(follower);
    if (sender != null) {
      pendingReads.remove(sender.transfer());
      snapshots.keepOnly(beingSent());
    }
  }

  public Collection<SnapshotMeta> beingSent() {
    return senders.values().stream().map(SnapshotSender::meta).toList();
  }
}
