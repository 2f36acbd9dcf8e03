package io.pekkoraft.testkit;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.cluster.placement.Placement;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.store.EventRecord;
import io.pekkoraft.internal.store.EventRequest.Append;
import io.pekkoraft.internal.store.EventRequest.DeleteEvents;
import io.pekkoraft.internal.store.Payload;
import io.pekkoraft.internal.store.TestEvents;
import io.pekkoraft.internal.store.replica.NodeStore;
import io.pekkoraft.internal.store.replica.Quarantine;
import io.pekkoraft.internal.store.replica.Replica;
import io.pekkoraft.internal.store.rocksdb.StorageEngine.KeySpace;
import io.pekkoraft.internal.store.scrub.ScrubStatus;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * A workload that writes unique payloads ("secrets"), deletes them, and corrupts replicas. Its
 * hosts are configured to scrub (verify their stored data in the background) and to erase deleted
 * data from their files within seconds.
 *
 * <p>The {@link ErasureOracle} checks the erasure deadline. The run also fails if a scrub wrongly
 * rejects an intact replica as differing from the majority, because a {@link Host} tolerates the
 * failure of a peer only in a group that the scenario has corrupted on that host.
 */
final class UpkeepLoad {
  static final Duration ERASE_WITHIN = Duration.ofSeconds(20);
  static final Duration SCRUB_INTERVAL = Duration.ofSeconds(3);
  static final String GROUP = Placement.groupName(0);

  final Hosts hosts;
  final ErasureOracle oracle;
  private int secrets;

  /** The only event of an entity. */
  record Secret(String id, String text) {}

  private UpkeepLoad(Hosts hosts) {
    this.hosts = hosts;
    this.oracle = new ErasureOracle(hosts);
  }

  /** An odd seed has one group, and an even one two. */
  static Hosts run(long seed, int count, Consumer<UpkeepLoad> scenario) {
    return Hosts.run(
        seed,
        count,
        seed % 2 == 0 ? 2 : 1,
        hosts -> {
          hosts.configure(
              "pekko-raft { event-store { erase-within = %ds, scrub.interval = %ds }, placement.lost-after = 1h }"
                  .formatted(ERASE_WITHIN.toSeconds(), SCRUB_INTERVAL.toSeconds()));
          hosts.settle();
          scenario.accept(new UpkeepLoad(hosts));
        });
  }

  CompletableFuture<Secret> write(Host host, int group) {
    var number = ++secrets;
    var secret =
        new Secret(
            TestEvents.idInGroup("Customer" + number, group, hosts.groups()),
            "secret " + number + ".");
    var payload = new Payload(1, "", Bytes.wrap(secret.text().getBytes(ISO_8859_1)));
    var event = new EventRecord(1, 0, "writer", payload, "", Optional.empty(), Set.of());
    return host.ask(new Append(secret.id(), Append.ANY, List.of(event))).thenApply(done -> secret);
  }

  CompletableFuture<Secret> delete(Host host, Secret secret) {
    return host.ask(new DeleteEvents(secret.id(), 1))
        .thenApply(done -> {
          oracle.deleted(secret.text());
          return secret;
        });
  }

  <R> R await(CompletableFuture<R> request) {
    hosts.await("a request has its result", request::isDone);
    return request.join();
  }

  /** Writes to the first group, and lets each running host put that into a table. */
  Secret writeToTables() {
    var secret = await(write(hosts.running().get(0), 0));
    hosts.runFor(Duration.ofMillis(500));
    for (var host : holders()) {
      change(host, Replica::flush);
      assertThat(oracle.placesWith(secret.text(), host)).anyMatch(it -> it.endsWith(".sst"));
    }
    return secret;
  }

  void delete(Secret secret) {
    await(delete(hosts.running().get(0), secret));
  }

  /** The running hosts with a replica of the first group. */
  List<Host> holders() {
    return hosts.running().stream().filter(it -> hosts.groupsOn(it).contains(GROUP)).toList();
  }

