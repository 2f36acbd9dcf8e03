package io.pekkoraft.testkit;

import io.pekkoraft.RaftException;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.internal.common.util.Ask;
import io.pekkoraft.internal.common.util.Bytes;
import io.pekkoraft.internal.common.util.Causes;
import io.pekkoraft.internal.common.util.Namespace;
import io.pekkoraft.internal.eventstore.EventRequest.DeleteEntity;
import io.pekkoraft.internal.eventstore.EventRequest.IdRequest;
import io.pekkoraft.internal.eventstore.Payload;
import io.pekkoraft.internal.eventstore.SequenceConflict;
import java.time.Duration;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** Lets {@link ModelEntity}s of two namespaces make requests through random hosts. */
final class EntityLoad {
  static final Namespace OTHER_NAMESPACE = Namespace.named("other");

  /** How long a request may take while there is no fault. */
  private static final Duration MAX_WAIT = Duration.ofSeconds(1);

  /** A request through a host that has crashed gets no result. */
  private static final Duration ATTEMPT_TIMEOUT = Duration.ofSeconds(6);

  private static final int ENTITIES = 24;

  private final Hosts hosts;
  private final SplittableRandom random;
  private final Map<String, ModelEntity> entities = new LinkedHashMap<>();
  private final List<ModelEntity> all;
  private int payloads;
  private boolean expectsFaults;
  private boolean isStopped;

  EntityLoad(Hosts hosts) {
    this.hosts = hosts;
    this.random = hosts.random();
    for (var i = 0; i < ENTITIES; i++) {
      var namespace = i % 4 == 0 ? OTHER_NAMESPACE : Namespace.DEFAULT;
      var id = namespace.qualify((i % 3 == 0 ? "Order|" : "Cart|") + i + "-" + random.nextInt(999));
      entities.put(id, new ModelEntity(id, this, random));
    }
    this.all = List.copyOf(entities.values());
  }

  /** Call it before any reader starts, which would miss the imported offsets. */
  void migrate() {
    for (var i = 0; i < ENTITIES / 2; i++) {
      all.get(i).migrate(1 + 10L * i);
    }
    awaitResults();
  }

  /** Makes requests with this mean distance, until {@link #stop}. */
  void keepActing(Duration interval) {
    if (!isStopped) {
      hosts.anyOf(all).act();
      hosts.later(
          Duration.ofNanos(random.nextLong(2 * interval.toNanos())), () -> keepActing(interval));
    }
  }

  /** Makes many requests within the next milliseconds, which is all that a seal lasts. */
  void burst() {
    for (var i = 0; i < ENTITIES && !isStopped; i++) {
      var within = hosts.anyOf(List.of(3_000_000, 10_000_000, 50_000_000));
      hosts.later(Duration.ofNanos(random.nextInt(within)), hosts.anyOf(all)::act);
    }
  }

  /** Ends the load, and reads all entities. */
  void stop() {
    isStopped = true;
    hosts.runFor(Duration.ofMillis(50));
    awaitResults();
    all.forEach(ModelEntity::verify);
    awaitResults();
  }

  private void awaitResults() {
    hosts.await("each request has a result", () -> all.stream().noneMatch(ModelEntity::isBusy));
  }

  /** Until this call, each request must succeed at once, and within {@link #MAX_WAIT}. */
  void expectFaults() {
    expectsFaults = true;
  }

  /** Requires that a failure is one that the faults explain. */
  void failed(Object request, Throwable failure) {
    var isExplained =
        failure instanceof CommandRefused refused
            ? refused.reason() == CommandRefused.Reason.EVICTED
            : failure instanceof RaftException.NotLeader
                || failure instanceof RaftException.OutcomeUnknown;
    if (!expectsFaults || !isExplained) {
      hosts.world().fail(new AssertionError(request + " has failed: " + failure, failure));
    }
  }

  /** Repeats a request until it succeeds. */
  <R> void ask(IdRequest<R> request, Consumer<R> onResult) {
    var began = hosts.time();
    var name = request.getClass().getSimpleName() + " of " + request.persistenceId();
    var attempt = new CompletableFuture<R>();
    if (!hosts.running().isEmpty()) {
      hosts.anyOf(hosts.running()).ask(request).whenComplete(Ask.completing(attempt));
    }
    hosts.later(
        ATTEMPT_TIMEOUT,
        () -> {
          if (!attempt.isDone()) {
            attempt.completeExceptionally(new RaftException.OutcomeUnknown("There is no reply."));
          }
        });
    attempt.whenComplete(
        (result, thrown) -> {
          var failure = Causes.unwrapped(thrown);
          waited(name, hosts.time().minus(began));
          // A deletion uses up a number, so its repetition conflicts with it.
          if (failure == null
              || expectsFaults
                  && request instanceof DeleteEntity
                  && failure instanceof SequenceConflict) {
            hosts.later(Duration.ZERO, () -> onResult.accept(result));
          } else {
            failed(name, failure);
            hosts.later(Duration.ofMillis(100), () -> ask(request, onResult));
          }
        });
  }

  private void waited(String request, Duration wait) {
    if (!expectsFaults && wait.compareTo(MAX_WAIT) > 0) {
      fail(request + " has waited for " + wait.toMillis() + " ms, without any fault.");
    }
  }

  /** It differs from all others. */
  Payload newPayload(int bytes) {
    var content = new byte[bytes];
    Arrays.fill(content, (byte) ++payloads);
    return new Payload(1, "p" + payloads, Bytes.wrap(content));
  }

  void fail(String problem) {
    hosts.world().fail(new AssertionError(problem));
  }

  List<ModelEntity> entities() {
    return all;
  }

  Optional<ModelEntity> entity(String id) {
    return Optional.ofNullable(entities.get(id));
  }
}
