package io.pekkoraft.internal.cluster.placement.node;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.internal.cluster.placement.driver.GroupClients;
import io.pekkoraft.internal.cluster.placement.driver.PlacementStateMachine;
import io.pekkoraft.internal.cluster.placement.node.SavedPlacement.RemovedPeer;
import io.pekkoraft.internal.cluster.placement.plan.PlacementRules;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.core.group.GroupNames;
import io.pekkoraft.internal.core.group.MovableStateMachine;
import io.pekkoraft.internal.core.group.PeerFactory;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;

/**
 * This node's data directory: saves the placement table, starts the peers that the table assigns to
 * the directory, and deletes the peers that have been moved away or whose groups are gone. Not
 * thread-safe.
 */
public final class OwnDataDir {
  /** No further peers start while this many started peers know no leader. */
  private static final int MAX_PEERS_WITHOUT_LEADER = 64;

  /** The time after which a peer without a leader no longer delays the start of others. */
  private static final Duration LEADER_TIMEOUT = Duration.ofSeconds(1);

  /** The maximum number of peers that are deleted at the same time. */
  private static final int MAX_CONCURRENT_DELETIONS = 8;

  private final ActorSystem<?> system;
  private final SavedPlacement saved;
  private final boolean isNew;
  private final KnownPlacement knownPlacement;
  private final GroupClients groups;
  private final Supplier<MovableStateMachine<?>> machine;
  private final LocalReplicas replicas;
  private final RecoveredGroupCheck recoveredGroupCheck;
  private final StartThrottle startThrottle =
      new StartThrottle(MAX_PEERS_WITHOUT_LEADER, LEADER_TIMEOUT.toNanos());

  /** For each peer that was moved away, why the last attempt to delete it failed. */
  private final Map<RemovedPeer, Throwable> deletionFailures = new LinkedHashMap<>();

  /** The peers that are being deleted. */
  private final Map<RemovedPeer, CompletionStage<Boolean>> deletions = new HashMap<>();

  /**
   * @param machine creates the state machine of an event group
   */
  public OwnDataDir(
      ActorSystem<?> system,
      PlacementStorage files,
      KnownPlacement knownPlacement,
      GroupClients groups,
      Supplier<MovableStateMachine<?>> machine) {
    this.system = system;
    this.saved = new SavedPlacement(files);
    this.isNew = saved.table().filter(table -> PlacementRules.isFilled(table, id())).isEmpty();
    this.knownPlacement = knownPlacement;
    this.groups = groups;
    this.machine = machine;
    this.replicas = new LocalReplicas(system);
    this.recoveredGroupCheck = new RecoveredGroupCheck(system, groups, replicas, machine);
    saved.groupsWithData().stream()
        .filter(group -> !PlacementTable.isOfEventStore(group))
        .forEach(GroupNames.get(system)::takeWithData);
  }

  String id() {
    return saved.dataDirId();
  }

  /** Whether the directory had yet to be filled when the node started. Called on any thread. */
  public boolean isNew() {
    return isNew;
  }

  Optional<PlacementTable> savedTable() {
    return saved.table();
  }

  /** See {@link SavedPlacement#save}. A replaced first table had other founders. */
  void save(PlacementTable table) {
    var replacesFirstTable = savedTable().filter(old -> !old.id().equals(table.id())).isPresent();
    saved.save(table);
    if (replacesFirstTable) {
      stopPeers();
    }
  }

  /**
   * Starts as many further peers as the {@link StartThrottle} allows. Peers from before the data
   * directory got a new number are stopped first.
   */
  void startPeers(int dataDir, long nowNanos) {
    replicas.stopAllExcept(Optional.of(dataDir));
    var startable = new TreeSet<>(knownPlacement.ownGroups());
    startable.removeIf(
        group -> deletions.containsKey(new RemovedPeer(group, dataDir)) || !mayStart(group));
    startable.removeAll(
        recoveredGroupCheck.advance(
            knownPlacement.table().orElseThrow(), dataDir, startable, nowNanos));
    var next = startThrottle.next(startable, nowNanos);
    for (var group : startThrottle.allStarted(startable) ? startable : next) {
      replicas.start(dataDir, group, () -> createPeer(group, dataDir));
    }
  }

  /**
   * A table of version 0 may still be replaced, so it starts only the placement group. A machine
   * group waits for its machine.
   */
  private boolean mayStart(String group) {
    var table = knownPlacement.table().orElseThrow();
    return table.isMachineGroup(group)
        ? knownPlacement.machines().find(group).isPresent()
        : group.equals(PlacementTable.GROUP) || table.version() > 0;
  }

  /** The groups whose peers run on this node. Called on any thread. */
  public Set<String> runningGroups() {
    return replicas.runningGroups();
  }

  void stopPeers() {
    replicas.stopAllExcept(Optional.empty());
  }

  void leaderFound(String group) {
    startThrottle.leaderFound(group);
  }

