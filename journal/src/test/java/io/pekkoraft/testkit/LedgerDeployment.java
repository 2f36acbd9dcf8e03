package io.pekkoraft.testkit;

import io.pekkoraft.admin.ProjectionStatus;
import io.pekkoraft.internal.core.common.util.GroupLayout;
import io.pekkoraft.persistence.javadsl.RaftReadJournal;
import io.pekkoraft.projection.javadsl.RaftProjection;
import io.pekkoraft.store.javadsl.ProjectionAdmin;
import io.pekkoraft.store.javadsl.RaftStore;
import io.pekkoraft.testkit.Ledger.Ref;
import io.pekkoraft.testkit.Ledger.Release;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.Done;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.typed.EventEnvelope;
import org.apache.pekko.projection.HandlerRecoveryStrategy;
import org.apache.pekko.projection.Projection;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.projection.StatusObserver;
import org.apache.pekko.projection.eventsourced.javadsl.EventSourcedProvider;
import org.apache.pekko.projection.javadsl.Handler;
import org.apache.pekko.projection.javadsl.SourceProvider;

/**
 * Runs the two projections of a {@link LedgerLoad}, a view and an at-least-once publisher, with one
 * instance for each range of slices. The methods simulate rolling deployments and operator
 * commands, such as changing the number of instances, pausing and rebuilding. They use only the
 * public API.
 */
final class LedgerDeployment {
  private static final Duration MIN_BACKOFF = Duration.ofMillis(50);
  private static final Duration MAX_BACKOFF = Duration.ofMillis(500);

  private final LedgerLoad load;
  private final Hosts hosts;
  private final Set<Host> upgraded = new HashSet<>();
  private final List<ProjectionDaemon> daemons = new ArrayList<>();

  /** Otherwise a key is the instance's number, so that it gets other slices when they change. */
  private final boolean hasSlicesInKeys;

  private HandlerRecoveryStrategy recovery = HandlerRecoveryStrategy.skip();
  private int instances;

  /** The share of one instance. */
  private record Part(String key, int firstSlice, int lastSlice) {}

  LedgerDeployment(LedgerLoad load) {
    this.load = load;
    this.hosts = load.hosts;
    this.hasSlicesInKeys = hosts.random().nextBoolean();
  }

  // Deployments.

  void start(int count) {
    rollTo(count, Duration.ofMillis(1));
    hosts.runFor(Duration.ofSeconds(1));
  }

  /**
   * Starts the new instances and stops the old ones, each at a random time within a duration. So
   * some slices have two instances for a while, and others none.
   */
  void rollTo(int count, Duration duration) {
    if (instances > 0) {
      load.reads.expectDelays();
    }
    hosts.record("the projections get " + count + " instances");
    instances = count;
    for (var old : List.copyOf(daemons)) {
      hosts.later(
          hosts.upTo(duration),
          () -> {
            daemons.remove(old);
            old.stop();
          });
    }
    var slices = new GroupLayout(count);
    for (var number : slices.numbers()) {
      var first = slices.firstSliceOf(number);
      var last = slices.lastSliceOf(number);
      var part = new Part(hasSlicesInKeys ? first + "-" + last : "" + number, first, last);
      hosts.later(hosts.upTo(duration), () -> start(host -> view(part, host)));
      hosts.later(hosts.upTo(duration), () -> start(host -> publisher(part, host)));
    }
    hosts.runFor(duration);
  }

  private void start(Function<Host, Projection<?>> projection) {
    daemons.add(new ProjectionDaemon(hosts, load.anyHost(), projection));
  }

  int instances() {
    return instances;
  }

  /** Restarts the instances of a host with the second release. */
  void upgrade(Host host) {
    hosts.record(host + " gets the second release");
    load.reads.expectDelays();
    upgraded.add(host);
    daemons.stream().filter(it -> it.host() == host).forEach(it -> it.moveTo(host));
  }

  Release releaseOn(Host host) {
    return upgraded.contains(host) ? Release.SECOND : Release.FIRST;
  }

  void moveInstances() {
    daemons.forEach(daemon -> daemon.moveTo(load.anyHost()));
  }

  // The operator.

  /** From now on, a bad event stops its instance, until the operator notices that and skips it. */
  void skipByHand() {
    load.reads.expectDelays();
    recovery = HandlerRecoveryStrategy.fail();
    moveInstances();
    keepSkipping();
  }

  private void keepSkipping() {
    send(admin -> admin.status(Ledger.NAME).thenAccept(status -> skipFailures(admin, status)));
    hosts.later(Duration.ofSeconds(1), this::keepSkipping);
  }

