package io.pekkoraft.javadsl;

import static java.util.Objects.requireNonNull;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException;
import io.pekkoraft.RaftException.ChangeRefused;
import io.pekkoraft.admin.Explanation;
import io.pekkoraft.admin.FormatStatus;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.admin.MembershipChange;
import io.pekkoraft.admin.RaftEvent;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.admin.VersionedConfiguration;
import io.pekkoraft.internal.core.common.settings.InternalLimits;
import io.pekkoraft.internal.core.common.settings.PeerSettings;
import io.pekkoraft.internal.core.common.util.FormatVersions;
import io.pekkoraft.internal.core.common.util.LocalAsk;
import io.pekkoraft.internal.core.common.util.SettingsReader;
import io.pekkoraft.internal.core.common.util.SystemClock;
import io.pekkoraft.internal.core.group.AddressChanges;
import io.pekkoraft.internal.core.group.CatchUpWait;
import io.pekkoraft.internal.core.group.CertificateExpiry;
import io.pekkoraft.internal.core.group.ExplanationCollector;
import io.pekkoraft.internal.core.group.GroupGuardian;
import io.pekkoraft.internal.core.group.GroupPeers;
import io.pekkoraft.internal.core.group.LeaderRouter;
import io.pekkoraft.internal.core.group.PeerRegistry;
import io.pekkoraft.internal.core.group.StateDifferences;
import io.pekkoraft.internal.core.group.StopSnapshots;
import io.pekkoraft.internal.core.group.client.PendingRequest.Retry;
import io.pekkoraft.internal.core.transport.node.RaftNode;
import io.pekkoraft.protocol.ClientMessage;
import io.pekkoraft.protocol.ClientMessage.ChangeMembership;
import io.pekkoraft.protocol.ClientMessage.GetMembers;
import io.pekkoraft.protocol.ClientMessage.SkipEntry;
import io.pekkoraft.protocol.ClientMessage.TakeSnapshot;
import io.pekkoraft.protocol.ClientMessage.TransferLeadership;
import io.pekkoraft.protocol.ClientMessage.Upgrade;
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
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.annotation.ApiMayChange;
import org.jspecify.annotations.Nullable;

/**
 * Administers a Raft group. It changes the membership, transfers leadership, reports the status of
 * the peers (the group's members), triggers snapshots, and starts and stops the peers that run in
 * this actor system. Obtain an instance from {@link RaftGroup#admin}. This class is thread-safe.
 *
 * <pre>{@code
 * var admin = group.admin();
 * admin.spawnPeer(PeerId.of("p4"))
 *     .thenCompose(running -> admin.members())
 *     .thenCompose(members -> admin.changeMembership(members.change().add("p4").remove("p1")));
 * }</pre>
 *
 * <p>If a request fails, the returned future fails with a {@link RaftException}, whose type
 * indicates whether the request may have taken effect. The names of settings, such as {@code
 * client.timeout}, are relative to {@code pekko-raft}.
 */
@ApiMayChange
public final class RaftAdmin {
  private final GroupPeers peers;

  /** The peers that this object or its {@link RaftGroup} has spawned. */
  private final SortedSet<PeerId> ownPeers;

  private final PeerSettings settings;
  private final Optional<ActorRef<GroupGuardian.Message>> guardian;
  private final LeaderRouter router;

  /** True if this object rejects membership changes because the library chooses the members. */
  private final boolean isPlaced;

  private @Nullable CompletionStage<Done> stopped;

  /**
   * Creates the administration interface for a {@link RaftGroup}.
   *
   * @param guardian the parent actor of {@code ownPeers}, or empty if the {@link RaftGroup} has
   *     spawned no peers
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

  /** Returns the name of the group. */
  public String name() {
    return peers.group();
  }

  GroupPeers groupPeers() {
    return peers;
  }

