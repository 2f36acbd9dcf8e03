package io.pekkoraft.testkit;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigValueFactory;
import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.admin.RaftEvent;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.admin.backup.ArchiveStatus;
import io.pekkoraft.admin.health.Health;
import io.pekkoraft.admin.health.HealthReport;
import io.pekkoraft.internal.cluster.downing.DowningActor;
import io.pekkoraft.internal.cluster.placement.ClusterPlacement;
import io.pekkoraft.internal.cluster.placement.PlacementOperations;
import io.pekkoraft.internal.cluster.placement.node.PlacementStorage;
import io.pekkoraft.internal.cluster.placement.node.PlacementStorage.Saved;
import io.pekkoraft.internal.cluster.placement.plan.PlacementRules;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable.DataDir;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable.DataDirState;
import io.pekkoraft.internal.core.common.pekko.ResumeOnFailure;
import io.pekkoraft.internal.core.common.util.CompletionStages;
import io.pekkoraft.internal.core.common.util.Invariant;
import io.pekkoraft.internal.core.common.util.SystemClock;
import io.pekkoraft.internal.core.group.SimulatedRuntime;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotStorage;
import io.pekkoraft.internal.core.transport.PeerKey;
import io.pekkoraft.internal.core.transport.node.RaftNode;
import io.pekkoraft.internal.node.JournalEnvironment;
import io.pekkoraft.internal.node.JournalNode;
import io.pekkoraft.internal.node.NodeEnvironment;
import io.pekkoraft.internal.node.NodeExtension;
import io.pekkoraft.internal.store.EventRequest;
import io.pekkoraft.internal.store.replica.NodeStore;
import io.pekkoraft.internal.store.replica.ReadHandle;
import io.pekkoraft.internal.store.replica.StoreException;
import io.pekkoraft.internal.store.writer.WriterRequest;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.BootstrapSetup;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.ProviderSelection;
import org.apache.pekko.actor.setup.ActorSystemSetup;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.eventstream.EventStream;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.serialization.jackson.JacksonObjectMapperProviderSetup;
import org.apache.pekko.stream.SystemMaterializer;

/**
 * A simulated machine with a data directory. Each process on the host creates the production node
 * in the same way as an application's actor system does, including the persistence plugins, replica
 * placement and downing.
 */
final class Host {
  private static final JacksonObjectMapperProviderSetup MAPPERS =
      JacksonObjectMapperProviderSetup.create(new SharedMappers());
  static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(5);
  private static final Duration RECLAIM_INTERVAL = Duration.ofSeconds(1);

  /** So small that queries often lose what they have read ahead. */
  private static final int READER_BYTES = 24 << 10;

  private final Hosts hosts;
  private final PeerId name;

  private Address address;
  private Volume volume;
  private Node process;
  private final Set<String> damagedGroups = new TreeSet<>();
  private int starts;
  private int copies;
  private PekkoClusterModel cluster;
  private io.pekkoraft.internal.node.Node node;
  private JournalNode journal;
  private Config ownSettings = ConfigFactory.empty();
  private boolean savesTables = true;
  private boolean isGivenUp;
  private Duration clockSkew = Duration.ZERO;
  private long stoodStillUntil = Long.MIN_VALUE;

  private final class Volume implements PlacementStorage {
    private String id = Integer.toHexString(hosts.random().nextInt());
    private final Disk disk = new Disk(hosts.world(), name, Optional.empty());
    private final Map<PeerKey, SnapshotStorage> snapshots = new LinkedHashMap<>();
    private Optional<Saved> saved = Optional.empty();

    @Override
    public String id() {
      return id;
    }

    @Override
    public Optional<Saved> saved() {
      return saved;
    }

    @Override
    public void save(Saved next) {
      if ((!savesTables || disk.isFull())
          && !saved.map(Saved::table).equals(Optional.of(next.table()))) {
        throw new UncheckedIOException(new IOException("No space left on device"));
      }
      saved = Optional.of(next);
      hosts.tableSaved(next.table());
    }
  }

