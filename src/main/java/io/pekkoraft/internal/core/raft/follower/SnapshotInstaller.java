package io.pekkoraft.internal.core.raft.follower;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.admin.RaftEvent;
import io.pekkoraft.internal.core.raft.peer.Outbox;
import io.pekkoraft.internal.core.raft.peer.PeerContext;
import io.pekkoraft.internal.core.raft.peer.PeerSnapshots;
import io.pekkoraft.internal.core.raft.peer.PeerState;
import io.pekkoraft.internal.core.raft.persistence.DiskState;
import io.pekkoraft.internal.core.raft.persistence.DiskState.CopyProgress;
import io.pekkoraft.internal.core.raft.persistence.SnapshotWriter;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.InstallSnapshot;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.InstallSnapshotReply;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.Appended;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.DataBehind;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.NotReceived;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.Opened;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.ReceiveResult;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.Received;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotAck;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotMeta;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotReceiver;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotReceiver.Step;
import java.util.List;
import java.util.Optional;

/**
 * The follower's component that receives a snapshot from the leader and installs it (§7). The
 * chunks are written to a file by the {@link SnapshotWriter}, and the complete snapshot then
 * replaces the follower's state in one step. {@link SnapshotReceiver} decides which chunks to
 * accept and what to reply.
 *
 * <p>An additional step is needed for a state machine that keeps its data on disk ({@link
 * DiskState}), such as the event store (this library's replicated Pekko Persistence journal). The
 * snapshot of such a state machine is tiny and does not contain the data, so the follower can
 * install the snapshot only if its own data is at least as new as the snapshot. If the data is
 * older, the follower requests a <em>copy</em> of the data from another node, which is transferred
 * outside Raft. The leader keeps offering snapshots, and the follower postpones each offer until
 * the copy has caught up.
 */
public final class SnapshotInstaller {
  private final PeerContext context;
  private final PeerState state;
  private final Outbox outbox;
  private final PeerSnapshots snapshots;
  private final SnapshotReceiver receiver;

  /**
   * The progress that was last published in a {@code ReceivingSnapshot} event, in tenths of the
   * total size.
   */
  private int publishedTenths;

  /**
   * The last snapshot that could not be installed because this peer's data on disk was older than
   * the snapshot. The peer does not try to install this snapshot again while the data is being
   * copied.
   */
  private Optional<SnapshotMeta> postponed = Optional.empty();

  /**
   * The last reported reason why copying the on-disk data from another node has stalled; empty if
   * the copy had no problem.
   */
  private Optional<String> copyProblem = Optional.empty();

  public SnapshotInstaller(
      PeerContext context, PeerState state, Outbox outbox, PeerSnapshots snapshots) {
    this.context = context;
    this.state = state;
    this.outbox = outbox;
    this.snapshots = snapshots;
    this.receiver = new SnapshotReceiver(context::nextNumber);
  }

  /**
   * Returns the position of the snapshot that is being received or has been postponed. Returns
   * empty if there is no such snapshot, or if this peer no longer needs it because it has already
   * committed all entries that the snapshot includes.
   */
  public Optional<LogPosition> receiving() {
    return receiver
        .receiving()
        .or(() -> postponed)
        .map(SnapshotMeta::position)
        .filter(this::isNeeded);
  }

  /**
   * Returns the received fraction, from 0 to 1, of the snapshot that {@link #receiving} returns, or
   * 0 if there is no such snapshot. While the on-disk data for that snapshot is being copied from
   * another node, returns the progress of that copy instead.
   */
  public double progress() {
    if (receiving().isEmpty()) {
      return 0;
    }
    return copyProgress().map(CopyProgress::fraction).orElseGet(receiver::progress);
  }

  private Optional<CopyProgress> copyProgress() {
    return context.diskState().flatMap(DiskState::copyProgress);
  }

  private boolean isNeeded(LogPosition snapshot) {
    var committed = state.log().committed();
    return snapshot.index().isAfter(committed)
        || state.needsSnapshot() && snapshot.index().equals(committed);
  }

  public void onInstallSnapshot(InstallSnapshot request) {
    var chunk = request.chunk();
    if (!isNeeded(chunk.meta().position())) {
      outbox.sendWhenDurable(request.from(), reply(SnapshotReceiver.replyInstalled(chunk)));
      return;
    }
    var copy = copyProgress();
    if (copy.isPresent() && postponed.equals(Optional.of(chunk.meta()))) {
      postpone(request.from(), SnapshotReceiver.replyCopying(chunk), copy);
      return;
    }
    var step = receiver.onChunk(chunk);
    if (step instanceof Step.Open open) {
      tellWriter(new SnapshotWriter.Open(open.attempt(), open.meta()));
    } else if (step instanceof Step.Write write) {
      tellWriter(new SnapshotWriter.Append(write.attempt(), write.offset(), write.content()));
    } else if (step instanceof Step.Reply reply) {
      outbox.sendNow(request.from(), reply(reply.ack()));
    }
  }

