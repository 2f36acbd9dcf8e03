package io.pekkoraft.testkit;

import io.pekkoraft.testkit.CustomerEvents.Entity;
import io.pekkoraft.testkit.CustomerEvents.Event;
import io.pekkoraft.testkit.CustomerEvents.Kind;
import io.pekkoraft.testkit.CustomerView.Input;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.stream.Stream;

/**
 * A randomized simulation that runs a {@link CustomerViewLoad} in two rounds, and audits the views
 * after each round. During a round, writes, reads, waits for a view and erasures run continuously,
 * while deployments, operator commands and faults occur in random order.
 *
 * <p>Event retention, forced erasures, failing handlers and unsupported sources each make some
 * errors legitimate. Each of these features is therefore enabled in only some runs, and the other
 * runs must not show the corresponding errors.
 */
public final class CustomerViewChaos {
  private static final int OPEN_ENTITIES = 8;
  private static final int MAX_INSTANCES = 4;

  /** A full disk ends the wait of deleted events, which {@link LedgerChaos} covers. */
  private static final List<Fault> FAULTS =
      Fault.ALL.stream()
          .filter(it -> it != Fault.NEARLY_FULL_DISK && it != Fault.FULL_DISK)
          .toList();

  private final CustomerViewLoad load;
  private final Hosts hosts;
  private final SplittableRandom random;
  private final List<Fault> faults;
  private final List<Kind> kinds =
      new ArrayList<>(
          List.of(Kind.POST, Kind.POST, Kind.ADAPTED, Kind.DOUBLE, Kind.OBSOLETE, Kind.NOTE));
  private final boolean hasBadEvents;
  private final boolean hasRetention;
  private final boolean hasForce;
  private final boolean hasUnsupportedSources;

  /** The entities that may get further events. */
  private final List<Entity> open = new ArrayList<>();

  /** The steps that remain in this round, also those that end a pause or a rollout. */
  private final List<Runnable> steps = new ArrayList<>();

  /** Changes when a round begins and when its traffic ends. */
  private int phase;

  private CustomerViewChaos(CustomerViewLoad load) {
    this.load = load;
    this.hosts = load.hosts;
    this.random = hosts.random();
    this.faults = oneIn(2) ? hosts.faults().someOf(FAULTS) : List.of();
    this.hasBadEvents = oneIn(2);
    this.hasRetention = oneIn(3);
    this.hasForce = oneIn(4);
    this.hasUnsupportedSources = oneIn(3);
  }

  public static Hosts run(long seed) {
    return CustomerViewLoad.run(seed, load -> new CustomerViewChaos(load).run());
  }

  private boolean oneIn(int count) {
    return random.nextInt(count) == 0;
  }

  private void run() {
    hosts.all().forEach(host -> host.setClockSkew(hosts.upTo(Duration.ofMillis(400))));
    startView(List.of(Input.values()).stream().filter(Input::isSupported).toList());
    load.audit();
    round();
    load.audit();
    steps.add(this::startView);
    round();
  }

  private void round() {
    phase++;
    repeat(Duration.ofMillis(200), this::write);
    repeat(Duration.ofMillis(1500), this::remove);
    repeat(Duration.ofMillis(400), () -> anyView().read());
    repeat(Duration.ofMillis(700), () -> anyView().awaitCurrentAndRead());
    steps.add(() -> anyView().view.move(host -> Optional.of(load.anyHost())));
    Stream.<Runnable>of(this::rescale, this::pause, this::rebuild)
        .filter(step -> oneIn(2))
        .forEach(steps::add);
    if (oneIn(4)) {
      steps.add(this::startView);
    }
    if (!load.isUpgraded() && oneIn(2)) {
      hosts.all().forEach(host -> steps.add(() -> load.upgrade(host)));
    }
    while (!steps.isEmpty()) {
      if (!faults.isEmpty()) {
        hosts.later(
            hosts.upTo(Duration.ofSeconds(1)),
            () -> load.inject(hosts.anyOf(faults), hosts.upTo(Duration.ofSeconds(3))));
      }
      steps.remove(random.nextInt(steps.size())).run();
      hosts.runFor(Duration.ofSeconds(1).plus(hosts.upTo(Duration.ofSeconds(1))));
    }
    phase++;
  }

  /**
   * @param interval the mean time between two actions
   */
  private void repeat(Duration interval, Runnable action) {
    var begunIn = phase;
    hosts.later(
        hosts.upTo(interval.multipliedBy(2)),
        () -> {
          if (phase == begunIn) {
            action.run();
            repeat(interval, action);
          }
        });
  }

  private CustomerViewOracle anyView() {
    return hosts.anyOf(load.views);
  }

  // The application.

  private Optional<Entity> idleEntity() {
    if (open.size() < OPEN_ENTITIES) {
      open.add(load.events.create(hosts.anyOf(CustomerEvents.TYPES)));
    }
    return Optional.of(hosts.anyOf(open)).filter(it -> !it.isWriting());
  }

  private void write() {
    var next =
        Stream.generate(() -> hasBadEvents && oneIn(30) ? Kind.BAD : hosts.anyOf(kinds))
            .limit(random.nextInt(1, 3))
            .toList();
    idleEntity().ifPresent(entity -> load.events.write(entity, next).thenAccept(this::written));
  }

  private void written(Event event) {
    if (oneIn(2)) {
      anyView().awaitEventAndRead(event);
    }
    if (hasRetention && phase % 2 == 1 && oneIn(10)) {
      load.expire(event);
    }
  }

  /** Mostly follows the guide: a last event for which the handlers delete the rows, then erase. */
  private void remove() {
    var entity = idleEntity().filter(it -> !it.events.isEmpty());
    if (entity.isEmpty()) {
      return;
    }
    open.remove(entity.get());
    if (oneIn(4)) {
      load.delete(entity.get());
      return;
    }
    var last = hasBadEvents && oneIn(4) ? Kind.BAD_FORGET : Kind.FORGET;
    load.events.write(entity.get(), List.of(last)).thenAccept(this::forgotten);
  }

  private void forgotten(Event last) {
    anyView().awaitEventAndRead(last);
    if (hasForce && oneIn(2)) {
      load.eraseByForce(last.entity);
    } else {
      load.erase(last.entity);
    }
  }

  // Deployments and orders.

  private void startView() {
    var inputs = Stream.of(Input.values()).filter(it -> it.isSupported() != hasUnsupportedSources);
    startView(inputs.toList());
  }

  private void startView(List<Input> inputs) {
    var acceptsGap = (hasRetention || hasForce) && oneIn(2);
    load.start(hosts.anyOf(inputs), acceptsGap, anyCount());
  }

  private int anyCount() {
    return 1 + random.nextInt(MAX_INSTANCES);
  }

  private void rescale() {
    var duration = Duration.ofMillis(1).plus(hosts.upTo(Duration.ofSeconds(2)));
    anyView().view.deploy(anyCount(), duration, load::anyHost);
  }

  private void pause() {
    var name = anyView().view.name;
    load.operate("pause " + name, admin -> admin.pause(name));
    steps.add(() -> load.operate("resume " + name, admin -> admin.resume(name)));
  }

  private void rebuild() {
    load.rebuild(
        hosts.anyOf(load.views.stream().filter(it -> it.view.input.isSupported()).toList()));
  }
}
