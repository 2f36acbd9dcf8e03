package io.pekkoraft.internal.cluster.placement.plan;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.common.util.FormatVersions;
import io.pekkoraft.internal.core.common.util.GroupLayout;
import io.pekkoraft.internal.core.group.GroupNames;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.AddressFromURIString;

/**
 * Records on which data directories each Raft group has its replicas. A data directory is the
 * storage of one node, and has an identity that does not depend on the node's address. Nodes use
 * the table to decide which peers to run and to find the peers on other nodes. Immutable.
 *
 * <p>The table lists three kinds of groups. <em>Event groups</em> each store a share of the
 * journal's entities. <em>Machine groups</em> run state machines of the application. The
 * <em>placement group</em>, {@link #GROUP}, replicates this table as its state, and its own
 * replicas are listed in the table like those of any other group. {@link PlacementRules} computes
 * the next version of the table.
 *
 * <p>A directory is assigned a number when it is added to the table, and numbers are never reused.
 * The number determines the id of the directory's peers: in every group, the peer on directory 3 is
 * {@code s3}. If a node loses its disk, its new directory gets a new number, so an empty peer never
 * starts under the id of a lost peer.
 *
 * @param id an identifier that distinguishes tables that were created independently of each other
 * @param version a number that increases with each change. The first table of a new cluster has
 *     version 0 until the placement group has stored it. A table that a restore creates starts at 1
 * @param formatVersion the active version of the storage and network formats. No node writes or
 *     sends a newer format, unless its release can no longer write this version
 * @param paused whether the moving of replicas and leaders is paused
 * @param replicas the number of replicas that each group should have. The value 0 leaves each group
 *     at its current size, and is used when the library runs in a single JVM without a cluster
 * @param highestDataDirNumber the highest number that has been assigned to a directory so far
 * @param dataDirs the data directories, by number
 * @param groups the numbers of the directories that hold the replicas of each group, by group name
 * @param moves the {@linkplain Move moves} of replicas that are in progress. The target directory
 *     of a move is not listed in {@code groups} until the move completes
 * @param recoveries the results of loss-of-quorum recoveries, in which an operator lets a group
 *     continue from one surviving replica
 * @param eventGroupCount the number of event groups, which never changes. It is 0 if the cluster
 *     runs without the journal
 * @param evictions the latest {@link Eviction#MAX_KEPT} decisions to remove a node from the Pekko
 *     Cluster, oldest first
 * @param members the members of the Pekko Cluster or, before that cluster exists, the node that may
 *     bootstrap it. Nodes that share this table may have formed two separate clusters. In that
 *     case, the cluster of the listed members stays, and the nodes of the other cluster are
 *     evicted. Members are recorded only if the library's downing provider is used
 * @param replacedMembers the members of the previous Pekko Cluster. The node in {@code members}
 *     waits for their member leases (their time-limited rights to stay in that cluster) to expire
 *     before it bootstraps a new cluster. It does not wait for a member that is known to have
 *     restarted. The list is empty once the new cluster exists
 * @param machines the lifecycle state of each machine group, by name. In a cluster, a machine group
 *     is also listed in {@code groups} once the directory for its first replica has been chosen
 */
