package io.pekkoraft.internal.cluster.placement;

import io.pekkoraft.PeerId;
import io.pekkoraft.StateMachine;
import io.pekkoraft.admin.Problem;
import io.pekkoraft.internal.cluster.placement.driver.PlacementGroup;
import io.pekkoraft.internal.cluster.placement.driver.PlacementStateMachine;
import io.pekkoraft.internal.cluster.placement.plan.PlacementRules;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import io.pekkoraft.internal.core.common.files.DataDirectory;
import io.pekkoraft.internal.core.common.files.FormatMarker;
import io.pekkoraft.internal.core.common.files.NodeFormat;
import io.pekkoraft.internal.core.common.settings.LogSize;
import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.core.common.util.FormatVersions;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.core.group.PeerStorage;
import io.pekkoraft.internal.core.transport.node.RaftNode;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.javadsl.RaftSettings;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.apache.pekko.Done;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Implements {@link Placement} for an application that runs without Pekko Cluster. Each group has
 * one replica in this actor system, because further replicas would share the same disk and add no
 * protection.
 *
 * <p>The placement group (the Raft group that stores the {@link PlacementTable}) still runs, but
 * its table assigns no replicas to nodes. The table only records the number of event groups, the
 * active format version and the machine groups.
 *
 * <p>An event group is a Raft group that stores a share of the event store's entities, and a
 * machine group is a Raft group that runs a state machine of the application. The active format
 * version is the version of the formats in which the library writes its data.
 */
public final class LocalPlacement implements Placement {

  public static final PeerId PEER = peer(1);

  /**
   * The setting with which the library's own tests run several replicas of each event group and of
   * the placement group in one actor system, so that they can test elections without a cluster.
   */
  public static final String TEST_REPLICAS = "pekko-raft-test.local-replicas";

  private final ActorSystem<?> system;
  private final Placement.Setup setup;
  private final List<PeerId> peers;
  private final Map<Integer, RaftGroup> groups = new ConcurrentHashMap<>();
  private final CompletableFuture<Done> placed = new CompletableFuture<>();
  private final CompletableFuture<Throwable> refused = new CompletableFuture<>();
  private volatile OptionalInt formatVersion = OptionalInt.empty();
  private volatile PlacementGroup placementGroup;
  private volatile LocalMachineGroups machines;

  public LocalPlacement(ActorSystem<?> system, Placement.Setup setup) {
    this.system = system;
    this.setup = setup;
    var config = system.settings().config();
    var replicas = config.hasPath(TEST_REPLICAS) ? config.getInt(TEST_REPLICAS) : 1;
    this.peers = IntStream.rangeClosed(1, replicas).mapToObj(LocalPlacement::peer).toList();
  }

  private static PeerId peer(int number) {
    return PeerId.of("r" + number);
  }

  /**
   * Returns the number of consecutive event groups, starting at group 0, that already have data in
   * the embedded journal (the node's write-ahead log for its Raft peers), or 0 if the peers use
   * another journal. These groups can start immediately, without waiting until the placement group
   * runs and its table can be read.
   */
  private int groupsInJournal() {
    var count = 0;
    while (PeerStorage.usesEmbeddedJournal(setup.raft())
        && PeerStorage.hasJournalOf(system, Placement.groupName(count), PEER)) {
      count++;
    }
    return count;
  }

  @Override
  public void start() {
    Placement.governFormats(system, () -> formatVersion);
    placementGroup = new PlacementGroup(spawn(PlacementTable.GROUP, PlacementStateMachine::new));
    // Until the table has been read, start only event group 0 and the event groups that already
    // have data. The configuration may wrongly specify more event groups than the table records. A
    // surplus group that was started would leave its data in the node's write-ahead log.
    spawnGroups(setup.groups() == 0 ? 0 : Math.max(1, groupsInJournal()));
    var stored =
        StartupRequest.untilAnswered(system, this::readOrStoreTable).thenCompose(this::activate);
    machines = new LocalMachineGroups(system, placementGroup, stored);
    stored
        .thenAcceptBothAsync(
            machines.loaded(), (table, loaded) -> follow(table), RaftDispatchers.blocking(system))
        .whenComplete((done, failure) -> {
          if (failure == null) {
            placed.complete(Done.done());
          } else {
            refused.complete(ExceptionCauses.unwrapped(failure));
          }
        });
  }

