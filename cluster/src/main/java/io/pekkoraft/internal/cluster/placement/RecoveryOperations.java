package io.pekkoraft.internal.cluster.placement;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.internal.cluster.placement.driver.GroupClients;
import io.pekkoraft.internal.cluster.placement.driver.PlacementGroup;
import io.pekkoraft.internal.cluster.placement.node.KnownPlacement;
import io.pekkoraft.internal.cluster.placement.plan.PlacementRules;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import io.pekkoraft.internal.cluster.placement.plan.QuorumRecovery;
import io.pekkoraft.internal.core.common.util.CompletionStages;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.apache.pekko.Done;

/**
 * The operations with which an operator handles nodes that have failed permanently. {@code
 * PlacementAdmin} describes them in detail.
 *
 * <p>{@link #declareLost} marks a node's data directory as lost, so that its replicas are
 * re-created on other nodes. {@link #plan} and {@link #recover} perform a loss-of-quorum recovery:
 * each group that can no longer elect a leader normally continues from one surviving replica, which
 * may lose acknowledged writes.
 *
 * <p>The placement table records which nodes hold the replicas of each Raft group, and the
 * placement group is the Raft group that stores this table.
 */
public final class RecoveryOperations {
  /**
   * The amount by which the table version is raised when the placement group itself is recovered.
   * The lost data directories may have saved versions that no surviving node has seen, and the
   * recovered table must supersede those versions too.
   */
  private static final long SKIPPED_VERSIONS = 1_000_000;

  private final KnownPlacement known;
  private final GroupClients groups;
  private final LastWrites lastWrites;
  private final OutdatedReplicas outdatedReplicas;
  private final PlacementGroup placementGroup;
  private final boolean hasDataDir;
  private final Function<PlacementTable, CompletionStage<Done>> applyLocally;

  RecoveryOperations(
      KnownPlacement known,
      GroupClients groups,
      LastWrites lastWrites,
      OutdatedReplicas outdatedReplicas,
      boolean hasDataDir,
      Function<PlacementTable, CompletionStage<Done>> applyLocally) {
    this.known = known;
    this.groups = groups;
    this.lastWrites = lastWrites;
    this.outdatedReplicas = outdatedReplicas;
    this.placementGroup = new PlacementGroup(groups);
    this.hasDataDir = hasDataDir;
    this.applyLocally = applyLocally;
  }

  public CompletionStage<Done> declareLost(String node) {
    return placementGroup
        .change(table -> {
          var next = table;
          for (var number : absentDataDirsOf(table, node)) {
            next =
                next.withDataDir(number, dataDir -> dataDir.withState(dataDir.state().whenLost()));
          }
          return next;
        })
        .thenCompose(applyLocally);
  }

  /**
   * Returns the numbers of the data directories that this node cannot reach. A directory that its
   * node has not opened counts as unreachable. A directory is left out if another node, which runs
   * on a reachable data directory, reports that it can reach the directory.
   */
  private SortedSet<Integer> absentDataDirs(PlacementTable table) {
    var absent = new TreeSet<>(table.dataDirs().keySet());
    for (var present : PlacementRules.dataDirNumbers(table, known.observation().dataDirs())) {
      absent.remove(present);
      known
          .ownerOf(PlacementTable.peerOn(present))
          .ifPresent(report ->
              absent.removeIf(dataDir ->
                  report.presentDataDirs().containsKey(table.dataDirs().get(dataDir).id())));
    }
    return absent;
  }

  private List<Integer> absentDataDirsOf(PlacementTable table, String node) {
    var absent = absentDataDirs(table);
    var dataDirs =
        absent.stream()
            .filter(dataDir -> table.dataDirs().get(dataDir).node().equals(node))
            .toList();
    if (dataDirs.isEmpty()) {
      throw new IllegalArgumentException(
          "There is no node "
              + node
              + ", or it still answers. Nothing was changed. The nodes that do not answer are "
              + names(table, absent)
              + ".");
    }
    return dataDirs;
  }

