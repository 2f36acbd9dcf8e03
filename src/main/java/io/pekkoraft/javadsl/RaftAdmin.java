package io.pekkoraft.javadsl;

import static java.util.Objects.requireNonNull;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException;
import io.pekkoraft.RaftException.ChangeRefused;
import io.pekkoraft.admin.Explanation;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.admin.MembershipChange;
import io.pekkoraft.admin.RaftEvent;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.admin.VersionedConfiguration;
import io.pekkoraft.internal.core.common.settings.InternalLimits;
import io.pekkoraft.internal.core.common.settings.PeerSettings;
import io.pekkoraft.internal.core.common.util.LocalAsk;
import io.pekkoraft.internal.core.common.util.SettingsReader;
import io.pekkoraft.internal.core.group.CatchUpWait;
import io.pekkoraft.internal.core.group.ExplanationCollector;
import io.pekkoraft.internal.core.group.GroupGuardian;
import io.pekkoraft.internal.core.group.GroupPeers;
import io.pekkoraft.internal.core.group.LeaderRouter;
import io.pekkoraft.internal.core.group.PeerRegistry;
import io.pekkoraft.internal.core.group.client.PendingRequest.Retry;
import io.pekkoraft.internal.core.transport.node.RaftNode;
import io.pekkoraft.protocol.ClientMessage.ChangeMembership;
import io.pekkoraft.protocol.ClientMessage.GetMembers;
import io.pekkoraft.protocol.ClientMessage.SkipEntry;
import io.pekkoraft.protocol.ClientMessage.TakeSnapshot;
import io.pekkoraft.protocol.ClientMessage.TransferLeadership;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.function.Function;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.annotation.ApiMayChange;
import org.jspecify.annotations.Nullable;

/**
 * Administers a group: its members and leader, the status and snapshots of its peers, and the peers
 * that run in this actor system. {@link RaftGroup#admin} returns it. Thread-safe.
 *
 * <pre>{@code
 * var admin = group.admin();
 * admin.spawnPeer(PeerId.of("p4"))
 *     .thenCompose(running -> admin.members())
 *     .thenCompose(members -> admin.changeMembership(members.change().add("p4").remove("p1")));
 * }</pre>
 *
 * <p>The returned futures fail with a {@link RaftException}, whose type tells whether the request
 * may have taken effect. The names of settings, such as {@code client.timeout}, are relative to
 * {@code pekko-raft}.
 */
@ApiMayChange
public final class RaftAdmin {
  private final GroupPeers peers;

  /** The peers that this object or its {@link RaftGroup} has spawned. */
  private final SortedSet<PeerId> ownPeers;

  private final PeerSettings settings;
  private final Optional<ActorRef<GroupGuardian.Message>> guardian;
  private final LeaderRouter router;

  /** Whether the placement chooses the members. */
  private final boolean isPlaced;

  private @Nullable CompletionStage<Done> stopped;

  /**
   * @param guardian the parent actor of {@code ownPeers}; empty if there are none
   */
  RaftAdmin(
      GroupPeers peers,
      SortedSet<PeerId> ownPeers,
      PeerSettings settings,
      Optional<ActorRef<GroupGuardian.Message>> guardian,
      LeaderRouter router,
      boolean isPlaced) {
    this.isPlaced = isPlaced;
    this.peers = peers;
    this.ownPeers = new ConcurrentSkipListSet<>(ownPeers);
    this.settings = settings;
    this.guardian = guardian;
    this.router = router;
  }

  /** The name of the group. */
  public String name() {
    return peers.group();
  }

  GroupPeers groupPeers() {
    return peers;
  }

  /** How much longer requests wait for the group's first leader. */
  Duration startTimeLeft() {
    return router.withStartTime(Duration.ZERO);
  }

  PeerSettings settings() {
    return settings;
  }

  // Members.

  /**
   * Asks the leader for the group's configuration and its version. A {@link MembershipChange} must
   * be based on this version.
   */
  public CompletionStage<VersionedConfiguration> members() {
    return router.ask(Retry.IDEMPOTENT, GetMembers::new);
  }