  /**
   * Returns the remaining extra time that requests may wait, in addition to their timeout, for a
   * newly started group to elect its first leader.
   */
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
    return router.askAsAdmin(Retry.IDEMPOTENT, GetMembers::new);
  }

  /**
   * Changes the members of the group (§6 of the Raft paper). Only one change can be in progress at
   * a time. New voters first catch up with the log, so they must be running: see {@link #spawnPeer}
   * and {@link RaftGroup#join}.
   *
   * @param change the change, based on the version that {@link #members()} returned
   * @return a future that completes with the new configuration when the whole change is committed.
   *     If it fails with {@link RaftException.ChangeRefused}, nothing has changed, and the
   *     exception gives the reason. If it fails with {@link RaftException.OutcomeUnknown}, the
   *     change may have taken effect or may still do so, so check {@link #members()}
   * @throws IllegalStateException if this is a machine group that was obtained from {@code
   *     ClusterRaft}, because the library chooses the members of such a group
   */
  public CompletionStage<VersionedConfiguration> changeMembership(MembershipChange change) {
    requireNonNull(change, "change must not be null");
    requireNotPlaced();
    return router.askWithTimeout(
        InternalLimits.CHANGE_TIMEOUT, replyTo -> new ChangeMembership(change, replyTo));
  }

  /**
   * Tells the group that the node of a peer has another address. Stop the peer first, and call this
   * method on any node but the peer's own. The members store the address, pass it on to members
   * that were down and to clients, and prefer it to the map that was passed to {@link RaftGroup}.
   * The call is safe to repeat.
   *
   * @return a future that completes with the peers whose nodes have stored the address, once they
   *     are a quorum. If fewer answer, for example because most nodes have moved, they use the
   *     address anyway, and the future fails with {@link RaftException.OutcomeUnknown}: start the
   *     peer at its new address, and repeat the call. If it fails with {@link
   *     RaftException.ChangeRefused}, nothing has changed
   * @throws IllegalArgumentException if the address lacks a host or a valid port
   * @throws IllegalStateException if this is a machine group that was obtained from {@code
   *     ClusterRaft}, whose nodes are found at any address
   */
  public CompletionStage<SortedSet<PeerId>> changeAddress(PeerId peer, Address address) {
    requireNonNull(peer, "peer must not be null");
    requireNonNull(address, "address must not be null");
    requireNotPlaced();
    return AddressChanges.change(peers, peer, address, settings.client().timeout());
  }

  /**
   * Returns the known peers of the group. These are the peers that the application passed to {@link
   * RaftGroup}, and any other peers that this actor system has learned of. For a group that {@code
   * ClusterRaft} runs, the set is empty while the group cannot receive requests, for example before
   * the cluster has formed.
   */
  public SortedSet<PeerId> peers() {
    return PeerId.sorted(peers.all());
  }

  // Leadership.

  /**
   * Returns the status of the leader, or empty if no leader answers. If several peers consider
   * themselves the leader, the status of the peer with the highest term is returned.
   */
  public CompletionStage<Optional<RaftStatus>> leader() {
    return status().thenApply(statuses -> GroupPeers.leaderAmong(statuses.values()));
  }

  /**
   * Transfers leadership to a voter that the leader chooses (§3.10 of Ongaro's thesis on Raft).
   *
   * @return a future that completes with the id of the transfer target when that peer has won the
   *     election. If it fails with {@link RaftException.ChangeRefused}, leadership was not
   *     transferred, and the exception gives the reason. If it fails with {@link
   *     RaftException.OutcomeUnknown}, another peer may have become the leader, or the transfer
   *     target may still win the election
   */
  public CompletionStage<PeerId> transferLeadership() {
    return transferTo(Optional.empty());
  }

  /**
   * Transfers leadership to the peer {@code successor}. The result and the errors are the same as
   * for {@link #transferLeadership()}.
   */
  public CompletionStage<PeerId> transferLeadership(PeerId successor) {
    requireNonNull(successor, "successor must not be null");
    return transferTo(Optional.of(successor));
  }

  private CompletionStage<PeerId> transferTo(Optional<PeerId> successor) {
    return router.askAsAdmin(
        Retry.AT_MOST_ONCE, replyTo -> new TransferLeadership(successor, replyTo));
  }

  // Status.

  /**
   * Returns the status of each known peer. Peers that do not answer within {@code client.timeout}
   * are missing from the map.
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

  /**
   * Returns the status of a peer, or empty if the peer does not answer within {@code
   * client.timeout}.
   */
  public CompletionStage<Optional<RaftStatus>> status(PeerId peer) {
    requireNonNull(peer, "peer must not be null");
    return peers.status(peer, settings.client().timeout());
  }

  /**
   * Returns, for each known peer, an explanation of why the peer is making no progress or only slow
   * progress, as far as the peer itself can determine. If a peer is not running, or does not answer
   * within {@code client.timeout}, its explanation reports that.
   */
  public CompletionStage<SortedMap<PeerId, Explanation>> explain() {
    return ExplanationCollector.of(
            peers.system(), peers.group(), peers(), settings.client().timeout())
        .thenCompose(CertificateExpiry.get(peers.system())::addTo)
        .thenApply(all -> {
          var byPeer = new TreeMap<PeerId, Explanation>();
          all.forEach(explanation -> byPeer.put(explanation.peer(), explanation));
          return byPeer;
        });
  }

  // Snapshots and the log.

  /**
   * Makes a peer take a snapshot of its state now, and discard log entries that the snapshot
   * includes (§7 of the Raft paper). Peers do this automatically. Call this method if you need a
   * current snapshot, for example to shorten a restart.
   *
   * @param timeout how long to wait for the snapshot. A timeout does not cancel the snapshot, so
   *     the peer may still publish {@link RaftEvent.SnapshotTaken} later
   * @return a future that completes when the snapshot is on disk, with the position of the last
   *     entry that the snapshot includes. If it fails with {@link RaftException.ChangeRefused}, no
   *     snapshot was taken, and the exception gives the reason. {@link
   *     RaftException.OutcomeUnknown} means that the peer has not answered
   */
  public CompletionStage<LogPosition> takeSnapshot(PeerId peer, Duration timeout) {
    requireNonNull(peer, "peer must not be null");
    requireNonNull(timeout, "timeout must not be null");
    return peers.ask(peer, TakeSnapshot::new, timeout);
  }

  /**
   * Makes all peers skip a committed command that none of them can apply, for example because its
   * handler overflows the stack. {@link #explain} reports the index of such a command.
   *
   * <p>A peer that has applied the command may have acknowledged it to the client. The command is
   * therefore skipped only if each voter that is not in {@code lost} confirms that it has not
   * applied the command.
   *
   * @param index the log index of the command
   * @param lost the voters that are permanently lost, and so do not have to confirm. If such a
   *     voter has applied the command and replied to the client, that acknowledged write is lost
   * @return a future that completes with the position of the log entry that skips the command, when
   *     that entry is committed. If it fails with {@link RaftException.ChangeRefused}, this request
   *     has not skipped the command, and the exception gives the reason
   */
  public CompletionStage<LogPosition> skipEntry(LogIndex index, Set<PeerId> lost) {
    requireNonNull(index, "index must not be null");
    requireNonNull(lost, "lost must not be null");
    return members()
        .thenCombine(
            status(),
            (members, statuses) -> {
              var votersToConfirm = new TreeSet<>(members.configuration().allVoters());
              // A peer that answers is not lost, and may know that it has applied the entry.
              votersToConfirm.removeIf(peer ->
                  lost.contains(peer)
                      && !(statuses.containsKey(peer)
                          && statuses.get(peer).lastApplied().isAtLeast(index)));
              votersToConfirm.forEach(peer -> requireNotApplied(peer, statuses.get(peer), index));
              return Done.done();
            })
        .thenCompose(checked ->
            router.askAsAdmin(Retry.AT_MOST_ONCE, replyTo -> new SkipEntry(index, replyTo)));
  }

  /**
   * Replaces the states of all other peers with the state of {@code source}, after the states have
   * diverged (see {@link RaftEvent.StateQuarantined}). {@code source} becomes the leader, even if
   * the majority has another state. A peer that is down receives the state when it returns.
   *
   * <p>Results that clients have received from the other states are not corrected. An interrupted
   * repair can be repeated, also with another source.
   *
   * @param source the voter whose state is right
   * @param timeout how long to wait, including the transfer of the state
   * @return a future that completes when all members that answer have the chosen state, with the
   *     log position from which that state applies. If it fails with {@link
   *     RaftException.ChangeRefused}, the repair has not begun
   */
  public CompletionStage<LogPosition> repairState(PeerId source, Duration timeout) {
    requireNonNull(source, "source must not be null");
    requireNonNull(timeout, "timeout must not be null");
    var deadlineNanos = SystemClock.of(peers.system()).nanoTime() + timeout.toNanos();
    return peers
        .<LogPosition>ask(source, ClientMessage.RepairState::new, timeout)
        .thenCompose(repair -> new StateDifferences(peers).whenRepaired(repair, deadlineNanos));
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

  // Upgrades of the library.

  /** Returns the format version that the group uses, and the versions that its members support. */
  public CompletionStage<FormatStatus> formatStatus() {
    return upgrade(false);
  }

  /**
   * Finalizes an upgrade of the library: makes the group use the newest format version. <b>The
   * nodes of its members can then no longer be rolled back.</b> The call is safe to repeat, and
   * changes nothing in a group that is finalized.
   *
   * @return a future that completes when the version is active. It fails with {@link
   *     RaftException.ChangeRefused} if a member does not answer or runs an older release, or if
   *     the group belongs to a cluster, which is finalized as a whole
   */
  public CompletionStage<FormatStatus> finalizeUpgrade() {
    return upgrade(true);
  }

  private CompletionStage<FormatStatus> upgrade(boolean finalizing) {
    return members()
        .thenCombine(status(), this::statusUnderOldLeader)
        .thenCompose(ofOldLeader -> {
          if (ofOldLeader.isEmpty()) {
            return router.askAsAdmin(Retry.IDEMPOTENT, replyTo -> new Upgrade(finalizing, replyTo));
          }
          var obstacle = ofOldLeader.get().obstacle();
          if (finalizing) {
            throw new ChangeRefused(
                ChangeRefused.Reason.NOT_READY,
                "Group "
                    + name()
                    + " was not finalized. "
                    + obstacle.orElse("Upgrade its nodes first."));
          }
          return CompletableFuture.completedStage(ofOldLeader.get());
        });
  }

  /**
   * Returns the status from this node's own knowledge if the leader runs release 0.4.0, which does
   * not know the request {@link Upgrade}. Returns empty otherwise.
   */
  private Optional<FormatStatus> statusUnderOldLeader(
      VersionedConfiguration members, SortedMap<PeerId, RaftStatus> statuses) {
    var supported = new TreeMap<PeerId, Integer>();
    var silent = new TreeSet<PeerId>();
    for (var member : members.configuration().peers()) {
      PeerRegistry.get(peers.system())
          .formatsOf(name(), member)
          .filter(formats -> statuses.containsKey(member))
          .ifPresentOrElse(it -> supported.put(member, it.supported()), () -> silent.add(member));
    }
    return GroupPeers.leaderAmong(statuses.values())
        .map(leader -> supported.get(leader.id()))
        .filter(version -> version < FormatVersions.OF_0_5_0)
        .map(version -> new FormatStatus(version, supported, silent));
  }

  // Peers of this actor system.

  /**
   * Spawns another peer in this actor system, in addition to the peers that {@link RaftGroup#spawn}
   * has spawned. A new peer is passive until {@link #changeMembership} adds it to the group. If the
   * peer has been a member of the group before, it recovers from its journal.
   *
   * @return a future that completes when the peer's actor has been spawned
   * @throws IllegalStateException if the {@link RaftGroup} that this object belongs to has spawned
   *     no peers
   */
  public CompletionStage<Done> spawnPeer(PeerId peer) {
    requireNonNull(peer, "peer must not be null");
    requireSpawned();
    peers.named().add(peer);
    ownPeers.add(peer);
    return askGuardian(replyTo -> new GroupGuardian.StartPeer(peer, replyTo));
  }

  /**
   * Stops a peer that {@link RaftGroup#spawn}, {@link RaftGroup#join} or {@link #spawnPeer} has
   * spawned. If the peer is the leader, it first tries to transfer leadership, so that clients do
   * not have to wait for an election timeout. The transfer may take up to 2 s. The peer then takes
   * a snapshot, for up to 4 s by default, so that it need not replay commands when it restarts.
   *
   * @return a future that completes when the peer has stopped, and fails if stopping takes longer
   *     than {@code client.timeout}
   * @throws IllegalStateException if the {@link RaftGroup} that this object belongs to has spawned
   *     no peers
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
   * @return a future that completes when the peer has caught up with the leader, and fails if this
   *     takes longer than {@code client.timeout}
   * @throws IllegalStateException if the {@link RaftGroup} that this object belongs to has spawned
   *     no peers
   * @throws IllegalArgumentException if that {@link RaftGroup} has not spawned {@code peer}
   */
  public CompletionStage<Done> startPeer(PeerId peer) {
    requireOwn(peer);
    return askGuardian(replyTo -> new GroupGuardian.StartPeer(peer, replyTo))
        .thenCompose(spawned ->
            new CatchUpWait(peers.system(), this::status, peer, settings.client()).whenCaughtUp());
  }

  /**
   * Stops a peer and starts it again. See {@link #stopPeer} and {@link #startPeer} for the details
   * and the errors.
   */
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
          "The placement chooses and runs the peers of a group that was started with ClusterRaft,"
              + " so you can't manage the peers of group "
              + name()
              + ". Start another node to make room for replicas, or use `pekko-raft ctl drain` to"
              + " move the replicas off a node.");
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
        .prepareToStop(peers.group(), leaving, InternalLimits.TRANSFER_TIMEOUT)
        .thenCompose(ready -> StopSnapshots.take(peers.system(), peers.group(), leaving));
  }

  private CompletionStage<Done> askGuardian(
      Function<ActorRef<Done>, GroupGuardian.Message> message) {
    var guardianRef = guardian.orElseThrow();
    return LocalAsk.ask(peers.system(), guardianRef, message, settings.client().timeout())
        .exceptionally(noReply -> {
          throw LocalAsk.hasStopped(guardianRef) ? groupStopped() : guardianTimedOut();
        });
  }

  private ChangeRefused groupStopped() {
    return new ChangeRefused(
        ChangeRefused.Reason.NO_SUCH_PEER,
        "The peers of group "
            + peers.group()
            + " were stopped by RaftGroup.stop or with the actor system or the actor that spawned"
            + " them. Spawn the group again to start them.");
  }

  private RaftException.OutcomeUnknown guardianTimedOut() {
    return new RaftException.OutcomeUnknown(
        "The peers of group "
            + peers.group()
            + " have not started or stopped within "
            + SettingsReader.text(settings.client().timeout())
            + " (pekko-raft.client.timeout), but may still do so.");
  }

  /**
   * Stops all peers that this object or its {@link RaftGroup} has spawned, for {@link
   * RaftGroup#stop}. Repeated calls return the same future, unless the previous attempt has failed.
   */
  synchronized CompletionStage<Done> stop() {
    if (stopped == null || stopped.toCompletableFuture().isCompletedExceptionally()) {
      stopAnnouncing();
      stopped = guardian.map(this::stopAll).orElse(CompletableFuture.completedStage(Done.done()));
    }
    return stopped;
  }

  /**
   * Records that the peers have stopped with the actor that spawned them. A later {@link #stop}
   * must not reach the peers that the restarted actor has spawned under the same ids.
   */
  synchronized void stoppedWithActor() {
    stopAnnouncing();
    if (stopped == null || stopped.toCompletableFuture().isCompletedExceptionally()) {
      stopped = CompletableFuture.completedStage(Done.done());
    }
  }

  private void stopAnnouncing() {
    RaftNode.find(peers.system())
        .ifPresent(node -> ownPeers.forEach(peer -> node.stopAnnouncing(name(), peer)));
  }

  private CompletionStage<Done> stopAll(ActorRef<GroupGuardian.Message> guardianRef) {
    return prepareToStop(ownPeers)
        .thenCompose(ready -> askGuardian(GroupGuardian.Stop::new))
        .exceptionallyCompose(failure ->
            LocalAsk.hasStopped(guardianRef)
                ? CompletableFuture.completedStage(Done.done())
                : CompletableFuture.failedStage(failure));
  }
}
