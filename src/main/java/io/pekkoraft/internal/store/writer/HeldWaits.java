package io.pekkoraft.internal.store.writer;

import io.pekkoraft.internal.store.EventRequest.ProjectionWrite;
import io.pekkoraft.internal.store.EventRequest.WaitingRead;
import io.pekkoraft.internal.store.WaitRequests.InstanceOffset;
import io.pekkoraft.internal.store.WaitRequests.Obstacle;
import io.pekkoraft.internal.store.WaitRequests.WatchWaits;
import io.pekkoraft.internal.store.writer.WriterMessage.HoldExpired;
import java.time.Duration;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Holds the requests of the readers that wait for a view, until the view has made enough progress.
 *
 * <p>If each commit made the writer check all waiting readers, a view that has fallen behind would
 * be slowed down by the very readers that wait for it. So each request is filed under the offset
 * that it needs from one instance. Example: readers wait for the offsets 40, 70 and 90 of instance
 * "a", which then commits offset 75. The first two requests are decided again, and the third is not
 * touched. A write that may change more than offsets, such as the start of an instance or the
 * switch of a rebuild, has all requests for its view decided again.
 *
 * <p>This class only chooses the moment of a decision. The answer always comes from the rules, on
 * the stored data, so a request that is released too early is simply held again.
 *
 * <p>It also holds the {@link WatchWaits} of the instances, and answers them when a reader arrives.
 */
final class HeldWaits {
  private record Instance(long buildNumber, String key) {
    static Instance of(InstanceOffset offset) {
      return new Instance(offset.buildNumber(), offset.instance());
    }
  }

  /**
   * @param writtenAt the offset of the write in the store
   * @param offset the offset in its source that the instance has stored
   */
  private record LastCommit(long writtenAt, long offset) {}

  /**
   * @param result the answer if the hold expires
   * @param number orders the requests that wait for the same offset
   */
  private record Held(
      WriterRequest job, Object result, NavigableSet<Held> queue, long offset, long number) {}

  private static final Comparator<Held> LOWEST_OFFSET_FIRST =
      Comparator.comparingLong(Held::offset).thenComparingLong(Held::number);

  /** The held requests of one projection, and its latest writes in this session. */
  private static final class Projection {
    /** The queue with the empty key has the requests that no ordinary commit can release. */
    final Map<Optional<Instance>, NavigableSet<Held>> queues = new LinkedHashMap<>();

    final Set<WriterRequest> watches = new LinkedHashSet<>();

    /** The offset of the last write that may have changed more than the offsets of instances. */
    long changedAt;

    /** The commits after {@link #changedAt}. */
    final Map<Instance, LastCommit> lastCommits = new LinkedHashMap<>();

    /** Whether a write has committed while the decision was on its way from the reader thread. */
    boolean mayHaveRemoved(Obstacle obstacle) {
      return changedAt > obstacle.asOf()
          || obstacle
              .awaited()
              .filter(
                  awaited -> {
                    var last = lastCommits.get(Instance.of(awaited));
                    return last != null
                        && last.writtenAt() > obstacle.asOf()
                        && last.offset() >= awaited.offset();
                  })
              .isPresent();
    }
  }

  private final WriterSession session;
  private final WriterMailbox mailbox;
  private final JobQueue jobs;
  private final LongSupplier nanoTime;
  private final Consumer<WriterRequest> decide;
  private final Map<String, Projection> projections = new LinkedHashMap<>();
  private final Map<WriterRequest, Held> held = new LinkedHashMap<>();
  private long lastNumber;

  /**
   * @param decide decides a request on the stored data, and passes it to {@link #onDecided}
   */
  HeldWaits(
      WriterSession session,
      WriterMailbox mailbox,
      JobQueue jobs,
      LongSupplier nanoTime,
      Consumer<WriterRequest> decide) {
    this.session = session;
    this.mailbox = mailbox;
    this.jobs = jobs;
    this.nanoTime = nanoTime;
    this.decide = decide;
  }

  private Projection projection(String name) {
    return projections.computeIfAbsent(name, unused -> new Projection());
  }