  private Behavior<Void> createPeer(String group, int dataDir) {
    var table = knownPlacement.table().orElseThrow();
    var founders =
        table.isJoining(group, dataDir) || table.recoveries().generations().containsKey(group)
            ? Configuration.NONE
            : Configuration.of(
                table.groups().get(group).stream().map(PlacementTable::peerOn).toList());
    var own =
        knownPlacement
            .machines()
            .find(group)
            .orElseGet(
                () ->
                    new InitializedMachines.Machine(
                        group.equals(PlacementTable.GROUP) ? PlacementStateMachine::new : machine,
                        groups.settingsOf(group)));
    return PeerFactory.createHost(
        group, PlacementTable.peerOn(dataDir), founders, own.factory(), own.settings());
  }

  // Removed peers.

  /**
   * Stops and deletes the peers that have been moved away. A peer is deleted only when its group
   * confirms that the peer is no longer a member.
   *
   * @param onEnded called on any thread when an attempt to delete a peer has ended
   */
  void deleteRemovedPeers(Consumer<DeletionResult> onEnded) {
    var removed = new ArrayList<>(saved.removedPeers());
    Collections.shuffle(
        removed,
        ThreadLocalRandom.current()); // Groups that do not answer must not hold up the others.
    var table = knownPlacement.table().orElseThrow();
    for (var peer : removed) {
      var isGroupGone =
          !PlacementTable.isOfEventStore(peer.group()) && !table.groups().containsKey(peer.group());
      if (deletions.size() < MAX_CONCURRENT_DELETIONS && !deletions.containsKey(peer)) {
        var deletion = isGroupGone ? deleteWithGroup(peer) : delete(peer);
        deletions.put(peer, deletion);
        deletion.whenComplete(
            (isDeleted, failure) ->
                onEnded.accept(
                    new DeletionResult(
                        peer,
                        failure == null && isDeleted,
                        Optional.ofNullable(failure).map(ExceptionCauses::unwrapped))));
      }
    }
  }

  /**
   * The result of an attempt to delete a peer that has been moved away.
   *
   * @param isDeleted false after a failure, and while the group has not confirmed that it has
   *     removed the peer
   */
  record DeletionResult(RemovedPeer peer, boolean isDeleted, Optional<Throwable> failure) {}

  void deletionEnded(DeletionResult result) {
    deletions.remove(result.peer());
    deletionFailures.remove(result.peer());
    result.failure().ifPresent(reason -> deletionFailures.put(result.peer(), reason));
    try {
      if (result.isDeleted()) {
        saved.recordDeleted(result.peer());
      }
    } catch (UncheckedIOException e) { // The deletion is repeated.
      deletionFailures.put(result.peer(), e);
    }
  }

  /** Describes a deletion whose last attempt has failed. */
  Optional<String> deletionWarning() {
    deletionFailures.keySet().retainAll(saved.removedPeers());
    return deletionFailures.entrySet().stream()
        .findFirst()
        .map(
            failed ->
                "Peer "
                    + failed.getKey().group()
                    + "/"
                    + PlacementTable.peerOn(failed.getKey().dataDir())
                    + " is no longer needed on this node, but its data can't be deleted yet. The"
                    + " deletion is retried. If this warning repeats, check this node's disk, and"
                    + " that all groups have a leader. Cause: "
                    + failed.getValue());
  }

  private CompletionStage<Boolean> delete(RemovedPeer removedPeer) {
    var group = removedPeer.group();
    var dataDir = removedPeer.dataDir();
    var peer = PlacementTable.peerOn(dataDir);
    Supplier<CompletionStage<Boolean>> isRemoved =
        () ->
            groups
                .committedConfiguration(group)
                .thenApply(
                    versioned ->
                        versioned.filter(known -> !known.configuration().contains(peer)).isPresent()
                            && !knownPlacement.peers(group).contains(peer));
    // The peer is stopped once it or its group knows of the removal. Only the group's answer after
    // the stop allows the deletion: until the peer has stopped, the group could add it again.
    return knowsOfRemoval(group, peer)
        .thenCompose(knows -> knows ? CompletableFuture.completedStage(true) : isRemoved.get())
        .thenCompose(
            removed ->
                removed
                    ? replicas.stop(dataDir, group).thenCompose(done -> isRemoved.get())
                    : notDeleted())
        .thenCompose(removed -> removed ? erase(group, peer) : notDeleted());
  }

  /** An operator has deleted this machine group, or it has never served. */
  private CompletionStage<Boolean> deleteWithGroup(RemovedPeer removed) {
    return replicas
        .stop(removed.dataDir(), removed.group())
        .thenCompose(done -> erase(removed.group(), PlacementTable.peerOn(removed.dataDir())));
  }

  private CompletionStage<Boolean> erase(String group, PeerId peer) {
    return replicas.erase(group, peer, groups.settingsOf(group), machine).thenApply(done -> true);
  }

  /** Whether a peer on this node has a configuration that no longer contains the peer. */
  private CompletionStage<Boolean> knowsOfRemoval(String group, PeerId peer) {
    return groups
        .of(group)
        .admin()
        .status(peer)
        .thenApply(
            status ->
                status
                    .filter(own -> own.role() == RaftStatus.Role.FOLLOWER)
                    .filter(own -> !own.configuration().configuration().contains(peer))
                    .isPresent());
  }

  private static CompletionStage<Boolean> notDeleted() {
    return CompletableFuture.completedStage(false);
  }
}
