package io.pekkoraft.internal.store.writer;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.Command;
import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.RaftException.Overloaded;
import io.pekkoraft.internal.cluster.placement.plan.Eviction;
import io.pekkoraft.internal.core.common.clock.ClusterClock;
import io.pekkoraft.internal.core.common.clock.LogicalClock;
import io.pekkoraft.internal.core.common.util.FormatVersions;
import io.pekkoraft.internal.core.common.util.LocalAsk;
import io.pekkoraft.internal.projection.rules.ProjectionRules;
import io.pekkoraft.internal.projection.state.ProjectionHolds;
import io.pekkoraft.internal.store.EventRequest;
import io.pekkoraft.internal.store.ManualHost;
import io.pekkoraft.internal.store.RequestSender;
import io.pekkoraft.internal.store.TestEvents;
import io.pekkoraft.internal.store.Workload;
import io.pekkoraft.internal.store.replica.Fence;
import io.pekkoraft.internal.store.replica.Mutations;
import io.pekkoraft.internal.store.replica.ReadHandle;
import io.pekkoraft.internal.store.replica.ReplicaCommand;
import io.pekkoraft.internal.store.schema.InMemoryEventGroup;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/**
 * An in-memory event group that runs production writers without Raft. The test controls the
 * elections, the commits and the replies. Like a real group, it has a fence, which rejects the
 * batches of a writer that has been replaced.
 */
final class ScriptedGroup {
  static final int QUEUE_BYTES = 16 << 20;

  static final Duration MAX_HOLD = Duration.ofMinutes(16);
  static final Duration DOUBT_TIMEOUT = Duration.ofSeconds(5);

  final ManualHost host = new ManualHost();
  final InMemoryEventGroup data =
      new InMemoryEventGroup(ProjectionRules.DECIDER, TestEvents.MAX_BATCH_BYTES, () -> 1);
  final Deque<Proposal> uncommitted = new ArrayDeque<>();
  final List<Runnable> reads = new ArrayList<>();
  final List<Mutations> log = new ArrayList<>();
  Fence fence = Fence.INITIAL;
  Optional<String> writeRefusal = Optional.empty();
  int fenceReads;

  /** How many requests were decided on the stored data. */
  int decisions;

  int proposalsToRefuse;
  Node leader;

  record Proposal(Command<Fence> command, BiConsumer<Fence, Throwable> callback) {}

  final class Node implements LocalReplica {
    int activeFormat = FormatVersions.SUPPORTED.newest();
    List<Eviction> evictions = List.of();
    final HybridClock clock;

    final EventWriter writer;
    boolean isCutOff;
    boolean isStopped;
    boolean isDamaged;
    boolean isClosed;

    /** Makes the writer throw after it has taken a request from its queue. */
    boolean hasBug;

    /** Makes the writer violate an invariant where it would also notice a reason to refuse. */
    boolean violatesInvariant;

    /** Moves the baseline time, as a jump does once it has settled. */
    long skewMicros;

    Node() {
      this(Optional.empty());
    }

    SweepSetup.Survey survey =
        (mayBeStale, callback) -> callback.accept(ProjectionHolds.of(List.of()), null);

    Node(Optional<HybridClock> given) {
      LongSupplier micros = () -> 1000 * host.currentTimeMillis() + skewMicros;
      var time =
          new ClusterClock(
              () -> TestEvents.START_MICROS + micros.getAsLong(), () -> 1000 * micros.getAsLong());
      this.clock = given.orElse(new HybridClock(new LogicalClock(), time));
      this.writer =
          new EventWriter(
              host.spawn(
                  WriterActor.create(
                      new WriterSetup(
                          clock,
                          /* groups= */ 1,
                          /* cores= */ 2,
                          new QueueBudget(QUEUE_BYTES, QUEUE_BYTES),
                          /* headCacheBytes= */ 1 << 20,
                          TestEvents.MAX_BATCH_BYTES,
                          DOUBT_TIMEOUT,
                          this::activeFormat,
                          () -> evictions,
                          ProjectionRules.DECIDER,
                          new SweepSetup(
                              MAX_HOLD,
                              time.nanoTime(),
                              (mayBeStale, callback) -> survey.read(mayBeStale, callback))))));
    }

