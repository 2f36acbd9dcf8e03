package io.pekkoraft.internal.eventstore.writer;

import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.internal.eventstore.EventGroup;
import io.pekkoraft.internal.eventstore.EventRequest;
import io.pekkoraft.internal.eventstore.EventRequest.Insertion;
import io.pekkoraft.internal.eventstore.Sender;
import io.pekkoraft.internal.eventstore.Workload;
import io.pekkoraft.internal.eventstore.replica.Fence;
import io.pekkoraft.internal.eventstore.replica.ReplicaCommand;
import io.pekkoraft.internal.eventstore.schema.WriterHandover;
import io.pekkoraft.internal.placement.plan.Eviction;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The writer of one group on one node. It claims the group through the local peer, which succeeds
 * only if that peer leads, and then executes requests in a {@link WriterSession}. After any failure
 * it claims again.
 *
 * <p>A claim also settles the batches that were in flight, because it fixes the last batch of the
 * previous epoch. A deposed writer reads the fence until its successor has claimed. So an outcome
 * stays unknown only if the local peer can't reach a leader in time.
 */
public final class EventWriter implements EventGroup {
  private static final Duration POLL_INTERVAL = Duration.ofMillis(50);

  /** A group may have its quorum while most nodes are down, and then must not wait for them. */
  static final Duration CLOCK_PATIENCE = Duration.ofSeconds(2);

  private final WriterHost host;
  private final HybridClock clock;
  private final BatchPacer pacer;
  private final int maxBatchBytes;
  private final Duration doubtTimeout;
  private final IntSupplier activeFormat;
  private final Supplier<List<Eviction>> evictions;
  private final JobQueue jobs;

  /** The local peer that was last seen leading. */
  private @Nullable LocalReplica replica;

  /** Like {@link #replica}, but for all threads, and null once that peer has stepped down. */
  private volatile @Nullable LocalReplica leading;

  private @Nullable WriterSession epoch;

  /** The last epoch for which {@link #poll} was started. */
  private @Nullable WriterSession polled;

  /** Identifies the claim under way, so that the replies to earlier ones are ignored. */
  private @Nullable Object claim;

  private boolean isAdvanceQueued;

  private final List<Pause> pauses = new ArrayList<>();

  private static final class Pause {
    /** Null once it has run. */
    @Nullable Runnable onDrained;

    Pause(Runnable onDrained) {
      this.onDrained = onDrained;
    }
  }

  /**
   * @param maxBatchBytes the maximum size of the mutations of a batch, at least 63 KiB
   * @param doubtTimeout how long the writer tries to learn the outcome of a batch that has failed
   * @param activeFormat returns the cluster's active format version
   * @param evictions returns those that this node knows; the same list until they change
   */
  public EventWriter(
      WriterHost host,
      HybridClock clock,
      BatchPacer pacer,
      QueueBudget budget,
      int maxBatchBytes,
      Duration doubtTimeout,
      IntSupplier activeFormat,
      Supplier<List<Eviction>> evictions) {
    this.host = new AdvancingHost(host);
    this.clock = clock;
    this.pacer = pacer;
    this.jobs = new JobQueue(budget);
    this.maxBatchBytes = maxBatchBytes;
    this.doubtTimeout = doubtTimeout;
    this.activeFormat = activeFormat;
    this.evictions = evictions;
  }

  @Override
  public <R> void submit(
      EventRequest<R> request, BiConsumer<@Nullable R, @Nullable Throwable> callback) {
    submit(Sender.LOCAL, request, callback);
  }

  /** Like {@link EventGroup#submit}, but refuses the request if its sender is fenced. */
  public <R> void submit(
      Sender sender,
      EventRequest<R> request,
      BiConsumer<@Nullable R, @Nullable Throwable> callback) {
    submit(sender, request, bytes -> {}, callback);
  }

  /**
   * @param reservation gets the size of each large value before it is read, and may throw to refuse
   */
  public <R> void submit(
      Sender sender,
      EventRequest<R> request,
      LongConsumer reservation,
      BiConsumer<@Nullable R, @Nullable Throwable> callback) {
    var job = new WriterRequest(sender, request, reservation, callback);
    var submittedAt = pacer.nanoTime();
    host.execute(
        () -> {
          if (request instanceof Insertion) {
            pacer.arrived(submittedAt);
          }
          jobs.offer(job);
        });
  }

  /**
   * Claims the group without waiting for a request, since a deposed writer may wait. Thread-safe.
   */
  public void leadershipGained(LocalReplica leader) {
    leading = leader;
    host.execute(
        () -> {
          replica = leader;
          if (epoch != null) {
            epoch.end(WriterSession.superseded());
          }
          claim();
        });
  }

  /** Ends the epoch. Held watches do not touch the fence, and would not notice. Thread-safe. */
  public void leadershipLost() {
    leading = null;
    host.execute(
        () -> {
          claim = null;
          if (epoch != null) {
            epoch.end(new NotLeader(Optional.empty()));
          }
        });
  }

  /**
   * Commits the writes that have offsets, and then nothing for a while. Other writes wait
   * meanwhile; reads of other ids go on. Thread-safe.
   *
   * @param limit the pause ends by itself after this time
   * @param onDrained runs when no batch is in flight, unless the pause ends first; must not block
   * @return ends the pause
   */
  public Runnable pause(Duration limit, Runnable onDrained) {
    var pause = new Pause(onDrained);
    host.execute(
        () -> {
          pauses.add(pause);
          host.schedule(limit, () -> pauses.remove(pause));
        });
    return () -> host.execute(() -> pauses.remove(pause));
  }

