package io.pekkoraft.internal.placement;

import io.pekkoraft.PeerId;
import io.pekkoraft.StateMachine;
import io.pekkoraft.admin.GroupCountMismatchException;
import io.pekkoraft.admin.Problem;
import io.pekkoraft.internal.common.files.DataDirectory;
import io.pekkoraft.internal.common.files.FormatMarker;
import io.pekkoraft.internal.common.settings.PeerSettings;
import io.pekkoraft.internal.common.util.Causes;
import io.pekkoraft.internal.common.util.FormatVersions;
import io.pekkoraft.internal.common.util.RaftDispatchers;
import io.pekkoraft.internal.group.PeerStorage;
import io.pekkoraft.internal.placement.driver.PlacementGroup;
import io.pekkoraft.internal.placement.driver.PlacementStateMachine;
import io.pekkoraft.internal.placement.plan.Grouping;
import io.pekkoraft.internal.placement.plan.PlacementRules;
import io.pekkoraft.internal.placement.plan.PlacementTable;
import io.pekkoraft.internal.transport.node.RaftNode;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.javadsl.RaftSettings;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.apache.pekko.Done;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Runs one replica of each event group in this actor system: more would share its disk, and protect
 * nothing. The placement group only stores the number of groups and the format version.
 */
public final class LocalPlacement implements Placement {
  public static final PeerId PEER = peer(1);

  /** The setting with which the library's tests get elections without a cluster. */
  public static final String TEST_REPLICAS = "pekko-raft-test.local-replicas";

  private final ActorSystem<?> system;
  private final Placement.Setup setup;
  private final List<PeerId> peers;
  private final Grouping grouping;
  private final List<RaftGroup> groups = new CopyOnWriteArrayList<>();
  private final CompletableFuture<Done> placed = new CompletableFuture<>();
  private final CompletableFuture<Throwable> refused = new CompletableFuture<>();
  private volatile int formatVersion = FormatVersions.SUPPORTED.oldest();
  private volatile PlacementGroup placementGroup;

  public LocalPlacement(ActorSystem<?> system, Placement.Setup setup) {
    this.system = system;
    this.setup = setup;
    this.grouping = Grouping.first(setup.groups());
    var config = system.settings().config();
    var replicas = config.hasPath(TEST_REPLICAS) ? config.getInt(TEST_REPLICAS) : 1;
    this.peers = IntStream.rangeClosed(1, replicas).mapToObj(LocalPlacement::peer).toList();
  }

  private static PeerId peer(int number) {
    return PeerId.of("r" + number);
  }

  /**
   * The number of groups that the WAL has, if it has any. The placement table confirms it later,
   * because it can be read only when its group runs.
   */
  public static Optional<Integer> storedGroupCount(ActorSystem<?> system, PeerSettings raft) {
    var count = 0;
    while (PeerStorage.usesEmbeddedJournal(raft)
        && PeerStorage.hasJournalOf(system, Placement.groupName(count), PEER)) {
      count++;
    }
    return Optional.of(count).filter(found -> found > 0);
  }

  @Override
  public void start() {
    placementGroup = new PlacementGroup(spawn(PlacementTable.GROUP, PlacementStateMachine::new));
    var founded =
        Math.min(storedGroupCount(system, setup.raft()).orElse(Integer.MAX_VALUE), setup.groups());

    for (var number = 0; number < setup.groups(); number++) {
      var name = Placement.groupName(number);
      groups.add(
          number < founded
              ? spawn(name, setup.machine())
              : RaftGroup.of(
                  system, name, Set.copyOf(peers), RaftSettings.create(setup.raft().config())));
    }
    StartupRequest.untilAnswered(system, this::readOrStoreTable)
        .thenCompose(this::activate)
        .thenAcceptAsync(table -> spawnRest(table, founded), RaftDispatchers.blocking(system))
        .whenComplete(
            (done, failure) -> {
              if (failure == null) {
                placed.complete(Done.done());
              } else {
                refused.complete(Causes.unwrapped(failure));
              }
            });
  }

  @Override
  public RaftGroup group(int number) {
    return groups.get(number);
  }

  @Override
  public Grouping grouping() {
    return grouping;
  }

  /**
   * Completes a first start that a crash has interrupted. The table must confirm the number first,
   * or a start with too many groups would leave them in the WAL, where the next start counts them.
   */
  private void spawnRest(PlacementTable table, int founded) {
    if (table.eventGroupCount() != setup.groups()) {
      throw new GroupCountMismatchException(table.eventGroupCount(), setup.groups());
    }
    IntStream.range(founded, setup.groups())
        .forEach(number -> spawn(Placement.groupName(number), setup.machine()));
  }

  /** Reads first: even a rejected table stays in the log, where it would prevent a rollback. */
  private CompletionStage<PlacementTable> readOrStoreTable() {
    return placementGroup
        .read()
        .thenCompose(
            stored ->
                stored
                    .map(CompletableFuture::completedStage)
                    .orElseGet(() -> placementGroup.store(firstTable(setup.groups()))));
  }

  private CompletionStage<PlacementTable> activate(PlacementTable table) {
    return CompletableFuture.supplyAsync(
        () -> {
          FormatMarker.raiseIfMarked(DataDirectory.of(system), table.formatVersion());
          formatVersion = table.formatVersion();
          return table;
        },
        RaftDispatchers.blocking(system));
  }

  private RaftGroup spawn(String name, Supplier<? extends StateMachine<?>> machine) {
    return RaftGroup.spawn(
        system, name, Set.copyOf(peers), machine, RaftSettings.create(setup.raft().config()));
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
    return formatVersion;
  }

  @Override
  public Upgrade upgrade() {
    var self = new UpgradeStatus.Node(system.name(), Optional.of(FormatVersions.SUPPORTED));
    return new Upgrade(
        placementGroup,
        table -> new UpgradeStatus(table.formatVersion(), List.of(self)),
        this::activate);
  }
}