    private int activeFormat() {
      if (hasBug) {
        throw new ManualHost.InjectedBug();
      }
      return activeFormat;
    }

    @Override
    public void markDamaged(String problem) {
      isDamaged = true;
    }

    @Override
    public Optional<String> whyClosed() {
      return isClosed ? Optional.of("closed") : Optional.empty();
    }

    @Override
    public boolean isRunning() {
      return !isStopped;
    }

    <R> CompletableFuture<R> submit(EventRequest<R> request) {
      return submit(RequestSender.LOCAL, request);
    }

    <R> CompletableFuture<R> submit(RequestSender sender, EventRequest<R> request) {
      var result = new CompletableFuture<R>();
      writer.submit(List.of(new WriterRequest(sender, request, LocalAsk.completing(result))));
      return result;
    }

    <R> CompletableFuture<R> run(EventRequest<R> request) {
      var result = submit(request);
      settle();
      assertThat(result).isDone();
      return result;
    }

    @Override
    public void propose(Command<Fence> command, BiConsumer<Fence, Throwable> callback) {
      if (leader != this) {
        callback.accept(null, new NotLeader(Optional.empty()));
      } else if (proposalsToRefuse > 0) {
        proposalsToRefuse--;
        callback.accept(null, new Overloaded("busy"));
      } else {
        uncommitted.add(new Proposal(command, callback));
      }
    }

    @Override
    public void readFence(BiConsumer<Fence, Throwable> callback) {
      fenceReads++;
      reads.add(() ->
          callback.accept(
              isCutOff ? null : fence, isCutOff ? new NotLeader(Optional.empty()) : null));
    }

    @Override
    public <T> void read(
        Workload workload,
        long minBatch,
        Function<ReadHandle, T> reader,
        BiConsumer<T, Throwable> callback) {
      try {
        var result = reader.apply(data);
        decisions += result instanceof List<?> decided ? decided.size() : 0;
        reads.add(() -> callback.accept(result, null));
      } catch (RuntimeException e) {
        reads.add(() -> callback.accept(null, e));
      }
    }

    @Override
    public Optional<String> writeRefusal() {
      if (violatesInvariant) {
        ManualHost.injectViolation();
      }
      return writeRefusal;
    }
  }

  /** Elects a node. Of the uncommitted proposals, the first survive; no proposer learns which. */
  void elect(Node node, int surviving) {
    for (var i = 0; !uncommitted.isEmpty(); i++) {
      var proposal = uncommitted.remove();
      if (i < surviving) {
        apply(proposal.command());
      }
      proposal.callback().accept(null, new OutcomeUnknown("deposed"));
    }
    leader = node;
    node.writer.leadershipGained(node);
  }

  void commitOne() {
    var proposal = uncommitted.remove();
    apply(proposal.command());
    proposal.callback().accept(fence, null);
  }

  /** Runs everything but commits. */
  void decide() {
    for (host.runTasks(); !reads.isEmpty(); host.runTasks()) {
      reads.remove(0).run();
    }
  }

  void settle() {
    for (decide(); !uncommitted.isEmpty(); decide()) {
      commitOne();
    }
  }

  void settleWithTimers() {
    for (settle(); host.hasTimers(); settle()) {
      host.pass(Duration.ofMillis(100));
    }
  }

  private void apply(Command<Fence> command) {
    if (!(command instanceof ReplicaCommand.Batch batch)) {
      var ended =
          Stream.concat(Stream.of(fence.lastBatch()), fence.ended().stream()).limit(8).toList();
      fence = new Fence(fence.epoch() + 1, fence.lastBatch(), 0, ended);
    } else if (batch.epoch() == fence.epoch() && batch.number() == fence.lastBatch() + 1) {
      assertThat(batch.mutations().size()).isLessThanOrEqualTo(TestEvents.MAX_BATCH_BYTES);
      data.write(batch.mutations());
      log.add(batch.mutations());
      fence = new Fence(fence.epoch(), batch.number(), 0, fence.ended());
    }
  }
}
