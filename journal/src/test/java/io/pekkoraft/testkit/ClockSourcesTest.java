package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FullTier;
import io.pekkoraft.internal.core.common.clock.ClusterClock;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("simulated")
@FullTier
class ClockSourcesTest {
  /** Longer than a clock's last report counts. */
  private static final Duration SILENCE = Duration.ofSeconds(65);

  @Test
  @DisplayName("finished jobs without replicas do not make the time uncertain")
  void finishedJobs() {
    Hosts.run(
        1,
        3,
        hosts -> {
          hosts.configure("pekko-raft.placement.lost-after = 10 minutes");
          hosts.settle();
          var jobs = List.of(hosts.add(), hosts.add(), hosts.add());
          hosts.settle();
          assertThat(jobs).allMatch(job -> hosts.groupsOn(job).isEmpty());

          jobs.forEach(hosts::remove);
          hosts.runFor(SILENCE);

          assertThat(hosts.table().dataDirs()).hasSize(6);
          assertThat(hosts.all()).allMatch(ClockSourcesTest::isTrusted, "trusts the time");
        });
  }

  private static boolean isTrusted(Host host) {
    return ClusterClock.get(host.process().system()).read().isTrusted();
  }
}
