package io.pekkoraft.testkit;

import static io.pekkoraft.testkit.CustomerEvents.NEVER;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.node.JournalNode;
import io.pekkoraft.internal.ops.adminapi.ErasureApi.ErasureRequest;
import io.pekkoraft.internal.store.EventRequest.DeleteEvents;
import io.pekkoraft.store.javadsl.ProjectionAdmin;
import io.pekkoraft.store.javadsl.RaftStore;
import io.pekkoraft.testkit.CustomerEvents.Entity;
import io.pekkoraft.testkit.CustomerEvents.Event;
import io.pekkoraft.testkit.CustomerEvents.Kind;
import io.pekkoraft.testkit.CustomerView.Input;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * A simulated application with customer and order entities, several {@link CustomerView}s of those
 * entities, and an operator who erases entities, deploys releases and rebuilds views. Each view is
 * checked by its own {@link CustomerViewOracle}.
 */
final class CustomerViewLoad {
  private static final Duration SHORT_ERASURE = Duration.ofSeconds(4);

  /** After a fault, an erasure may wait 75 s for an abandoned copy between two nodes. */
  private static final Duration LONG_ERASURE = Duration.ofSeconds(120);

  final Hosts hosts;
  final CustomerEvents events;
  final List<CustomerViewOracle> views = new ArrayList<>();

  private final Set<Host> upgraded = new HashSet<>();
  private boolean hasHadFaults;

  private CustomerViewLoad(Hosts hosts) {
    this.hosts = hosts;
    this.events = new CustomerEvents(hosts);
  }

  /**
   * Runs a scenario on three hosts, and an audit. An odd seed has one group, and an even one three.
   */
  static Hosts run(long seed, Consumer<CustomerViewLoad> scenario) {
    return Hosts.run(
        seed,
        3,
        seed % 2 == 0 ? 3 : 1,
        hosts -> {
          hosts.configure(CustomerEvents.SETTINGS);
          hosts.settle();
          var load = new CustomerViewLoad(hosts);
          scenario.accept(load);
          load.audit();
        });
  }

  Host anyHost() {
    return hosts.anyOf(hosts.running().isEmpty() ? hosts.all() : hosts.running());
  }

  /** Waits for a call that has a timeout, on a host that stays up. Empty if the call fails. */
  <R> Optional<R> resultOf(CompletableFuture<R> call) {
    hosts.await("a call has ended", LONG_ERASURE.multipliedBy(2), call::isDone);
    return call.isCompletedExceptionally() ? Optional.empty() : Optional.of(call.join());
  }

  void inject(Fault fault, Duration duration) {
    hasHadFaults = true;
    hosts.faults().inject(fault, hosts.anyOf(hosts.all()), duration);
  }

  boolean hasHadFaults() {
    return hasHadFaults;
  }

  // Deployments.

  CustomerViewOracle start(Input input, boolean acceptsGap, int instances) {
    var view = new CustomerView(hosts, "v" + views.size(), input, acceptsGap, upgraded::contains);
    var oracle = new CustomerViewOracle(this, view);
    views.add(oracle);
    view.deploy(instances, Duration.ofMillis(300), this::anyHost);
    return oracle;
  }

  /** Restarts the instances of a host with the second release. */
  void upgrade(Host host) {
    hosts.record(host + " gets the second release");
    upgraded.add(host);
    views.forEach(it -> it.view.move(at -> Optional.of(at).filter(host::equals)));
  }

  boolean isUpgraded() {
    return upgraded.containsAll(hosts.all());
  }

  // Deletions.

  /** Deletes the events of an entity up to an acknowledged one, as retention does. */
  CompletableFuture<?> expire(Event last) {
    hosts.record("retention deletes up to " + last);
    last.entity.events.stream()
        .limit(last.number)
        .filter(it -> it.expiredAt.equals(NEVER))
        .forEach(it -> it.expiredAt = hosts.time());
    return anyHost().ask(new DeleteEvents(last.entity.id, last.number));
  }

  CompletableFuture<?> delete(Entity entity) {
    noteDeletion(entity);
    return send(store -> store.storedEntities().delete(entity.id));
  }

  private void noteDeletion(Entity entity) {
    hosts.record("the operator deletes or erases " + entity);
    if (!entity.isDeleted()) {
      entity.deletedAt = hosts.time();
    }
  }

  /** If the erasure succeeds, all views are read at once. */
  CompletableFuture<?> erase(Entity entity) {
    return erase(entity, SHORT_ERASURE);
  }