  private static List<String> names(PlacementTable table, Collection<Integer> dataDirs) {
    return dataDirs.stream()
        .map(dataDir -> table.dataDirs().get(dataDir).node())
        .distinct()
        .toList();
  }

  public CompletionStage<RecoveryPlan> plan(Set<String> lostNodes) {
    return examine(lostNodes).thenCompose(this::planWithTimes);
  }

  private CompletionStage<RecoveryPlan> planWithTimes(QuorumRecovery recovery) {
    var times = new HashMap<String, CompletableFuture<Optional<Instant>>>();
    for (var choice : recovery.choices()) {
      times.put(
          choice.group(), lastWrites.of(choice.group(), PlacementTable.peerOn(choice.founder())));
    }
    return CompletionStages.all(times.values())
        .thenApply(all -> planOf(recovery, group -> times.get(group).join()));
  }

  public CompletionStage<Done> recover(Set<String> lostNodes, String planId) {
    return examine(lostNodes)
        .thenCompose(recovery -> {
          var plan = planOf(recovery, group -> Optional.empty());
          var includesPlacementGroup =
              plan.groups().stream().anyMatch(group -> group.name().equals(PlacementTable.GROUP));
          // Report a missing data directory before an outdated plan, because a new plan would not
          // help on this node.
          if (includesPlacementGroup && !hasDataDir) {
            throw noDataDir(recovery);
          }
          if (!plan.id().equals(planId)) {
            throw QuorumRecovery.outdatedPlan();
          }
          if (plan.groups().isEmpty()) {
            return CompletableFuture.completedStage(Done.done());
          }
          return includesPlacementGroup
              ? replaceTable(recovery)
              : placementGroup.change(recovery::applyTo).thenCompose(applyLocally);
        });
  }

  private static IllegalStateException noDataDir(QuorumRecovery recovery) {
    var remaining = new TreeSet<>(recovery.table().dataDirs().keySet());
    remaining.removeAll(recovery.lost());
    return new IllegalStateException(
        "This node has no data directory, so it can't save the recovered placement. Nothing was"
            + " changed. Run `pekko-raft recover` with the address of one of the nodes "
            + names(recovery.table(), remaining)
            + ".");
  }

  /**
   * Applies a recovery that includes the placement group itself. That group cannot commit the
   * recovered table, so this node saves the table locally, and the other nodes receive it only by
   * gossip. This works only if this node has a data directory, because a node without one neither
   * saves nor passes on a table.
   */
  private CompletionStage<Done> replaceTable(QuorumRecovery recovery) {
    // Reject the plan if a reachable data directory has a newer table. The recovered table would
    // supersede that table (see SKIPPED_VERSIONS) without containing its changes. For example, the
    // newer table may list a new group that ClusterRaft runs. The recovered table would lack that
    // group, so the nodes would delete the group's replicas.
    if (!known.dataDirsWithVersion(recovery.table().version() + 1).isEmpty()) {
      throw QuorumRecovery.outdatedPlan();
    }
    var next =
        recovery
            .applyTo(recovery.table())
            .withVersion(recovery.table().version() + SKIPPED_VERSIONS);
    return applyLocally
        .apply(next)
        .thenApply(done -> {
          if (known.table().orElseThrow().version() < next.version()) {
            throw new IllegalStateException(
                "This node has not saved the recovered placement yet. Check its log and its"
                    + " disk, then run `pekko-raft recover` again to get a new recovery plan.");
          }
          return done;
        });
  }

  private CompletionStage<QuorumRecovery> examine(Set<String> lostNodes) {
    return CompletableFuture.completedStage(known.table())
        .thenCompose(found -> {
          var table =
              found.filter(stored -> stored.version() > 0).orElseThrow(PlacementGroup::noTable);
          var lost = lostDataDirs(table, lostNodes);
          var statuses = new ConcurrentHashMap<String, Map<PeerId, RaftStatus>>();
          var asked = new ArrayList<CompletionStage<Void>>();
          for (var group : table.groups().keySet()) {
            asked.add(
                groups.of(group).admin().status().thenAccept(all -> statuses.put(group, all)));
          }
          return CompletionStages.all(asked)
              .thenCompose(all -> findOutdatedReplicas(table, lost))
              .thenApply(outdated -> new QuorumRecovery(table, lost, statuses, outdated));
        });
  }

