package io.pekkoraft.internal.cluster.placement.plan;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.common.util.FormatVersions;
import io.pekkoraft.internal.core.common.util.GroupLayout;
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
 * Maps each group to the data directories that have its replicas. The table is the state of the
 * placement group, {@link #GROUP}, whose replicas are listed in the table like those of any other
 * group. Immutable.
 *
 * <p>A directory gets a number when it is added to the table, and numbers are never reused. The
 * number determines the id of the directory's peers: in each group, the peer on directory 3 is
 * {@code s3}. So a node that has lost its directory never starts a new peer under the id of a lost
 * peer.
 *
 * @param id distinguishes tables that were created independently
 * @param version increases with each change; 0 until the group has stored the table
 * @param formatVersion the active format version: no node writes or sends a newer format
 * @param paused whether moving replicas and leaders is paused
 * @param replicas the number of replicas that each group should have; 0 leaves the groups at their
 *     sizes, as in the table of a single JVM
 * @param highestDataDirNumber the highest number of a directory so far
 * @param dataDirs the directories by their numbers
 * @param groups the directories of each group, by the name of the group
 * @param moves the replicas that are being moved; the target directory of a move is not in {@code
 *     groups} yet
 * @param recoveries the results of loss-of-quorum recoveries
 * @param eventGroupCount the number of event groups, which never changes; 0 without the journal
 * @param evictions the last {@link Eviction#MAX_KEPT} evictions, the oldest first
 * @param members the members of the one Pekko Cluster, or the node that may found it; recorded only
 *     with the library's downing provider
 * @param replacedMembers the former members whose leases the founder in {@code members} waits for;
 *     empty once it has founded the cluster
 * @param machines the groups that run state machines of the application, by name. In a cluster,
 *     they are also in {@code groups} once they have a founder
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
  /** The name of the placement group, which stores the table. */
  public static final String GROUP = "raft-placement";

  /** The name of an event group is this prefix followed by the group's number. */
  public static final String EVENT_GROUP_PREFIX = GroupLayout.NAME_PREFIX;

  private static final String PEER_PREFIX = "s";
  private static final int LARGE_CLUSTER_VOTERS = 5;

  public PlacementTable {
    dataDirs = Collections.unmodifiableSortedMap(new TreeMap<>(dataDirs));
    groups = Collections.unmodifiableSortedMap(new TreeMap<>(groups));
    moves = List.copyOf(moves);
    evictions = evictions == null ? List.of() : List.copyOf(evictions); // JSON omits an empty list.
    members = members == null ? List.of() : members.stream().distinct().sorted().toList();
    replacedMembers = replacedMembers == null ? List.of() : List.copyOf(replacedMembers);
    machines =
        Collections.unmodifiableSortedMap(new TreeMap<>(machines == null ? Map.of() : machines));
  }

  /** The state of a machine group; see {@link MachinePlanner}. */
  public enum MachineState {
    /** The group has not had all its replicas yet. It gets no requests, so it has no data. */
    FORMING,
    SERVING
  }

  /** The state of a data directory, which determines whether the directory may have replicas. */
  public enum DataDirState {
    /** The data directory may have replicas. */
    UP,
    /** The data directory's replicas are moved to other directories, and it gets no new ones. */
    DRAINING,
    /**
     * The data directory has been away for {@code lost-after}, so its replicas are recreated on
     * other directories.
     */
    LOST,
    /** The data directory was lost while it was draining. If it returns, it continues to drain. */
    LOST_WHILE_DRAINING;

    public boolean isLost() {
      return this == LOST || this == LOST_WHILE_DRAINING;
    }

    /** The state after the data directory has been away for too long. */
    public DataDirState whenLost() {
      return switch (this) {
        case UP, LOST -> LOST;
        case DRAINING, LOST_WHILE_DRAINING -> LOST_WHILE_DRAINING;
      };
    }

    /** The state while the data directory is present. */
    DataDirState whenPresent() {
      return switch (this) {
        case UP, LOST -> UP;
        case DRAINING, LOST_WHILE_DRAINING -> DRAINING;
      };
    }
  }

  /**
   * The data directory of a node.
   *
   * @param id the id of the directory, which is saved in it
   * @param node the name of its node
   * @param zone the zone of its node; may be empty
   * @param capacity how many replicas it should have, relative to other directories
   * @param address the last known address of its node; empty until a restored directory has started
   */
  public record DataDir(
      String id, String node, String zone, int capacity, String address, DataDirState state) {
    /** The parsed {@link #address}, if the data directory has one. */
    public Optional<Address> lastAddress() {
      return address.isEmpty()
          ? Optional.empty()
          : Optional.of(AddressFromURIString.parse(address));
    }

    public DataDir withState(DataDirState next) {
      return new DataDir(id, node, zone, capacity, address, next);
    }
  }

  /** A replica that is being moved from one data directory to another, or added, or removed. */
  public record Move(String group, int from, int to) {
    /**
     * The source of an added replica, and the target of a removed one. No directory has this
     * number.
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

  /** An empty table with version 0. */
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

  /** The id of the peers on a data directory, which is the same in all groups. */
  public static PeerId peerOn(int dataDir) {
    return PeerId.of(PEER_PREFIX + dataDir);
  }

  // Reading.

  /** The data directory with this id. */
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
   * Why a node that is configured for so many event groups must not use this table; empty if it
   * may. It would send requests to the wrong groups.
   */
  public Optional<String> groupMismatch(int configured) {
    if (configured == 0 && eventGroupCount > 0) {
      return Optional.of(
          "This node includes only \"pekko-raft-cluster\", but its cluster was founded with the"
              + " journal, and this node could not serve the journal's data. That data is"
              + " unchanged. Write include classpath(\"pekko-raft\") in the configuration of this"
              + " node.");
    }
    if (configured > 0 && eventGroupCount == 0) {
      return Optional.of(
          "This node includes the journal, but its cluster was founded without the journal. The"
              + " cluster's data is unchanged. Write include classpath(\"pekko-raft-cluster\")"
              + " instead of \"pekko-raft\" in the configuration of this node. To add the journal,"
              + " make a backup, and found a new cluster with `pekko-raft backup restore --groups "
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

  /** The number in the name of an event group; empty for any other group. */
  public static Optional<Integer> numberOf(String group) {
    return GroupLayout.numberIn(group, EVENT_GROUP_PREFIX);
  }

  /** Whether this is the name of the placement group, or of any event group. */
  public static boolean isOfEventStore(String group) {
    return group.equals(GROUP) || numberOf(group).isPresent();
  }

  public boolean isMachineGroup(String group) {
    return machines.containsKey(group);
  }

  /** Whether this is a machine group that has not served yet. */
  public boolean isForming(String group) {
    return machines.get(group) == MachineState.FORMING;
  }

  /** Whether this is a machine group that may get requests. */
  public boolean isServingMachine(String group) {
    return machines.get(group) == MachineState.SERVING;
  }

  /** The number of the data directory with this id. */
  public Optional<Integer> dataDirNumberOf(String id) {
    return dataDirs.entrySet().stream()
        .filter(dataDir -> dataDir.getValue().id().equals(id))
        .map(Map.Entry::getKey)
        .findFirst();
  }

  /** The data directories on which a group has peers, including the target of a move. */
  public SortedSet<Integer> dataDirsOf(String group) {
    var dataDirNumbers = new TreeSet<>(groups.getOrDefault(group, Collections.emptySortedSet()));
    moves.stream()
        .filter(move -> move.group().equals(group) && move.hasTarget())
        .forEach(move -> dataDirNumbers.add(move.to()));
    return dataDirNumbers;
  }

  /** Whether a recovery has given up the data directory with this id. */
  public boolean isAbandoned(String dataDirId) {
    return recoveries.abandoned().contains(dataDirId);
  }

  /**
   * Whether a data directory only holds the place of a replica that a recovered group has yet to
   * get.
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
    groups.forEach(
        (group, members) -> {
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
   * The number of replicas that a group should have. With several event groups on five nodes or
   * more, two failures leave some of them a quorum. The placement group then needs one too, because
   * the member leases of all nodes depend on it.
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

  /** How many replicas have yet to be added or removed until each group has {@link #replicasOf}. */
  public int replicasToChange() {
    return replicas == 0
        ? 0
        : groups.keySet().stream()
            .mapToInt(group -> Math.abs(groups.get(group).size() - replicasOf(group)))
            .sum();
  }

  /** Whether a majority of a group's replicas is on the given data directories. */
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
   * Whether a data directory is the target of a move, so that its peer joins the existing group
   * instead of founding it.
   */
  public boolean isJoining(String group, int dataDir) {
    return moves.stream().anyMatch(move -> move.group().equals(group) && move.to() == dataDir);
  }

  public Optional<Eviction> evictionOf(NodeIncarnation node) {
    return evictions.stream().filter(eviction -> eviction.node().equals(node)).findAny();
  }

  /** The number of evictions so far, including the forgotten ones. */
  public long evictionCount() {
    return evictions.isEmpty() ? 0 : evictions.get(evictions.size() - 1).number();
  }

  /** Like {@link #evictionCount}, without those that each start of all nodes causes. */
  public long evictionsForFailures() {
    return evictionCount() - replacementCount();
  }

  private long replacementCount() {
    return evictions.isEmpty() ? 0 : evictions.get(evictions.size() - 1).replacements();
  }

  // Changes. Only withVersion changes the version.

  /** The components of a table that is being changed. */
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

  /** Adds a data directory under the next number. */
  public PlacementTable withNewDataDir(DataDir dataDir) {
    return with(it -> it.dataDirs.put(++it.highestDataDirNumber, dataDir));
  }

  public PlacementTable withDataDir(int number, UnaryOperator<DataDir> change) {
    return with(it -> it.dataDirs.computeIfPresent(number, (same, known) -> change.apply(known)));
  }

  /** Removes a data directory without replicas. */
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

  /** Removes a machine group. The nodes then delete its replicas. */
  public PlacementTable withoutMachine(String name) {
    if (!isMachineGroup(name)) {
      return this;
    }
    return with(
        it -> {
          it.machines.remove(name);
          it.groups.remove(name);
          it.moves.removeIf(move -> move.group().equals(name));
          it.recoveries = recoveries.of(it.groups.keySet());
        });
  }

  /** Gives up the replicas of a machine group, so that it is founded anew. */
  PlacementTable withMachineReset(String name) {
    return withoutMachine(name).withMachine(name, MachineState.FORMING);
  }

  /** The id of a group that this version of the table founds. It is the same on every node. */
  long newGroupId(String group, int founder) {
    var name = id + "/" + version + "/" + group + "/" + founder;
    return UUID.nameUUIDFromBytes(name.getBytes(StandardCharsets.UTF_8)).getMostSignificantBits();
  }

  /** Adds moves to the moves in progress. */
  public PlacementTable withMoves(List<Move> added) {
    return with(it -> it.moves.addAll(added));
  }

  /** Ends a move: the new peer replaces the old peer in the group. */
  public PlacementTable withCompleted(Move move) {
    if (!moves.contains(move)) {
      return this;
    }
    var members = new TreeSet<>(groups.get(move.group()));
    members.remove(move.from());
    if (!move.hasTarget()) {
      // The removal of a placeholder does not show that a recovered group has been founded.
      return withCancelled(move).withGroup(move.group(), members);
    }
    members.add(move.to());
    return withCancelled(move)
        .withGroup(move.group(), members)
        .withRecoveries(recoveries.founded(move.group()));
  }

  /** Ends a move without effect: the group keeps its old peer. */
  public PlacementTable withCancelled(Move move) {
    return with(it -> it.moves.remove(move));
  }

  public PlacementTable withEventGroupCount(int next) {
    return with(it -> it.eventGroupCount = next);
  }

  PlacementTable withRecoveries(RecoveryHistory next) {
    return with(it -> it.recoveries = next);
  }

  /** Ignores an outdated decision, so that the ends of a cut link do not evict each other. */
  public PlacementTable withEvictionIfNext(Eviction eviction) {
    return eviction.number() == evictionCount() + 1
        ? withEviction(eviction.node(), eviction.reason(), eviction.timeMillis())
        : this;
  }

  /** Evicts an incarnation, unless it is evicted already. */
  public PlacementTable withEviction(
      NodeIncarnation node, Eviction.Reason reason, long timeMillis) {
    if (evictionOf(node).isPresent()) {
      return this;
    }
    return with(
        it -> {
          var replacements = replacementCount() + (reason.isReplacement() ? 1 : 0);
          it.evictions.add(
              new Eviction(evictionCount() + 1, node, reason, timeMillis, replacements));
          it.evictions.subList(0, Math.max(0, it.evictions.size() - Eviction.MAX_KEPT)).clear();
        });
  }

  /** Records the members of a cluster that has been founded. */
  public PlacementTable withMembers(List<NodeIncarnation> next) {
    return with(
        it -> {
          it.members = next;
          it.replacedMembers = List.of();
        });
  }

  /**
   * Records the node that may found the next cluster. If it replaces a founder that was still
   * waiting, it inherits that wait. Of the incarnations at one address, only the last can run.
   */
  public PlacementTable withFounder(NodeIncarnation founder) {
    var addresses = members.stream().map(NodeIncarnation::address).toList();
    var inherited = replacedMembers.stream().filter(it -> !addresses.contains(it.address()));
    return with(
        it -> {
          it.replacedMembers = Stream.concat(inherited, members.stream()).toList();
          it.members = List.of(founder);
        });
  }
}
