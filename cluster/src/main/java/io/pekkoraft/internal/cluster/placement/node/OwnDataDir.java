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
 * Keeps this node's data directory in line with the placement table, on behalf of the {@link
 * PlacementActor}. The placement table records which data directories (the storage of one node
 * each) hold the replicas of each Raft group. This class saves each new table, starts the peers
 * (the Raft actors of the replicas) that the table assigns to the directory, and deletes the peers
 * that have been moved to other nodes or whose groups have been deleted.
 *
 * <p>Not thread-safe, except where a method states otherwise.
 */
public final class OwnDataDir {
  /**
   * The maximum number of newly started peers that have not found a leader yet. While this limit is
   * reached, no further peers start, because many simultaneous elections delay each other.
   */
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

  /**
   * For each peer that no longer belongs in this directory but could not be deleted, the reason why
   * the last attempt failed.
   */
  private final Map<RemovedPeer, Throwable> deletionFailures = new LinkedHashMap<>();

  /** The deletions that are in progress, by peer. */
  private final Map<RemovedPeer, CompletionStage<Boolean>> deletions = new HashMap<>();

  /**
   * Loads the directory's id and its saved placement table. No peer is started yet.
   *
   * @param machine creates the state machine for a replica of an event group (a Raft group that
   *     stores a share of the event store's entities)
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

  /**
   * Returns true if the directory was still waiting for its replicas when the node started, for
   * example because the disk is new. That is the case if the saved table was missing or showed no
   * voting peer in this directory.
   *
   * <p>It is also the case if this directory was taking over from an earlier directory of the same
   * node, for example after a disk replacement. In that case, the saved table listed the earlier
   * directory as lost, but still showed voting peers in it, which had yet to be re-created.
   *
   * <p>This method may be called on any thread.
   */
  public boolean isNew() {
    return isNew;
  }

  Optional<PlacementTable> savedTable() {
    return saved.table();
  }

  /** Returns the groups of this directory's peers, including those that await their deletion. */
  Set<String> groupsWithData() {
    return Set.copyOf(saved.groupsWithData());
  }

  /**
   * Saves a placement table (see {@link SavedPlacement#save}).
   *
   * <p>All versions of a table normally have the same id. The id changes only if another table
   * replaces this node's uncommitted first table. This method then stops all peers, because they
   * were started with the group members that the replaced table listed.
   */
  void save(PlacementTable table) {
    var replacesFirstTable = savedTable().filter(old -> !old.id().equals(table.id())).isPresent();
    saved.save(table);
    if (replacesFirstTable) {
      stopPeers();
    }
  }

  /**
   * Starts as many of the assigned peers as the {@link StartThrottle} allows.
   *
   * <p>Besides its permanent {@link #id}, a data directory has a number, which it receives when it
   * is added to the table. The ids of the directory's peers are derived from that number. A
   * directory that was removed from the table and added again has a new number. The peers that
   * still run under the old number are then stopped first.
   *
   * @param dataDir the current number of this directory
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
   * Returns true if the table and the initialized state machines allow the peer of the given group
   * to start. While the table has version 0, only the placement group (the Raft group that
   * replicates the table) starts, because that table is uncommitted and may still be replaced. The
   * peer of a machine group (a group that runs a state machine of the application) starts only
   * after the application has initialized the group's state machine on this node.
   */
  private boolean mayStart(String group) {
    var table = knownPlacement.table().orElseThrow();
    return table.isMachineGroup(group)
        ? knownPlacement.machines().find(group).isPresent()
        : group.equals(PlacementTable.GROUP) || table.version() > 0;
  }