public record PlacementTable(
    String id,
    long version,
    int formatVersion,
    boolean paused,
    int replicas,
    int highestDataDirNumber,
    SortedMap<Integer, DataDir> dataDirs,
    SortedMap<String, SortedSet<Integer>> groups,
    List<Move> moves,
    RecoveryHistory recoveries,
    int eventGroupCount,
    @JsonInclude(JsonInclude.Include.NON_EMPTY) List<Eviction> evictions,
    @JsonInclude(JsonInclude.Include.NON_EMPTY) List<NodeIncarnation> members,
    @JsonInclude(JsonInclude.Include.NON_EMPTY) List<NodeIncarnation> replacedMembers,
    @JsonInclude(JsonInclude.Include.NON_EMPTY) SortedMap<String, MachineState> machines)
    implements PlacementSerializable {
  /** The name of the placement group, which is the Raft group that stores the placement table. */
  public static final String GROUP = GroupNames.PLACEMENT_GROUP;

  /** The name of an event group is this prefix followed by the group's number. */
  public static final String EVENT_GROUP_PREFIX = GroupLayout.NAME_PREFIX;

  private static final String PEER_PREFIX = "s";
  private static final int LARGE_CLUSTER_VOTERS = 5;

  public PlacementTable {
    dataDirs = Collections.unmodifiableSortedMap(new TreeMap<>(dataDirs));
    groups = Collections.unmodifiableSortedMap(new TreeMap<>(groups));
    moves = List.copyOf(moves);
    // The serialized JSON omits an empty list, which is then read as null.
    evictions = evictions == null ? List.of() : List.copyOf(evictions);
    members = members == null ? List.of() : members.stream().distinct().sorted().toList();
    replacedMembers = replacedMembers == null ? List.of() : List.copyOf(replacedMembers);
    machines =
        Collections.unmodifiableSortedMap(new TreeMap<>(machines == null ? Map.of() : machines));
  }

  /**
   * The lifecycle state of a machine group, which is a Raft group that runs a state machine of the
   * application. {@link MachinePlanner} describes the transitions.
   */
  public enum MachineState {
    /**
     * The group is being bootstrapped, which lasts until it has a leader and its full number of
     * replicas. It receives no requests, so it has no data.
     */
    FORMING,
    SERVING
  }

  /** The state of a data directory, which determines whether the directory may have replicas. */
  public enum DataDirState {
    /** The data directory may have replicas. */
    UP,
    /**
     * The data directory's replicas are being moved to other directories, and it receives no new
     * replicas.
     */
    DRAINING,
    /**
     * The data directory is considered lost, so its replicas are re-created on other directories.
     * This normally happens when the directory has been unreachable for the time in the {@code
     * lost-after} setting, when its node has returned with an empty directory, or when an operator
     * declares it lost, for example in a loss-of-quorum recovery.
     */
    LOST,
    /** The data directory was lost while it was draining. If it returns, it continues to drain. */
    LOST_WHILE_DRAINING;

    public boolean isLost() {
      return this == LOST || this == LOST_WHILE_DRAINING;
    }

    /**
     * Returns the state that a data directory in this state normally enters when it is declared
     * lost.
     */
    public DataDirState whenLost() {
      return switch (this) {
        case UP, LOST -> LOST;
        case DRAINING, LOST_WHILE_DRAINING -> LOST_WHILE_DRAINING;
      };
    }

    /**
     * Returns the state that a data directory in this state has once its node is reachable, has
     * opened the directory and has recently reported its status. A lost directory normally returns
     * to the state that it had before it was lost.
     */
    DataDirState whenPresent() {
      return switch (this) {
        case UP, LOST -> UP;
        case DRAINING, LOST_WHILE_DRAINING -> DRAINING;
      };
    }
  }

  /**
   * The placement table's entry for the data directory of one node.
   *
   * @param id the id of the directory, which is stored in the directory itself
   * @param node the name of the directory's node
   * @param zone the zone of the node, which is a set of nodes that may fail together. May be empty
   * @param capacity a weight that determines how many replicas the directory should have, relative
   *     to other directories
   * @param address the last known address of the node. For a directory that was restored from a
   *     backup, the address is empty until a node has started on the directory
   */
  public record DataDir(
      String id, String node, String zone, int capacity, String address, DataDirState state) {
    /**
     * Returns the parsed {@link #address}, or empty if no address is known for the data directory.
     */
    public Optional<Address> lastAddress() {
      return address.isEmpty()
          ? Optional.empty()
          : Optional.of(AddressFromURIString.parse(address));
    }

    public DataDir withState(DataDirState next) {
      return new DataDir(id, node, zone, capacity, address, next);
    }
  }

  /**
   * A change to the replicas of one group. A move either transfers a replica from the data
   * directory with the number {@code from} to the directory with the number {@code to}, or only
   * adds a replica (it has no source), or only removes a replica (it has no target).
   */
  public record Move(String group, int from, int to) {
    /**
     * The value of {@code from} in a move that only adds a replica, and of {@code to} in a move
     * that only removes a replica. No data directory has this number.
     */
    private static final int NONE = 0;

    public static Move adding(String group, int to) {
      return new Move(group, NONE, to);
    }

    public static Move removing(String group, int from) {
      return new Move(group, from, NONE);
    }

    public boolean hasSource() {
      return from != NONE;
    }

    public boolean hasTarget() {
      return to != NONE;
    }
  }

  /** Creates a table with version 0 that has no data directories and no groups. */
  public static PlacementTable create(String id) {
    return new PlacementTable(
        id,
        0,
        FormatVersions.SUPPORTED.newest(),
        false,
        0,
        0,
        new TreeMap<>(),
        new TreeMap<>(),
        List.of(),
        RecoveryHistory.NONE,
        1,
        List.of(),
        List.of(),
        List.of(),
        new TreeMap<>());
  }

  /**
   * Returns the id of the peers on the data directory with the given number. The id is the same in
   * all groups.
   */
  public static PeerId peerOn(int dataDir) {
    return PeerId.of(PEER_PREFIX + dataDir);
  }

  // Queries.

  /** Returns the data directory with the given id, or empty if the table does not contain it. */
  public Optional<DataDir> dataDirWithId(String id) {
    return dataDirNumberOf(id).map(dataDirs::get);
  }

  /** The ids of the data directories that are not lost. */
  public List<String> expectedDataDirIds() {
    return dataDirs.values().stream()
        .filter(dataDir -> !dataDir.state().isLost())
        .map(DataDir::id)
        .toList();
  }

  /**
   * Checks a node's configured number of event groups against this table. If the numbers differ,
   * the node must not use the table, because it would send requests to the wrong groups.
   *
   * @return an error message for the operator, or empty if the numbers match
   */
  public Optional<String> groupMismatch(int configured) {
    if (configured == 0 && eventGroupCount > 0) {
      return Optional.of(
          "This node includes only \"pekko-raft-cluster\", but its cluster was bootstrapped with"
              + " the journal, and this node could not serve the journal's data. That data is"
              + " unchanged. Write include classpath(\"pekko-raft\") in the configuration of this"
              + " node.");
    }
    if (configured > 0 && eventGroupCount == 0) {
      return Optional.of(
          "This node includes the journal, but its cluster was bootstrapped without the journal."
              + " The cluster's data is unchanged. Write include classpath(\"pekko-raft-cluster\")"
              + " instead of \"pekko-raft\" in the configuration of this node. To add the journal,"
              + " make a backup, and create a new cluster with `pekko-raft backup restore --groups "
              + configured
              + "`.");
    }
    return configured == eventGroupCount
        ? Optional.empty()
        : Optional.of(
            "pekko-raft.event-store.groups = "
                + configured
                + " on this node, but the store was created with "
                + eventGroupCount
                + ". Set it to "
                + eventGroupCount
                + ". Only a restore changes the number: `pekko-raft backup restore --groups "
                + configured
                + "`.");
  }

  public static String groupName(int number) {
    return EVENT_GROUP_PREFIX + number;
  }

  /**
   * Returns the number in the name of an event group, or empty if {@code group} is not the name of
   * an event group.
   */
  public static Optional<Integer> numberOf(String group) {
    return GroupLayout.numberIn(group, EVENT_GROUP_PREFIX);
  }

  /** Returns true if {@code group} is the name of the placement group or of an event group. */
  public static boolean isOfEventStore(String group) {
    return group.equals(GROUP) || numberOf(group).isPresent();
  }

  public boolean isMachineGroup(String group) {
    return machines.containsKey(group);
  }

  /**
   * Returns true if {@code group} is a machine group that is still being bootstrapped and does not
   * serve requests yet.
   */
  public boolean isForming(String group) {
    return machines.get(group) == MachineState.FORMING;
  }

  /**
   * Returns true if {@code group} is a machine group that has finished bootstrapping and may
   * receive requests.
   */
  public boolean isServingMachine(String group) {
    return machines.get(group) == MachineState.SERVING;
  }

  /**
   * Returns the number of the data directory with the given id, or empty if the table does not
   * contain it.
   */
  public Optional<Integer> dataDirNumberOf(String id) {
    return dataDirs.entrySet().stream()
        .filter(dataDir -> dataDir.getValue().id().equals(id))
        .map(Map.Entry::getKey)
        .findFirst();
  }

  /**
   * Returns the numbers of the data directories on which a group has peers, including the target of
   * a move in progress.
   */
  public SortedSet<Integer> dataDirsOf(String group) {
    var dataDirNumbers = new TreeSet<>(groups.getOrDefault(group, Collections.emptySortedSet()));
    moves.stream()
        .filter(move -> move.group().equals(group) && move.hasTarget())
        .forEach(move -> dataDirNumbers.add(move.to()));
    return dataDirNumbers;
  }

  /**
   * Returns true if the data directory with the given id is <em>abandoned</em>: a loss-of-quorum
   * recovery has declared it permanently lost. Unlike other lost directories, it must never be used
   * again.
   */
  public boolean isAbandoned(String dataDirId) {
    return recoveries.abandoned().contains(dataDirId);
  }

  /**
   * Returns true if a data directory counts as a placeholder in the given group: the directory is
   * abandoned, and the group has an entry in {@code recoveries}. A group that was recovered after a
   * loss of quorum starts with a single real replica. So that the group keeps its size in {@code
   * groups}, the table lists {@linkplain #isAbandoned abandoned} directories in place of the
   * missing replicas. Moves then replace these placeholders with real replicas, as they replace any
   * lost directory. A placeholder that a recovery has put into the group is not a voter.
   */
  public boolean isPlaceholder(String group, int dataDir) {
    return recoveries.generations().containsKey(group) && isAbandoned(dataDirs.get(dataDir).id());
  }

  /**
   * The groups that have a peer on a data directory, including the groups with a move to that
   * directory.
   */
  public SortedSet<String> groupsOn(int dataDir) {
    var groupNames = new TreeSet<String>();
    groups.forEach((group, members) -> {
      if (members.contains(dataDir)) {
        groupNames.add(group);
      }
    });
    moves.stream()
        .filter(move -> move.to() == dataDir)
        .forEach(move -> groupNames.add(move.group()));
    return groupNames;
  }

  /**
   * Returns the number of replicas that a group should have. This is {@code replicas}, except that
   * the placement group has at least five replicas in a cluster with several event groups and at
   * least five data directories that are up.
   *
   * <p>In such a cluster, some of the event groups may still have a quorum after two nodes fail.
   * The placement group must then keep its quorum too. With the library's downing provider, the
   * nodes need that quorum to renew their member leases (their time-limited rights to stay in the
   * Pekko Cluster).
   */
  public int replicasOf(String group) {
    var needsMore =
        group.equals(GROUP)
            && replicas > 0
            && eventGroupCount() > 1
            && dataDirs.values().stream().filter(it -> it.state() == DataDirState.UP).count()
                >= LARGE_CLUSTER_VOTERS;
    return needsMore ? Math.max(replicas, LARGE_CLUSTER_VOTERS) : replicas;
  }

  /**
   * Returns how many replicas still have to be added or removed in total until each group has the
   * number that {@link #replicasOf} requires.
   */
  public int replicasToChange() {
    return replicas == 0
        ? 0
        : groups.keySet().stream()
            .mapToInt(group -> Math.abs(groups.get(group).size() - replicasOf(group)))
            .sum();
  }

  /**
   * Returns true if a majority of a group's replicas is on the given data directories. {@linkplain
   * #isPlaceholder Placeholders} are not counted as replicas.
   */
  public boolean hasQuorumOn(String group, Set<Integer> present) {
    var voters =
        groups.get(group).stream().filter(dataDir -> !isPlaceholder(group, dataDir)).toList();
    return 2 * voters.stream().filter(present::contains).count() > voters.size();
  }

  /** Whether a data directory is draining or lost, and has no replicas left. */
  public boolean isDrained(int dataDir) {
    return dataDirs.get(dataDir).state() != DataDirState.UP && groupsOn(dataDir).isEmpty();
  }

  /**
   * Returns true if a data directory is the target of a move in the given group. The peer on that
   * directory then joins the existing group instead of bootstrapping the group.
   */
  public boolean isJoining(String group, int dataDir) {
    return moves.stream().anyMatch(move -> move.group().equals(group) && move.to() == dataDir);
  }

  public Optional<Eviction> evictionOf(NodeIncarnation node) {
    return evictions.stream().filter(eviction -> eviction.node().equals(node)).findAny();
  }

  /**
   * Returns the total number of evictions so far, including old evictions that the table no longer
   * keeps.
   */
  public long evictionCount() {
    return evictions.isEmpty() ? 0 : evictions.get(evictions.size() - 1).number();
  }

  /**
   * Returns the number of evictions that indicate a failure. Unlike {@link #evictionCount}, it
   * excludes the former members that are evicted as a precaution when a new Pekko Cluster replaces
   * theirs, as happens at every restart of all nodes (see {@link Eviction.Reason#isReplacement}).
   */
  public long evictionsForFailures() {
    return evictionCount() - replacementCount();
  }

  private long replacementCount() {
    return evictions.isEmpty() ? 0 : evictions.get(evictions.size() - 1).replacements();
  }

  // Methods that return a changed copy of the table. Only withVersion changes the version.

  /**
   * A mutable copy of a table's components, which the {@code with...} methods modify to build a new
   * table.
   */
  private static final class Draft {
    long version;
    int formatVersion;
    boolean paused;
    int replicas;
    int highestDataDirNumber;
    final SortedMap<Integer, DataDir> dataDirs;
    final SortedMap<String, SortedSet<Integer>> groups;
    final List<Move> moves;
    RecoveryHistory recoveries;
    int eventGroupCount;
    final List<Eviction> evictions;
    List<NodeIncarnation> members;
    List<NodeIncarnation> replacedMembers;
    final SortedMap<String, MachineState> machines;

    Draft(PlacementTable table) {
      version = table.version;
      formatVersion = table.formatVersion;
      paused = table.paused;
      replicas = table.replicas;
      highestDataDirNumber = table.highestDataDirNumber;
      dataDirs = new TreeMap<>(table.dataDirs);
      groups = new TreeMap<>(table.groups);
      moves = new ArrayList<>(table.moves);
      recoveries = table.recoveries;
      eventGroupCount = table.eventGroupCount;
      evictions = new ArrayList<>(table.evictions);
      members = table.members;
      replacedMembers = table.replacedMembers;
      machines = new TreeMap<>(table.machines);
    }
  }

  private PlacementTable with(Consumer<Draft> change) {
    var it = new Draft(this);
    change.accept(it);
    return new PlacementTable(
        id,
        it.version,
        it.formatVersion,
        it.paused,
        it.replicas,
        it.highestDataDirNumber,
        it.dataDirs,
        it.groups,
        it.moves,
        it.recoveries,
        it.eventGroupCount,
        it.evictions,
        it.members,
        it.replacedMembers,
        it.machines);
  }

  public PlacementTable withVersion(long next) {
    return with(it -> it.version = next);
  }

  public PlacementTable withFormatVersion(int next) {
    return with(it -> it.formatVersion = next);
  }

  public PlacementTable withPaused(boolean next) {
    return with(it -> it.paused = next);
  }

  public PlacementTable withReplicas(int next) {
    return with(it -> it.replicas = next);
  }

  /**
   * Returns a table with an additional data directory, which is assigned the next unused number.
   */
  public PlacementTable withNewDataDir(DataDir dataDir) {
    return with(it -> it.dataDirs.put(++it.highestDataDirNumber, dataDir));
  }

  public PlacementTable withDataDir(int number, UnaryOperator<DataDir> change) {
    return with(it -> it.dataDirs.computeIfPresent(number, (same, known) -> change.apply(known)));
  }

  /**
   * Returns a table without the given data directory.
   *
   * @throws IllegalStateException if the directory still has replicas or is the target of a move
   */
  public PlacementTable withoutDataDir(int number) {
    if (!groupsOn(number).isEmpty()) {
      throw new IllegalStateException(
          "Data directory " + number + " can't be removed: it has replicas of " + groupsOn(number));
    }
    return with(it -> it.dataDirs.remove(number));
  }

  public PlacementTable withGroup(String name, SortedSet<Integer> members) {
    return with(it -> it.groups.put(name, members));
  }

  public PlacementTable withMachine(String name, MachineState state) {
    return with(it -> it.machines.put(name, state));
  }

  /**
   * Returns a table without the given machine group. When the nodes receive that table, they delete
   * their replicas of the group.
   */
  public PlacementTable withoutMachine(String name) {
    if (!isMachineGroup(name)) {
      return this;
    }
    return with(it -> {
      it.machines.remove(name);
      it.groups.remove(name);
      it.moves.removeIf(move -> move.group().equals(name));
      it.recoveries = recoveries.of(it.groups.keySet());
    });
  }

  /**
   * Returns a table in which a machine group has no replicas and is forming again, so that the
   * group is bootstrapped from scratch.
   */
  PlacementTable withMachineReset(String name) {
    return withoutMachine(name).withMachine(name, MachineState.FORMING);
  }

  /**
   * Returns the id for a group that is bootstrapped on the data directory {@code founder} from this
   * version of the table. The id is deterministic, so every node computes the same value.
   */
  long newGroupId(String group, int founder) {
    var name = id + "/" + version + "/" + group + "/" + founder;
    return UUID.nameUUIDFromBytes(name.getBytes(StandardCharsets.UTF_8)).getMostSignificantBits();
  }

  /** Adds moves to the moves in progress. */
  public PlacementTable withMoves(List<Move> added) {
    return with(it -> it.moves.addAll(added));
  }

  /**
   * Returns a table in which a move has completed: the move is removed, and the group's replicas
   * include its target (if any) and no longer include its source (if any). Returns this table if
   * the move is not in progress.
   */
  public PlacementTable withCompleted(Move move) {
    if (!moves.contains(move)) {
      return this;
    }
    var members = new TreeSet<>(groups.get(move.group()));
    members.remove(move.from());
    if (!move.hasTarget()) {
      // Do not call recoveries.founded here. After a loss-of-quorum recovery, that call records
      // that the group has been bootstrapped again, which prevents a second bootstrap. A move
      // without a target does not prove that, because it may just remove a placeholder (see
      // isPlaceholder).
      return withCancelled(move).withGroup(move.group(), members);
    }
    members.add(move.to());
    return withCancelled(move)
        .withGroup(move.group(), members)
        .withRecoveries(recoveries.founded(move.group()));
  }

  /**
   * Returns a table in which a move is cancelled: the move is removed, and the group keeps its
   * previous replicas.
   */
  public PlacementTable withCancelled(Move move) {
    return with(it -> it.moves.remove(move));
  }

  public PlacementTable withEventGroupCount(int next) {
    return with(it -> it.eventGroupCount = next);
  }

  PlacementTable withRecoveries(RecoveryHistory next) {
    return with(it -> it.recoveries = next);
  }

  /**
   * Returns a table with the proposed eviction added, but only if the proposal has the next
   * sequence number. Any other number normally means that the proposer did not know of the latest
   * eviction, so the proposal is ignored. This prevents two nodes that cannot reach each other from
   * evicting each other.
   */
  public PlacementTable withEvictionIfNext(Eviction eviction) {
    return eviction.number() == evictionCount() + 1
        ? withEviction(eviction.node(), eviction.reason(), eviction.timeMillis())
        : this;
  }

  /**
   * Returns a table that records the eviction of one run of a node (a {@link NodeIncarnation}) from
   * the Pekko Cluster. Returns this table if it already contains an eviction of that incarnation.
   */
  public PlacementTable withEviction(
      NodeIncarnation node, Eviction.Reason reason, long timeMillis) {
    if (evictionOf(node).isPresent()) {
      return this;
    }
    return with(it -> {
      var replacements = replacementCount() + (reason.isReplacement() ? 1 : 0);
      it.evictions.add(new Eviction(evictionCount() + 1, node, reason, timeMillis, replacements));
      it.evictions.subList(0, Math.max(0, it.evictions.size() - Eviction.MAX_KEPT)).clear();
    });
  }

  /**
   * Returns a table that records the members of a Pekko Cluster that has been bootstrapped. The
   * list {@code replacedMembers} is cleared.
   */
  public PlacementTable withMembers(List<NodeIncarnation> next) {
    return with(it -> {
      it.members = next;
      it.replacedMembers = List.of();
    });
  }

  /**
   * Returns a table that records {@code founder} as the node that may bootstrap the next Pekko
   * Cluster. The current members move to {@code replacedMembers}, so that the founder can wait for
   * their member leases to expire.
   *
   * <p>The table may already record an earlier founder that never formed its cluster. The new
   * founder must then also wait for the nodes that are already in {@code replacedMembers}. Such a
   * node is dropped from the list if a current member has the same address, because only the latest
   * incarnation at an address can still be running.
   */
  public PlacementTable withFounder(NodeIncarnation founder) {
    var addresses = members.stream().map(NodeIncarnation::address).toList();
    var inherited = replacedMembers.stream().filter(it -> !addresses.contains(it.address()));
    return with(it -> {
      it.replacedMembers = Stream.concat(inherited, members.stream()).toList();
      it.members = List.of(founder);
    });
  }
}
