package io.pekkoraft.testkit;

import io.pekkoraft.RaftException;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.core.common.util.LocalAsk;
import io.pekkoraft.internal.core.common.util.Namespace;
import io.pekkoraft.internal.store.EventRequest.DeleteEntity;
import io.pekkoraft.internal.store.EventRequest.IdRequest;
import io.pekkoraft.internal.store.SequenceConflict;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A workload for simulated hosts. It consists of persistent actors ({@link ModelEntity}) in two
 * namespaces, and of the {@link Projections} that query what those actors write.
 */
final class EntityLoad {
  static final Namespace OTHER_NAMESPACE = Namespace.named("other");

  /** How long a request may take while there is no fault. */
  private static final Duration MAX_WAIT = Duration.ofSeconds(1);

  /** A request through a host that has crashed gets no result. */
  private static final Duration ATTEMPT_TIMEOUT = Duration.ofSeconds(6);

  private static final int ENTITIES = 24;

  final Hosts hosts;
  final OrderOracle order;
  final Projections projections;
  private final SplittableRandom random;
  private final Map<String, ModelEntity> entities = new LinkedHashMap<>();
  private final List<ModelEntity> all;
  private int lastNumber;
  private boolean expectsDelays;
  private boolean expectsFaults;
  private boolean isStopped;

  EntityLoad(Hosts hosts) {
    this.hosts = hosts;
    this.random = hosts.random();
    this.order = new OrderOracle(hosts);
    this.all =
        IntStream.range(0, ENTITIES).mapToObj(index -> new ModelEntity(index, this)).toList();
    all.forEach(entity -> entities.put(entity.id, entity));
    this.projections = new Projections(hosts, this);
  }

  /** The id of a plugin in {@code simulated-host.conf}. */
  static String plugin(Namespace namespace, String name) {
    return (namespace.equals(OTHER_NAMESPACE) ? "other." : "pekko-raft.persistence.") + name;
  }

  /**
   * Imports some data into a cluster that has settled, and then writes and reads until {@link
   * #finish}.
   *
   * @param interval the mean time between two commands, apart from the bursts
   */
  void start(Duration interval) {
    importSome();
    keepBusy(interval);
  }

  void importSome() {
    for (var i = 0; i < ENTITIES / 2; i++) {
      all.get(i).migrate(1 + 10L * i);
    }
    awaitResults();
  }

  void keepBusy(Duration interval) {
    projections.keepReading();
    keepActing(interval);
  }

  private void keepActing(Duration interval) {
    if (!isStopped) {
      hosts.anyOf(all).act();
      hosts.later(
          Duration.ofNanos(random.nextLong(2 * interval.toNanos())), () -> keepActing(interval));
    }
  }

  /** Makes many requests within the next milliseconds. */
  void burst() {
    for (var i = 0; i < ENTITIES && !isStopped; i++) {
      var within = hosts.anyOf(List.of(3_000_000, 10_000_000, 50_000_000));
      hosts.later(Duration.ofNanos(random.nextInt(within)), hosts.anyOf(all)::act);
    }
  }

  /** Ends the faults and the load, and checks all data. */
  void finish() {
    hosts.settle();
    isStopped = true;
    hosts.runFor(Duration.ofMillis(50));
    awaitResults();
    all.forEach(ModelEntity::recover);
    hosts.repeat(
        "each entity has recovered",
        () ->
            all.stream()
                .filter(it -> !it.isBusy() && !it.hasRecovered())
                .forEach(ModelEntity::recover),
        () -> all.stream().allMatch(ModelEntity::hasRecovered));
    projections.awaitCaughtUp();
    projections.requireExactRebuilds();
    order.requireCausalOrder();
  }

  private void awaitResults() {
    hosts.await("each request has a result", () -> all.stream().noneMatch(ModelEntity::isBusy));
  }

  /** Until this call, each request must end within {@link #MAX_WAIT}. */
  void expectDelays() {
    expectsDelays = true;
  }

  /** Until this call, each request must succeed. */
  void expectFaults() {
    expectDelays();
    expectsFaults = true;
  }

  /** Requires that the faults explain a failure, or else a second writer. */
  void failed(String request, Throwable failure, boolean hasRivals) {
    var isExplained =
        Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
            .anyMatch(cause ->
                cause instanceof SequenceConflict && hasRivals
                    || expectsFaults && comesFromFault(cause));
    if (!isExplained) {
      hosts.world().fail(new AssertionError(request + " has failed: " + failure, failure));
    }
  }

  /** After a fault, the write of a former actor may arrive late, and cause a conflict. */
  private static boolean comesFromFault(Throwable failure) {
    return failure instanceof CommandRefused refused
        ? refused.reason() == CommandRefused.Reason.EVICTED
            || refused.reason() == CommandRefused.Reason.DISK_FULL
        : failure instanceof RaftException.NotLeader
            || failure instanceof RaftException.OutcomeUnknown && !reportsDamage(failure)
            || failure instanceof RaftException.Overloaded
            || failure instanceof SequenceConflict;
  }

  /** The unknown outcome of a retried write quotes the error of the last attempt. */
  private static boolean reportsDamage(Throwable failure) {
    return Stream.of("can't read a record", "is missing from the replica")
        .anyMatch(failure.getMessage()::contains);
  }

  /** Repeats the request of an operator until it succeeds. */
  <R> void ask(IdRequest<R> request, Consumer<R> onResult) {
    var began = hosts.time();
    var name = request.getClass().getSimpleName() + " of " + request.persistenceId();
    var attempt = new CompletableFuture<R>();
    if (!hosts.running().isEmpty()) {
      hosts.anyOf(hosts.running()).ask(request).whenComplete(LocalAsk.completing(attempt));
    }
    hosts.later(
        ATTEMPT_TIMEOUT,
        () -> {
          if (!attempt.isDone()) {
            attempt.completeExceptionally(new RaftException.OutcomeUnknown("There is no reply."));
          }
        });
    attempt.whenComplete((result, thrown) -> {
      var failure = ExceptionCauses.unwrapped(thrown);
      waited(name, hosts.time().minus(began));
      if (failure == null || request instanceof DeleteEntity && isConflict(failure)) {
        hosts.later(Duration.ZERO, () -> onResult.accept(result));
      } else {
        failed(name, failure, false);
        hosts.later(Duration.ofMillis(100), () -> ask(request, onResult));
      }
    });
  }

  /**
   * A deletion uses up a sequence number, so a retry conflicts with the first attempt. If the
   * client made that retry itself, it reports the conflict as an unknown outcome.
   */
  private static boolean isConflict(Throwable failure) {
    return failure instanceof SequenceConflict
        || failure instanceof RaftException.OutcomeUnknown
            && failure.getMessage().contains("another writer has changed it");
  }

  void waited(Object request, Duration wait) {
    if (!expectsDelays && wait.compareTo(MAX_WAIT) > 0) {
      hosts.fail(request + " has waited for " + wait.toMillis() + " ms, without any fault.");
    }
  }

  /** It is positive, and differs from all earlier ones. */
  int nextNumber() {
    return ++lastNumber;
  }

  List<ModelEntity> entities() {
    return all;
  }

  Optional<ModelEntity> entity(String id) {
    return Optional.ofNullable(entities.get(id));
  }
}
