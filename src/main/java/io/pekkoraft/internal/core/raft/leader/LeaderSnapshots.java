package io.pekkoraft.internal.core.raft.leader;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.peer.Outbox;
import io.pekkoraft.internal.core.raft.peer.PeerContext;
import io.pekkoraft.internal.core.raft.peer.PeerSnapshots;
import io.pekkoraft.internal.core.raft.peer.PeerState;
import io.pekkoraft.internal.core.raft.peer.SnapshotSource;
import io.pekkoraft.internal.core.raft.persistence.SnapshotReader;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.InstallSnapshot;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.InstallSnapshotReply;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.ChunkNotRead;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.ChunkRead;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.ReadResult;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotAck.Decision;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotChunk;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotMeta;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotSender;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotSender.ChunkRange;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotTransfer;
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
 * Sends snapshots to followers that need entries which the leader has already discarded (§7). Each
 * follower has at most one snapshot transfer at a time. The snapshot is sent in chunks, which the
 * {@code SnapshotReader} actor reads from disk.
 *
 * <p>If the state machine keeps its data on disk, as the event store (this library's replicated
 * Pekko Persistence journal) does, the snapshot does not contain that data. The follower may then
 * have to <em>copy</em> the data from another node before it can install a snapshot. This class
 * takes no part in the copy. It only keeps <em>offering</em> the leader's newest snapshot: it
 * starts a transfer, which the follower <em>postpones</em> by replying that it is still copying.
 * The follower needs only the entries after the snapshot that it finally installs, so the leader
 * does not have to retain its log for the whole duration of the copy.
 *
 * <p>The snapshot of a {@code DiskStateMachine} lacks the data as well. A transfer then waits until
 * the peer has exported its state, and sends the export.
 */
public final class LeaderSnapshots {
  private final PeerContext context;
  private final PeerState state;
  private final Outbox outbox;
  private final PeerSnapshots snapshots;
  private final SnapshotSource source;

  private final SortedMap<PeerId, SnapshotSender> senders = new TreeMap<>();

  /** The number of chunks of each transfer that are still being read from this peer's disk. */
  private final Map<SnapshotTransfer, Integer> pendingReads = new LinkedHashMap<>();

  /**
   * The followers whose transfer has failed because the leader could not read its snapshot. These
   * transfers start again with the next heartbeat.
   */
  private final SortedSet<PeerId> toRestart = new TreeSet<>();

  /**
   * The followers that have replied {@link Decision#COPYING}: they are copying their on-disk data
   * from another node, and are offered the newest snapshot.
   *
   * <p>A follower leaves this set when it replies {@link Decision#BEHIND}. That reply means that
   * the follower's data is older than the offered snapshot, but that no long copy is running.
   * Normally, either the copy has not started yet, or it only has to fetch the latest writes. The
   * follower can install a snapshot only when its data is at least as new as that snapshot. The
   * leader therefore repeats the same offer, because each newer snapshot would move the target that
   * the copy has to reach.
   */
  private final SortedSet<PeerId> copying = new TreeSet<>();

  /**
   * The followers that wait for their snapshot to be written, and the index that it must include.
   */
  private final SortedMap<PeerId, LogIndex> awaitingSource = new TreeMap<>();

  private long lastTransferNumber;

  LeaderSnapshots(PeerContext context, PeerState state, Outbox outbox, PeerSnapshots snapshots) {
    this.context = context;
    this.state = state;
    this.outbox = outbox;
    this.snapshots = snapshots;
    this.source = snapshots.source();
  }

  void begin(PeerId follower) {
    if (senders.containsKey(follower) || toRestart.contains(follower)) {
      return;
    }

    if (snapshots.inEffect().isPresent()) {
      // The log continues from the snapshot in effect, and the caller pins it from there.
      awaitingSource.putIfAbsent(follower, snapshots.inEffect().get().position().index());
      source
          .including(awaitingSource.get(follower))
          .ifPresent(meta -> {
            awaitingSource.remove(follower);
            beginTransfer(follower, meta);
          });
    }
  }

  private void beginTransfer(PeerId follower, SnapshotMeta meta) {
    var transfer = new SnapshotTransfer(state.term(), ++lastTransferNumber);
    var sender = new SnapshotSender(transfer, meta, context.settings().limits().snapshotTransfer());
    senders.put(follower, sender);
    sendNextChunks(follower, sender);
  }

  /**
   * Returns whether the current snapshot includes the applied entry at {@code index}. If it does
   * not, the peer starts to take a new snapshot if possible, so that a later attempt can succeed.
   */
  boolean ensureIncludes(LogIndex index) {
    var isIncluded = snapshots.includes(index);
    if (!isIncluded) {
      snapshots.takeIfApplied(index);
    }
    return isIncluded;
  }

  /**
   * Returns whether a snapshot transfer that starts now may take long, because the snapshot has
   * more than one chunk or the follower may have to copy on-disk data from another node.
   */
  boolean mayTakeLong() {
    var chunkBytes = context.settings().limits().snapshotTransfer().chunkBytes();
    return context.diskState().isPresent()
        || snapshots.inEffect().filter(meta -> meta.length() > chunkBytes).isPresent();
  }

  /**
   * Returns the last index that the snapshot being sent to {@code follower} includes, or zero if no
   * snapshot is being sent to that follower.
   */
  LogIndex indexSentTo(PeerId follower) {
    return senders.containsKey(follower)
        ? senders.get(follower).meta().position().index()
        : LogIndex.ZERO;
  }