  private CompletableFuture<?> erase(Entity entity, Duration timeout) {
    noteDeletion(entity);
    var confirmed = views.stream().map(it -> it.view.name).collect(Collectors.toSet());
    return send(store -> store.storedEntities().erase(entity.id, timeout, confirmed))
        .whenComplete((existed, failure) -> {
          var outcome =
              failure == null ? "succeeds" : "fails: " + ExceptionCauses.unwrapped(failure);
          hosts.note(anyHost().process(), () -> "the erasure of " + entity + " " + outcome);
          if (failure == null && !entity.isErased()) {
            entity.erasedAt = hosts.time();
            views.forEach(CustomerViewOracle::read);
          }
        });
  }

  /** Like {@code ctl erase --force}, which only the command line offers. */
  CompletableFuture<?> eraseByForce(Entity entity) {
    entity.isForced = true;
    var request =
        new ErasureRequest(UUID.randomUUID(), Optional.empty(), Optional.of(entity.id), true);
    return delete(entity)
        .thenCompose(existed -> {
          var host = anyHost();
          var process = host.process();
          return host.request(() ->
              JournalNode.get(process.system())
                  .maintenance()
                  .erasure()
                  .erase(request, SHORT_ERASURE, process::execute));
        });
  }

  // The operator.

  /** Orders a rebuild, and accepts that it lacks deleted events. */
  void rebuild(CustomerViewOracle oracle) {
    oracle.view.filledAt = NEVER;
    oracle.view.rebuiltAt = NEVER;
    oracle.view.firstReleaseInRebuild = !isUpgraded();
    operate("rebuild " + oracle.view, it -> it.rebuild(oracle.view.name, /* force= */ true));
  }

  /** Repeats an order until it succeeds, with one attempt at a time. */
  void operate(String order, Function<ProjectionAdmin, CompletionStage<?>> operation) {
    hosts.record("the operator says: " + order);
    var deadline = hosts.time().plusSeconds(90);
    while (true) {
      var attempt = send(store -> operation.apply(store.projections()));
      // A killed process gives no answer.
      hosts.world().runUntil(attempt::isDone, hosts.time().plusSeconds(20).toNanos());
      if (attempt.isDone() && !attempt.isCompletedExceptionally()) {
        return;
      }
      assertThat(hosts.time())
          .as("the time by which to %s: %s", order, attempt)
          .isLessThan(deadline);
      hosts.runFor(Duration.ofMillis(500));
    }
  }

  private CompletableFuture<?> send(Function<RaftStore, CompletionStage<?>> operation) {
    var host = anyHost();
    var system = host.process().system();
    return host.request(() -> operation.apply(RaftStore.get(system)));
  }

  // The audit.

  /**
   * Ends all faults and rebuilds, audits each view, and erases the deleted entities. The scenario
   * must have stopped its writes, and ended its pauses and rollouts.
   */
  void audit() {
    if (hasHadFaults) {
      hosts.settle();
    }
    hosts.await(
        "all writes are acknowledged",
        () -> events.entities().stream().noneMatch(Entity::isWriting));
    views.forEach(this::awaitRebuild);
    var areAllWhole = views.stream().map(CustomerViewOracle::audit).toList();
    var mustSucceed = !areAllWhole.contains(false);
    var pending =
        events.entities().stream().filter(it -> it.isDeleted() && !it.isErased()).toList();
    var erasures =
        pending.stream()
            .map(it -> erase(it, mustSucceed && !mayKeepRows(it) ? LONG_ERASURE : SHORT_ERASURE))
            .toList();
    erasures.forEach(this::resultOf);
    for (var entity : pending) {
      assertThat(entity.isErased() || !mustSucceed || mayKeepRows(entity))
          .withFailMessage("The erasure of %s fails without a reason.", entity)
          .isTrue();
    }
    hosts.runFor(Duration.ofMillis(200)); // The reads after the erasures end.
  }

  private boolean mayKeepRows(Entity entity) {
    return events.hasBadEventInSliceOf(entity);
  }

  /** A rebuild that has missed an event does not switch, so the operator orders a new one. */
  private void awaitRebuild(CustomerViewOracle oracle) {
    var view = oracle.view;
    for (var second = 1; view.rebuiltAt.equals(NEVER); second++) {
      var status = oracle.status();
      if (status.rebuild().isEmpty()) {
        view.rebuiltAt = hosts.time();
        view.hasFirstRelease = view.firstReleaseInRebuild;
      } else if (second % 10 == 0 && oracle.mayHaveGap()) {
        rebuild(oracle);
      }
      assertThat(second).as("the seconds of the rebuild in %s", status).isLessThan(40);
      hosts.runFor(Duration.ofMillis(status.rebuild().isEmpty() ? 1 : 1000));
    }
  }

  /** For scenarios: appends events in one write, and waits for the acknowledgement. */
  Event write(Entity entity, Kind... kinds) {
    return resultOf(events.write(entity, List.of(kinds))).orElseThrow();
  }
}
