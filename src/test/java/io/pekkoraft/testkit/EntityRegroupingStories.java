package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.CborSerializable;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.internal.common.util.PersistenceIds;
import io.pekkoraft.internal.entity.EntityEnvironment;
import io.pekkoraft.internal.entity.region.ClusterCommandRouter;
import io.pekkoraft.internal.entity.region.CommandDelivery;
import io.pekkoraft.internal.entity.region.DeliveryListener;
import io.pekkoraft.internal.entity.region.EntityLimits;
import io.pekkoraft.internal.entity.region.EntityRegion;
import io.pekkoraft.internal.entity.region.EntitySettings;
import io.pekkoraft.internal.entity.region.GroupProcessor;
import io.pekkoraft.internal.eventstore.writer.EventWriters;
import io.pekkoraft.internal.placement.Placement;
import io.pekkoraft.internal.placement.plan.Grouping;
import io.pekkoraft.internal.placement.plan.Grouping.Phase;
import io.pekkoraft.sharding.Entity;
import io.pekkoraft.sharding.EntityTypeKey;
import io.pekkoraft.sharding.RaftEntity;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.persistence.typed.javadsl.CommandHandler;
import org.apache.pekko.persistence.typed.javadsl.EventHandler;

/**
 * All hosts send commands to entities, without waiting for their outcomes, while the groups split
 * and merge. The hosts run the production regions, transport and placement, so each learns of a
 * switch at its own time.
 */
public final class EntityRegroupingStories {
  private static final EntityTypeKey<Numbered> KEY =
      EntityTypeKey.create(Numbered.class, "Numbers");
  private static final List<String> IDS =
      IntStream.range(0, 6).mapToObj(i -> PersistenceIds.of(KEY.name(), "e" + i * 7919)).toList();
  private static final Duration TIMEOUT = Duration.ofMinutes(1);
  private static final Duration MAX_WAIT = Duration.ofMillis(500);

  private static final Duration BURST = Duration.ofMillis(100);

  private final Hosts hosts;
  private final SplittableRandom random;
  private final Map<Host, ActorRef<EntityRegion.Message>> regions = new HashMap<>();
  private final Map<Host, Placement> placements = new HashMap<>();
  private final List<Request> requests = new ArrayList<>();

  /** For each entity, the most changes that a handled command has seen. */
  private final Map<String, Integer> acknowledged = new HashMap<>();

  private boolean isSending = true;
  private int liftedSeals;
  private long step;
  private boolean isSwitched;
  private Duration burstEnd = Duration.ZERO;

  /** A command, and the event of a write. */
  record Numbered(int number, boolean writes) implements CborSerializable {}

  /** Its state is the numbers of its writes, in their order. */
  private final class NumbersEntity extends RaftEntity<Numbered, Numbered, List<Integer>> {
    @Override
    public List<Integer> emptyState() {
      return new ArrayList<>();
    }

    @Override
    public CommandHandler<Numbered, Numbered, List<Integer>> commandHandler() {
      return (numbers, command) ->
          (command.writes() ? Effect().persist(command) : Effect().none())
              .thenRun(after -> requests.get(command.number()).seen = List.copyOf(after));
    }

    @Override
    public EventHandler<List<Integer>, Numbered> eventHandler() {
      return (numbers, event) -> {
        numbers.add(event.number());
        return numbers;
      };
    }
  }

  private final class Request implements DeliveryListener {
    final Numbered command;
    final String entity;
    final Node sender;
    final Duration sentAt = hosts.time();
    final int mustSee;
    List<Integer> seen = List.of();
    Optional<Duration> handledAfter = Optional.empty();
    Throwable failure;

    Request(Host host, String entity, boolean writes) {
      this.command = new Numbered(requests.size(), writes);
      this.entity = entity;
      this.sender = host.process();
      this.mustSee = acknowledged.getOrDefault(entity, 0);
      requests.add(this);
      var region = regions.get(host);
      hosts
          .world()
          .runAs(
              sender,
              () ->
                  region.tell(
                      new EntityRegion.Route(
                          CommandDelivery.of(sender::nanoTime, entity, command, this, TIMEOUT))));
    }

    @Override
    public void handled() {
      handledAfter = Optional.of(hosts.time().minus(sentAt));
      acknowledged.merge(entity, seen.size(), Math::max);
    }

    @Override
    public void failed(Throwable reason) {
      failure = reason;
    }

    boolean hasEnded() {
      return handledAfter.isPresent() || failure != null || !sender.isAlive();
    }

    @Override
    public String toString() {
      return command
          + " from "
          + sender
          + " to "
          + entity
          + " at "
          + sentAt
          + ": "
          + handledAfter
          + ", "
          + failure;
    }
  }

  private EntityRegroupingStories(Hosts hosts) {
    this.hosts = hosts;
    this.random = hosts.random();
    hosts
        .all()
        .forEach(
            host ->
                host.runInEachProcess(
                    (placement, writers) -> startRegion(host, placement, writers)));
  }

  /** No command fails or waits long, although seals are lifted. */
  public static void withoutFaults(long seed) {
    Hosts.run(seed, 4, hosts -> new EntityRegroupingStories(hosts).run(false));
  }

  /** A host crashes, pauses or is cut off around each switch. */
  public static void withFaults(long seed) {
    Hosts.run(seed, 4, hosts -> new EntityRegroupingStories(hosts).run(true));
  }

