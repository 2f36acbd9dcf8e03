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
 * A background job that runs the {@link CheckpointDownload}s of a node. Each download copies a
 * replica from another node (its source), for example because the local replica is new or too far
 * behind to catch up from the Raft log.
 *
 * <p>The downloads take turns. Two concurrent downloads would each take twice as long, and their
 * sources would have to retain twice as many writes in the meantime. A download that has stalled no
 * longer makes the others wait.
 */
public final class ReplicaCopyQueue implements BackgroundJob {
  private static final String RATE = "pekko-raft.event-store.copy-rate";

  private final CheckpointDownload.Setup setup;
  private final Map<String, CheckpointDownload> copies = new TreeMap<>();

  /**
   * The progress of the downloads, by replica name. The peers read this map directly, because they
   * cannot wait for a reply from the job's actor. Only this job writes to it.
   */
  private final Map<String, CopyProgress> published = new ConcurrentHashMap<>();

  /**
   * The source peers at which downloads have stalled, with the most recent last. Downloads from
   * these sources are the last to be given a turn. Otherwise, every download from one unreachable
   * node would keep the turn until it stalled too. That would delay the downloads from reachable
   * nodes, which a group may need to regain its quorum.
   */
  private final List<PeerId> stalledSources = new ArrayList<>();

  private boolean hasStarted;

  ReplicaCopyQueue(CheckpointDownload.Setup setup) {
    this.setup = setup;
  }

  /**
   * Starts the queue in its own actor, and makes the peers of {@code store} send their requests for
   * replica copies to it. Call this method before the peers start.
   *
   * @param nodeOf returns the address of a peer's node, or empty if no address is known, for
   *     example because there is no cluster
   * @throws IllegalArgumentException if the configured copy rate is too low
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

  /**
   * Requests that a replica be brought up to date, and returns the download that does so. See
   * {@link ReplicaCopier#request}.
   *
   * @param batch the number of the batch of writes that the replica must at least reach. A Raft
   *     group of the event store applies its writes in numbered batches
   */
  CheckpointDownload request(Replica replica, PeerId leader, long batch) {
    var copy = copyOf(replica);
    copy.request(leader, batch);
    return copy;
  }

  private CheckpointDownload copyOf(Replica replica) {
    return copies.computeIfAbsent(replica.name(), name -> new CheckpointDownload(replica, setup));
  }

  /**
   * Returns the progress of a replica's download. The result is empty if there is no download, if
   * the local peer has not requested the download, or if the download has caught up with its
   * source. Unlike the other instance methods, this method may be called from any thread.
   */
  Optional<CopyProgress> progressOf(Replica replica) {
    return Optional.ofNullable(published.get(replica.name()));
  }

  @Override
  public Next step() {
    if (!hasStarted) {
      // Create a download for every replica, in order to find the partial files of any download
      // that a restart has interrupted. The new download deletes these files unless the peer
      // requests the download again.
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

  /**
   * Returns the sort key by which {@link #step} chooses what to wait for. Each download asks to
   * wait either for a delay or for a reply, but this job can have only one wait at a time. It
   * chooses the wait with the lowest key, and advances all downloads when that wait ends.
   *
   * <p>The key of a delay is its length. The key of a wait for a reply is one nanosecond, so that a
   * download normally continues as soon as its reply arrives.
   *
   * <p>A late reply normally does not block the other downloads, because the leader of a replica
   * that is behind offers its Raft snapshot again and again. These offers make the local peer
   * repeat its request for the download, which wakes this job.
   */
  private static Duration urgency(Next next) {
    return next instanceof Next.After after ? after.delay() : Duration.ofNanos(1);
  }
}