  Replica replicaOf(Host host, String group) {
    var peer = PlacementTable.peerOn(hosts.table().dataDirNumberOf(host.dataDirId()).orElseThrow());
    return NodeStore.get(host.process().system()).replica(group, peer);
  }

  /** Reads the replica of the first group, in the process of its host. */
  <R> R read(Host host, Function<Replica, R> reader) {
    return await(
        host.request(() -> CompletableFuture.completedStage(reader.apply(replicaOf(host, GROUP)))));
  }

  void change(Host host, Consumer<Replica> action) {
    read(
        host,
        replica -> {
          action.accept(replica);
          return true;
        });
  }

  List<Quarantine.Entry> quarantineOf(Host host) {
    return read(host, replica -> NodeStore.get(host.process().system()).quarantine().entries());
  }

  ScrubStatus statusOf(Host host) {
    return ScrubStatus.get(host.process().system());
  }

  private Path databaseOf(Host host) {
    return read(
        host,
        replica ->
            SimulatedStore.DIRECTORY
                .resolve(replica.group() + "." + replica.peer())
                .resolve(Long.toString(replica.databaseNumber())));
  }

  /** Flips a bit in a table of the first group. */
  void flipBit(Host host) {
    change(host, Replica::flush);
    var table = hosts.anyOf(read(host, it -> it.files().tables()));
    var file = databaseOf(host).resolve(table.name());
    host.expectDamageOf(GROUP);
    hosts.disturb("a bit flips in " + file + " of " + host);
    SimulatedStore.on(host.disk()).files().flipBit(file, hosts.random().nextLong(8 * table.size()));
  }

  /** Stops a host, and gives its replica of the first group a key that no reader asks for. */
  void stopAndDiverge(Host host) {
    change(host, Replica::flush);
    var database = databaseOf(host);
    host.kill();
    host.expectDamageOf(GROUP);
    hosts.disturb(database + " of " + host + " diverges");
    var files = SimulatedStore.on(host.disk()).files();
    files.kill();
    files.reliably(() -> {
      try (var engine = files.open(database)) {
        engine.write(changes -> changes.put(KeySpace.DATA, new byte[] {-1, -1}, new byte[1]));
        engine.flush();
        return engine;
      }
    });
  }

  /** Runs until a condition holds, for which it must ask the hosts. */
  void awaitSlowly(String goal, BooleanSupplier isReached) {
    var deadline = hosts.time().plusSeconds(60);
    while (!isReached.getAsBoolean()) {
      assertThat(hosts.time()).as("the time by which %s", goal).isLessThan(deadline);
      hosts.runFor(Duration.ofMillis(250));
    }
  }

  /** Requires that each replica of the first group gets its vote, and that none is in dispute. */
  void awaitAllConfirmed() {
    // A node that has just joined may take a replica over meanwhile.
    List<Host> checked;
    do {
      checked = holders();
      for (var host : checked) {
        awaitSlowly(
            host + " has compared its replica",
            () -> !holders().contains(host) || isConfirmed(host));
        assertThat(statusOf(host).disputed()).isEmpty();
      }
    } while (!checked.equals(holders()));
  }

  private boolean isConfirmed(Host host) {
    var stored = read(host, Replica::stored);
    return !stored.isCopy() && stored.lastScrub().isPresent();
  }

  /** Requires that a host replaces a generation of its replica, and is found sound afterwards. */
  void awaitRefill(Host host, long databaseNumber) {
    awaitSlowly(
        host + " has found its damage, and is refilled",
        () -> {
          try {
            return read(
                host, it -> it.databaseNumber() != databaseNumber && it.stored().lastBatch() > 0);
          } catch (CompletionException hasStopped) {
            return false;
          }
        });
    hosts.settle();
    awaitAllConfirmed();
  }
}
