package io.pekkoraft.internal.recovery.backup;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.backup.BackupInfo;
import io.pekkoraft.internal.cluster.placement.Placement;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import io.pekkoraft.internal.core.common.clock.ClusterClock;
import io.pekkoraft.internal.core.common.files.DataDirectory;
import io.pekkoraft.internal.core.common.files.FormatMarker;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.util.CompletionStages;
import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.core.common.util.FormatVersions;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.core.common.util.SystemClock;
import io.pekkoraft.internal.core.group.ConfirmedLeader;
import io.pekkoraft.internal.core.group.GroupNames;
import io.pekkoraft.internal.core.group.GroupPeers;
import io.pekkoraft.internal.core.group.LocalSnapshots;
import io.pekkoraft.internal.core.group.StateDifferences;
import io.pekkoraft.internal.core.raft.persistence.SnapshotForBackup;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.apache.pekko.Done;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Collects the content of one backup from a running cluster, and provides it as files to a {@link
 * BackupStream} or to the archive (the continuous backup). The content consists of:
 *
 * <ul>
 *   <li>a snapshot of each plain group (a group whose peers the application spawns itself);
 *   <li>a snapshot of each machine group (a group that runs a state machine of the application on
 *       nodes that the library chooses, see {@code ClusterRaft});
 *   <li>the files of the {@link BackupContributor}: a database checkpoint (a point-in-time copy of
 *       the files) of each event group. Event groups are the Raft groups that store the event
 *       store's entities.
 * </ul>
 *
 * The cluster continues to accept writes while the files are read. {@link #close} releases the
 * files. An instance supports a single reader.
 */
public final class BackupSource implements BackupContent {

  /**
   * How long an upload to the archive retries taking a machine group's snapshot, before it
   * continues without that group.
   */
  public static final Duration ARCHIVE_PATIENCE = Duration.ofSeconds(5);

  private static final int CHUNK_BYTES = 256 << 10;
  static final Duration SNAPSHOT_BACKOFF = Duration.ofMillis(100);

  private final ActorSystem<?> system;
  private final BackupNode node;
  private final BooleanSupplier isCancelled;
  private final Instant began;
  private final List<SnapshotForBackup> snapshots = new ArrayList<>();
  private final List<RemotePlainGroups.Fetched> fetched = new ArrayList<>();
  private final List<BackupManifest.PlainGroup> plainGroups = new ArrayList<>();

  /** The newest format version among the plain groups, which are finalized one by one. */
  private int plainFormat = FormatVersions.SUPPORTED.oldest();

  private MachineCopies machines = MachineCopies.NONE;
  private List<String> silentNodes = List.of();

  /**
   * The files of the {@link BackupContributor}; empty until they have been captured, and if there
   * is no contributor.
   */
  private Optional<BackupContributor.Part> contributed = Optional.empty();

  private final PendingFiles files = new PendingFiles();

  private BackupSource(ActorSystem<?> system, BackupNode node, BooleanSupplier isCancelled) {
    this.system = system;
    this.node = node;
    this.isCancelled = isCancelled;
    this.began = ClusterClock.get(system).read().instant();
  }

  /**
   * Takes the snapshots and the database checkpoints for a new backup. This method does not block.
   * A failed attempt to take a snapshot or a checkpoint is retried for 20 seconds, after which the
   * result fails with the reason.
   */
  static CompletableFuture<BackupSource> open(
      ActorSystem<?> system,
      BackupNode node,
      Optional<BackupScope> scope,
      PlainGroupSearch search,
      BooleanSupplier isCancelled) {
    return open(system, node, scope, search, /* isForArchive= */ false, isCancelled);
  }

  /**
   * Opens a source for a base backup of the archive. An unavailable machine group must not prevent
   * the archive from backing up the event store, so its snapshot is retried only for {@link
   * #ARCHIVE_PATIENCE}. If all attempts fail, the group is listed as missing in the {@link
   * BackupManifest}, and the backup continues.
   */
  public static CompletableFuture<BackupSource> forArchive(
      ActorSystem<?> system, BackupScope scope, BooleanSupplier isCancelled) {
    var node = BackupNode.get(system);
    var search = new PlainGroupSearch(system, node, BackupExclusions.NONE);
    return open(system, node, Optional.of(scope), search, /* isForArchive= */ true, isCancelled);
  }

  private static CompletableFuture<BackupSource> open(
      ActorSystem<?> system,
      BackupNode node,
      Optional<BackupScope> scope,
      PlainGroupSearch search,
      boolean isForArchive,
      BooleanSupplier isCancelled) {
    var source = new BackupSource(system, node, isCancelled);
    return CompletableFuture.runAsync(
            () -> source.takeSnapshots(scope.isPresent(), search), RaftDispatchers.clients(system))
        .thenCompose(done -> source.awaitPlacement(scope))
        .thenCompose(done -> isForArchive ? search.findForArchive() : search.find(isCancelled))
        .thenComposeAsync(
            hosts -> {
              // The search may have waited until the application spawned a group on this node.
              source.takeNewPlainGroups(search);
              return source.fetchPlainGroups(hosts);
            },
            RaftDispatchers.clients(system))
        .thenRun(() -> source.silentNodes = search.silentNodes())
        .thenCompose(done ->
            scope
                .map(placed -> source.takePlacedGroups(placed, isForArchive))
                .orElse(CompletableFuture.completedFuture(null)))
        .thenApply(done -> source.describe(scope))
        .whenComplete((opened, failure) -> {
          if (failure != null) {
            source.close();
          }
        });
  }

  /**
   * Opens a source like {@link #open}, but only with the event groups. This is sufficient for the
   * command {@code pekko-raft ctl export}, which converts only the event store's data to JSON
   * Lines.
   */
  static CompletableFuture<BackupSource> ofContribution(
      ActorSystem<?> system, BackupNode node, BackupScope data, BooleanSupplier isCancelled) {
    var source = new BackupSource(system, node, isCancelled);
    return source.takeContribution(data).thenApply(done -> source.describe(Optional.of(data)));
  }

  /**
   * Returns the plain groups that have a peer on this node and are not excluded from backups. A
   * plain group belongs neither to the event store nor to {@code ClusterRaft}.
   */
  static List<String> plainGroups(ActorSystem<?> system) {
    return new LocalSnapshots(system).groups().stream().filter(it -> isWanted(system, it)).toList();
  }

  static boolean isWanted(ActorSystem<?> system, String group) {
    var excluded = system.settings().config().getStringList(RemotePlainGroups.EXCLUDED);
    return isPlain(system, group) && !excluded.contains(group);
  }

  private static boolean isPlain(ActorSystem<?> system, String group) {
    return !PlacementTable.isOfEventStore(group) && !GroupNames.get(system).isOfMachineGroup(group);
  }

  /**
   * Takes a snapshot of each plain group on this node. This method blocks if there are any plain
   * groups.
   */
  private void takeSnapshots(boolean hasPlacement, PlainGroupSearch search) {
    var names = new LocalSnapshots(system).groups();
    if (!hasPlacement && (names.contains(PlacementTable.GROUP) || hasPlacedData())) {
      throw new IllegalStateException(
          "This node has an event store or machine groups, but has not started them yet.");
    } else if (!hasPlacement && names.isEmpty()) {
      throw new IllegalStateException("This node has not started an event store or any group yet.");
    }
    takeNewPlainGroups(search);
  }

  private void takeNewPlainGroups(PlainGroupSearch search) {
    var local = new LocalSnapshots(system);
    var taken = plainGroups.stream().map(BackupManifest.PlainGroup::name).toList();
    plainGroups(system).stream()
        .filter(name -> search.isWanted(name) && !taken.contains(name))
        .forEach(name -> takeSnapshot(local, name));
  }

  /** Waits until this node knows the nodes of the cluster, which it must ask for their groups. */
  private CompletableFuture<Done> awaitPlacement(Optional<BackupScope> scope) {
    return BackupRetries.patiently(
        () -> {
          scope.map(BackupScope::placement).ifPresent(BackupScope::requirePlaced);
          return CompletableFuture.completedFuture(Done.done());
        },
        SystemClock.of(system),
        isCancelled);
  }

  /** Adds the plain groups that have no peer on this node, one group at a time. */
  private CompletableFuture<Void> fetchPlainGroups(Map<String, List<Address>> hosts) {
    var own = plainGroups.stream().map(BackupManifest.PlainGroup::name).toList();
    var previous = CompletableFuture.<Void>completedFuture(null);
    for (var name : hosts.keySet()) {
      if (!own.contains(name)) {
        previous =
            previous.thenCompose(done -> fetch(name, hosts.get(name))).thenAccept(fetched::add);
      }
    }
    return previous;
  }

  private CompletableFuture<RemotePlainGroups.Fetched> fetch(String group, List<Address> hosts) {
    var remote = node.remoteGroups().orElseThrow();
    return BackupRetries.patiently(
            () -> remote.fetch(group, hosts, isCancelled), SystemClock.of(system), isCancelled)
        .exceptionally(failure -> {
          throw RemotePlainGroups.missing(group, ExceptionCauses.reasonOf(failure));
        });
  }

  /** Only a node with placed groups records a mode in its data directory. */
  private boolean hasPlacedData() {
    return FormatMarker.check(Path.of(DataDirectory.of(system)))
        .map(FormatMarker::mode)
        .isPresent();
  }

  private void takeSnapshot(LocalSnapshots local, String group) {
    CompletionStages.await(requireEqualStates(system, group));
    var barrier = patiently(() -> ConfirmedLeader.of(system, group)).lastIndex();
    var snapshot = patiently(() -> local.take(group, barrier));
    var content = SnapshotForBackup.of(snapshot.content(), snapshot.meta().length());
    snapshots.add(content);
    plainFormat = Math.max(plainFormat, content.formatVersion());
    plainGroups.add(
        new BackupManifest.PlainGroup(
            group,
            snapshot.meta().position().term().value(),
            snapshot.meta().position().index().value(),
            content.length(),
            snapshot.voters().stream().map(PeerId::value).toList(),
            snapshot.isLocal()));
  }

  static CompletionStage<Done> requireEqualStates(ActorSystem<?> system, String group) {
    return new StateDifferences(new GroupPeers(system, group, PeerId.setOf())).requireNone();
  }

  private CompletableFuture<Void> takePlacedGroups(BackupScope data, boolean isForArchive) {
    var clock = SystemClock.of(system);
    return BackupRetries.patiently(() -> machineGroups(data), clock, isCancelled)
        .thenCompose(names ->
            // The archive continues with the leader's state, so that new writes stay protected.
            CompletionStages.all(
                    isForArchive
                        ? List.<CompletionStage<Done>>of()
                        : names.stream().map(it -> requireEqualStates(system, it)).toList())
                .thenCompose(equal -> copyMachines(data, names, isForArchive)))
        .thenCompose(done -> takeContribution(data));
  }

  private CompletableFuture<Void> takeContribution(BackupScope data) {
    return data.contributor()
        .map(it ->
            it.take(SystemClock.of(system), isCancelled)
                .thenAccept(part -> contributed = Optional.of(part)))
        .orElse(CompletableFuture.completedFuture(null));
  }

  private static CompletableFuture<List<String>> machineGroups(BackupScope data) {
    return data.placement().machines().servingNow().toCompletableFuture();
  }

  private CompletableFuture<Void> copyMachines(
      BackupScope data, List<String> names, boolean isForArchive) {
    var patience = isForArchive ? ARCHIVE_PATIENCE : BackupRetries.PATIENCE;
    return data.machines()
        .copy(names, patience, isCancelled)
        .thenAcceptAsync(
            copies -> {
              machines = copies;
              if (!isForArchive && copies.problem().isPresent()) {
                throw new IllegalStateException(copies.problem().get());
              }
            },
            RaftDispatchers.clients(system));
  }

  private BackupSource describe(Optional<BackupScope> scope) {
    var placement = scope.map(BackupScope::placement);
    for (var remote : fetched) {
      plainGroups.add(remote.group());
      plainFormat = Math.max(plainFormat, remote.file().formatVersion());
    }
    files.add(
        new BackupManifest(
            machines.formatVersion(
                Math.max(plainFormat, placement.map(Placement::formatVersion).orElse(0))),
            UUID.randomUUID().toString(),
            began.toString(),
            contributed.map(BackupContributor.Part::groups).orElse(List.of()),
            placement.map(Placement::replicas).orElse(0),
            placement.isPresent() && Placement.isClusterNode(system),
            plainGroups,
            machines.groups(),
            machines.missing(),
            Map.of(),
            Optional.empty()));
    contributed.ifPresent(it -> it.addTo(files));
    for (var index = 0; index < snapshots.size(); index++) {
      var content = snapshots.get(index);
      files.addLocal(plainGroups.get(index).file(), offset -> content.read(offset, CHUNK_BYTES));
    }
    fetched.forEach(it -> files.addLocal(it.group().file(), it.file()::read));
    machines.addTo(files);
    return this;
  }

  /**
   * Retries an attempt until it succeeds, and returns its result. No retry starts after {@link
   * BackupRetries#PATIENCE} has passed or the backup has been canceled. If no attempt succeeds,
   * this method throws the last failure. This method blocks.
   */
  private <T> T patiently(Supplier<CompletableFuture<T>> attempt) {
    return CompletionStages.await(
        BackupRetries.patiently(
            attempt,
            BackupRetries.PATIENCE,
            SNAPSHOT_BACKOFF,
            SystemClock.of(system),
            isCancelled));
  }

  @Override
  public List<String> files() {
    return files.files();
  }

  @Override
  public CompletableFuture<Bytes> next(String file) {
    return files.next(file);
  }

  @Override
  public List<String> silentNodes() {
    return silentNodes;
  }

  @Override
  public void stored(BackupInfo backup) {
    node.announce(backup);
  }

  @Override
  public void close() {
    contributed.ifPresent(BackupContributor.Part::close);
    machines.close();
    fetched.forEach(it -> it.file().close());
    snapshots.forEach(SnapshotForBackup::close);
  }
}
