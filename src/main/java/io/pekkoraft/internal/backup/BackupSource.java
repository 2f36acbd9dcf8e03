package io.pekkoraft.internal.backup;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.backup.BackupInfo;
import io.pekkoraft.internal.adminapi.AdminJson;
import io.pekkoraft.internal.common.clock.ClusterClock;
import io.pekkoraft.internal.common.files.DataDirectory;
import io.pekkoraft.internal.common.util.Bytes;
import io.pekkoraft.internal.common.util.FormatVersions;
import io.pekkoraft.internal.common.util.GroupLayout;
import io.pekkoraft.internal.eventstore.replica.CompressedPage;
import io.pekkoraft.internal.eventstore.replica.Fence;
import io.pekkoraft.internal.eventstore.replica.Mutations;
import io.pekkoraft.internal.eventstore.rocksdb.StorageEngine;
import io.pekkoraft.internal.group.GroupNames;
import io.pekkoraft.internal.group.SnapshotExports;
import io.pekkoraft.internal.placement.Placement;
import io.pekkoraft.internal.placement.plan.PlacementTable;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Provides the content of one backup: a snapshot of each plain group on this node and of each
 * machine group, and a {@link ConsistentCut} of the event groups. The constructor takes them, and
 * they stay readable until {@link #close}, while the cluster goes on writing. The methods block.
 * Not thread-safe.
 */
public final class BackupSource implements BackupContent {
  private static final int CHUNK_BYTES = 256 << 10;

  /** For how long a step is repeated, for example during an election. */
  private static final Duration PATIENCE = Duration.ofSeconds(20);

  /** Lets the writers work off the requests that a failed attempt has held up. */
  private static final Duration CUT_BACKOFF = Duration.ofSeconds(1);

  /** For how long the archive waits for a machine group, before it goes on without it. */
  public static final Duration ARCHIVE_PATIENCE = Duration.ofSeconds(5);

  private static final Duration SNAPSHOT_BACKOFF = Duration.ofMillis(100);

  private final BackupNode node;
  private final BooleanSupplier isCancelled;
  private final List<SnapshotExports.Export> snapshots = new ArrayList<>();
  private final BackupManifest manifest;

  /** Empty if the node has no event store. */
  private Optional<ConsistentCut> cut = Optional.empty();

  private MachineCopies machines = MachineCopies.NONE;

  /** The number of bytes that were read of the current snapshot. */
  private long snapshotOffset;

  /**
   * @param isForArchive whether a machine group that gives no snapshot is only noted as missing.
   *     The archive must go on with the event store, and reports such a group itself
   * @throws RuntimeException with the reason if no backup can be made
   */
  public BackupSource(
      ActorSystem<?> system,
      BackupNode node,
      Optional<EventGroups> eventGroups,
      boolean isForArchive,
      BooleanSupplier isCancelled) {
    this.node = node;
    this.isCancelled = isCancelled;
    var began = ClusterClock.get(system).read().instant();
    var exports = SnapshotExports.get(system);
    var names = exports.groups();
    if (eventGroups.isPresent()) {
      names.removeIf(name -> !isPlain(system, name));
    } else if (names.contains(PlacementTable.GROUP) || hasEventStore(system)) {
      throw new IllegalStateException("This node has an event store, but has not started it yet.");
    } else if (names.isEmpty()) {
      throw new IllegalStateException("This node has not started an event store or any group yet.");
    }
    var plainGroups = new ArrayList<BackupManifest.PlainGroup>();
    try {
      for (var name : names) {
        plainGroups.add(takeSnapshot(exports, name));
      }
      if (eventGroups.isPresent()) {
        copyMachines(eventGroups.get(), isForArchive, isCancelled);
      }
      cut = eventGroups.map(data -> awaitCut(data, isCancelled));
    } catch (RuntimeException e) {
      close();
      throw e;
    }
    this.manifest =
        new BackupManifest(
            eventGroups
                .map(data -> data.placement().formatVersion())
                .orElse(FormatVersions.SUPPORTED.oldest()),
            UUID.randomUUID().toString(),
            began.toString(),
            cut.map(it -> it.layout().count()).orElse(0),
            eventGroups.map(data -> data.placement().replicas()).orElse(0),
            eventGroups.isPresent() && Placement.isClusterNode(system),
            plainGroups,
            machines.groups(),
            machines.missing());
  }

  private void copyMachines(EventGroups data, boolean isForArchive, BooleanSupplier isCancelled) {
    patiently(() -> requirePlaced(data), CUT_BACKOFF, isCancelled);
    machines = data.machines().copyAll(isForArchive ? ARCHIVE_PATIENCE : PATIENCE, isCancelled);
    if (!isForArchive && machines.problem().isPresent()) {
      throw new IllegalStateException(machines.problem().get());
    }
  }

  /** Whether a backup from this node has groups that the placement does not run. */
  public static boolean hasPlainGroups(ActorSystem<?> system) {
    return SnapshotExports.get(system).groups().stream().anyMatch(name -> isPlain(system, name));
  }

  private static boolean isPlain(ActorSystem<?> system, String group) {
    return !PlacementTable.isOfEventStore(group) && !GroupNames.get(system).isOfMachineGroup(group);
  }

  private static boolean hasEventStore(ActorSystem<?> system) {
    var directory = DataDirectory.of(system);
    return Files.isDirectory(Path.of(directory, StorageEngine.DIRECTORY));
  }

  /** Repeats the attempt to take a cut, and asks {@code isCancelled} after each failure. */
  public static ConsistentCut awaitCut(EventGroups data, BooleanSupplier isCancelled) {
    return patiently(() -> ConsistentCut.take(requirePlaced(data)), CUT_BACKOFF, isCancelled);
  }

  /** Before it is placed, this node does not know which groups the cluster has. */
  private static EventGroups requirePlaced(EventGroups data) {
    if (!data.placement().placed().toCompletableFuture().isDone()) {
      throw new IllegalStateException("The event store on this node has not started.");
    }
    return data;
  }

  private BackupManifest.PlainGroup takeSnapshot(SnapshotExports exports, String group) {
    var barrier =
        patiently(() -> exports.confirmedLeader(group).lastIndex(), SNAPSHOT_BACKOFF, isCancelled);
    var snapshot = patiently(() -> exports.export(group, barrier), SNAPSHOT_BACKOFF, isCancelled);
    snapshots.add(snapshot);
    return new BackupManifest.PlainGroup(
        group,
        snapshot.meta().position().term().value(),
        snapshot.meta().position().index().value(),
        snapshot.meta().length(),
        snapshot.voters().stream().map(PeerId::value).toList(),
        snapshot.isLocal());
  }

  private static <T> T patiently(
      Supplier<T> attempt, Duration backoff, BooleanSupplier isCancelled) {
    return patiently(attempt, PATIENCE, backoff, isCancelled);
  }

  static <T> T patiently(
      Supplier<T> attempt, Duration patience, Duration backoff, BooleanSupplier isCancelled) {
    var start = System.nanoTime();
    while (true) {
      try {
        return attempt.get();
      } catch (RuntimeException e) {
        // Unlike a sleep, a join lets the dispatcher add a thread for the replies that are awaited.
        new CompletableFuture<>()
            .completeOnTimeout(null, backoff.toMillis(), TimeUnit.MILLISECONDS)
            .join();
        if (isCancelled.getAsBoolean() || System.nanoTime() - start > patience.toNanos()) {
          throw e;
        }
      }
    }
  }

  BackupManifest manifest() {
    return manifest;
  }

  /**
   * The next bytes of a file; empty at its end. Read the files one after the other.
   *
   * @param file an index into {@link BackupManifest#files}
   */
  Bytes next(int file) {
    if (file < manifest.eventGroups()) {
      return cut.orElseThrow()
          .view(file)
          .nextPage()
          .map(BackupManifest::encodePage)
          .orElse(Bytes.EMPTY);
    }
    var index = file - manifest.eventGroups();
    var chunk =
        index < snapshots.size()
            ? snapshots.get(index).content().read(snapshotOffset, CHUNK_BYTES)
            : machines.read(index - snapshots.size(), snapshotOffset);
    snapshotOffset = chunk.size() == 0 ? 0 : snapshotOffset + chunk.size();
    return chunk;
  }

  @Override
  public GroupLayout layout() {
    return cut.orElseThrow().layout();
  }

  @Override
  public Mutations nextPage(int index) {
    var page = cut.orElseThrow().view(index).nextPage();
    return page.map(CompressedPage::decompress).orElse(Mutations.NONE);
  }

  @Override
  public List<Fence> fences() {
    return cut.orElseThrow().fences();
  }

  @Override
  public Map<String, Iterator<Bytes>> files() {
    var files = new LinkedHashMap<String, Iterator<Bytes>>();
    files.put(BackupManifest.FILE, List.of(Bytes.wrap(AdminJson.write(manifest))).iterator());
    for (var name : manifest.files()) {
      var file = files.size() - 1;
      files.put(
          name, Stream.generate(() -> next(file)).takeWhile(chunk -> chunk.size() > 0).iterator());
    }
    return files;
  }

  @Override
  public void stored(BackupInfo backup) {
    node.announce(backup);
  }

  @Override
  public void close() {
    cut.ifPresent(ConsistentCut::close);
    machines.close();
    snapshots.forEach(snapshot -> snapshot.content().close());
  }
}