  Host(Hosts hosts, PeerId name) {
    this.hosts = hosts;
    this.name = name;

    this.address = new Address("pekko", "sim", name.value(), 1);
    this.volume = new Volume();
  }

  void start() {
    if (isRunning()) {
      return;
    }
    hosts.disturb(this + " starts at " + address);
    process = new Node(hosts.world(), name, ++starts, volume.disk);
    process.wallClockSkew(clockSkew);
    cluster = new PekkoClusterModel(hosts, this);
    var config =
        ownSettings
            .withFallback(hosts.settings())
            .withValue(
                "pekko-raft.placement.node-name", ConfigValueFactory.fromAnyRef(name.value()));
    try {
      hosts
          .world()
          .boot(
              process,
              () -> boot(ActorSystem.create(Behaviors.empty(), "sim", withArchive(setup(config)))));
    } catch (StoreException e) {
      if (!disk().hasFailedWriteBy(process)) {
        throw e;
      }
      hosts.record(this + " refuses to start, because its disk has failed");
      kill();
      restartLater();
    }
  }

  /** As a supervisor would. Otherwise the host would stay down after its disk has recovered. */
  private void restartLater() {
    var refusedStart = starts;
    hosts.later(
        Duration.ofSeconds(1),
        () -> {
          if (starts == refusedStart && hosts.all().contains(this)) {
            start();
          }
        });
  }

  private ActorSystemSetup setup(Config config) {
    return ActorSystemSetup.create(
        BootstrapSetup.create(config)
            .withClassloader(new NodeClassLoader())
            .withActorRefProvider(ProviderSelection.local()),
        MAPPERS,
        new SystemClock.Provided(process),
        new ResumeOnFailure.FailureObserver(failure -> {
          if (failure instanceof Invariant.Violation) {
            hosts.world().fail(failure);
          }
        }),
        new RaftNode.TransportSetup(unused -> hosts.network().bind(process, address)),
        new NodeStore.Provided(() -> SimulatedStore.on(volume.disk).open(process)),
        new SimulatedRuntime(
            hosts.world().random(),
            volume.snapshots,
            () -> new SimulatedSnapshots(volume.disk::isFull),
            volume.disk::detectedLosses,
            process.handlerMode()),
        new NodeEnvironment(
            (system, setup) -> new ClusterPlacement(system, setup, cluster, Optional.of(volume)),
            /* isReal= */ false),
        new JournalEnvironment(
            () -> new ObservedReplica(hosts.commitOracle()),
            /* cores= */ 2,
            hosts.hasFullPages() ? Long.MAX_VALUE : READER_BYTES));
  }

  private ActorSystemSetup withArchive(ActorSystemSetup setup) {
    return hosts
        .archive()
        .map(archive -> setup.withSetup(archive.setupFor(name.value(), dataDirId())))
        .orElse(setup);
  }

  private void boot(ActorSystem<?> system) {
    var own = process;
    var members = cluster;
    own.system(system);
    var events =
        system.systemActorOf(Behaviors.receiveMessage(this::onEvent), "events", Props.empty());
    system.eventStream().tell(new EventStream.Subscribe<>(RaftEvent.class, events));
    SystemMaterializer.get(system); // It blocks, which only a booting process may.

    // On a real node, Pekko does these two.
    ((ExtendedActorSystem) system.classicSystem())
        .systemActorOf(DowningActor.props(() -> members), "downing");
    system.registerExtension(NodeExtension.getInstance());

    node = io.pekkoraft.internal.node.Node.get(system);
    journal = JournalNode.get(system);
    node.ready()
        .exceptionally(failure -> {
          refused(failure);
          return null;
        });
    node.placement().refused().thenAccept(this::refused);
    system
        .scheduler()
        .scheduleWithFixedDelay(
            RECLAIM_INTERVAL,
            RECLAIM_INTERVAL,
            () -> NodeStore.get(system).reclaimSpace(),
            system.executionContext());
  }

