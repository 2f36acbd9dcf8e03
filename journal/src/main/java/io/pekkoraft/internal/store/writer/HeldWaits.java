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
 * Holds the requests of readers that wait until a view has made enough progress. A view is a read
 * model in the event store that the instances of a projection fill. Each instance commits the
 * offset up to which it has processed its source (the data that it reads).
 *
 * <p>The requests wait in the writer, which is the actor that executes the requests to the view's
 * Raft group on the leader's node. Each {@link WriterSession} (one period in which this node is the
 * group's only writer) has its own {@code HeldWaits}. To <em>decide</em> a request is to evaluate
 * it against the stored data. To <em>release</em> a held request is to stop holding it and decide
 * it again. Each request has a <em>hold time</em>, after which it is answered even if the view is
 * still behind.
 *
 * <p>If every commit made the writer check all waiting readers, a view that has fallen behind would
 * be slowed down by the very readers that wait for it. Each request is therefore indexed by the
 * offset that it needs from one instance. For example, suppose that readers wait for the offsets
 * 40, 70 and 90 of instance "a", which then commits offset 75. The first two requests are released,
 * and the third is not touched. After a write that may affect the waiting readers in another way,
 * such as the start of an instance, all requests for that view are released.
 *
 * <p>This class only chooses when a request is decided. The answer is always computed from the
 * stored data, so a request that is released too early is simply held again.
 *
 * <p>This class also holds the {@link WatchWaits} requests of the instances. These are long polls
 * that are answered when a reader starts to wait, so that the instances know that they should read
 * their sources without pausing.
 */
final class HeldWaits {
  private record Instance(long buildNumber, String key) {
    static Instance of(InstanceOffset offset) {
      return new Instance(offset.buildNumber(), offset.instance());
    }
  }

  /**
   * The most recent commit of one projection instance.
   *
   * @param writtenAt the position of the commit itself in the order of all writes to the event
   *     store
   * @param offset the offset up to which the instance has processed its source, as stored by the
   *     commit
   */
  private record LastCommit(long writtenAt, long offset) {}

  /**
   * A held request of a reader.
   *
   * @param result the answer to send if the request's hold time expires
   * @param number a serial number, which orders the requests that wait for the same offset
   */
  private record Held(
      WriterRequest job, Object result, NavigableSet<Held> queue, long offset, long number) {}

  private static final Comparator<Held> LOWEST_OFFSET_FIRST =
      Comparator.comparingLong(Held::offset).thenComparingLong(Held::number);

  /**
   * The held requests for one projection, and the projection's latest writes in this writer
   * session.
   */
  private static final class Projection {
    /**
     * The held requests of readers, by the instance that they wait for. The queue under {@code
     * Optional.empty()} holds the requests that do not wait for the offset of a particular
     * instance, for example because the instance has not started. A commit normally does not
     * release those requests.
     */
    final Map<Optional<Instance>, NavigableSet<Held>> queues = new LinkedHashMap<>();

    final Set<WriterRequest> watches = new LinkedHashSet<>();

    /**
     * The position, in the order of all writes to the event store, of the projection's last write
     * that may have affected waiting readers in another way than by advancing offsets.
     */
    long changedAt;

    /** The most recent commits after {@link #changedAt}, by instance. */
    final Map<Instance, LastCommit> lastCommits = new LinkedHashMap<>();

    /**
     * Returns true if a write that may have removed the obstacle (the reason why a reader must
     * wait) was committed after the obstacle was found. This can happen while the decision is on
     * its way back from the thread that read the store.
     */
    boolean mayHaveRemoved(Obstacle obstacle) {
      return changedAt > obstacle.asOf()
          || obstacle
              .awaited()
              .filter(awaited -> {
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
   * Creates the {@code HeldWaits} of one writer session, which holds no requests yet.
   *
   * @param decide evaluates a request against the stored data, and eventually passes the result to
   *     {@link #onDecided}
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

  // The requests of readers that wait for a view.

  /**
   * Answers a {@link WaitingRead} with its result, unless the result contains an obstacle (a reason
   * to keep waiting) and the request's hold time has not expired. In that case, the request is
   * held. If a write may already have removed the obstacle, however, the request is decided again
   * at once.
   */
  @SuppressWarnings("unchecked") // A decision always has the result type of its request.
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

  /**
   * Records a committed write of a projection, and releases the held requests whose answers the
   * write may have changed, so that they are decided again.
   */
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

  // The long polls of projection instances.

  /** Returns true if at least one reader's request is held for the view with the given name. */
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

  /** Answers the held long polls of a view's instances, to notify them that a reader is waiting. */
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

  // The expiry of hold times, and the end of the writer session.

  private void startTimer(WriterRequest job, Duration hold) {
    mailbox.timers().startSingleTimer(job, new HoldExpired(session, job), hold);
  }

  /**
   * Answers a request whose hold time has expired. The request is certainly still held, because its
   * timer is canceled whenever this class stops holding it, and Pekko never delivers the message of
   * a canceled timer.
   */
  void onHoldExpired(WriterRequest job) {
    if (job.request instanceof WatchWaits watch) {
      projection(watch.name()).watches.remove(job);
      jobs.end(job, false, null);
    } else {
      jobs.end(job, remove(job).result(), null);
    }
  }

  /** Removes all held requests without answering them, and passes each to {@code action}. */
  void drain(Consumer<WriterRequest> action) {
    List.copyOf(held.keySet()).forEach(job -> action.accept(remove(job).job()));
    projections.values().forEach(projection -> takeWatches(projection, action));
  }
}