  /**
   * Changes the members of the group (§6). Only one change can be in progress at a time. New voters
   * first catch up with the log. New peers have to be running, see {@link #spawnPeer} and {@link
   * RaftGroup#join}.
   *
   * @param change the change, based on the version that {@link #members()} returned
   * @return the new configuration, when the whole change is committed. {@link
   *     RaftException.ChangeRefused} tells why nothing has changed. After {@link
   *     RaftException.OutcomeUnknown} the change may have taken effect or may still do so; check
   *     {@link #members()}
   * @throws IllegalStateException if this is a machine group, whose members the placement chooses
   */
  public CompletionStage<VersionedConfiguration> changeMembership(MembershipChange change) {
    requireNonNull(change, "change must not be null");
    requireNotPlaced();
    return router.askWithTimeout(
        InternalLimits.CHANGE_TIMEOUT, replyTo -> new ChangeMembership(change, replyTo));
  }

  /**
   * The known peers of the group: those that the application passed to {@link RaftGroup}, and any
   * others that this actor system has learned of.
   */
  public SortedSet<PeerId> peers() {
    return PeerId.sorted(peers.all());
  }

  // Leadership.

  /**
   * The status of the leader; empty if no leader answers. If several peers claim to lead, the one
   * with the highest term is returned.
   */
  public CompletionStage<Optional<RaftStatus>> leader() {
    return status().thenApply(statuses -> GroupPeers.leaderAmong(statuses.values()));
  }

  /**
   * Transfers leadership to a voter of the leader's choice (thesis §3.10).
   *
   * @return the successor, when it has won the election. {@link RaftException.ChangeRefused} tells
   *     why leadership was not transferred. After {@link RaftException.OutcomeUnknown} another peer
   *     may lead, or the successor may still win the election
   */
  public CompletionStage<PeerId> transferLeadership() {
    return transferTo(Optional.empty());
  }

  /** Transfers leadership to {@code successor}, as {@link #transferLeadership()} does. */
  public CompletionStage<PeerId> transferLeadership(PeerId successor) {
    requireNonNull(successor, "successor must not be null");
    return transferTo(Optional.of(successor));
  }

  private CompletionStage<PeerId> transferTo(Optional<PeerId> successor) {
    return router.ask(Retry.AT_MOST_ONCE, replyTo -> new TransferLeadership(successor, replyTo));
  }

  // Status.

  /**
   * The status of each peer. Peers that do not answer within {@code client.timeout} are missing
   * from the map.
   */
  public CompletionStage<SortedMap<PeerId, RaftStatus>> status() {
    CompletionStage<SortedMap<PeerId, RaftStatus>> statuses =
        CompletableFuture.completedStage(new TreeMap<>());
    for (var peer : peers()) {
      statuses =
          statuses.thenCombine(
              status(peer),
              (map, status) -> {
                status.ifPresent(present -> map.put(peer, present));
                return map;
              });
    }
    return statuses;
  }

  /** The status of a peer; empty if it does not answer within {@code client.timeout}. */
  public CompletionStage<Optional<RaftStatus>> status(PeerId peer) {
    requireNonNull(peer, "peer must not be null");
    return peers.status(peer, settings.client().timeout());
  }

  /**
   * Explains why each peer makes no progress or only slow progress, as far as the peer itself can
   * tell. If a peer does not run, or does not answer within {@code client.timeout}, its explanation
   * reports that.
   */
  public CompletionStage<SortedMap<PeerId, Explanation>> explain() {
    return ExplanationCollector.of(
            peers.system(), peers.group(), peers(), settings.client().timeout())
        .thenApply(
            all -> {
              var byPeer = new TreeMap<PeerId, Explanation>();
              all.forEach(explanation -> byPeer.put(explanation.peer(), explanation));
              return byPeer;
            });
  }

  // Snapshots and the log.

  /**
   * Makes a peer take a snapshot of its state now, and discard log entries that the snapshot
   * includes (§7). Peers do this automatically; call this method if you need a current snapshot,
   * for example to shorten a restart.
   *
   * @param timeout how long to wait for the snapshot. After a timeout the peer continues to write
   *     the snapshot, and publishes {@link RaftEvent.SnapshotTaken} when the snapshot is on disk
   * @return the last entry that the snapshot includes, when the snapshot is on disk. {@link
   *     RaftException.ChangeRefused} tells why no snapshot was taken; {@link
   *     RaftException.OutcomeUnknown} means that the peer has not answered
   */
  public CompletionStage<LogPosition> takeSnapshot(PeerId peer, Duration timeout) {
    requireNonNull(peer, "peer must not be null");
    requireNonNull(timeout, "timeout must not be null");
    return peers.ask(peer, TakeSnapshot::new, timeout);
  }