  // The requests of readers.

  /** Answers a {@link WaitingRead} with its result, unless that names an obstacle. */
  @SuppressWarnings("unchecked") // The rules give each request a result of its type.
  void onDecided(WriterRequest job, Object result) {
    var request = (WaitingRead<Object>) job.request;
    var obstacle = request.obstacleIn(result);
    var remaining = job.remainingHold(nanoTime.getAsLong());
    if (obstacle.isEmpty() || remaining.isZero()) {
      jobs.end(job, result, null);
      return;
    }
    job.request = request.continuing(result);
    var projection = projection(request.name());
    if (projection.mayHaveRemoved(obstacle.get())) {
      decide.accept(job);
      return;
    }
    var awaited = obstacle.get().awaited();
    var queue =
        projection.queues.computeIfAbsent(
            awaited.map(Instance::of), unused -> new TreeSet<>(LOWEST_OFFSET_FIRST));
    var offset = awaited.map(InstanceOffset::offset).orElse(0L);
    var entry = new Held(job, result, queue, offset, ++lastNumber);
    queue.add(entry);
    held.put(job, entry);
    startTimer(job, remaining);
    announceReader(request.name());
  }

  /** Has those requests decided again whose answers a committed write may have changed. */
  void committed(ProjectionWrite<?> write, long writtenAt) {
    var projection = projection(write.name());
    var moved = write.movedOffsets();
    if (moved.isEmpty()) {
      projection.changedAt = writtenAt;
      projection.lastCommits.clear();
      projection.queues.values().forEach(queue -> releaseUpTo(Long.MAX_VALUE, queue));
      projection.queues.clear();
      return;
    }
    for (var offset : moved.get()) {
      var instance = Instance.of(offset);
      projection.lastCommits.put(instance, new LastCommit(writtenAt, offset.offset()));
      var queue = projection.queues.get(Optional.of(instance));
      if (queue != null) {
        releaseUpTo(offset.offset(), queue);
      }
    }
  }

  private void releaseUpTo(long offset, NavigableSet<Held> queue) {
    while (!queue.isEmpty() && queue.first().offset() <= offset) {
      decide.accept(remove(queue.first().job()).job());
    }
  }

  private Held remove(WriterRequest job) {
    var entry = held.remove(job);
    entry.queue().remove(entry);
    mailbox.timers().cancel(job);
    return entry;
  }

  // The long polls of instances.

  /** Whether the request of any reader of a view is held. */
  boolean hasReaders(String name) {
    return projection(name).queues.values().stream().anyMatch(queue -> !queue.isEmpty());
  }

  void hold(WriterRequest job, WatchWaits watch) {
    if (hasReaders(watch.name())) {
      jobs.end(job, true, null);
    } else {
      projection(watch.name()).watches.add(job);
      startTimer(job, PendingWatches.MAX_HOLD);
    }
  }

  /** Tells the instances of a view that a reader is waiting. */
  void announceReader(String name) {
    takeWatches(projection(name), job -> jobs.end(job, true, null));
  }

  private void takeWatches(Projection projection, Consumer<WriterRequest> action) {
    for (var job : projection.watches) {
      mailbox.timers().cancel(job);
      action.accept(job);
    }
    projection.watches.clear();
  }

  // The end of a hold.

  private void startTimer(WriterRequest job, Duration hold) {
    mailbox.timers().startSingleTimer(job, new HoldExpired(session, job), hold);
  }

  /** Pekko never delivers the message of a cancelled timer, so the request is still held. */
  void onHoldExpired(WriterRequest job) {
    if (job.request instanceof WatchWaits watch) {
      projection(watch.name()).watches.remove(job);
      jobs.end(job, false, null);
    } else {
      jobs.end(job, remove(job).result(), null);
    }
  }

  /** Hands back all held requests. */
  void drain(Consumer<WriterRequest> action) {
    List.copyOf(held.keySet()).forEach(job -> action.accept(remove(job).job()));
    projections.values().forEach(projection -> takeWatches(projection, action));
  }
}