  private static void skipFailures(ProjectionAdmin admin, ProjectionStatus status) {
    for (var instance : status.instances()) {
      instance
          .lastFailure()
          .flatMap(ProjectionStatus.Failure::offset)
          .ifPresent(offset -> admin.skip(Ledger.NAME, instance.key(), offset));
    }
    status.rebuild().ifPresent(rebuild -> skipFailures(admin, rebuild.progress()));
  }

  void cancelRebuild() {
    hosts.record("the rebuild is cancelled");
    send(admin -> admin.cancelRebuild(Ledger.NAME));
  }

  void pause(String name) {
    load.reads.expectDelays();
    operate("pause " + name, admin -> admin.pause(name));
  }

  void resume(String name) {
    operate("resume " + name, admin -> admin.resume(name));
  }

  /** Begins a rebuild, and accepts that it lacks the events which are removed. */
  void rebuild() {
    var before = load.oracle.served();
    hosts.record("the view is rebuilt");
    hosts.repeat(
        "the rebuild has begun",
        () -> send(admin -> admin.rebuild(Ledger.NAME, /* force= */ true)),
        () -> load.oracle.isRebuilding() || load.oracle.served() != before);
  }

  /** Repeats an order until it succeeds, and until no attempt is under way. */
  private void operate(String order, Function<ProjectionAdmin, CompletionStage<?>> operation) {
    hosts.record("the operator says: " + order);
    var attempts = new ArrayList<CompletableFuture<?>>();
    hosts.repeat(
        "the operator could " + order,
        () -> attempts.add(send(operation)),
        () -> attempts.stream().anyMatch(it -> it.isDone() && !it.isCompletedExceptionally()));
  }

  CompletableFuture<?> send(Function<ProjectionAdmin, CompletionStage<?>> operation) {
    var host = load.anyHost();
    var system = host.process().system();
    return host.request(() -> operation.apply(RaftStore.get(system).projections()));
  }

  // The application.

  private Projection<?> view(Part part, Host host) {
    var release = releaseOn(host);
    return RaftProjection.exactlyOnce(
            ProjectionId.of(Ledger.NAME, part.key()),
            source(part, host),
            release.view,
            (rows, envelope) -> {
              release.apply(rows, refOf(envelope));
              if (load.isBad(refOf(envelope))) {
                throw new IllegalStateException("The handler fails on purpose.");
              }
            })
        .withRecoveryStrategy(recovery)
        .withRestartBackoff(MIN_BACKOFF, MAX_BACKOFF, 0.2);
  }

  private Projection<?> publisher(Part part, Host host) {
    var instance = load.publisher.new Instance();
    return RaftProjection.atLeastOnce(
            ProjectionId.of(PublisherOracle.NAME, part.key()),
            source(part, host),
            () ->
                Handler.fromFunction(envelope -> {
                  instance.published(refOf(envelope));
                  return CompletableFuture.completedStage(Done.done());
                }))
        .withSaveOffset(5, Duration.ofMillis(300))
        .withStatusObserver(new SavedOffsets(instance))
        .withRestartBackoff(MIN_BACKOFF, MAX_BACKOFF, 0.2);
  }

  private static SourceProvider<Offset, EventEnvelope<String>> source(Part part, Host host) {
    return EventSourcedProvider.eventsBySlices(
        host.process().system(),
        RaftReadJournal.Identifier(),
        Ledger.TYPE,
        part.firstSlice(),
        part.lastSlice());
  }

  private static Ref refOf(EventEnvelope<String> envelope) {
    return new Ref(envelope.persistenceId(), envelope.sequenceNr());
  }

  private static final class SavedOffsets extends StatusObserver<EventEnvelope<String>> {
    private final PublisherOracle.Instance instance;

    SavedOffsets(PublisherOracle.Instance instance) {
      this.instance = instance;
    }

    @Override
    public void offsetProgress(ProjectionId id, EventEnvelope<String> envelope) {
      instance.saved(refOf(envelope));
    }

    @Override
    public void stopped(ProjectionId id) {
      instance.runEnded();
    }

    @Override
    public void started(ProjectionId id) {}

    @Override
    public void failed(ProjectionId id, Throwable cause) {}

    @Override
    public void beforeProcess(ProjectionId id, EventEnvelope<String> envelope) {}

    @Override
    public void afterProcess(ProjectionId id, EventEnvelope<String> envelope) {}

    @Override
    public void error(
        ProjectionId id,
        EventEnvelope<String> envelope,
        Throwable cause,
        HandlerRecoveryStrategy strategy) {}
  }
}
