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
 * A client in {@code KeyValueLabTest}. It sends one request at a time. If the last elected leader
 * is reachable, that leader receives three of four requests; all other requests go to a random
 * reachable peer.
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
  private int successes;

  /**
   * @param reachable the peers that this client can send requests to
   * @param nextRequest creates the next request; no two writes may be equal
   */
  LabClient(Cluster cluster, List<PeerId> reachable, Supplier<OnKey> nextRequest) {
    this.cluster = cluster;
    this.reachable = reachable;
    this.nextRequest = nextRequest;
    this.random = cluster.random();
  }

  /** The number of successful requests. */
  int successes() {
    return successes;
  }

  void setReachablePeers(List<PeerId> peers) {
    reachable = peers;
  }

  void stop() {
    stopped = true;
  }

  LabClient start() {
    sendNext();
    return this;
  }

  private void sendNext() {
    if (stopped) {
      return;
    }
    var peer =
        cluster
            .lastLeader()
            .filter(leader -> reachable.contains(leader) && random.nextInt(4) > 0)
            .orElseGet(() -> reachable.get(random.nextInt(reachable.size())));
    var message = nextRequest.get();
    var request =
        message instanceof Get get
            ? cluster.read(peer, get)
            : cluster.propose(peer, (Command<?>) message);
    poll(request, cluster.time().plus(TIMEOUT));
  }

  private void poll(Request<?> request, Duration deadline) {
    var pending = request.outcome() == Request.Outcome.PENDING;
    if (pending && cluster.time().compareTo(deadline) < 0) {
      cluster.later(POLL_INTERVAL, () -> poll(request, deadline));
    } else if (request.outcome() == Request.Outcome.DONE) {
      successes++;
      cluster.later(Duration.ofMillis(random.nextInt(MAX_THINK_MILLIS)), this::sendNext);
    } else {
      cluster.later(RETRY_DELAY, this::sendNext);
    }
  }
}
