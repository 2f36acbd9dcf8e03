package io.pekkoraft.testkit;

import com.typesafe.config.ConfigValueFactory;
import io.pekkoraft.PeerId;
import io.pekkoraft.admin.RaftEvent;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.admin.health.Health;
import io.pekkoraft.admin.health.HealthReport;
import io.pekkoraft.internal.common.settings.PeerSettings;
import io.pekkoraft.internal.common.util.ClusterClock;
import io.pekkoraft.internal.common.util.SystemClock;
import io.pekkoraft.internal.eventstore.EventRequest;
import io.pekkoraft.internal.eventstore.TestEvents;
import io.pekkoraft.internal.eventstore.client.EventClient;
import io.pekkoraft.internal.eventstore.client.EventRouter;
import io.pekkoraft.internal.eventstore.client.EventServer;
import io.pekkoraft.internal.eventstore.reader.ActorHost;
import io.pekkoraft.internal.eventstore.reader.Readers;
import io.pekkoraft.internal.eventstore.regroup.Regrouper;
import io.pekkoraft.internal.eventstore.replica.NodeStore;
import io.pekkoraft.internal.eventstore.replica.SimulatedStoreRuntime;
import io.pekkoraft.internal.eventstore.replica.StoreView;
import io.pekkoraft.internal.eventstore.schema.WriteTime;
import io.pekkoraft.internal.eventstore.writer.EventWriters;
import io.pekkoraft.internal.eventstore.writer.WriterRequest;
import io.pekkoraft.internal.group.SimulatedRuntime;
import io.pekkoraft.internal.placement.ClusterPlacement;
import io.pekkoraft.internal.placement.Placement;
import io.pekkoraft.internal.placement.PlacementOperations;
import io.pekkoraft.internal.placement.StoreSettings;
import io.pekkoraft.internal.placement.node.LocalStore;
import io.pekkoraft.internal.placement.node.PlacementStorage;
import io.pekkoraft.internal.placement.node.PlacementStorage.Saved;
import io.pekkoraft.internal.placement.plan.PlacementRules;
import io.pekkoraft.internal.placement.plan.PlacementTable;
import io.pekkoraft.internal.placement.plan.PlacementTable.DataDir;
import io.pekkoraft.internal.placement.plan.PlacementTable.DataDirState;
import io.pekkoraft.internal.raft.rules.snapshot.SnapshotStorage;
import io.pekkoraft.internal.transport.PeerKey;
import io.pekkoraft.internal.transport.node.RaftNode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.BootstrapSetup;
import org.apache.pekko.actor.setup.ActorSystemSetup;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.eventstream.EventStream;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.serialization.jackson.JacksonObjectMapperProviderSetup;

/**
 * A simulated machine with a data directory. Its process runs the production placement, transport
 * logic, peers and event store.
 */
final class Host {
  private static final JacksonObjectMapperProviderSetup MAPPERS =
      JacksonObjectMapperProviderSetup.create(new SharedMappers());
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(5);
  private static final Duration RECLAIM_INTERVAL = Duration.ofSeconds(1);

  private final Hosts hosts;
  private final PeerId name;

  private Address address;
  private Volume volume;
  private Node process;
  private int starts;
  private int copies;
  private PekkoClusterModel cluster;
  private ClusterPlacement placement;
  private EventClient client;
  private EventWriters writers;
  private boolean savesTables = true;
  private Duration clockSkew = Duration.ZERO;
  private Readers readers;
  private BiConsumer<Placement, EventWriters> application = (placement, writers) -> {};

