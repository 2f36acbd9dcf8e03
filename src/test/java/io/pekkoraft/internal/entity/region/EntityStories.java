package io.pekkoraft.internal.entity.region;

import static java.util.Comparator.comparingInt;
import static java.util.stream.Collectors.groupingBy;

import io.pekkoraft.CborSerializable;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.internal.common.util.PersistenceIds;
import io.pekkoraft.internal.common.util.Slices;
import io.pekkoraft.sharding.Entity;
import io.pekkoraft.sharding.EntityContext;
import io.pekkoraft.sharding.EntityTypeKey;
import io.pekkoraft.sharding.RaftEntity;
import io.pekkoraft.testkit.Chaos;
import io.pekkoraft.testkit.Cluster;
import io.pekkoraft.testkit.PeerProcess;
import io.pekkoraft.testkit.SimulatedEntities;
import io.pekkoraft.testkit.Simulation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.SplittableRandom;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.persistence.typed.javadsl.CommandHandler;
import org.apache.pekko.persistence.typed.javadsl.Effect;
import org.apache.pekko.persistence.typed.javadsl.EventHandler;
import org.apache.pekko.persistence.typed.javadsl.RetentionCriteria;

/**
 * Runs entities with a mutable state in the simulator, and checks that they are linearizable, keep
 * the order of each sender's commands, and run each callback at most once.
 */
public final class EntityStories {
  private static final EntityTypeKey<Numbered> KEY =
      EntityTypeKey.create(Numbered.class, "Numbers");
  private static final Duration CHAOS_DURATION = Duration.ofSeconds(10);
  private static final Duration TIMEOUT = SimulatedEntities.TIMEOUT;
  private static final int ENTITIES_PER_GROUP = 3;
  private static final int TRANSFERS = 10;

  private final Cluster cluster;
  private final SplittableRandom random;
  private final SimulatedEntities entities;
  private final List<String> ids = new ArrayList<>();
  private final List<Request> requests = new ArrayList<>();

  /** Increases with each request and each reply, to record their real-time order. */
  private int logicalClock;

  private EntityStories(Cluster cluster, int groups) {
    this.cluster = cluster;
    this.random = cluster.random();
    for (var i = 0; ids.size() < groups * ENTITIES_PER_GROUP; i++) {
      if (Slices.groupOf(PersistenceIds.of(KEY.name(), "e" + i), groups) == ids.size() % groups) {
        ids.add("e" + i);
      }
    }
    this.entities = SimulatedEntities.start(cluster, groups, Entity.of(KEY, NumbersEntity::new));
  }

  /** Runs entities under random faults: in three groups, or in one whose members change. */
  public static Simulation.Run chaos(long seed) {
    return SimulatedEntities.simulation()
        .seed(seed)
        .settings(Chaos.settings(seed))
        .run(cluster -> new EntityStories(cluster, seed % 4 == 0 ? 1 : 3).chaos());
  }

  /** Transfers leadership repeatedly, and requires a reply to each command. */
  public static void transfer(long seed) {
    SimulatedEntities.simulation()
        .seed(seed)
        .run(cluster -> new EntityStories(cluster, 1).transfer());
  }

  /** Reads at an isolated leader that does not know of its successor, because its clock is slow. */
  public static void deposedLeader(long seed) {
    SimulatedEntities.simulation()
        .seed(seed)
        .run(cluster -> new EntityStories(cluster, 1).deposedLeader());
  }

  enum Kind {
    READ,
    ADD,
    ADD_AND_STOP,
    ADD_AND_FAIL
  }

  record Numbered(int number, Kind kind, ActorRef<List<Integer>> replyTo) {
    boolean isRead() {
      return kind == Kind.READ;
    }
  }

  record Added(int number, boolean fails) implements CborSerializable {}

  /** The state of an entity: the numbers of the commands that have changed it, in their order. */
  record Numbers(ArrayList<Integer> all) implements CborSerializable {}

  private final class NumbersEntity extends RaftEntity<Numbered, Added, Numbers> {
    private final EntityContext<Numbered> context;