  private void startRegion(Host host, Placement placement, EventWriters writers) {
    var process = host.process();
    var system = process.system();
    var type = Entity.of(KEY, context -> new NumbersEntity());
    var limits = new EntityLimits(EntitySettings.of(system), 1 << 20);
    IntFunction<ActorRef<GroupProcessor.Message>> processors =
        group ->
            system.systemActorOf(
                GroupProcessor.create(
                    id -> type,
                    new EntityEnvironment(
                        system, writers.of(group), process::execute, process::nanoTime),
                    limits),
                "processor-" + group,
                Props.empty());
    var region =
        system.systemActorOf(
            EntityRegion.create(
                Placement.GROUP_PREFIX,
                processors,
                new ClusterCommandRouter(system, placement),
                delivery -> true),
            "region",
            Props.empty());
    EntityRegion.follow(region, placement);
    regions.put(host, region);
    placements.put(host, placement);
  }

  private void run(boolean hasFaults) {
    hosts.settle();
    keepSending();
    for (var groups : List.of(4, 2, 1)) {
      regroup(groups, hasFaults);
    }
    isSending = false;
    hosts.await("all commands have ended", () -> requests.stream().allMatch(Request::hasEnded));
    IDS.forEach(this::check);
    if (!hasFaults) {
      assertThat(liftedSeals).as("the lifted seals").isPositive();
      for (var request : requests) {
        require(
            request.handledAfter.filter(wait -> wait.compareTo(MAX_WAIT) < 0).isPresent(),
            "is handled within " + MAX_WAIT,
            request);
      }
    }
  }

  private void regroup(int groups, boolean hasFaults) {
    hosts.repeat(
        "the regrouping begins",
        () -> hosts.anyOf(hosts.all()).operate(it -> it.regroup(groups)),
        () -> grouping().targetCount() == groups);
    hosts.await("the old groups are sealed", () -> !grouping().isIn(Phase.COPYING));
    if (hasFaults) {
      injectFault(hosts.anyOf(hosts.all()));
    } else {
      liftSeal();
    }
    hosts.await("the regrouping has ended", () -> grouping().change().isEmpty());
  }

  private void injectFault(Host victim) {
    hosts.runFor(upTo(50));
    switch (random.nextInt(3)) {
      case 0 -> victim.kill();
      case 1 -> victim.pause(upTo(4000));
      default -> hosts.partition(List.of(victim));
    }
    hosts.runFor(upTo(4000));
    hosts.network().heal();
    victim.start();
  }

  /** Races with the switch, so it runs beside the leader of the placement group. */
  private void liftSeal() {
    var host =
        hosts.all().stream()
            .filter(it -> placements.get(it).leadsPlacement())
            .findFirst()
            .orElseGet(() -> hosts.host(1));
    var seal = grouping().step();
    hosts
        .world()
        .runAs(
            host.process(),
            () ->
                placements
                    .get(host)
                    .changeGrouping(
                        it -> it.step() == seal && it.isIn(Phase.SEALING) ? it.unsealed() : it));
    hosts.await(
        "the seal has ended", () -> grouping().step() > seal || !grouping().isIn(Phase.SEALING));
    liftedSeals += grouping().step() > seal ? 1 : 0;
  }

  private Grouping grouping() {
    return hosts.table().grouping();
  }

  /**
   * Many commands after each step of a regrouping, and few otherwise, because a long history is
   * slow to check.
   */
  private void keepSending() {
    if (grouping().step() != step || grouping().isIn(Phase.SWITCHED) != isSwitched) {
      step = grouping().step();
      isSwitched = grouping().isIn(Phase.SWITCHED);
      burstEnd = hosts.time().plus(BURST);
    }
    if (hosts.time().compareTo(burstEnd) < 0 || random.nextInt(200) == 0) {
      var host = hosts.anyOf(hosts.running());
      var entity = hosts.anyOf(IDS);
      for (var left = random.nextInt(1, 4); left > 0; left--) {
        new Request(host, entity, random.nextInt(4) > 0);
      }
    }
    if (isSending) {
      hosts.later(upTo(6), this::keepSending);
    }
  }

  private void check(String entity) {
    var last = new Request(hosts.host(1), entity, false);
    hosts.await("the last read has ended", last::hasEnded);
    require(last.failure == null, "is handled after the faults", last);
    var changes = last.seen;
    var lastPositions = new HashMap<Node, Integer>();
    for (var request : requests.stream().filter(it -> it.entity.equals(entity)).toList()) {
      var index = changes.indexOf(request.command.number());
      var isHandled = request.handledAfter.isPresent();
      var isRefused = request.failure != null && !(request.failure instanceof OutcomeUnknown);
      require(
          index == changes.lastIndexOf(request.command.number()),
          "takes effect at most once",
          request);
      require(!isRefused || index < 0, "has no effect if it is refused", request);
      require(!isHandled || !request.command.writes() || index >= 0, "is not lost", request);
      if (isHandled) {
        require(
            request.seen.equals(changes.subList(0, request.seen.size())),
            "sees the one order of the changes",
            request);
        require(request.seen.size() >= request.mustSee, "sees the acknowledged changes", request);
      }
      if (isHandled || index >= 0) {
        var changesBefore = index >= 0 ? index : request.seen.size();
        require(
            changesBefore >= lastPositions.getOrDefault(request.sender, 0),
            "does not overtake an earlier one of its sender",
            request);
        lastPositions.put(request.sender, index >= 0 ? index + 1 : changesBefore);
      }
    }
  }

  private static void require(boolean holds, String rule, Request request) {
    if (!holds) {
      throw new AssertionError("Violated rule: a command to an entity " + rule + ": " + request);
    }
  }

  private Duration upTo(int millis) {
    return Duration.ofMillis(random.nextInt(millis));
  }
}
