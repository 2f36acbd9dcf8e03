package io.pekkoraft.internal.ops.metrics;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.internal.ops.metrics.ScrapedNode.REQUESTS;
import static io.pekkoraft.internal.ops.metrics.ScrapedNode.VALUE_BYTES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.pekkoraft.FullTier;
import io.pekkoraft.PeerId;
import io.pekkoraft.SumMachine;
import io.pekkoraft.Term;
import io.pekkoraft.admin.RaftEvent.QuorumLost;
import io.pekkoraft.admin.RaftEvent.RoleChanged;
import io.pekkoraft.admin.RaftStatus.Role;
import io.pekkoraft.javadsl.RaftGroup;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.DoubleSupplier;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@FullTier
class MicrometerTest {
  @TempDir Path directory;

  @Test
  @DisplayName("the meters record the commands, reads, elections and disk writes of a group")
  void recordsWorkload() throws Exception {
    try (var node = new ScrapedNode(directory, "").runWorkload()) {
      assertThat(node.sum("pekko_raft_commands_total", "")).isEqualTo(REQUESTS);
      assertThat(node.sum("pekko_raft_commands_size_bytes_total", ""))
          .isGreaterThan(REQUESTS * VALUE_BYTES);
      assertThat(node.sum("pekko_raft_reads_total", "consistency=\"linearizable\""))
          .isEqualTo(REQUESTS);
      assertThat(node.sum("pekko_raft_command_latency_seconds_count", "")).isPositive();
      assertThat(node.sum("pekko_raft_write_seconds_count", "peer=\"p3\"")).isPositive();
      assertThat(node.sum("pekko_raft_election_seconds_count", "")).isPositive();
    }
  }

  @Test
  @DisplayName("the journal's meters record its syncs, its writes and the free space on its disk")
  void recordsJournal() throws Exception {
    try (var node = new ScrapedNode(directory, "").runWorkload()) {
      assertThat(node.sum("pekko_raft_journal_sync_seconds_count", "")).isPositive();
      // One more sync may end between the two scrapes.
      assertThat(node.sum("pekko_raft_journal_writes_total", ""))
          .isGreaterThanOrEqualTo(node.sum("pekko_raft_journal_sync_seconds_count", "") - 1);
      assertThat(node.sum("pekko_raft_journal_free_bytes", "")).isPositive();
    }
  }

  @Test
  @DisplayName("the Prometheus registry includes the meters of the JVM")
  void includesJvmMeters() throws Exception {
    try (var node = new ScrapedNode(directory, "").runWorkload()) {
      assertThat(node.sum("jvm_memory_used_bytes", "")).isPositive();
    }
  }

  @Test
  @DisplayName("the collector records the roles, commit indexes and snapshots of the peers")
  void recordsPeerStatusAndSnapshots() throws Exception {
    try (var node = new ScrapedNode(directory, "").runWorkload()) {
      node.eventually(() -> {
        assertThat(node.sum("pekko_raft_leader", "group=\"kv\"")).isEqualTo(1);
        assertThat(node.sum("pekko_raft_peers", "role=\"leader\"")).isEqualTo(1);
        assertThat(node.sum("pekko_raft_peers", "")).isEqualTo(3);
        assertThat(node.sum("pekko_raft_commit_index", "peer=\"p2\"")).isGreaterThan(REQUESTS);
        assertThat(node.sum("pekko_raft_snapshots_total", "action=\"taken\"")).isEqualTo(3);
      });
    }
  }

  @Test
  @DisplayName("events that need an operator are counted by kind")
  void countsWarnings() throws Exception {
    try (var node = new ScrapedNode(directory, "").runWorkload()) {
      var event =
          new QuorumLost(
              "kv", PeerId.of("p1"), Term.of(1), PeerId.setOf("p2"), Duration.ofSeconds(1));
      node.publish(event);
      node.eventually(() ->
          assertThat(node.sum("pekko_raft_warnings_total", "event=\"QuorumLost\"")).isEqualTo(1));
    }
  }

  @Test
  @DisplayName("groups beyond max-groups are counted together, without gauges")
  void limitsGroupsWithOwnMeters() throws Exception {
    try (var node = new ScrapedNode(directory, "pekko-raft.metrics.max-groups = 1").runWorkload()) {
      for (var name : new String[] {"second", "third"}) {
        await(node.spawn(name).admin().members());
      }
      node.eventually(() -> assertThat(node.sum("pekko_raft_peers", "")).isEqualTo(9));
      assertThat(node.text()).doesNotContain("\"second\"").doesNotContain("\"third\"");
      assertThat(node.sum("pekko_raft_election_seconds_count", "group=\"(other)\"")).isPositive();
      assertThat(node.sum("pekko_raft_leader", "group=\"(other)\"")).isZero();
    }
  }

  @Test
  @DisplayName("a group named other does not share its tag with the groups beyond max-groups")
  void groupNamedOther() {
    try (var node = new ScrapedNode(directory, "pekko-raft.metrics.max-groups = 2")) {
      var meters = MeterRegistration.get(node.kit().system());
      // "kv" and "other" reach max-groups, so "third" is beyond the limit.
      meters.admit("kv", PeerId.of("p1"));
      assertThat(meters.admit("other", PeerId.of("p1")))
          .isEqualTo(Tags.of("group", "other", "peer", "p1"));
      assertThat(meters.admit("third", PeerId.of("p1")))
          .doesNotContainAnyElementsOf(Tags.of("group", "other"));
    }
  }