  boolean isSendingTo(PeerId follower) {
    return senders.containsKey(follower) || awaitingSource.containsKey(follower);
  }

  private void sendNextChunks(PeerId follower, SnapshotSender sender) {
    for (var range = sender.next(); range.isPresent(); range = sender.next()) {
      if (range.get().size() == 0) {
        send(follower, sender, range.get(), Bytes.EMPTY);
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
        .ifPresent(followerAndSender -> {
          if (result instanceof ChunkRead read) {
            send(
                followerAndSender.getKey(),
                followerAndSender.getValue(),
                read.range(),
                read.content());
          } else if (result instanceof ChunkNotRead failed) {
            replaceUnreadable(
                followerAndSender.getKey(), followerAndSender.getValue().meta(), failed.reason());
          }
        });
  }

  private void replaceUnreadable(PeerId follower, SnapshotMeta meta, String reason) {
    end(follower);
    toRestart.add(follower);
    if (source.discard(meta)) {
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
   * Handles a follower's reply to a snapshot chunk, and sends further chunks if the transfer is not
   * complete.
   *
   * @return the last index that the snapshot includes if the follower has installed it; otherwise
   *     empty
   */
  Optional<LogIndex> onInstallSnapshotReply(InstallSnapshotReply reply) {
    var sender = senders.get(reply.from());
    if (sender == null) {
      return Optional.empty();
    }

    sender.onAck(reply.ack());
    if (sender.isInstalled()) {
      end(reply.from());
      return Optional.of(sender.meta().position().index());
    }
    var decision = reply.ack().decision();
    if (decision == Decision.BEHIND) {
      copying.remove(reply.from());
    } else if (decision == Decision.COPYING && copying.add(reply.from())) {
      // Take a new snapshot to offer. The data that the follower is copying will reflect the
      // entries that this leader has applied so far. With an older snapshot, the leader would have
      // to send these entries from the log as well.
      snapshots.renew();
    }
    sendNextChunks(reply.from(), sender);
    return Optional.empty();
  }

  /**
   * Returns the fraction of the snapshot that {@code follower} has written, from 0 to 1. Returns 0
   * if no snapshot is being sent to the follower. Also returns 0 if the state machine keeps its
   * data on disk, because its snapshot does not contain the data and so does not show the
   * follower's progress.
   */
  double progress(PeerId follower) {
    return senders.containsKey(follower) && !source.lacksData()
        ? senders.get(follower).progress()
        : 0;
  }

  /**
   * Returns whether the transfer to {@code follower} is waiting for disk work that reports no
   * progress and can take long for a large state. Either this leader is reading the snapshot, or
   * the follower is loading the snapshot or copying its on-disk data from another node. {@link
   * LeaderMembership} normally keeps waiting for a new voter while this method returns true and
   * that peer still answers heartbeats.
   *
   * <p>A follower whose copy has stalled still answers heartbeats, but signals the stall by
   * deliberately not answering the snapshot transfer. Its copy no longer counts as disk work once
   * the transfer has been unanswered for more than two resend intervals, so a single lost message
   * is not mistaken for a stall.
   */
  boolean isWaitingForDisk(PeerId follower) {
    var sender = senders.get(follower);
    if (sender == null) {
      return awaitingSource.containsKey(follower) && source.isWriting();
    }
    var resendAfter = context.settings().limits().snapshotTransfer().resendAfterHeartbeats();
    var hasProblem = source.lacksData() && sender.ticksWithoutReply() > 2 * resendAfter;
    return pendingReads.getOrDefault(sender.transfer(), 0) > 0
        || (sender.progress() == 1 || copying.contains(follower)) && !hasProblem;
  }

  /**
   * Returns how long {@code follower} has not answered its snapshot transfer, for example because
   * it is out of disk space. Returns zero if there is no transfer. During a transfer, the leader
   * may retain the log entries after the snapshot that is being sent. {@link FollowerCatchUp}
   * therefore aborts a transfer that remains unanswered for too long.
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
    List.copyOf(awaitingSource.keySet()).forEach(this::begin);
    senders.values().forEach(sender -> source.keepForTransfer(sender.meta()));
    copying.forEach(this::offerNewest);
    senders.forEach((follower, sender) -> {
      // Resend nothing while chunks of this transfer are still being read from disk, because a
      // resend would discard these chunks and read them again.
      if (pendingReads.getOrDefault(sender.transfer(), 0) == 0) {
        sender.tick();
      }
      sendNextChunks(follower, sender);
    });
  }

  /**
   * Restarts the transfer to a follower that is copying its on-disk data, if the leader has taken a
   * newer snapshot and the follower has answered the current offer by postponing it. A follower
   * that has not answered keeps its old transfer, so that the transfer eventually times out.
   */
  private void offerNewest(PeerId follower) {
    var sender = senders.get(follower);
    var newest = snapshots.inEffect().orElseThrow();
    if (sender.isPostponed() && !sender.meta().equals(newest)) {
      pendingReads.remove(sender.transfer());
      beginTransfer(follower, newest);
      snapshots.keepOnly(beingSent());
    }
  }

  void end(PeerId follower) {
    toRestart.remove(follower);
    awaitingSource.remove(follower);
    copying.remove(follower);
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