  /**
   * Makes all peers skip a committed command that none of them can apply, for example because its
   * handler overflows the stack. {@link #explain} reports the index of the command. The client that
   * sent the command gets the error {@link RaftException.CommandFailed}, if it is still waiting.
   *
   * <p>A peer that has applied the command may have acknowledged it. Therefore the command is
   * skipped only if each voter confirms that it has not applied the command.
   *
   * @param index the log index of the command
   * @param lost permanently lost voters, which need not confirm. If such a voter has applied the
   *     command and replied to the client, that acknowledged write is lost
   * @return the position of the log entry that skips the command, when this entry is committed.
   *     {@link RaftException.ChangeRefused} tells why the command was not skipped
   */
  public CompletionStage<LogPosition> skipEntry(LogIndex index, Set<PeerId> lost) {
    requireNonNull(index, "index must not be null");
    requireNonNull(lost, "lost must not be null");
    return members()
        .thenCombine(
            status(),
            (members, statuses) -> {
              var votersToConfirm = new TreeSet<>(members.configuration().allVoters());
              votersToConfirm.removeAll(lost);
              votersToConfirm.forEach(peer -> requireNotApplied(peer, statuses.get(peer), index));
              return Done.done();
            })
        .thenCompose(
            checked -> router.ask(Retry.AT_MOST_ONCE, replyTo -> new SkipEntry(index, replyTo)));
  }

  private static void requireNotApplied(PeerId peer, @Nullable RaftStatus status, LogIndex index) {
    if (status == null
        || status.role() == RaftStatus.Role.RECOVERING
        || status.role() == RaftStatus.Role.JOINING
        || status.incarnationMismatch()
        || status.dataLoss().isPresent()) {
      throw new ChangeRefused(
          ChangeRefused.Reason.NOT_READY,
          "Peer "
              + peer
              + " does not answer, is still starting, or has lost its disk, so it is unknown"
              + " whether it has applied the entry at index "
              + index
              + " and acknowledged the command. Start the peer, or wait until it has started. If"
              + " the peer or its disk is permanently lost, repeat the request and list the peer as"
              + " lost.");
    }
    if (status.lastApplied().isAtLeast(index)) {
      throw new ChangeRefused(
          ChangeRefused.Reason.OUTDATED,
          "Peer "
              + peer
              + " has applied the entry at index "
              + index
              + " and may have acknowledged it, so it can't be skipped. Transfer leadership to this"
              + " peer, and replace the peers that can't apply the entry.");
    }
  }

  // Peers of this actor system.

  /**
   * Spawns another peer in this actor system, in addition to those that {@link RaftGroup#spawn} has
   * spawned. A new peer is passive until {@link #changeMembership} adds it to the group. A peer
   * that belonged to the group before recovers from its journal.
   *
   * @return completes when the peer is running
   * @throws IllegalStateException if the {@link RaftGroup} of this object has spawned no peers
   */
  public CompletionStage<Done> spawnPeer(PeerId peer) {
    requireNonNull(peer, "peer must not be null");
    requireSpawned();
    peers.named().add(peer);
    ownPeers.add(peer);
    return askGuardian(replyTo -> new GroupGuardian.StartPeer(peer, replyTo));
  }

  /**
   * Stops a peer that {@link RaftGroup#spawn} or {@link #spawnPeer} has spawned. A leader first
   * tries to transfer leadership, so that clients do not have to wait for an election timeout. The
   * transfer may take up to 2 s.
   *
   * @return completes when the peer has stopped; fails if the stop takes longer than {@code
   *     client.timeout}
   * @throws IllegalStateException if the {@link RaftGroup} of this object has spawned no peers
   * @throws IllegalArgumentException if that {@link RaftGroup} has not spawned {@code peer}
   */
  public CompletionStage<Done> stopPeer(PeerId peer) {
    requireOwn(peer);
    return prepareToStop(PeerId.sorted(Set.of(peer)))
        .thenCompose(ready -> askGuardian(replyTo -> new GroupGuardian.StopPeer(peer, replyTo)));
  }

