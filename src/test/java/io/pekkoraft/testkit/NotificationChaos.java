package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.Command;
import io.pekkoraft.LogIndex;
import io.pekkoraft.PublishingMachine;
import io.pekkoraft.PublishingMachine.Post;
import io.pekkoraft.PublishingMachine.Posted;
import io.pekkoraft.RaftException.SubscriptionFailed.Reason;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;

/**
 * A random simulation that runs subscribers to notifications and a leader's actor ({@code
 * RaftGroup.spawnWhileLeader}) under all faults of {@link Chaos}. The subscribers start, pause,
 * lose their peers, crash and resume. {@link NotificationOracle} checks the values that they
 * receive, and {@link LeaderJobs} checks the starts of the leader's actor.
 */
public final class NotificationChaos implements Chaos.Workload {
  private static final Duration DURATION = Duration.ofSeconds(15);
  private static final int[] GROUP_SIZES = {3, 5, 3, 2, 3, 4, 1};
  private static final int SUBSCRIBERS = 3;

  private final Cluster cluster;
  private final SplittableRandom random;
  private final Duration end;
  private final int sessionClients;
  private final List<SimulatedSubscriber<Posted>> live = new ArrayList<>();
  private final List<SimulatedSubscriber<Posted>> resuming = new ArrayList<>();

  /** What the subscribers of one run have got. */
  public record Result(int values, int gaps) {}

  private NotificationChaos(Cluster cluster) {
    this.cluster = cluster;
    this.random = cluster.random();
    this.end = cluster.time().plus(DURATION);
    this.sessionClients = random.nextInt(3);
  }

  public static Result run(long seed) {
    // With a large buffer and without snapshots, each peer can rebuild all values from its log.
    var keepsAll = seed % 3 == 0;
    var results = new ArrayList<Result>();
    Simulation.of(PublishingMachine::new)
        .peers(GROUP_SIZES[(int) (seed % GROUP_SIZES.length)])
        .seed(seed)
        .settings(Chaos.settings(seed))
        .settings("notifications.timeout = 1 minute")
        .settings(
            keepsAll
                ? "snapshots { max-entries = 1000000, max-size = 32 MiB, max-log-size = auto }"
                : "notifications.buffer-size = " + (seed % 3 == 1 ? "1000" : "50000"))
        .run(cluster -> results.add(new NotificationChaos(cluster).run(keepsAll)));
    return results.get(0);
  }

  private Result run(boolean keepsAll) {
    var jobs = new LeaderJobs(cluster);
    for (var i = 0; i < SUBSCRIBERS; i++) {
      live.add(resume(LogIndex.ZERO));
    }
    disturbLater();
    Chaos.run(cluster, DURATION, this);
    if (cluster.hasLostQuorumPermanently()) {
      return new Result(0, 0);
    }
    cluster.recover();
    jobs.awaitOneOnLeader();
    cluster.awaitSubscribers();

    // No outage is as long as the timeout, so only a gap may end a subscription that is open.
    var failures =
        resuming.stream().flatMap(each -> NotificationScenarios.reasonOf(each).stream()).toList();
    assertThat(failures).allMatch(reason -> reason == Reason.VALUES_DISCARDED && !keepsAll);
    return new Result(
        resuming.stream().mapToInt(each -> each.values().size()).sum(), failures.size());
  }

  private SimulatedSubscriber<Posted> resume(LogIndex after) {
    var subscriber = cluster.subscribe(Posted.class, after);
    resuming.add(subscriber);
    return subscriber;
  }

  private void disturbLater() {
    cluster.later(
        Duration.ofMillis(1 + random.nextInt(1000)),
        () -> {
          if (cluster.time().compareTo(end) < 0) {
            disturb(random.nextInt(live.size()));
            disturbLater();
          }
        });
  }

  private void disturb(int number) {
    var subscriber = live.get(number);
    var wait = Duration.ofMillis(random.nextInt(3000));
    if (subscriber.failure().isPresent()) {
      live.set(number, cluster.subscribe(Posted.class));
      return;
    }
    switch (random.nextInt(5)) {
      case 0 -> {
        subscriber.crash();
        Optional<SimulatedSubscriber<Posted>> next = subscriber.position().map(this::resume);
        live.set(number, next.orElseGet(() -> cluster.subscribe(Posted.class)));
      }
      case 1, 2 -> {
        subscriber.pause();
        cluster.later(wait, subscriber::resume);
      }
      default -> {
        var peers = List.copyOf(cluster.peers());
        subscriber.disconnect(peers.get(random.nextInt(peers.size())));
        cluster.later(wait, subscriber::reconnect);
      }
    }
  }

  /** A third of the commands publishes nothing. */
  @Override
  public Command<?> command(int number, RandomGenerator random) {
    return new Post(
        number, IntStream.range(0, random.nextInt(3)).mapToObj(i -> number + "." + i).toList());
  }

  @Override
  public int sessionClients() {
    return sessionClients;
  }
}