  /**
   * Postpones the leader's snapshot: requests a copy of the on-disk data, publishes the progress of
   * the copy, and sends {@code ack} to the leader. If the copy has stalled with a problem, no reply
   * is sent, so that a leader that is adding this peer as a voter sees no progress, and eventually
   * rejects the membership change.
   */
  private void postpone(PeerId leader, SnapshotAck ack, Optional<CopyProgress> copy) {
    var position = postponed.orElseThrow().position();
    context.diskState().orElseThrow().requestCopy(leader);
    copy.ifPresent(it -> publishProgress(position, it.totalBytes(), (int) (it.fraction() * 10)));
    var problem = copy.flatMap(CopyProgress::problem);
    if (!problem.equals(copyProblem)) {
      copyProblem = problem;
      problem.ifPresentOrElse(
          reason -> snapshots.notInstalled(position, reason), snapshots::forgetNotInstalled);
    }
    if (problem.isEmpty()) {
      outbox.sendNow(leader, reply(ack));
    }
  }

  private void tellWriter(SnapshotWriter.Command command) {
    snapshots.workers().writer().tell(command);
  }

  private InstallSnapshotReply reply(SnapshotAck ack) {
    return new InstallSnapshotReply(state.id(), state.term(), ack, state.incarnation());
  }

  /**
   * Handles the result of an operation that the {@link SnapshotWriter} has performed on the file of
   * the incoming snapshot.
   *
   * @return true if the snapshot has been installed and has replaced the peer's state
   */
  public boolean onReceiveResult(ReceiveResult result, Optional<PeerId> leader) {
    switch (result) {
      case Received received -> {
        return onReceived(received, leader);
      }
      case NotReceived failed -> onNotReceived(failed);
      case DataBehind behind -> onDataBehind(behind, leader);
      case Opened opened ->
          acknowledge(result, receiver.opened(opened.attempt(), opened.next()), leader);
      case Appended appended ->
          acknowledge(
              result, receiver.written(appended.attempt(), appended.writtenBytes()), leader);
    }
    return false;
  }

  private void onDataBehind(DataBehind behind, Optional<PeerId> leader) {
    var meta = receiver.receiving();
    var copy = copyProgress();
    var ack = receiver.dataBehind(behind.attempt(), copy.isPresent());
    if (ack.isEmpty() || leader.isEmpty()) {
      // The receiver has already abandoned this attempt to receive the snapshot, or the leader is
      // unknown.
      return;
    }
    postponed = meta;
    snapshots.keepOnly(List.of()); // Deletes the received file.
    postpone(leader.get(), ack.get(), copy);
  }

  private void onNotReceived(NotReceived failed) {
    receiver
        .failed(failed.attempt())
        .ifPresent(meta -> snapshots.notInstalled(meta.position(), failed.reason()));
    // Delete the received file if the writer completed it before the failure, because the peer will
    // not install it.
    snapshots.keepOnly(List.of());
  }

  private void acknowledge(
      ReceiveResult result, Optional<SnapshotAck> ack, Optional<PeerId> leader) {
    if (ack.isEmpty()) {
      return; // The receiver has already abandoned this attempt to receive the snapshot.
    }
    leader.ifPresent(to -> outbox.sendNow(to, reply(ack.get())));
    if (!snapshots.source().lacksData()) {
      var tenths = (int) (receiver.progress() * 10);
      receiver
          .receiving()
          .ifPresent(meta -> publishProgress(meta.position(), meta.length(), tenths));
    }
    if (receiver.isComplete()) {
      tellWriter(new SnapshotWriter.Finish(result.attempt()));
    }
  }

  private void publishProgress(LogPosition position, long length, int tenths) {
    if (tenths != publishedTenths) {
      publishedTenths = tenths;
      context.publish(
          new RaftEvent.ReceivingSnapshot(
              state.group(), state.id(), position, length, 10 * tenths));
    }
  }

  private boolean onReceived(Received received, Optional<PeerId> leader) {
    var ack = receiver.installed(received.attempt());
    if (ack.isEmpty()) {
      snapshots.abandon(received.meta());
      return false; // The receiver has already abandoned this attempt to receive the snapshot.
    }
    postponed = Optional.empty();
    publishedTenths = 0;
    // Check again whether the snapshot is needed, because the follower may have received the same
    // entries through log replication in the meantime.
    var isNew = isNeeded(received.meta().position());
    if (isNew) {
      snapshots.install(received.meta(), received.state());
    } else {
      snapshots.abandon(received.meta());
    }
    leader.ifPresent(to -> outbox.sendWhenDurable(to, reply(ack.get())));
    return isNew;
  }
}