  /**
   * Asks all remaining nodes for the {@linkplain OutdatedReplicas outdated replicas} that earlier
   * recoveries have left, and returns the statuses of these replicas by group name.
   *
   * <p>A recovery continues a group from one surviving replica, the founding member. The other
   * surviving replicas become outdated: they are stopped, but normally stay on disk until the
   * recovered group has a leader. They are needed only if the founding member is lost too, because
   * they may then be the last copies of the data. This method therefore asks only about the groups
   * whose previous recovery chose a founding member that is now lost.
   */
  private CompletionStage<Map<String, Map<PeerId, RaftStatus>>> findOutdatedReplicas(
      PlacementTable table, Set<Integer> lost) {
    var remaining = table.dataDirs().keySet().stream().filter(it -> !lost.contains(it)).toList();
    var outdated = new HashMap<String, Map<PeerId, RaftStatus>>();
    var asked = new ArrayList<CompletionStage<Void>>();
    for (var generation : table.recoveries().generations().entrySet()) {
      var group = generation.getKey();
      if (lost.contains(generation.getValue().founder()) && !table.isForming(group)) {
        var ofGroup = new ConcurrentHashMap<PeerId, RaftStatus>();
        outdated.put(group, ofGroup);
        for (var dataDir : remaining) {
          asked.add(
              outdatedReplicas
                  .of(table, group, dataDir)
                  .thenAccept(found -> found.ifPresent(it -> ofGroup.put(it.id(), it))));
        }
      }
    }
    return CompletionStages.all(asked).thenApply(all -> outdated);
  }

  /**
   * Returns the numbers of the data directories that the recovery abandons, which means that they
   * must never be used again. These are the unreachable directories of the nodes that the operator
   * has named, and the directories that an earlier recovery has abandoned.
   *
   * <p>The operator must also name a node whose directory has merely been marked as lost after
   * {@code pekko-raft.placement.lost-after}. That mark does not prevent the node from returning
   * with its directory.
   *
   * @throws IllegalArgumentException if a named node is unknown or has no unreachable directory, or
   *     if an unreachable directory is neither on a named node nor already abandoned
   */
  private SortedSet<Integer> lostDataDirs(PlacementTable table, Set<String> lostNodes) {
    var lost = new TreeSet<Integer>();
    lostNodes.forEach(node -> lost.addAll(absentDataDirsOf(table, node)));
    table.recoveries().abandoned().forEach(id -> table.dataDirNumberOf(id).ifPresent(lost::add));
    var unnamed = absentDataDirs(table);
    unnamed.removeAll(lost);
    if (!unnamed.isEmpty()) {
      throw new IllegalArgumentException(
          "The nodes "
              + names(table, unnamed)
              + " do not answer. Nothing was changed. Start them, or name them as lost in the"
              + " arguments of `pekko-raft recover` if their data is gone permanently.");
    }
    return lost;
  }

  private static RecoveryPlan planOf(
      QuorumRecovery recovery, Function<String, Optional<Instant>> lastWrite) {
    var table = recovery.table();
    var groups =
        recovery.choices().stream()
            .<RecoveryPlan.Group>map(choice ->
                new RecoveryPlan.Group(
                    choice.group(),
                    table.dataDirs().get(choice.founder()).node(),
                    choice
                        .survivor()
                        .map(replica -> new LogPosition(replica.lastTerm(), replica.lastIndex())),
                    lastWrite.apply(choice.group()),
                    choice.survivor().flatMap(RaftStatus::dataLoss).isPresent()))
            .toList();
    var content =
        table.id()
            + recovery.lost()
            + groups.stream()
                .map(it -> List.of(it.name(), it.node(), it.last(), it.damaged()))
                .toList();
    return new RecoveryPlan(
        UUID.nameUUIDFromBytes(content.getBytes(StandardCharsets.UTF_8)).toString(),
        names(table, recovery.lost()),
        groups,
        names(table, recovery.dataDirsWithDiscardedReplicas()));
  }
}