  /** Whether a local peer takes itself for the leader. Does not wake the group. Thread-safe. */
  public boolean isLeading() {
    var leader = leading;
    return leader != null && leader.isRunning();
  }

  private void reportDrained() {
    for (var pause : pauses) {
      if (pause.onDrained != null) {
        pause.onDrained.run();
        pause.onDrained = null;
      }
    }
  }

  private void advance() {
    isAdvanceQueued = false;
    if (!pauses.isEmpty() && (epoch == null || !epoch.hasInFlight())) {
      reportDrained();
    }
    if (replica == null) {
      jobs.refuseReady(new NotLeader(Optional.empty()));
    } else if (epoch != null && !epoch.hasEnded()) {
      epoch.learnEvictions(evictions.get());
      epoch.advance(pauses.isEmpty());
    } else {
      if (epoch != null && epoch.isInDoubt() && polled != epoch) {
        polled = epoch;
        host.schedule(doubtTimeout, epoch::giveUp);
        poll(epoch);
      }
      if (claim == null && jobs.hasReady()) {
        claim();
      }
    }
  }

  private void poll(WriterSession ended) {
    if (!ended.isInDoubt()) {
      return;
    }
    if (claim == null) {
      claim(); // If the peer still leads, there is no successor to wait for.
    }
    replica.readFence(
        host.asTask(
            (fence, failure) -> {
              if (failure == null) {
                ended.learn(fence);
              }
              host.schedule(POLL_INTERVAL, () -> poll(ended));
            }));
  }

  private void claim() {
    claim = new Object();
    replica.propose(new ReplicaCommand.Claim(), stepOfClaim(this::onClaimed));
  }

  private record Found(long lastBatch, WriterHandover handover) {}

  private void onClaimed(Fence fence) {
    if (epoch != null) {
      epoch.learn(fence);
    }
    replica.read(
        Workload.WRITE,
        fence.lastBatch(),
        view -> new Found(view.lastBatch(), WriterHandover.read(view)),
        stepOfClaim(
            found -> {
              if (found.lastBatch() > fence.lastBatch()) {
                onStoreAhead(found.lastBatch());
                return;
              }
              whenClockIsInformed(CLOCK_PATIENCE, claim, () -> beginEpoch(fence, found.handover()));
            }));
  }

  /** A node that has started with a wrong clock must not take the offsets along. */
  private void whenClockIsInformed(Duration patience, @Nullable Object own, Runnable next) {
    if (claim != own) {
      return;
    }
    if (clock.time().isInformed() || patience.isNegative()) {
      next.run();
    } else {
      host.schedule(
          POLL_INTERVAL, () -> whenClockIsInformed(patience.minus(POLL_INTERVAL), own, next));
    }
  }

  private void beginEpoch(Fence fence, WriterHandover handover) {
    var own = claim;
    Runnable begin =
        () -> {
          if (claim == own) {
            claim = null;
            epoch =
                new WriterSession(
                    fence,
                    handover,
                    replica,
                    host,
                    clock,
                    jobs,
                    new BatchPipeline<>(
                        fence, maxBatchBytes, release -> pacer.linger(host, release)),
                    activeFormat);
          }
        };
    var delay = Watermark.delayOfSuccessor(clock, handover);
    if (delay.isZero()) {
      begin.run();
    } else {
      host.schedule(delay, begin);
    }
  }

  /**
   * A store may be ahead of its own peer's log, after a crash or a copy, but never of the group's:
   * it would take new batches for replayed ones. So either a successor has written since the claim,
   * or the store does not belong to this log.
   */
  private void onStoreAhead(long stored) {
    replica.readFence(
        stepOfClaim(
            latest -> {
              if (latest.lastBatch() < stored) {
                replica.markDamaged(
                    "ends at batch "
                        + stored
                        + ", but the log of its group at batch "
                        + latest.lastBatch()
                        + ", as in a file copy of a running node");
              }
              claim = null;
              jobs.refuseReady(WriterSession.superseded());
            }));
  }

  private <T> BiConsumer<@Nullable T, @Nullable Throwable> stepOfClaim(Consumer<T> next) {
    var own = claim;
    return host.asTask(
        (result, failure) -> {
          if (claim != own) {
            return;
          }
          if (failure == null) {
            next.accept(result);
          } else {
            claim = null;
            jobs.refuseReady(WriterSession.refusalFor(failure));
          }
        });
  }

  /**
   * Follows tasks with one call of {@link #advance}. That call queues behind the tasks that are
   * already waiting, so their requests share a batch.
   */
  private final class AdvancingHost implements WriterHost {
    private final WriterHost delegate;

    AdvancingHost(WriterHost delegate) {
      this.delegate = delegate;
    }

    @Override
    public void execute(Runnable task) {
      delegate.execute(() -> run(task));
    }

    @Override
    public void schedule(Duration delay, Runnable task) {
      delegate.schedule(delay, () -> run(task));
    }

    @Override
    public long currentTimeMillis() {
      return delegate.currentTimeMillis();
    }

    private void run(Runnable task) {
      task.run();
      if (!isAdvanceQueued) {
        isAdvanceQueued = true;
        delegate.execute(EventWriter.this::advance);
      }
    }
  }
}