  private final class Volume implements PlacementStorage {
    private final String id = Integer.toHexString(hosts.random().nextInt());
    private final Disk disk = new Disk(hosts.world(), name, Optional.empty());
    private final Map<PeerKey, SnapshotStorage> snapshots = new HashMap<>();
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
      if (!savesTables && !saved.map(Saved::table).equals(Optional.of(next.table()))) {
        throw new UncheckedIOException(new IOException("No space left on device"));
      }
      saved = Optional.of(next);
      hosts.tableSaved(next.table());
    }
  }

  Host(Hosts hosts, int number) {
    this.hosts = hosts;
    this.name = PeerId.of("n" + number);

    this.address = new Address("pekko", "sim", name.value(), 1);
    this.volume = new Volume();
  }

  /** From the next start on, each process of this host starts an application before its peers. */
  void runInEachProcess(BiConsumer<Placement, EventWriters> next) {
    application = next;
  }

  void start() {
    if (isRunning()) {
      return;
    }
    hosts.disturb(this + " starts at " + address);
    process = new Node(hosts.world(), name, ++starts, volume.disk);
    cluster = new PekkoClusterModel(hosts, this);
    var config =
        hosts
            .settings()
            .withValue(
                "pekko-raft.event-store.node-name", ConfigValueFactory.fromAnyRef(name.value()));
    var setup =
        ActorSystemSetup.create(
            BootstrapSetup.create(config).withClassloader(new NodeClassLoader()),
            MAPPERS,
            new SystemClock.Provided(process),
            new RaftNode.TransportSetup(unused -> hosts.network().bind(process, address)),
            new NodeStore.Provided(() -> volume.disk.eventStore(process)),
            new SimulatedRuntime(
                hosts.world().random(),
                volume.snapshots,
                () -> new SimulatedSnapshots(() -> false),
                volume.disk::detectedLosses));
    hosts
        .world()
        .boot(process, () -> startPlacement(ActorSystem.create(Behaviors.empty(), "sim", setup)));
  }

  private void startPlacement(ActorSystem<?> system) {
    process.system(system);

    system
        .eventStream()
        .tell(
            new EventStream.Subscribe<>(
                RaftEvent.class,
                system.systemActorOf(
                    Behaviors.receiveMessage(this::onEvent), "events", Props.empty())));
    var raft = PeerSettings.create(system);
    placement =
        new ClusterPlacement(
            system,
            new Placement.Setup(
                hosts.groups(),
                3,
                () -> new ObservedReplica(hosts.commitOracle()),
                WriteTime::of,
                raft,
                new LocalStore(
                    NodeStore.get(system)::sizeOf, NodeStore.get(system)::spareBytes, () -> false)),
            cluster,
            Optional.of(volume));
    NodeStore.get(system).open();

    writers =
        EventWriters.start(
            system,
            placement,
            Placement.GROUP_PREFIX,
            raft,
            // Both clocks jump, so that the offsets follow: the order must hold with any clocks.
            new ClusterClock(
                () -> TestEvents.START_MICROS + hosts.time().plus(clockSkew).toNanos() / 1000,
                () -> hosts.time().plus(clockSkew).toNanos()),
            /* cores= */ 2,
            placement::formatVersion,
            placement::evictions);
    client = new EventRouter(system, placement, raft, writers);
    EventServer.start(system, placement, writers);
    readers = null;
    application.accept(placement, writers);
    placement.start();
    placement.refused().thenAccept(hosts.world()::fail);
    var own = process;
    Regrouper.start(
        placement,
        client,
        new ActorHost(system, "regrouper", () -> own.nanoTime() / 1_000_000),
        StoreSettings.of(system).regroupingRate(),
        List.of());
    system
        .scheduler()
        .scheduleWithFixedDelay(
            RECLAIM_INTERVAL,
            RECLAIM_INTERVAL,
            () -> SimulatedStoreRuntime.reclaimSpace(NodeStore.get(system), own::nanoTime),
            system.executionContext());
  }

  private Behavior<RaftEvent> onEvent(RaftEvent event) {
    var text = this + " " + event.group() + "/" + event.peer() + " " + event.description();
    hosts.record(text);
    if (event instanceof RaftEvent.RoleChanged change && change.role() == RaftStatus.Role.LEADER) {
      hosts.elected(event.group(), change.term(), this);
    }
    if (event instanceof RaftEvent.SnapshotInstalled
        && !event.group().equals(PlacementTable.GROUP)) {
      copies++;
    }
    if (event instanceof RaftEvent.PeerFailed || event instanceof RaftEvent.StateDiverged) {
      hosts.world().fail(new AssertionError(text));
    }
    return Behaviors.same();
  }

  /** Writes a table of version 0 to the disk of this stopped host. */
  void saveFirstTable(String id, List<Host> members) {
    var dataDirs = members.stream().map(Host::dataDir).toList();
    volume.save(
        new Saved(PlacementRules.firstTable(id, dataDirs, hosts.groups(), 3), new TreeSet<>()));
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
    hosts.network().powerOff(address);
  }

  /** Stops the host, which then starts with an empty disk. */
  void loseDisk() {
    losePower();
    hosts.record(this + " loses its disk");
    volume = new Volume();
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
      paused.pauseUntil(hosts.world().now() + duration.toNanos());
      hosts.later(
          duration,
          () -> {
            hosts.disturb(paused + " continues");
            paused.resume();
          });
    }
  }

  /** Sends a request from this host. The result never completes if the process ends first. */
  private <R> CompletableFuture<R> request(Supplier<CompletionStage<R>> send) {
    return CompletableFuture.supplyAsync(send, process::execute).thenCompose(reply -> reply);
  }

  <R> CompletableFuture<R> ask(EventRequest<R> request) {
    return request(() -> client.ask(client.layout(), request, REQUEST_TIMEOUT));
  }

  /** Passes a request to this host's own writer of a group, in the name of any sender. */
  void submit(int group, WriterRequest request) {
    process.execute(() -> writers.of(group).submit(List.of(request)));
  }

  /** A host that can't save a newer table goes on with the one that it has. */
  void setSavesTables(boolean saves) {
    savesTables = saves;
  }

  void setClockSkew(Duration skew) {
    hosts.record(this + " has a clock that is ahead by " + skew);
    clockSkew = skew;
  }

  /** The budget is so small that readers often lose what they have read ahead. */
  <R> CompletableFuture<R> read(Function<Readers, CompletionStage<R>> call) {
    return request(
        () -> {
          if (readers == null) {
            readers =
                new Readers(
                    client,
                    new ActorHost(process.system(), "readers", () -> 0),
                    REQUEST_TIMEOUT,
                    24 << 10);
          }
          return call.apply(readers);
        });
  }

  /** Reads this host's own replica of a group. */
  <R> CompletableFuture<R> readReplica(String group, Function<StoreView, R> reader) {
    var peer = PlacementTable.peerOn(hosts.table().dataDirNumberOf(dataDirId()).orElseThrow());
    return request(
        () -> NodeStore.get(process.system()).replica(group, peer).read(0, reader::apply));
  }

  /** How often this host has received a copy of a group's events, instead of its log. */
  int copies() {
    return copies;
  }

  <R> CompletableFuture<R> operate(Function<PlacementOperations, CompletionStage<R>> operation) {
    return request(() -> operation.apply(placement.operations().orElseThrow()));
  }

  CompletableFuture<HealthReport> health() {
    return request(
        () -> {
          var health = Health.get(process.system());
          health.require("entities", placement::problems);
          return health.ready();
        });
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
