package io.pekkoraft.guide;

import static io.pekkoraft.Futures.await;
import static metadata.Protocol.ABSENT;
import static metadata.Protocol.MAX_KEYS;
import static metadata.Protocol.NO_LEASE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.DiskMap;
import io.pekkoraft.FullTier;
import io.pekkoraft.PeerId;
import io.pekkoraft.javadsl.RaftClient;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.testkit.StateMachineTestKit;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import metadata.Listing;
import metadata.Metadata;
import metadata.Protocol.Compare;
import metadata.Protocol.Delete;
import metadata.Protocol.Deleted;
import metadata.Protocol.Entry;
import metadata.Protocol.Get;
import metadata.Protocol.Grant;
import metadata.Protocol.Operation;
import metadata.Protocol.Outcome;
import metadata.Protocol.Put;
import metadata.Protocol.Range;
import metadata.Protocol.Renew;
import metadata.Protocol.Revoke;
import metadata.Protocol.Status;
import metadata.Protocol.Transaction;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.stream.KillSwitches;
import org.apache.pekko.stream.javadsl.Keep;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.stream.javadsl.Source;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the sample metadata service. */
@FullTier
class MetadataTest {
  private static final byte[] VALUE = {1, 2, 3};
  private static final Duration TEN_SECONDS = Duration.ofSeconds(10);

  @TempDir private static Path directory;
  private static ActorTestKit actors;

  private final StateMachineTestKit<DiskMap> kit =
      StateMachineTestKit.create(actors.system(), new Metadata());

  @BeforeAll
  static void start() {
    actors =
        ActorTestKit.create(
            ConfigFactory.parseMap(Map.of("pekko-raft.data-dir", directory.toString()))
                .withFallback(ConfigFactory.parseResources("long-timeouts.conf")));
  }

  @AfterAll
  static void stop() {
    actors.shutdownTestKit();
  }

  private static Transaction transaction(Operation... operations) {
    return new Transaction(List.of(), List.of(operations));
  }

  private static Transaction puts(String prefix, long lease) {
    return transaction(
        IntStream.range(0, MAX_KEYS)
            .mapToObj(number -> new Put(prefix + number, VALUE, lease))
            .toArray(Operation[]::new));
  }

  private Outcome run(Transaction transaction) {
    return kit.run(transaction).result();
  }

  private List<String> keys(String prefix) {
    return kit.query(new Range(prefix, "")).entries().stream().map(Entry::key).toList();
  }

  @Test
  @DisplayName("a transaction applies only if its keys have the expected revisions")
  void comparisons() {
    var put = List.<Operation>of(new Put("a", VALUE, NO_LEASE));
    var create = new Transaction(List.of(new Compare("a", ABSENT)), put);
    var update = new Transaction(List.of(new Compare("a", run(create).revision())), put);
    assertThat(run(create).status()).isEqualTo(Status.COMPARISON_FAILED);
    var updated = run(update);
    assertThat(run(update).status()).isEqualTo(Status.COMPARISON_FAILED);

    var entry = kit.query(new Get("a")).orElseThrow();
    assertThat(entry.revision()).isEqualTo(updated.revision());
    assertThat(entry.value()).isEqualTo(VALUE);
  }

  @Test
  @DisplayName("a transaction with a missing or full lease changes and publishes nothing")
  void atomicity() {
    var lease = kit.run(new Grant(TEN_SECONDS)).result();
    assertThat(run(puts("k", lease)).status()).isEqualTo(Status.APPLIED);
    Map.of(lease, Status.LEASE_FULL, lease + 1, Status.NO_SUCH_LEASE)
        .forEach((id, status) -> {
          var effect = kit.run(transaction(new Put("a", VALUE, NO_LEASE), new Put("b", VALUE, id)));
          assertThat(effect.result().status()).isEqualTo(status);
          assertThat(effect.published()).isEmpty();
          assertThat(kit.query(new Get("a"))).isEmpty();
        });
    assertThat(kit.run(new Revoke(lease)).published()).hasSize(MAX_KEYS);
    assertThat(kit.state().size()).isZero();
    assertThat(kit.timers()).isEmpty();
  }

  @Test
  @DisplayName("a lease that is not renewed deletes the keys that still belong to it")
  void leases() {
    var lease = kit.run(new Grant(TEN_SECONDS)).result();
    run(transaction(new Put("a", VALUE, lease), new Put("b", VALUE, lease)));
    run(Transaction.put("b", VALUE));
    kit.advance(Duration.ofSeconds(9));
    assertThat(kit.run(new Renew(lease)).result()).isTrue();
    kit.restart();
    kit.advance(Duration.ofSeconds(9));
    assertThat(keys("")).containsExactly("a", "b");

    var expiry = kit.advance(Duration.ofSeconds(2)).getFirst();
    assertThat(expiry.published()).containsExactly(new Deleted("a"));
    assertThat(expiry.publishedKeys()).containsExactly("a");
    assertThat(keys("")).containsExactly("b");
    assertThat(kit.run(new Renew(lease)).result()).isFalse();
  }

  @Test
  @DisplayName("a key that UTF-8 cannot encode, or that a watcher cannot select, is rejected")
  void invalidKeys() {
    assertThatIllegalArgumentException().isThrownBy(() -> Transaction.put("\ud800", VALUE));
    assertThatIllegalArgumentException().isThrownBy(() -> Transaction.delete("k".repeat(1025)));
  }

  @Test
  @DisplayName("a listing has a key exactly once while it moves between the first and last page")
  void consistentPaging() throws Exception {
    var system = actors.system();
    var client =
        RaftClient.start(RaftGroup.spawn(system, "metadata", PeerId.setOf("a"), Metadata::new));
    await(client.propose(puts("/m", NO_LEASE)));
    await(client.propose(puts("/n", NO_LEASE)));
    await(
        client.propose(transaction(new Put("/a", VALUE, NO_LEASE), new Put("0", VALUE, NO_LEASE))));
    var moves =
        List.of(
            transaction(new Delete("/a"), new Put("/z", VALUE, NO_LEASE)),
            transaction(new Delete("/z"), new Put("/a", VALUE, NO_LEASE)));
    var mover =
        Source.cycle(moves::iterator)
            .viaMat(KillSwitches.single(), Keep.right())
            .mapAsync(1, client::propose)
            .toMat(Sink.ignore(), Keep.both())
            .run(system);
    for (var round = 0; round < 30; round++) {
      var listing = Listing.read(system, client, "/");
      assertThat(listing.entries().size()).isEqualTo(2 * MAX_KEYS + 1);
      assertThat(listing.entries().values())
          .allMatch(entry -> entry.revision() <= listing.revision().value());
    }
    mover.first().shutdown();
    await(mover.second());
  }
}
