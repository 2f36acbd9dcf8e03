package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.cluster.placement.Placement;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.util.GroupLayout;
import io.pekkoraft.internal.store.EventRecord;
import io.pekkoraft.internal.store.EventRequest.Append;
import io.pekkoraft.internal.store.EventRequest.Describe;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.FeedPage;
import io.pekkoraft.internal.store.Payload;
import io.pekkoraft.internal.store.TestEvents;
import io.pekkoraft.internal.store.replica.ReadHandle;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Appends events to one entity in each event group of a simulated cluster, and checks that no
 * acknowledged event is lost or duplicated.
 */
final class EventOracle {
  private static final String TYPE = "Account";

  private final Hosts hosts;
  private final List<String> ids;

  /** For each group, the payloads by sequence number. Each append has another payload. */
  private final List<TreeMap<Long, Payload>> acknowledged;

  private int appends;

  EventOracle(Hosts hosts) {
    this.hosts = hosts;
    this.ids =
        IntStream.range(0, hosts.groups())
            .mapToObj(group -> TestEvents.idInGroup(TYPE, group, hosts.groups()))
            .toList();
    this.acknowledged =
        Stream.generate(() -> new TreeMap<Long, Payload>()).limit(hosts.groups()).toList();
  }

  /**
   * Recovers and persists like a persistent actor. Fails if another append takes the sequence
   * number first.
   */
  CompletableFuture<Void> append(Host host, int group) {
    var known = acknowledged.get(group);
    var before = known.isEmpty() ? 0 : known.lastKey();
    return host.ask(new Describe(ids.get(group)))
        .thenCompose(summary -> {
          if (summary.highestSequenceNr() < before) {
            fail(group, "has lost event " + before);
          }
          return append(host, group, summary.highestSequenceNr() + 1);
        });
  }

  private CompletableFuture<Void> append(Host host, int group, long sequenceNr) {
    var payload = new Payload(1, "append " + ++appends, Bytes.wrap(new byte[1]));
    var event =
        new EventRecord(sequenceNr, 0, host.toString(), payload, "", Optional.empty(), Set.of());
    return host.ask(new Append(ids.get(group), Append.ANY, List.of(event)))
        .thenRun(() -> {
          if (acknowledged.get(group).put(sequenceNr, payload) != null) {
            fail(group, "has acknowledged two events with the number " + sequenceNr);
          }
        });
  }

  private void fail(int group, String problem) {
    hosts.world().fail(new AssertionError(Placement.groupName(group) + " " + problem + "."));
  }

  /**
   * Requires that each running replica has all acknowledged events once, in order. No replica may
   * be moving.
   */
  void requireAllInEachReplica() {
    var expected = acknowledged.stream().map(Map::copyOf).toList();
    hosts.runFor(Duration.ofSeconds(1)); // The followers apply the last events.
    for (var group = 0; group < hosts.groups(); group++) {
      var id = ids.get(group);
      var name = Placement.groupName(new GroupLayout(hosts.groups()).numberOfId(id));
      for (var host : hosts.running()) {
        if (hosts.groupsOn(host).contains(name)) {
          requireAll(expected.get(group), id, host, name);
        }
      }
    }
  }

  private void requireAll(Map<Long, Payload> expected, String id, Host host, String group) {
    var stored = new HashMap<Long, Payload>();
    for (var entry :
        hosts
            .resultOf(host.readReplica(group, handle -> feed(handle, id)))
            .orElseThrow(() -> new AssertionError(host + " can't read " + group))) {
      assertThat(entry.number())
          .as("the next event of %s on %s", group, host)
          .isEqualTo(stored.size() + 1);
      stored.put(entry.number(), entry.payload().orElseThrow());
    }
    assertThat(stored).as("the events of %s on %s", group, host).containsAllEntriesOf(expected);
  }

  /** Reads through an index, in which an event that was stored twice has two entries. */
  private static List<FeedPage.Entry> feed(ReadHandle handle, String id) {
    return TestEvents.entries(handle, new Feed(Feed.Kind.EVENTS_BY_TYPE, TYPE)).stream()
        .filter(entry -> entry.persistenceId().equals(id))
        .toList();
  }
}
