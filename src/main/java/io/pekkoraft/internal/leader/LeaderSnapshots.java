package io.pekkoraft.internal.leader;

import io.pekkoraft.Bytes;
import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.internal.peer.Outbox;
import io.pekkoraft.internal.peer.PeerContext;
import io.pekkoraft.internal.peer.PeerSnapshots;
import io.pekkoraft.internal.peer.PeerState;
import io.pekkoraft.internal.protocol.PeerMessage.InstallSnapshot;
import io.pekkoraft.internal.protocol.PeerMessage.InstallSnapshotReply;
import io.pekkoraft.internal.protocol.SnapshotProgress.ChunkNotRead;
import io.pekkoraft.internal.protocol.SnapshotProgress.ChunkRead;
import io.pekkoraft.internal.protocol.SnapshotProgress.CopyPrepared;
import io.pekkoraft.internal.protocol.SnapshotProgress.ReadResult;
import io.pekkoraft.internal.snapshot.SnapshotChunk;
import io.pekkoraft.internal.snapshot.SnapshotMeta;
import io.pekkoraft.internal.snapshot.SnapshotSender;
import io.pekkoraft.internal.snapshot.SnapshotSender.ChunkRange;
import io.pekkoraft.internal.snapshot.SnapshotTransfer;
import io.pekkoraft.internal.storage.SnapshotReader;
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
import java.util.function.Function;
import org.slf4j.event.Level;

/**
 * Sends snapshots to followers whose next entries the leader has discarded (§7). Each follower
 * receives one snapshot at a time, in chunks that the {@code SnapshotReader} actor reads from disk.
 */
public final class LeaderSnapshots {
  /** How long a copy waits for a silent follower. It keeps deleted data and the log on disk. */
  private static final Duration MAX_SILENCE_DURING_COPY = Duration.ofMinutes(5);

  /** A follower that has answered within this time is worth the preparation of a copy. */
  private static final Duration MAX_SILENCE_BEFORE_COPY = Duration.ofSeconds(2);

  private final PeerContext context;
  private final PeerState state;
  private final Outbox outbox;
  private final PeerSnapshots snapshots;
  private final Function<PeerId, Duration> silenceOf;
  private final SortedMap<PeerId, SnapshotSender> senders = new TreeMap<>();

  /** The number of chunks of each transfer that are still being read from this peer's disk. */
  private final Map<SnapshotTransfer, Integer> pendingReads = new LinkedHashMap<>();

  /**
   * The followers whose transfer has failed because the leader could not read its snapshot, or
   * whose copy waits for their answer. These transfers start again with the next heartbeat.
   */
  private final SortedSet<PeerId> toRestart = new TreeSet<>();

  private long lastTransferNumber;

  LeaderSnapshots(
      PeerContext context,
      PeerState state,
      Outbox outbox,
      PeerSnapshots snapshots,
      Function<PeerId, Duration> silenceOf) {
    this.silenceOf = silenceOf;
    this.context = context;
    this.state = state;
    this.outbox = outbox;
    this.snapshots = snapshots;
  }

  void begin(PeerId follower) {
    if (senders.containsKey(follower) || toRestart.contains(follower)) {
      return;
    }
    if (sendsCopies() && isSilent(follower, MAX_SILENCE_BEFORE_COPY)) {
      toRestart.add(follower);
      return;
    }
    snapshots
        .inEffect()
        .ifPresent(
            meta -> {
              var transfer = new SnapshotTransfer(state.term(), ++lastTransferNumber);
              var sender =
                  new SnapshotSender(
                      transfer, meta, context.settings().limits().snapshotTransfer());
              senders.put(follower, sender);
              if (sendsCopies()) {
                prepareCopy(sender);
              } else {
                sendNextChunks(follower, sender);
              }
            });
  }

  private boolean sendsCopies() {
    return context.diskState().isPresent();
  }

  private boolean isSilent(PeerId follower, Duration limit) {
    return silenceOf.apply(follower).compareTo(limit) > 0;
  }

  /**
   * The sender of the checkpoint sends nothing. It keeps the checkpoint and the log until the
   * sender of the copy replaces it.
   */
  private void prepareCopy(SnapshotSender sender) {
    pendingReads.put(sender.transfer(), 1);
    snapshots
        .workers()
        .reader()
        .tell(new SnapshotReader.PrepareCopy(sender.meta(), sender.next().orElseThrow()));
  }

  private void sendCopy(PeerId follower, CopyPrepared copy) {
    var sender =
        new SnapshotSender(
            copy.range().transfer(), copy.meta(), context.settings().limits().snapshotTransfer());
    senders.put(follower, sender);
    sendNextChunks(follower, sender);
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
              } else if (result instanceof CopyPrepared copy) {
                sendCopy(followerAndSender.getKey(), copy);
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
    if (sender.hasTimedOut() && isOutdated(sender.meta())) {
      // The log was compacted while the follower was silent. After this snapshot the follower would
      // need another one, so send the newest snapshot instead.
      end(reply.from());
      begin(reply.from());
      return Optional.empty();
    }
    sender.onAck(reply.ack());
    if (sender.isInstalled()) {
      end(reply.from());
      return Optional.of(sender.meta().position().index());
    }
    sendNextChunks(reply.from(), sender);
    return Optional.empty();
  }

  /** Whether the log no longer contains the entry after the snapshot. */
  private boolean isOutdated(SnapshotMeta meta) {
    return state.log().base().index().isAfter(meta.position().index());
  }

  /**
   * The fraction of a snapshot that a follower has written, from 0 to 1; 0 if none is being sent.
   */
  double progress(PeerId follower) {
    return senders.containsKey(follower) ? senders.get(follower).progress() : 0;
  }

  /**
   * Restarts the transfers whose snapshot could not be read, and resends chunks that may have been
   * lost. Called with each regular heartbeat.
   */
  void tick() {
    for (var follower : List.copyOf(senders.keySet())) {
      if (sendsCopies() && isSilent(follower, MAX_SILENCE_DURING_COPY)) {
        end(follower);
        toRestart.add(follower);
      }
    }
    var followers = List.copyOf(toRestart);
    toRestart.clear();
    followers.forEach(this::begin);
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
    var sender = senders.remove(follower);
    if (sender != null) {
      pendingReads.remove(sender.transfer());
      snapshots.keepOnly(beingSent());
    }
  }

  /**
   * The last index of each snapshot that a follower is receiving. The follower needs the entries
   * after that index. A follower that has been silent for {@code resendAfterHeartbeats} heartbeats
   * does not count, because it may never return. A copy is worth a longer wait.
   */
  Collection<LogIndex> logNeededAfter() {
    return senders.values().stream()
        .filter(sender -> sendsCopies() || !sender.hasTimedOut())
        .map(sender -> sender.meta().position().index())
        .toList();
  }

  public Collection<SnapshotMeta> beingSent() {
    return senders.values().stream().map(SnapshotSender::meta).toList();
  }
}