  private void refused(Throwable reason) {
    if (!isGivenUp) {
      hosts.world().fail(reason);
    }
  }

  private Behavior<RaftEvent> onEvent(RaftEvent event) {
    var text = event.group() + "/" + event.peer() + " " + event.description();
    hosts.note(process, () -> text);

    if (event instanceof RaftEvent.RoleChanged change && change.role() == RaftStatus.Role.LEADER) {
      hosts.elected(event.group(), change.term(), this);
    }
    if (event instanceof RaftEvent.SnapshotInstalled
        && !event.group().equals(PlacementTable.GROUP)) {
      copies++;
    }
    if (event instanceof RaftEvent.PeerFailed
            && !disk().hasFailedWriteBy(process)
            && !damagedGroups.contains(event.group())
        || event instanceof RaftEvent.StateDiverged) {
      hosts.fail(this + " " + text);
    }
    return Behaviors.same();
  }

  /** From now on, its peer of this group may fail. That of a sound replica fails the run. */
  void expectDamageOf(String group) {
    damagedGroups.add(group);
  }

  /** Writes a table of version 0 to the disk of this stopped host. */
  void saveFirstTable(String id, List<Host> members) {
    var dataDirs = members.stream().map(Host::dataDir).toList();
    volume.save(
        new Saved(PlacementRules.firstTable(id, dataDirs, hosts.groups(), 3), new TreeSet<>()));
  }

  /** Gives this stopped host the data directory that a restore or a promotion has written. */
  void takeOver(RestoredDirectory directory) {
    volume = new Volume();
    var placement = directory.placement();
    volume.id = placement.id();
    volume.save(placement.saved().orElseThrow());
    directory.copyTo(volume.disk, volume.snapshots);
  }

  private DataDir dataDir() {
    return new DataDir(dataDirId(), name.value(), "", 1, address.toString(), DataDirState.UP);
  }

  void kill() {
    if (isRunning()) {
      hosts.disturb(this + " is killed");
      process.kill();
      volume.disk.kill();
    }
  }

  void losePower() {
    kill();
    volume.disk.losePower();
    volume
        .snapshots
        .values()
        .forEach(files -> ((SimulatedSnapshots) files).losePower(hosts.random()));
    hosts.network().powerOff(address);
  }

  /** Stops the host, which then starts with an empty disk. */
  void loseDisk() {
    losePower();
    hosts.record(this + " loses its disk");
    volume = new Volume();
  }

  /** Stops the host, which then starts with these settings of {@code pekko-raft}. */
  void reconfigure(String settings) {
    kill();
    ownSettings = ConfigFactory.parseString(settings).atPath("pekko-raft");
  }

  /** Stops the host, which then finds no snapshots of its peers. */
  void loseSnapshots() {
    losePower();
    volume.snapshots.clear();
  }

  /** Keeps the actors busy: timers expire and messages arrive, but none is handled. */
  void keepBusy(Duration duration) {
    var until = hosts.world().now() + duration.toNanos();
    stoodStillUntil = Math.max(stoodStillUntil, until);
    process.keepBusyUntil(until);
  }

  /** Whether a process of this host has been paused or busy so recently. */
  boolean stoodStillWithin(Duration duration) {
    return stoodStillUntil >= hosts.world().now() - duration.toNanos();
  }

  /** Stops the host, which then starts at another address. */
  void moveTo(Address next) {
    losePower();
    address = next;
  }

  void pause(Duration duration) {
    var paused = process;
    if (isRunning() && !paused.isPaused()) {
      hosts.disturb(this + " is paused");
      var until = hosts.world().now() + duration.toNanos();
      stoodStillUntil = Math.max(stoodStillUntil, until);
      paused.pauseUntil(until);
      hosts.later(
          duration,
          () -> {
            hosts.disturb(paused + " continues");
            paused.resume();
          });
    }
  }