  /**
   * Returns the names of the groups whose peers are running on this node. This method may be called
   * on any thread.
   */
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
            .orElseGet(() ->
                new InitializedMachines.Machine(
                    group.equals(PlacementTable.GROUP) ? PlacementStateMachine::new : machine,
                    groups.settingsOf(group)));
    return PeerFactory.createHost(
        group, PlacementTable.peerOn(dataDir), founders, own.factory(), own.settings());
  }

  // Deletion of peers that no longer belong in this data directory.

  /**
   * Stops and deletes the peers that the table no longer assigns to this directory. A peer is
   * deleted only after its group has confirmed that the peer is no longer a member, or if the whole
   * machine group has been removed from the table.
   *
   * @param onEnded is called on an arbitrary thread when an attempt to delete a peer has finished,
   *     successfully or not
   */
  void deleteRemovedPeers(Consumer<DeletionResult> onEnded) {
    var removed = new ArrayList<>(saved.removedPeers());
    Collections.shuffle(
        removed,
        // Use a random order, so that groups that do not respond cannot block the deletions of
        // other groups.
        ThreadLocalRandom.current());
    var table = knownPlacement.table().orElseThrow();
    for (var peer : removed) {
      var isGroupGone =
          !PlacementTable.isOfEventStore(peer.group()) && !table.groups().containsKey(peer.group());
      if (deletions.size() < MAX_CONCURRENT_DELETIONS && !deletions.containsKey(peer)) {
        var deletion = isGroupGone ? deleteWithGroup(peer) : delete(peer);
        deletions.put(peer, deletion);
        deletion.whenComplete((isDeleted, failure) ->
            onEnded.accept(
                new DeletionResult(
                    peer,
                    failure == null && isDeleted,
                    Optional.ofNullable(failure).map(ExceptionCauses::unwrapped))));
      }
    }
  }

  /**
   * The result of an attempt to delete a peer that the table no longer assigns to this directory.
   *
   * @param isDeleted true if the peer's data was deleted. False if the attempt failed, or if the
   *     group has not yet confirmed that it has removed the peer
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
      // If this write fails, the peer stays in the saved list of peers to delete, and the deletion
      // is retried.
    } catch (UncheckedIOException e) {
      deletionFailures.put(result.peer(), e);
    }
  }

  /**
   * Returns a warning about a peer that still has to be deleted and whose last deletion attempt
   * failed, or empty if there is no such peer.
   */
  Optional<String> deletionWarning() {
    deletionFailures.keySet().retainAll(saved.removedPeers());
    return deletionFailures.entrySet().stream()
        .findFirst()
        .map(failed ->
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
                .thenApply(versioned ->
                    versioned.filter(known -> !known.configuration().contains(peer)).isPresent()
                        && !knownPlacement.peers(group).contains(peer));
    // Stop the peer once either the peer or its group reports the removal. Then ask the group again
    // before deleting the data, because the group could have added the peer back at any time until
    // the peer stopped.
    return knowsOfRemoval(group, peer)
        .thenCompose(knows -> knows ? CompletableFuture.completedStage(true) : isRemoved.get())
        .thenCompose(removed ->
            removed
                ? replicas.stop(dataDir, group).thenCompose(done -> isRemoved.get())
                : notDeleted())
        .thenCompose(removed -> removed ? erase(group, peer) : notDeleted());
  }

  /**
   * Stops and deletes a peer whose machine group is no longer in the table, without asking the
   * group for confirmation. The peer's data is no longer needed, because the table normally drops a
   * group and its replicas for one of three reasons. The group was deliberately deleted, or it has
   * never served requests, or an operator's loss-of-quorum recovery has found no surviving replica.
   * In the last case, an empty group with the same name is normally bootstrapped afterward.
   */
  private CompletionStage<Boolean> deleteWithGroup(RemovedPeer removed) {
    return replicas
        .stop(removed.dataDir(), removed.group())
        .thenCompose(done -> erase(removed.group(), PlacementTable.peerOn(removed.dataDir())));
  }

  private CompletionStage<Boolean> erase(String group, PeerId peer) {
    return replicas.erase(group, peer, groups.settingsOf(group), machine).thenApply(done -> true);
  }

  /**
   * Returns true if the given peer on this node is a follower whose configuration no longer
   * contains the peer itself.
   */
  private CompletionStage<Boolean> knowsOfRemoval(String group, PeerId peer) {
    return groups
        .of(group)
        .admin()
        .status(peer)
        .thenApply(status ->
            status
                .filter(own -> own.role() == RaftStatus.Role.FOLLOWER)
                .filter(own -> !own.configuration().configuration().contains(peer))
                .isPresent());
  }

  private static CompletionStage<Boolean> notDeleted() {
    return CompletableFuture.completedStage(false);
  }
}