  @Test
  @DisplayName("leader changes are those of the most unstable group, in the last 15 minutes")
  void leaderChanges() {
    var changes = new LeaderChanges();
    var leader = Optional.of(PeerId.of("p1"));
    for (var term = 1; term <= 3; term++) {
      for (var peer : PeerId.setOf("p2", "p3")) {
        changes.record(
            new RoleChanged("unstable", peer, Role.FOLLOWER, Term.of(term), leader), term);
      }
      changes.record(
          new RoleChanged("stable-" + term, PeerId.of("p1"), Role.LEADER, Term.of(term), leader),
          term);
    }
    changes.record(
        new RoleChanged("unstable", PeerId.of("p2"), Role.CANDIDATE, Term.of(4), Optional.empty()),
        4);
    assertThat(changes.max(4)).isEqualTo(3);
    assertThat(changes.max(LeaderChanges.WINDOW.toNanos() + 3)).isEqualTo(1);
  }

  @Test
  @DisplayName("after a workload, every meter exists and has the expected tags")
  void everyMeterExists() throws Exception {
    try (var node = new ScrapedNode(directory, "").runWorkload()) {
      node.publish(
          new QuorumLost(
              "kv", PeerId.of("p1"), Term.of(1), PeerId.setOf("p2"), Duration.ofSeconds(1)));
      new MicrometerRaftMetrics()
          .of(node.kit().system(), "kv", PeerId.of("p1"))
          .slowHandler("query", String.class, 1_000_000_000);
      node.eventually(() -> {
        var registry = MeterRegistration.get(node.kit().system()).registry();
        for (var meter : RaftMeter.values()) {
          var found = registry.find(meter.meterName()).meters();
          assertThat(found).describedAs(meter.meterName()).isNotEmpty();
          assertThat(found)
              .allSatisfy(each ->
                  assertThat(each.getId().getTags().stream().map(tag -> tag.getKey()))
                      .containsExactlyInAnyOrderElementsOf(expectedTags(meter)));
        }
      });
    }
  }

  @Test
  @DisplayName(
      "in a registry that outlives an actor system, the meters of the next actor system replace"
          + " those of the earlier one")
  void replacesMetersAfterRestart() {
    var registry = new SimpleMeterRegistry();
    var dropped = Tags.of("reason", "late");
    DoubleSupplier first = () -> 1;
    DoubleSupplier second = () -> 2;
    for (var value : List.of(first, second)) {
      RaftMeter.MEMORY.gauge(registry, value);
      RaftMeter.DROPPED.functionCounter(registry, dropped, value);
    }
    assertThat(registry.get(RaftMeter.MEMORY.meterName()).gauge().value()).isEqualTo(2);
    assertThat(registry.get(RaftMeter.DROPPED.meterName()).functionCounter().count()).isEqualTo(2);
  }

  @ParameterizedTest
  @DisplayName("an invalid setting is rejected, and the error names the setting")
  @ValueSource(strings = {"registry = statsd", "max-groups = -1"})
  void rejectsInvalidSetting(String setting) {
    var config =
        ConfigFactory.parseString("pekko-raft.metrics." + setting)
            .withFallback(ConfigFactory.load());
    assertThatThrownBy(() -> MetricsSettings.of(config))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("pekko-raft.metrics." + setting.split(" ")[0]);
  }

  @Test
  @DisplayName("a group does not start with an invalid setting")
  void invalidSettingPreventsSpawn() {
    var kit =
        ActorTestKit.create(
            ConfigFactory.parseString(
                    "pekko-raft { monitoring.metrics = micrometer, metrics.max-groups = -1 }")
                .withFallback(ConfigFactory.load("in-memory")));
    try {
      assertThatThrownBy(
              () -> RaftGroup.spawn(kit.system(), "kv", PeerId.setOf("p1"), SumMachine::new))
          .isInstanceOf(IllegalArgumentException.class)
          .hasMessageContaining("pekko-raft.metrics.max-groups");
    } finally {
      kit.shutdownTestKit();
    }
  }

  private static List<String> expectedTags(RaftMeter meter) {
    return switch (meter) {
      case COMMANDS,
          COMMANDS_SIZE,
          COMMAND_LATENCY,
          APPLIED,
          APPENDED,
          APPENDED_SIZE,
          WRITE,
          CANDIDACIES,
          ELECTION,
          LEADER,
          TERM,
          COMMIT_INDEX,
          APPLIED_INDEX,
          TIMERS,
          MACHINE_VERSION,
          SUPPORTED_MACHINE_VERSION,
          NOTIFICATIONS,
          NOTIFICATION_GAPS,
          LOG_ENTRIES ->
          List.of("group", "peer");
      case REFUSALS -> List.of("group", "peer", "reason");
      case SLOW_HANDLERS -> List.of("group", "peer", "kind", "class");
      case READS -> List.of("group", "peer", "consistency");
      case WARNINGS -> List.of("group", "peer", "event");
      case SNAPSHOTS, SNAPSHOTS_SIZE -> List.of("group", "peer", "action");
      case CLUSTER_GROUPS, CLUSTER_NODES -> List.of("state");
      case CLUSTER_PROBLEMS -> List.of("severity");
      case READER_LAG -> List.of("query");
      case PROJECTION_STATE -> List.of("projection", "state");
      case PROJECTION_LAG,
          PROJECTION_FAILURES,
          PROJECTION_SKIPPED,
          PROJECTION_MISSED_EVENTS,
          PROJECTION_HELD_EVENTS,
          VIEW_ROWS,
          VIEW_SIZE ->
          List.of("projection");
      case PEERS -> List.of("role");
      case FOLLOWER_LAG -> List.of("group", "peer", "follower");
      case DROPPED -> List.of("reason");
      case ENTITY_COMMANDS, ENTITY_FAILURES -> List.of("type");
      default -> List.of();
    };
  }
}