    private NumbersEntity(EntityContext<Numbered> context) {
      this.context = context;
    }

    @Override
    public Numbers emptyState() {
      return new Numbers(new ArrayList<>());
    }

    @Override
    public CommandHandler<Numbered, Added, Numbers> commandHandler() {
      return (numbers, command) -> {
        var effect =
            switch (command.kind()) {
              case READ -> Effect().none();
              case ADD -> Effect().persist(new Added(command.number(), false));
              case ADD_AND_STOP -> Effect().persist(new Added(command.number(), false)).thenStop();
              case ADD_AND_FAIL -> Effect().persist(new Added(command.number(), true));
            };
        return effect
            .thenRun(() -> requests.get(command.number()).callbacks++)
            .thenReply(command.replyTo(), after -> List.copyOf(after.all()));
      };
    }

    @Override
    public EventHandler<Numbers, Added> eventHandler() {
      return (numbers, added) -> {
        numbers.all().add(added.number());
        if (added.fails()) {
          throw new IllegalStateException("The event handler fails after changing the state.");
        }
        return numbers;
      };
    }

    @Override
    public RetentionCriteria retentionCriteria() {
      return ids.indexOf(context.getEntityId()) % 2 == 0
          ? RetentionCriteria.disabled()
          : RetentionCriteria.snapshotEvery(2, 1).withDeleteEventsOnSnapshot();
    }
  }

  private enum Outcome {
    PENDING,
    DONE,
    REFUSED,
    UNKNOWN
  }

  private final class Request {
    private final PeerProcess sender;
    private final String entity;
    private final int sentAt = ++logicalClock;
    private Numbered command;
    private int repliedAt = Integer.MAX_VALUE;
    private int callbacks;
    private Outcome outcome = Outcome.PENDING;
    private List<Integer> seenChanges = List.of();

    private Request(PeerId from, String entity, Kind kind) {
      this.sender = entities.process(from);
      this.entity = entity;
      entities
          .<Numbered, List<Integer>>ask(
              from, KEY, entity, replyTo -> command = new Numbered(requests.size(), kind, replyTo))
          .whenComplete(this::ended);
      requests.add(this);
      sender.record(toString());
    }

    private void ended(List<Integer> changes, Throwable failure) {
      if (failure == null) {
        outcome = Outcome.DONE;
        repliedAt = ++logicalClock;
        seenChanges = changes;
      } else {
        outcome = failure instanceof OutcomeUnknown ? Outcome.UNKNOWN : Outcome.REFUSED;
      }
      sender.record(this + ": " + (failure == null ? changes : failure));
    }

    private boolean isDone() {
      return outcome == Outcome.DONE;
    }

    /**
     * The position of this command in the entity's history: the number of changes up to and
     * including it. Empty if the position is unknown.
     */
    private OptionalInt position(List<Integer> changes) {
      var positionOfChange = changes.indexOf(command.number()) + 1;
      return positionOfChange > 0
          ? OptionalInt.of(positionOfChange)
          : isDone() ? OptionalInt.of(seenChanges.size()) : OptionalInt.empty();
    }

    /**
     * Whether this command must take effect before {@code other}: this command was answered before
     * {@code other} was sent, or the same process sent this command first.
     */
    private boolean mustPrecede(Request other) {
      return repliedAt < other.sentAt || sender == other.sender && sentAt < other.sentAt;
    }

    @Override
    public String toString() {
      return "#%d to %s: %s, %s".formatted(command.number(), entity, command.kind(), outcome);
    }
  }

  private void chaos() {
    sendRequestsUntil(cluster.time().plus(CHAOS_DURATION));
    entities.chaos(CHAOS_DURATION);
    if (!cluster.hasLostQuorumPermanently()) {
      cluster.recover();
      cluster.runFor(TIMEOUT);
      requireReplies();
    }
    checkAllEntities();
  }