  /** Sends a request from this host. The result never completes if the process ends first. */
  <R> CompletableFuture<R> request(Supplier<CompletionStage<R>> send) {
    return CompletableFuture.supplyAsync(send, process::execute).thenCompose(reply -> reply);
  }

  <R> CompletableFuture<R> ask(EventRequest<R> request) {
    return request(() -> journal.client().ask(request, REQUEST_TIMEOUT));
  }

  /** Passes a request to this host's own writer of a group, in the name of any sender. */
  void submit(int group, WriterRequest request) {
    process.execute(() -> journal.store().writers().of(group).submit(List.of(request)));
  }

  /** A host that can't save a newer table goes on with the one that it has. */
  void setSavesTables(boolean saves) {
    savesTables = saves;
  }

  /**
   * A host that the operator names as lost in a recovery may be refused by the others, and may run
   * in a Pekko Cluster of its own.
   */
  void setGivenUp(boolean givenUp) {
    isGivenUp = givenUp;
  }

  boolean isGivenUp() {
    return isGivenUp;
  }

  void setClockSkew(Duration skew) {
    hosts.record(this + " has a clock that is ahead by " + skew);
    clockSkew = skew;
    if (process != null) {
      process.wallClockSkew(skew);
    }
  }

  /** Asks the leaders of all event groups to hand over to another peer. */
  void transferLeaderships() {
    process.execute(
        () -> journal.store().groups().forEach(group -> group.admin().transferLeadership()));
  }

  /** The last index in the log of each event group's leader. */
  CompletableFuture<List<LogIndex>> lastIndexes() {
    return request(() ->
            CompletionStages.all(
                journal.store().groups().stream().map(it -> it.admin().leader()).toList()))
        .thenApply(all -> all.stream().map(it -> it.orElseThrow().lastIndex()).toList());
  }

  /** Reads this host's own replica of a group. */
  <R> CompletableFuture<R> readReplica(String group, Function<ReadHandle, R> reader) {
    var peer = PlacementTable.peerOn(hosts.table().dataDirNumberOf(dataDirId()).orElseThrow());
    return request(
        () -> NodeStore.get(process.system()).replica(group, peer).read(0, reader::apply));
  }

  /** How often this host has received a copy of a group's events, instead of its log. */
  int copies() {
    return copies;
  }

  <R> CompletableFuture<R> operate(Function<PlacementOperations, CompletionStage<R>> operation) {
    return request(() -> operation.apply(node.placement().operations().orElseThrow()));
  }

  /** Only for a running host, after {@link Hosts#useArchive}. */
  ArchiveStatus archiveStatus() {
    return journal.archive().orElseThrow().status();
  }

  CompletableFuture<HealthReport> health() {
    return request(() -> Health.get(process.system()).ready());
  }

  /** Whether this host's table or seed nodes have the address of another host. */
  boolean knowsAddressOf(Host other) {
    return cluster.seedNodes().contains(other.address)
        || table()
            .flatMap(table -> table.dataDirWithId(other.dataDirId()))
            .filter(dataDir -> dataDir.address().equals(other.address.toString()))
            .isPresent();
  }

  /** The replicas that were moved away, but are not deleted yet. */
  Set<String> removedReplicas() {
    return volume.saved.map(Saved::removed).orElseGet(TreeSet::new);
  }

  Optional<PlacementTable> table() {
    return volume.saved.map(Saved::table);
  }

  boolean isRunning() {
    return process != null && process.isAlive();
  }

  String dataDirId() {
    return volume.id;
  }

  Disk disk() {
    return volume.disk;
  }

  PeerId name() {
    return name;
  }

  Address address() {
    return address;
  }

  Node process() {
    return process;
  }

  PekkoClusterModel cluster() {
    return cluster;
  }

  @Override
  public String toString() {
    return name.value();
  }
}
