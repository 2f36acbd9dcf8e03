package io.pekkoraft.internal.store.transfer;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.common.util.BackgroundJob;
import io.pekkoraft.internal.core.common.util.JobActor;
import io.pekkoraft.internal.core.common.util.SystemClock;
import io.pekkoraft.internal.core.common.util.Throttle;
import io.pekkoraft.internal.core.raft.persistence.DiskState.CopyProgress;
import io.pekkoraft.internal.store.replica.NodeStore;
import io.pekkoraft.internal.store.replica.Replica;
import io.pekkoraft.internal.store.replica.ReplicaCopier;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Runs the copies that a node receives. They take turns: two at once would each take twice as long,
 * and their sources would retain twice the writes. A copy that stands still loses its turn.
 */
public final class ReplicaCopyQueue implements BackgroundJob {
  private static final String RATE = "pekko-raft.event-store.copy-rate";

  private final CheckpointDownload.Setup setup;
  private final Map<String, CheckpointDownload> copies = new TreeMap<>();

  /** For the peers, which can't wait for an answer. Only this job writes it. */
  private final Map<String, CopyProgress> published = new ConcurrentHashMap<>();

  /**
   * The sources at which copies have stalled, the latest one last. Their copies get a free turn
   * last. Otherwise each copy from one unreachable node would keep the turn until it stalls too,
   * while a group may have no quorum without a copy from another node.
   */
  private final List<PeerId> stalledSources = new ArrayList<>();

  private boolean hasStarted;

  ReplicaCopyQueue(CheckpointDownload.Setup setup) {
    this.setup = setup;
  }

  /**
   * Has the peers of a store request their copies here. Call it before they start.
   *
   * @param nodeOf finds the node of a peer; empty without a cluster
   * @throws IllegalArgumentException if a setting is invalid
   */
  public static void start(
      ActorSystem<?> system,
      NodeStore store,
      CheckpointService checkpoints,
      Function<PeerId, Optional<Address>> nodeOf) {
    var clock = SystemClock.of(system);
    var throttle = new Throttle(rateOf(system), clock::nanoTime);
    var job =
        new ReplicaCopyQueue(
            new CheckpointDownload.Setup(store, checkpoints, nodeOf, throttle, clock));
    var actor = new JobActor<>(system, "raft-copies", job);
    store.copyWith(
        new ReplicaCopier() {
          @Override
          public void request(Replica replica, PeerId leader, long batch) {
            actor.call(it -> it.request(replica, leader, batch));
            actor.wake();
          }

          @Override
          public Optional<CopyProgress> progressOf(Replica replica) {
            return job.progressOf(replica);
          }
        });
  }

  private static long rateOf(ActorSystem<?> system) {
    long rate = system.settings().config().getBytes(RATE);
    if (rate < 1 << 20) {
      throw new IllegalArgumentException(
          RATE + " = " + rate + " bytes: it must be at least 1 MiB.");
    }
    return rate;
  }

  /** See {@link ReplicaCopier#request}. */
  CheckpointDownload request(Replica replica, PeerId leader, long batch) {
    var copy = copyOf(replica);
    copy.request(leader, batch);
    return copy;
  }

  private CheckpointDownload copyOf(Replica replica) {
    return copies.computeIfAbsent(replica.name(), name -> new CheckpointDownload(replica, setup));
  }

  /** Thread-safe. */
  Optional<CopyProgress> progressOf(Replica replica) {
    return Optional.ofNullable(published.get(replica.name()));
  }

  @Override
  public Next step() {
    if (!hasStarted) {
      // What a restart has interrupted is deleted unless its peer asks for it again.
      setup.store().replicas().forEach(this::copyOf);
      hasStarted = true;
    }
    var wishes = new ArrayList<Next>();
    for (var name : namesInOrderOfTurns()) {
      var copy = copies.get(name);
      var next = copy.step(copies.values().stream().noneMatch(it -> it != copy && it.isBusy()));
      if (next.equals(Next.END)) {
        copies.remove(name);
        published.remove(name);
      } else {
        wishes.add(next);
        published.compute(name, (key, old) -> copy.progress().orElse(null));
      }
    }
    return wishes.stream().min(Comparator.comparing(ReplicaCopyQueue::urgency)).orElse(Next.IDLE);
  }

  private List<String> namesInOrderOfTurns() {
    if (copies.isEmpty()) {
      stalledSources.clear();
    }
    for (var copy : copies.values()) {
      if (copy.isStalled()) {
        stalledSources.remove(copy.sourcePeer().orElseThrow());
        stalledSources.add(copy.sourcePeer().orElseThrow());
      }
    }
    return copies.keySet().stream()
        .sorted(
            Comparator.comparing(
                name -> copies.get(name).sourcePeer().map(stalledSources::indexOf).orElse(-1)))
        .toList();
  }

  /** While one copy waits for a reply, the requests of their peers wake the others. */
  private static Duration urgency(Next next) {
    return next instanceof Next.After after ? after.delay() : Duration.ofNanos(1);
  }
}
