package io.pekkoraft.testkit;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.pekkoraft.Tickets;
import io.pekkoraft.cluster.javadsl.ClusterRaft;
import io.pekkoraft.internal.cluster.placement.Placement;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.node.JournalNode;
import io.pekkoraft.internal.ops.adminapi.ErasureApi;
import io.pekkoraft.internal.ops.adminapi.ErasureApi.ErasureRequest;
import io.pekkoraft.internal.ops.erasure.ClusterErasure;
import io.pekkoraft.internal.recovery.archive.ArchiveDamage;
import io.pekkoraft.internal.recovery.archive.SimulatedArchive;
import io.pekkoraft.internal.recovery.backup.SimulatedBackupStream;
import io.pekkoraft.internal.recovery.objectstore.ObjectStore;
import io.pekkoraft.internal.store.EventRecord;
import io.pekkoraft.internal.store.EventRequest.Append;
import io.pekkoraft.internal.store.EventRequest.DeleteEvents;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.Payload;
import io.pekkoraft.internal.store.TestEvents;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.lock.Locks;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * One cluster in a disaster recovery simulation: three hosts with their own archive (the continuous
 * backup), their clients, and methods that run the {@code ctl} commands. The clients append events,
 * draw tickets from one machine group (a Raft group that runs an application's state machine), and
 * acquire a lock in another machine group. Each acknowledged request is reported to the {@link
 * DisasterOracle}.
 */
final class DisasterCluster {
  private static final String EVENT_TYPE = "Order";
  private static final Duration REQUEST_INTERVAL = Duration.ofMillis(600);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(250);
  private static final String SETTINGS =
      "pekko-raft.archive { interval = 1s, machine-interval = 5s }\n"
          + "pekko-raft.placement.lost-after = 60s";

  final Hosts hosts;
  final SimulatedArchive archive;
  final DisasterOracle oracle;

  private final String name;
  private final Map<Node, CompletableFuture<Clients>> clients = new HashMap<>();
  private int entities;
  private boolean hasLoad;
  private boolean isStopped;
  private boolean isDestroyed;
  private boolean isArchiveLost;
  private boolean isArchiveReadOnly;
  private Duration archiveLatency = Duration.ZERO;

  /** The clients of the machine groups in one process. */
  private record Clients(RaftGroup tickets, Locks locks) {}

  /** The hosts are not started yet. */
  DisasterCluster(Hosts hosts, String name) {
    this.hosts = hosts;
    this.name = name;
    this.archive = hosts.useArchive();
    this.oracle = new DisasterOracle(hosts, name);
    hosts.configure(SETTINGS);
    hosts.commitOracle().onWrite((write, stamp) -> oracle.committed(stamp));
    sendRequests();
  }

  // The clients.

  private void sendRequests() {
    if (isDestroyed) {
      return;
    }
    hosts.later(hosts.upTo(REQUEST_INTERVAL), this::sendRequests);
    if (isStopped) {
      hosts.all().forEach(Host::kill); // The end of a fault may have started a host again.
    }
    hosts.running().forEach(this::clientsOf);
    if (hasLoad && !hosts.running().isEmpty()) {
      var host = hosts.anyOf(hosts.running());
      switch (hosts.random().nextInt(6)) {
        case 0 -> drawTicket(host);
        case 1 -> acquireLock(host);
        default -> appendEvent(host);
      }
    }
  }

  private CompletableFuture<Clients> clientsOf(Host host) {
    var system = host.process().system();
    return clients.computeIfAbsent(
        host.process(),
        process ->
            host.request(() -> {
              var raft = ClusterRaft.get(system);
              var locks = Locks.start(system, raft.init("locks", Locks::stateMachine));
              return CompletableFuture.completedStage(
                  new Clients(raft.init("tickets", Tickets::new), locks));
            }));
  }

  private <R> CompletableFuture<R> request(Host host, Function<Clients, CompletionStage<R>> send) {
    return clientsOf(host).thenCompose(own -> host.request(() -> send.apply(own)));
  }

  CompletableFuture<?> appendEvent(Host host) {
    var id = EVENT_TYPE + "|" + name + ++entities;
    var sentAt = hosts.wallTime();
    return append(host, id, "event").thenRun(() -> oracle.appended(id, sentAt));
  }

  private static CompletableFuture<?> append(Host host, String id, String text) {
    var payload = new Payload(1, "", Bytes.wrap(text.getBytes(ISO_8859_1)));
    var event = new EventRecord(1, 0, "writer", payload, "", Optional.empty(), Set.of());
    return host.ask(new Append(id, Append.ANY, List.of(event)));
  }

  CompletableFuture<?> drawTicket(Host host) {
    var sentAt = hosts.wallTime();
    return request(host, it -> it.tickets().propose(new Tickets.Draw()))
        .thenAccept(ticket -> oracle.drew(ticket, sentAt));
  }

  private void acquireLock(Host host) {
    var sentAt = hosts.wallTime();
    request(host, it -> it.locks().tryAcquire("lock"))
        .thenAccept(held ->
            held.ifPresent(lock -> {
              oracle.acquired(lock.token(), sentAt);
              lock.release();
            }));
  }

  // Starting and stopping.

  /** Starts a cluster that has no data, and returns when a standby could follow it. */
  void found() {
    hosts.settle();
    beginLoad();
  }

  /** Starts the hosts, and returns what they have before the first client writes. */
  DisasterOracle.Content startOn(List<RestoredDirectory> directories) {
    var files = new TreeMap<String, byte[]>();
    for (var index = 0; index < directories.size(); index++) {
      var host = hosts.host(index + 1);
      host.takeOver(directories.get(index));
      SimulatedStore.on(host.disk())
          .files()
          .allFiles()
          .forEach((file, bytes) -> files.put(host + ":" + file, bytes));
    }
    hosts.settle();
    var events = storedEvents();
    var count = new AtomicLong(-1);
    hosts.repeat(
        "the tickets can be read",
        () ->
            request(hosts.host(1), it -> it.tickets().read(new Tickets.Count()))
                .thenAccept(count::set),
        () -> count.get() >= 0);
    awaitBaseBackup();
    for (var object : archive.named("")) {
      files.put("its archive:" + object, archive.archive().store().get(object).orElseThrow());
    }
    return new DisasterOracle.Content(events, count.get(), files);
  }

  private Set<String> storedEvents() {
    var ids = new HashSet<String>();
    var feed = new Feed(Feed.Kind.EVENTS_BY_TYPE, EVENT_TYPE);
    for (var number = 0; number < hosts.groups(); number++) {
      var group = Placement.groupName(number);
      var read = hosts.anyOf(hosts.all()).readReplica(group, it -> TestEvents.entries(it, feed));
      hosts.resultOf(read).orElseThrow().forEach(entry -> ids.add(entry.persistenceId()));
    }
    return ids;
  }

  private void awaitBaseBackup() {
    hosts.await(
        this + " has a base backup",
        () -> hosts.running().stream().anyMatch(it -> it.archiveStatus().newest().isPresent()));
  }

  void beginLoad() {
    hasLoad = true;
    requireWrites();
    awaitBaseBackup();
  }

  /** Requires that the event groups and a machine group acknowledge writes soon. */
  void requireWrites() {
    for (var write :
        List.<Function<Host, CompletableFuture<?>>>of(this::appendEvent, this::drawTicket)) {
      var isAcknowledged = new AtomicBoolean();
      hosts.repeat(
          this + " accepts writes",
          () -> write.apply(anyHost()).thenRun(() -> isAcknowledged.set(true)),
          isAcknowledged::get);
    }
  }

  void stop() {
    hosts.record(this + " is stopped");
    isStopped = true;
    hosts.all().forEach(Host::losePower);
  }

  void start() {
    if (isStopped && !isDestroyed) {
      isStopped = false;
      oracle.expectFaultsUntil(hosts.wallTime());
      hosts.all().forEach(Host::start);
    }
  }

  /** Stops the hosts for good. Their disks are lost. */
  void destroy() {
    stop();
    hosts.record(this + " is lost");
    hosts.faults().awaitEnd();
    hosts.runFor(Duration.ofSeconds(1)); // A host may be about to restart after a failed start.
    hosts.all().forEach(Host::kill);
    isDestroyed = true;
  }

  /** The guide's way to open a cluster whose archive is lost. It gives up all standbys. */
  void restartWithoutFinalSegment() {
    hosts.record("OPERATOR restarts " + this + " with final-segment = off");
    oracle.opensByForce(new CompletableFuture<>());
    stop();
    hosts.configure("pekko-raft.archive.final-segment = off");
    start();
  }

  boolean isRunning() {
    return !isStopped && !hosts.running().isEmpty();
  }

  boolean isDestroyed() {
    return isDestroyed;
  }

  // The commands of ctl.

  private Host anyHost() {
    return hosts.anyOf(hosts.running().isEmpty() ? hosts.all() : hosts.running());
  }

  /** Sends a command to any host. The result fails if that host stops before it has answered. */
  private <R> CompletableFuture<R> ctl(
      String command, Function<JournalNode, CompletionStage<R>> send) {
    var host = anyHost();
    var process = host.process();
    hosts.record("OPERATOR ctl " + command + " on " + host);
    var result = host.request(() -> send.apply(JournalNode.get(process.system())));
    failWhenKilled(process, result);
    return result.whenComplete((done, failure) ->
        hosts.note(
            process,
            () -> "ctl " + command + (failure == null ? " succeeds" : " fails: " + failure)));
  }

  private void failWhenKilled(Node process, CompletableFuture<?> result) {
    if (!process.isAlive()) {
      result.completeExceptionally(new IOException("The node does not answer."));
    } else if (!result.isDone()) {
      hosts.later(POLL_INTERVAL, () -> failWhenKilled(process, result));
    }
  }

  CompletableFuture<?> close() {
    return ctl("close", node -> node.archive().orElseThrow().orderlyStop().close());
  }

  CompletableFuture<?> open(boolean isForced) {
    var result =
        ctl(
            isForced ? "open --force" : "open",
            node -> node.archive().orElseThrow().orderlyStop().open(isForced));
    if (isForced) {
      oracle.opensByForce(result);
    }
    return result;
  }

  CompletableFuture<?> requestBase() {
    return ctl("request-base", node -> node.archive().orElseThrow().requestBase());
  }

  /** The node's part of {@code ctl backup}. The result is the stream that the node sends. */
  CompletableFuture<byte[]> streamBackup() {
    return ctl("backup", node -> SimulatedBackupStream.read(World.currentNode().system()));
  }

  /** Tells the archiver of damage that a command has found. */
  void reportDamage(ArchiveDamage damage) {
    ctl(
        "reports damage",
        node -> node.archive().orElseThrow().reportDamage(damage).thenRun(() -> {}));
  }

  /** Writes a customer's secret. The result is a task that runs {@code ctl erase} for it. */
  CompletableFuture<Supplier<CompletableFuture<?>>> addCustomer() {
    var id = "Customer|" + name + ++entities;
    var secret = "the secret of " + id + ".";
    return append(anyHost(), id, secret).thenApply(done -> () -> erase(id, secret));
  }

  private CompletableFuture<?> erase(String id, String secret) {
    return ctl(
        "erase " + id,
        node -> {
          var request =
              new ErasureRequest(UUID.randomUUID(), Optional.empty(), Optional.of(id), false);
          var erasure = node.maintenance().erasure();
          var process = World.currentNode();
          return node.client()
              .ask(new DeleteEvents(id, 1), Host.REQUEST_TIMEOUT)
              .thenCompose(deleted -> erasure.begin(request))
              .thenCompose(report -> awaitErasure(process, erasure, request, report))
              .thenRun(() -> oracle.erased(secret));
        });
  }

  private static CompletionStage<?> awaitErasure(
      Node process,
      ClusterErasure erasure,
      ErasureRequest request,
      ErasureApi.ErasureReport report) {
    if (report.remaining().isEmpty()) {
      return CompletableFuture.completedStage(report);
    } else if (report.erasing().isEmpty()) {
      return CompletableFuture.failedStage(
          new IOException("Still to erase: " + report.remaining()));
    }
    return process
        .orTimeout(new CompletableFuture<ErasureApi.ErasureReport>(), POLL_INTERVAL)
        .exceptionallyCompose(timeout -> erasure.progress(request))
        .thenCompose(next -> awaitErasure(process, erasure, request, next));
  }

  // The archive, as the command line sees it.

  /**
   * @param interleaving the share of the requests during which other processes run
   */
  ObjectStore connect(SimulatedCommand<?> command, ObjectStore store, double interleaving) {
    var isArchive = store == archive.store();
    return command.connect(
        store,
        () -> {
          if (isArchive && !archiveLatency.isZero()) {
            return hosts.upTo(archiveLatency);
          }
          return hosts.random().nextDouble() < interleaving
              ? hosts.upTo(Duration.ofMillis(20))
              : Duration.ZERO;
        },
        () -> isArchive && isArchiveReadOnly);
  }

  void slowArchiveDown(Duration maxLatency) {
    archiveLatency = maxLatency;
  }

  /** Each process, also each command, caches the absence of names until {@link #healArchive}. */
  void cacheAbsentNames() {
    archive.cacheAbsentNames(() -> Optional.ofNullable(World.currentNode()));
  }

  /** The command line may only read the archive. The hosts still write to it. */
  void makeArchiveReadOnly() {
    isArchiveReadOnly = true;
  }

  /** Makes each later request fail, also after {@link #healArchive}. */
  void loseArchive() {
    hosts.record("FAULT the archive of " + this + " is lost");
    isArchiveLost = true;
    oracle.expectFaultsUntil(Instant.MAX);
    archive.failWhen(() -> true);
  }

  boolean isArchiveLost() {
    return isArchiveLost;
  }

  void healArchive() {
    if (!isArchiveLost) {
      archive.heal();
      isArchiveReadOnly = false;
      archiveLatency = Duration.ZERO;
    }
  }

  @Override
  public String toString() {
    return "cluster " + name;
  }
}
