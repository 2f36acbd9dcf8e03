package io.pekkoraft.internal.core.raft.role;

import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.internal.core.raft.feature.PeerFeatures;
import io.pekkoraft.internal.core.raft.peer.Peer;
import io.pekkoraft.internal.core.raft.peer.PeerFeature;
import io.pekkoraft.internal.core.raft.persistence.PeerPersistence;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.ReadIndexReply;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.TimeoutNow;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.CheckElectionTimer;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.HeartbeatTick;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.Inspect;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.JournalRead;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.PeerDown;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.PersistenceFailed;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.Recovered;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.RetryDiscovery;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress;
import io.pekkoraft.protocol.ClientMessage.Explain;
import io.pekkoraft.protocol.ClientMessage.GetStatus;
import io.pekkoraft.protocol.ClientMessage.PrepareToStop;
import io.pekkoraft.protocol.ClientMessage.Request;
import io.pekkoraft.protocol.ClientMessage.TakeSnapshot;
import io.pekkoraft.protocol.RaftMessage;
import java.util.function.Consumer;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ChildFailed;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.PreRestart;
import org.apache.pekko.actor.typed.javadsl.ReceiveBuilder;

/**
 * The message handlers that all roles share and that do not implement a rule of Figure 2. They are
 * kept out of {@link Role}, so that the roles can be read next to the Raft paper.
 *
 * <p>The handlers cover status requests, snapshots (§7), messages that were meant for another role,
 * and stopping the peer. This class also adds the handlers of the role's features ({@link
 * PeerFeature}), which are extensions beyond Raft such as state machine timers (commands scheduled
 * for later) and the repair of lost data.
 */
final class OtherHandlers {
  private final Peer peer;
  private final PeerFeatures features;
  private final RoleTransitions become;
  private final PeerInspector inspector;
  private boolean isStopped;

  OtherHandlers(Peer peer, PeerFeatures features, RoleTransitions become, PeerInspector inspector) {
    this.peer = peer;
    this.features = features;
    this.become = become;
    this.inspector = inspector;
  }

  /**
   * Adds the shared handlers after the handlers of {@code role}, so that the role's own handlers
   * take precedence.
   */
  ReceiveBuilder<RaftMessage> addTo(ReceiveBuilder<RaftMessage> handlers, Role role) {
    role.features.addHandlers(
        new PeerFeature.Handlers() {
          @Override
          public <M extends RaftMessage> void add(Class<M> type, Consumer<M> handler) {
            handlers.onMessage(
                type,
                message -> {
                  handler.accept(message);
                  return become.current(); // The feature may have changed the role.
                });
          }
        });
    var snapshots = peer.snapshots();
    return handlers
        // Snapshots.
        .onMessage(TakeSnapshot.class, role.stay(snapshots::request))
        .onMessage(SnapshotProgress.TakeResult.class, role.stay(snapshots::onTakeResult))
        .onMessage(SnapshotProgress.ExportMessage.class, role.stay(snapshots.source()::handle))
        .onMessage(SnapshotProgress.Received.class, role.stay(it -> snapshots.abandon(it.meta())))
        .onMessage(SelfMessage.RenewSnapshot.class, role.stay(renew -> renewSnapshot(role)))
        .onMessage(SelfMessage.DiscardLog.class, role.stay(this::onDiscardLog))
        // Status requests.
        .onMessage(GetStatus.class, role.stay(get -> get.replyTo().tell(inspector.status())))
        .onMessage(
            Inspect.class, role.stay(get -> get.replyTo().tell(inspector.details(get.entries()))))
        .onMessage(Explain.class, role.stay(get -> get.replyTo().tell(inspector.explanation())))
        // Messages that were meant for another role.
        .onMessage(Request.class, role.stay(role::redirect))
        .onMessage(RaftMessage.class, OtherHandlers::isForAnotherRole, late -> role)
        // Stopping and failing.
        .onMessage(PrepareToStop.class, request -> onPrepareToStop(role, request))
        .onMessage(Recovered.class, this::onRecovered)
        .onMessage(SnapshotProgress.Loaded.class, this::onRecovered)
        .onMessage(PersistenceFailed.class, failure -> onFailed("persistence", failure.cause()))
        .onSignal(
            ChildFailed.class, failure -> onFailed(failure.getRef().path().name(), failure.cause()))
        .onSignal(PostStop.class, stop -> onStop())
        .onSignal(PreRestart.class, restart -> onStop());
  }

  /**
   * Returns true if a role that has no handler for the message may ignore it, such as a late reply
   * that was meant for the peer's previous role.
   */
  private static boolean isForAnotherRole(RaftMessage message) {
    return message instanceof PeerMessage.FromMember
        || message instanceof ReadIndexReply
        || message instanceof TimeoutNow
        || message instanceof CheckElectionTimer
        || message instanceof HeartbeatTick
        || message instanceof SelfMessage.CheckTimers
        || message instanceof RetryDiscovery
        || message instanceof SelfMessage.GetLeadership
        || message instanceof PeerDown
        || message instanceof JournalRead
        || message instanceof SnapshotProgress.ReceiveResult
        || message instanceof SnapshotProgress.ReadResult;
  }

  private void renewSnapshot(Role role) {
    if (role.name() == RaftStatus.Role.FOLLOWER) {
      // A background check has found corruption, possibly in old records of the journal that stores
      // this peer's log. A new snapshot allows those records to be deleted, unless the journal
      // retains them. It normally retains applied entries in case this peer becomes the leader and
      // another peer is missing them. Stop retaining them. A follower can afford this, because the
      // current leader normally retains those entries too.
      peer.persistence().retain(PeerPersistence.Retain.unpinned(peer.applier().lastApplied()));
    }
    peer.snapshots().renew();
  }

  private void onDiscardLog(SelfMessage.DiscardLog request) {
    peer.persistence().discardThrough(request.through());
    peer.snapshots().renew();
  }

  /**
   * Marks the peer as preparing to stop, and replies immediately. {@link Leader} has its own
   * handler, which transfers leadership first.
   */
  private Role onPrepareToStop(Role role, PrepareToStop request) {
    peer.prepareToStop();
    request.replyTo().tell(Done.done());
    return role.withdraw();
  }

  /**
   * Fails the peer on an unexpected recovery result. Recovery happens only once, and completes
   * before the first role starts.
   */
  private Role onRecovered(SelfMessage recovered) {
    throw new IllegalStateException(
        peer.state().id() + " has recovered already, but received another recovery result.");
  }

  /**
   * Stops the peer after one of its child actors has failed. The peer releases its resources
   * immediately, because its {@code PostStop} signal arrives only after all its other children have
   * stopped.
   */
  private Role onFailed(String child, Throwable cause) {
    onStop();
    throw Recovering.childFailure(peer.state().group(), peer.state().id(), child, cause);
  }

  /**
   * Releases the peer's resources and fails its waiting requests. The peer is unregistered from the
   * network first, so that clients that retry do not find the stopped peer.
   */
  private Role onStop() {
    if (!isStopped) {
      isStopped = true;
      peer.releaseResources();
      features.onPeerStop();
      become.current().abandonRequests();
      peer.transferReply().abandon();
      become.events().stopped();
    }
    return become.current();
  }
}