  @Override
  public RaftGroup group(int number) {
    var spawned = groups.get(number);
    return spawned != null
        ? spawned
        : RaftGroup.of(system, Placement.groupName(number), Set.copyOf(peers), settings());
  }

  @Override
  public MachineGroups machines() {
    return machines;
  }

  @Override
  public int eventGroupCount() {
    return setup.groups();
  }

  private void follow(PlacementTable table) {
    var mismatch = table.groupMismatch(setup.groups());
    if (mismatch.isPresent()) {
      throw new IllegalStateException(mismatch.get());
    }
    spawnGroups(table.eventGroupCount());
  }

  private void spawnGroups(int count) {
    for (var number = groups.size(); number < count; number++) {
      groups.put(number, spawn(Placement.groupName(number), setup.machine()));
    }
  }

  private RaftSettings settings() {
    return RaftSettings.create(
        LogSize.sharedAmong(Math.max(1, setup.groups()), setup.raft().config()));
  }

  /**
   * Returns the stored placement table, or stores the initial table if there is none.
   *
   * <p>The method reads before it writes, although the placement group would ignore another initial
   * table. The ignored command would still stay in the group's log. If its table had a newer format
   * version, the previous release of this library could not read that log, so the application could
   * not return to that release.
   */
  private CompletionStage<PlacementTable> readOrStoreTable() {
    return placementGroup
        .read()
        .thenCompose(stored ->
            stored
                .map(CompletableFuture::completedStage)
                .orElseGet(() ->
                    placementGroup.store(
                        firstTable(Math.max(groups.size(), setup.groups()))
                            .withFormatVersion(NodeFormat.get(system).active()))));
  }

  private CompletionStage<PlacementTable> activate(PlacementTable table) {
    return CompletableFuture.supplyAsync(
        () -> {
          FormatMarker.raiseIfMarked(DataDirectory.of(system), table.formatVersion());
          formatVersion =
              OptionalInt.of(FormatVersions.SUPPORTED.writtenAfter(table.formatVersion()));
          return table;
        },
        RaftDispatchers.blocking(system));
  }

  private RaftGroup spawn(String name, Supplier<? extends StateMachine<?>> machine) {
    return RaftGroup.spawn(system, name, Set.copyOf(peers), machine, settings());
  }

  public static PlacementTable firstTable(int groups) {
    return PlacementRules.firstTable("local", List.of(), groups, 0).withVersion(1);
  }

  @Override
  public CompletionStage<Done> placed() {
    return placed;
  }

  @Override
  public CompletionStage<Done> opened() {
    return placed;
  }

  @Override
  public CompletionStage<Throwable> refused() {
    return refused;
  }

  @Override
  public int replicas() {
    return peers.size();
  }

  @Override
  public List<PeerId> peers(int group) {
    return peers;
  }

  @Override
  public Optional<RaftNode> node() {
    return Optional.empty();
  }

  @Override
  public Optional<Address> nodeOf(PeerId peer) {
    return Optional.empty();
  }

  @Override
  public List<Problem> problems() {
    return placed.isDone()
        ? List.of()
        : List.of(Problem.notStarted("Group " + PlacementTable.GROUP + " has not answered yet."));
  }

  @Override
  public Optional<PlacementOperations> operations() {
    return Optional.empty();
  }

  @Override
  public int formatVersion() {
    return formatVersion.orElse(FormatVersions.SUPPORTED.oldest());
  }

  @Override
  public FormatUpgrade upgrade() {
    var self = new UpgradeStatus.Node(system.name(), Optional.of(FormatVersions.SUPPORTED));
    return new FormatUpgrade(
        placementGroup,
        table ->
            new UpgradeStatus(
                FormatVersions.SUPPORTED.writtenAfter(table.formatVersion()), List.of(self)),
        this::activate);
  }
}
