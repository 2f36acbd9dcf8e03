package io.pekkoraft.internal.core.raft.leader;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.peer.Outbox;
import io.pekkoraft.internal.core.raft.peer.PeerContext;
import io.pekkoraft.internal.core.raft.peer.PeerSnapshots;
import io.pekkoraft.internal.core.raft.peer.PeerState;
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
 * Sends snapshots to followers whose next entries the leader has discarded (§7). Each follower
 * receives one snapshot at a time, in chunks that the {@code SnapshotReader} actor reads from disk.
 *
 * <p>A follower whose data is on disk may first have to copy it from another node. The leader takes
 * no part in that. It only goes on offering its newest snapshot, so the log need not be kept for
 * the whole copy.
 */
public final class LeaderSnapshots {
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

  /** The followers that copy their data, and have not yet caught up with its source. */
  private final SortedSet<PeerId> copying = new TreeSet<>();

  private long lastTransferNumber;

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
    var transfer = new SnapshotTransfer(state.term(), ++lastTransferNumber);
    var sender = new SnapshotSender(transfer, meta, context.settings().limits().snapshotTransfer());
    senders.put(follower, sender);
    sendNextChunks(follower, sender);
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

  /** Whether a transfer that begins now may have more than one chunk, or need a copy. */
  boolean mayTakeLong() {
    var chunkBytes = context.settings().limits().snapshotTransfer().chunkBytes();
    return hasDataOnDisk()
        || snapshots.inEffect().filter(meta -> meta.length() > chunkBytes).isPresent();
  }

  private boolean hasDataOnDisk() {
    return context.diskState().isPresent();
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
      return Optional.of(sender.meta().position().index());
    }
    var decision = reply.ack().decision();
    if (decision == Decision.BEHIND) {
      copying.remove(reply.from());
    } else if (decision == Decision.COPYING && copying.add(reply.from())) {
      // The copy has all applied entries, which the follower need not get from the log again.
      snapshots.renew();
    }
    sendNextChunks(reply.from(), sender);
    return Optional.empty();
  }

  /**
   * The fraction of a snapshot that a follower has written, from 0 to 1. It is 0 if none is being
   * sent, and with data on disk, whose snapshot is only an offer.
   */
  double progress(PeerId follower) {
    return isSendingTo(follower) && !hasDataOnDisk() ? senders.get(follower).progress() : 0;
  }

  /**
   * Whether a transfer waits for work that shows no progress, and takes long for a large state:
   * this leader reads the snapshot, or the follower loads it or copies its data. A follower answers
   * only while its copy has no problem.
   */
  boolean isWaitingForDisk(PeerId follower) {
    var sender = senders.get(follower);
    if (sender == null) {
      return false;
    }
    var resendAfter = context.settings().limits().snapshotTransfer().resendAfterHeartbeats();
    var hasProblem = hasDataOnDisk() && sender.ticksWithoutReply() > 2 * resendAfter;
    return pendingReads.getOrDefault(sender.transfer(), 0) > 0
        || (sender.progress() == 1 || copying.contains(follower)) && !hasProblem;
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
    copying.forEach(this::offerNewest);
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

  /** A follower that has stopped answering keeps its transfer, which then expires. */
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
