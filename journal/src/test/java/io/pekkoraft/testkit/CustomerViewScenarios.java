package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.admin.ProjectionStatus.State;
import io.pekkoraft.testkit.CustomerEvents.Entity;
import io.pekkoraft.testkit.CustomerEvents.Kind;
import io.pekkoraft.testkit.CustomerView.Input;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * Short scenarios for a {@link CustomerViewLoad}, written so that a bug is revealed with any seed.
 * Most of the checking is done by the {@link CustomerViewOracle} of each view.
 */
public final class CustomerViewScenarios {
  private static final Duration A_WHILE = Duration.ofSeconds(3);

  private CustomerViewScenarios() {}

  /** One view of each source works through a backlog of both types, and then restarts. */
  public static void backlogOfTwoTypes(long seed) {
    CustomerViewLoad.run(
        seed,
        load -> {
          var entities = entities(load, 6);
          for (var kind : List.of(Kind.ADAPTED, Kind.NOTE, Kind.DOUBLE, Kind.OBSOLETE)) {
            entities.forEach(entity -> load.write(entity, kind));
          }
          for (var input : Input.values()) {
            load.start(input, /* acceptsGap= */ false, 1);
          }
          load.hosts.runFor(Duration.ofSeconds(1));
          load.views.forEach(it -> it.view.move(host -> Optional.of(load.anyHost())));
          entities.forEach(entity -> load.write(entity, Kind.POST));
        });
  }

  /**
   * A view skips the event for which it should delete a customer's rows. A rebuild removes them.
   */
  public static void skippedLastEvent(long seed) {
    CustomerViewLoad.run(
        seed,
        load -> {
          var view = startedView(load);
          var customer = load.events.create("Customer");
          load.write(customer, Kind.POST, Kind.BAD_FORGET);
          load.resultOf(load.erase(customer));
          load.audit();

          load.rebuild(view);
          load.audit();
          assertThat(customer.isErased()).as("whether the erasure succeeds in the end").isTrue();
        });
  }

  /** A release writes a customer's row into a new table, and the former release forgets her. */
  public static void erasureDuringRollout(long seed) {
    CustomerViewLoad.run(
        seed,
        load -> {
          var view = startedView(load);
          var customer = load.events.create("Customer");
          var upgraded = load.hosts.host(1);
          load.upgrade(upgraded);
          view.view.move(host -> Optional.of(upgraded));
          load.hosts.runFor(A_WHILE);
          view.awaitEventAndRead(load.write(customer, Kind.NOTE));
          load.hosts.runFor(A_WHILE);

          view.view.move(host -> Optional.of(load.hosts.host(2)));
          load.hosts.runFor(A_WHILE);
          load.write(customer, Kind.FORGET);
          load.resultOf(load.erase(customer));
          load.hosts.all().forEach(load::upgrade);
          load.rebuild(view);
          load.audit();
          assertThat(customer.isErased()).as("whether the erasure succeeds in the end").isTrue();
        });
  }

  /** Readers wait for later events of an entity with a skipped event, and of one with a gap. */
  public static void waitsBehindLostEvents(long seed) {
    CustomerViewLoad.run(
        seed,
        load -> {
          var customer = load.events.create("Customer");
          var order = load.events.create("Order");
          load.resultOf(load.expire(load.write(order, Kind.POST, Kind.POST)));
          load.hosts.runFor(A_WHILE);
          var view = load.start(Input.BOTH_TYPES, /* acceptsGap= */ true, 2);
          view.awaitEventAndRead(load.write(customer, Kind.POST, Kind.BAD, Kind.POST));
          view.awaitEventAndRead(load.write(order, Kind.POST));
          load.hosts.runFor(A_WHILE);
        });
  }

  /** A new view and a rebuild begin after an erasure, and are complete. */
  public static void viewsAfterErasure(long seed) {
    CustomerViewLoad.run(
        seed,
        load -> {
          var first = startedView(load);
          var entities = entities(load, 8);
          entities.forEach(entity -> load.write(entity, Kind.POST));
          load.write(entities.get(0), Kind.FORGET);
          load.resultOf(load.erase(entities.get(0)));
          load.resultOf(load.delete(entities.get(1)));
          load.audit();

          load.start(Input.BOTH_TYPES, /* acceptsGap= */ false, 4);
          load.start(Input.TAG, /* acceptsGap= */ false, 1);
          load.rebuild(first);
        });
  }

  /** A new view begins after retention has deleted events in the slices of one of its instances. */
  public static void partlyRejectedView(long seed) {
    CustomerViewLoad.run(
        seed,
        load -> {
          var events = entities(load, 8).stream().map(it -> load.write(it, Kind.POST)).toList();
          load.resultOf(load.expire(events.get(0)));
          load.hosts.runFor(A_WHILE);
          load.start(Input.BOTH_TYPES, /* acceptsGap= */ false, 4);
        });
  }

  /** A release adds an index whose function throws on an old row, and further events arrive. */
  public static void throwingIndex(long seed) {
    CustomerViewLoad.run(
        seed,
        load -> {
          var view = startedView(load);
          var entities = entities(load, 4);
          entities.forEach(entity -> load.write(entity, Kind.POST));
          load.audit();
          load.hosts.all().forEach(load::upgrade);
          load.hosts.runFor(A_WHILE);
          load.write(entities.get(0), Kind.POST);
          load.audit();
          var status = view.status();
          assertThat(status.state()).isEqualTo(State.RUNNING);
          assertThat(status.view().orElseThrow().failedIndexes()).hasSize(1);
        });
  }

  private static CustomerViewOracle startedView(CustomerViewLoad load) {
    var view = load.start(Input.BOTH_TYPES, /* acceptsGap= */ false, 2);
    load.audit();
    return view;
  }

  private static List<Entity> entities(CustomerViewLoad load, int count) {
    return IntStream.range(0, count)
        .mapToObj(it -> load.events.create(CustomerEvents.TYPES.get(it % 2)))
        .toList();
  }
}