  /**
   * Starts a peer that was stopped, or that has failed and is waiting to be restarted.
   *
   * @return completes when the peer has caught up with the leader; fails if this takes longer than
   *     {@code client.timeout}
   * @throws IllegalStateException if the {@link RaftGroup} of this object has spawned no peers
   * @throws IllegalArgumentException if that {@link RaftGroup} has not spawned {@code peer}
   */
  public CompletionStage<Done> startPeer(PeerId peer) {
    requireOwn(peer);
    return askGuardian(replyTo -> new GroupGuardian.StartPeer(peer, replyTo))
        .thenCompose(
            spawned ->
                new CatchUpWait(peers.system(), this::status, peer, settings.client())
                    .whenCaughtUp());
  }

  /** Stops a peer and starts it again, see {@link #stopPeer} and {@link #startPeer}. */
  public CompletionStage<Done> restartPeer(PeerId peer) {
    return stopPeer(peer).thenCompose(stopped -> startPeer(peer));
  }

  private void requireOwn(PeerId peer) {
    requireNonNull(peer, "peer must not be null");
    requireSpawned();
    if (!ownPeers.contains(peer)) {
      throw new IllegalArgumentException(
          "Peer "
              + peer
              + " is not one of the peers "
              + ownPeers
              + " that this RaftGroup has spawned. Use the RaftGroup that has spawned it.");
    }
  }

  private void requireNotPlaced() {
    if (isPlaced) {
      throw new IllegalStateException(
          "The placement chooses and runs the peers of the machine group "
              + name()
              + ". Start a node to add a place for replicas, or use `pekko-raft ctl drain` to move"
              + " them away.");
    }
  }

  private void requireSpawned() {
    requireNotPlaced();
    if (guardian.isEmpty()) {
      throw new IllegalStateException(
          "This RaftGroup has spawned no peers of group "
              + peers.group()
              + ", so it cannot start or stop any. Use the RaftGroup that has spawned the peer. If"
              + " the peer was created with Raft.create, use the peer's parent actor.");
    }
  }

  private CompletionStage<Done> prepareToStop(SortedSet<PeerId> leaving) {
    return PeerRegistry.get(peers.system())
        .prepareToStop(peers.group(), leaving, InternalLimits.TRANSFER_TIMEOUT);
  }

  private CompletionStage<Done> askGuardian(
      Function<ActorRef<Done>, GroupGuardian.Message> message) {
    var guardianRef = guardian.orElseThrow();
    return LocalAsk.ask(peers.system(), guardianRef, message, settings.client().timeout())
        .exceptionally(
            noReply -> {
              throw LocalAsk.hasStopped(guardianRef) ? groupStopped() : guardianTimedOut();
            });
  }

  private ChangeRefused groupStopped() {
    return new ChangeRefused(
        ChangeRefused.Reason.NO_SUCH_PEER,
        "The peers of group "
            + peers.group()
            + " were stopped by RaftGroup.stop or with the actor system. Spawn the group again to"
            + " start them.");
  }

  private RaftException.OutcomeUnknown guardianTimedOut() {
    return new RaftException.OutcomeUnknown(
        "The peers of group "
            + peers.group()
            + " have not started or stopped within "
            + SettingsReader.text(settings.client().timeout())
            + " (pekko-raft.client.timeout), but may still do so.");
  }

  /** See {@link RaftGroup#stop}. */
  synchronized CompletionStage<Done> stop() {
    if (stopped == null || stopped.toCompletableFuture().isCompletedExceptionally()) {
      RaftNode.find(peers.system())
          .ifPresent(node -> ownPeers.forEach(peer -> node.stopAnnouncing(name(), peer)));
      stopped = guardian.map(this::stopAll).orElse(CompletableFuture.completedStage(Done.done()));
    }
    return stopped;
  }

  private CompletionStage<Done> stopAll(ActorRef<GroupGuardian.Message> guardianRef) {
    return prepareToStop(ownPeers)
        .thenCompose(ready -> askGuardian(GroupGuardian.Stop::new))
        .exceptionallyCompose(
            failure ->
                LocalAsk.hasStopped(guardianRef)
                    ? CompletableFuture.completedStage(Done.done())
                    : CompletableFuture.failedStage(failure));
  }
}
