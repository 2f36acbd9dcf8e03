package io.pekkoraft.testkit;

import io.pekkoraft.Command;
import io.pekkoraft.PeerId;
import io.pekkoraft.testkit.Registers.Get;
import io.pekkoraft.testkit.Registers.OnKey;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Supplier;

/**
 * A client in {@code KeyValueLabTest}. It sends one request after the other: usually to the last
 * elected leader if it can reach it, and otherwise to a random peer.
 */
final class LabClient {
  private static final Duration POLL_INTERVAL = Duration.ofMillis(2);
  private static final Duration RETRY_DELAY = Duration.ofMillis(20);
  private static final Duration TIMEOUT = Duration.ofMillis(700);
  private static final int MAX_THINK_MILLIS = 30;

  private final Cluster cluster;
  private List<PeerId> reachable;
  private final Supplier<OnKey> nextRequest;
  private final SplittableRandom random;
  private boolean stopped;
  private int done;

  /**
   * @param nextRequest creates the next request; no two writes may be equal
   */
  LabClient(Cluster cluster, List<PeerId> reachable, Supplier<OnKey> nextRequest) {
    this.cluster = cluster;
    this.reachable = reachable;
    this.nextRequest = nextRequest;
    this.random = cluster.random();
  }

  /** The number of successful requests. */
  int done() {
    return done;
  }

  void reachable(List<PeerId> peers) {
    reachable = peers;
  }

  void stop() {
    stopped = true;
  }

  LabClient start() {
    ask();
    return this;
  }

  private void ask() {
    if (stopped) {
      return;
    }
    var peer =
        cluster
            .lastLeader()
            .filter(leader -> reachable.contains(leader) && random.nextInt(4) > 0)
            .orElseGet(() -> reachable.get(random.nextInt(reachable.size())));
    var wanted = nextRequest.get();
    var request =
        wanted instanceof Get get
            ? cluster.read(peer, get)
            : cluster.propose(peer, (Command<?>) wanted);
    poll(request, cluster.time().plus(TIMEOUT));
  }

  private void poll(Request<?> request, Duration until) {
    var pending = request.outcome() == Request.Outcome.PENDING;
    if (pending && cluster.time().compareTo(until) < 0) {
      cluster.later(POLL_INTERVAL, () -> poll(request, until));
    } else if (request.outcome() == Request.Outcome.DONE) {
      done++;
      cluster.later(Duration.ofMillis(random.nextInt(MAX_THINK_MILLIS)), this::ask);
    } else {
      cluster.later(RETRY_DELAY, this::ask);
    }
  }
}