  private void transfer() {
    cluster.awaitLeader();
    for (var from : cluster.peers()) {
      for (var to : cluster.peers()) {
        cluster.network().slow(from, to, Duration.ofMillis(random.nextInt(1, 10)));
      }
    }
    for (var i = 0; i < TRANSFERS; i++) {
      cluster.lastLeader().ifPresent(leader -> cluster.admin().transfer(leader, Optional.empty()));
      for (var burst = 0; burst < 10; burst++) {
        for (var peer : cluster.peers()) {
          new Request(peer, oneOf(ids), random.nextInt(3) == 0 ? Kind.READ : Kind.ADD);
        }
        cluster.runFor(Duration.ofMillis(random.nextInt(1, 10)));
      }
    }
    cluster.await(
        "replies to all commands", TIMEOUT, () -> requests.stream().allMatch(Request::isDone));
    checkAllEntities();
  }

  private void deposedLeader() {
    var id = ids.get(0);
    var old = cluster.awaitLeader();
    cluster.await("the first write", new Request(old, id, Kind.ADD)::isDone);
    cluster.drift(old, 0.05);
    cluster.isolate(old);
    cluster.await(
        "a write at the successor", new Request(cluster.awaitLeader(), id, Kind.ADD)::isDone);
    var read = new Request(old, id, Kind.READ);
    cluster.runFor(Duration.ofMillis(100));
    cluster.drift(old, 1);
    cluster.heal();
    cluster.await("the read", read::isDone);
    checkAllEntities();
  }

  private void sendRequestsUntil(Duration end) {
    cluster.later(
        Duration.ofMillis(random.nextInt(1, 100)),
        () -> {
          if (cluster.time().compareTo(end) < 0) {
            var peer = oneOf(List.copyOf(cluster.peers()));
            var id = oneOf(ids);
            for (var left = random.nextInt(1, 4); left > 0; left--) {
              new Request(
                  peer,
                  id,
                  oneOf(
                      random.nextInt(3) == 0
                          ? List.of(Kind.values())
                          : List.of(Kind.READ, Kind.ADD)));
            }
            sendRequestsUntil(end);
          }
        });
  }

  private <T> T oneOf(List<T> values) {
    return values.get(random.nextInt(values.size()));
  }

  /** Requires that each node gets a reply from each entity, now that the faults have ended. */
  private void requireReplies() {
    for (var peer : cluster.peers()) {
      for (var id : ids) {
        var last = new Request(peer, id, Kind.READ);
        cluster.await("a reply to " + last, TIMEOUT, last::isDone);
      }
    }
  }

  /**
   * Requires that the changes of each entity have one order that is consistent with all replies.
   */
  private void checkAllEntities() {
    requests.stream()
        .collect(groupingBy(request -> request.entity))
        .values()
        .forEach(this::checkEntity);
  }

  private void checkEntity(List<Request> all) {
    var changes =
        all.stream()
            .map(request -> request.seenChanges)
            .max(comparingInt(List::size))
            .orElseThrow();
    for (var request : all) {
      require(request.callbacks <= 1, "runs its callbacks at most once", request, changes);
      var times = Collections.frequency(changes, request.command.number());
      require(
          times <= 1 && (times == 0 || request.outcome != Outcome.REFUSED),
          "takes effect at most once, and not if it was refused",
          request,
          changes);
      require(
          request.seenChanges.equals(changes.subList(0, request.seenChanges.size())),
          "sees the same order of changes as all other commands",
          request,
          changes);
    }
    for (var later : all) {
      for (var earlier : all) {
        if (earlier.mustPrecede(later)) {
          var position = earlier.position(changes).orElse(0);
          var ownChanges = later.command.isRead() ? 0 : 1;
          require(
              later.position(changes).orElse(position + ownChanges) >= position + ownChanges,
              "does not overtake " + earlier,
              later,
              changes);
        }
      }
    }
  }

  private static void require(boolean holds, String rule, Request request, List<Integer> changes) {
    if (!holds) {
      throw new AssertionError(
          "Violated rule: a command to an entity "
              + rule
              + ": "
              + request
              + " saw "
              + request.seenChanges
              + ", and the changes are "
              + changes);
    }
  }
}
