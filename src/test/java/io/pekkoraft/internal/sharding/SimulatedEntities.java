package io.pekkoraft.internal.sharding;

import static java.util.Comparator.comparingInt;
import static java.util.stream.Collectors.groupingBy;

import io.pekkoraft.CborSerializable;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.RaftException.ResultLost;
import io.pekkoraft.TestSettings;
import io.pekkoraft.internal.runtime.GroupPeers;
import io.pekkoraft.internal.runtime.LeaderRouter;
import io.pekkoraft.internal.sharding.GroupCommand.InitGroupCount;
import io.pekkoraft.sharding.ReplyEffect;
import io.pekkoraft.sharding.ShardingSettings;
import io.pekkoraft.testkit.Chaos;
import io.pekkoraft.testkit.Cluster;
import io.pekkoraft.testkit.PeerProcess;
import io.pekkoraft.testkit.Simulation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.pattern.StatusReply;

/**
 * Runs entities in the simulator, and checks that they are linearizable and keep the order of each
 * sender's commands. The process of each peer runs the production {@link EntityRegion} and {@link
 * GroupProcessor}.
 */
public final class SimulatedEntities {
  private static final int ENTITIES = 3;
  private static final Duration CHAOS_DURATION = Duration.ofSeconds(10);
  private static final Duration TIMEOUT = Duration.ofSeconds(3);
  private static final int TRANSFERS = 10;

  private static final Duration CRASH_CHECK_INTERVAL = Duration.ofMillis(300);

  private static final int MAX_IN_FLIGHT = 8;

  private final Cluster cluster;
  private final SplittableRandom random;
  private final Map<PeerId, EntityNode> nodes = new TreeMap<>();

  /** All peers that the group has had so far. */
  private final List<PeerId> peers = new ArrayList<>();

  private final List<Request> requests = new ArrayList<>();

  /** Increases with each request and each reply, to record their real-time order. */
  private int logicalClock;

  private SimulatedEntities(Cluster cluster) {
    this.cluster = cluster;
    this.random = cluster.random();
    peers.addAll(cluster.peers());
    cluster.runInEachProcess(this::start);
  }

  /** Runs entities under random faults. */
  public static void chaos(long seed) {
    Simulation.of(EntityStateMachine::new)
        .seed(seed)
        .settings(Chaos.settings(seed))
        .run(cluster -> new SimulatedEntities(cluster).chaos());
  }

  /** Transfers leadership repeatedly, and requires a reply to each command. */
  public static void transfer(long seed) {
    Simulation.of(EntityStateMachine::new)
        .seed(seed)
        .run(cluster -> new SimulatedEntities(cluster).transfer());
  }

  /**
   * A command that adds its number to the entity, or only reads the entity.
   *
   * @param isLarge whether the network treats the command as a large message, which later commands
   *     may overtake
   */
  record NumberedCommand(int number, boolean isRead, boolean isLarge) implements CborSerializable {}

  record Added(int number) implements CborSerializable {}

  /** The state of an entity: the numbers of the commands that have changed it, in their order. */
  record Numbers(List<Integer> all) implements CborSerializable {
    private Numbers with(Added added) {
      var longer = new ArrayList<>(all);
      longer.add(added.number());
      return new Numbers(longer);
    }
  }

  private enum Outcome {
    PENDING,
    DONE,
    REFUSED,
    UNKNOWN
  }

  private final class Request {
    private final EntityNode sender;
    private final String entity;
    private final NumberedCommand command;
    private final CommandDelivery delivery;
    private final int sentAt = ++logicalClock;
    private int repliedAt = Integer.MAX_VALUE;
    private Outcome outcome = Outcome.PENDING;
    private List<Integer> seenChanges = List.of();

    private Request(EntityNode sender, String entity, boolean isRead) {
      this.sender = sender;
      this.entity = entity;
      this.command = new NumberedCommand(requests.size(), isRead, random.nextInt(10) == 0);
      this.delivery =
          CommandDelivery.of(sender.process::nanoTime, entity, command, this::failed, TIMEOUT);
      requests.add(this);
    }

    private void replied(Numbers state) {
      if (outcome == Outcome.PENDING) {
        repliedAt = ++logicalClock;
        seenChanges = state.all();
        end(Outcome.DONE, seenChanges);
      }
    }

    private void failed(Throwable reason) {
      var isUnknown = reason instanceof OutcomeUnknown || reason instanceof ResultLost;
      end(isUnknown ? Outcome.UNKNOWN : Outcome.REFUSED, reason);
    }

    private void timedOut() {
      end(delivery.cancel().isPresent() ? Outcome.REFUSED : Outcome.UNKNOWN, "timeout");
    }

    private void end(Outcome result, Object reason) {
      if (outcome == Outcome.PENDING) {
        outcome = result;
        sender.process.record(this + ": " + reason);
      }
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
     * {@code other} was sent, or the same node sent this command first and neither is large. A read
     * is exempt from the second rule if the outcome of {@code other} is unknown, because the read
     * may be decided again and then see the change that {@code other} made.
     */
    private boolean mustPrecede(Request other) {
      var isInOrder =
          sender == other.sender
              && !command.isLarge()
              && !other.command.isLarge()
              && !(command.isRead() && other.outcome == Outcome.UNKNOWN);
      return repliedAt < other.sentAt || isInOrder && sentAt < other.sentAt;
    }

    @Override
    public String toString() {
      return "#%d to %s: %s, %s"
          .formatted(command.number(), entity, command.isRead() ? "read" : "add", outcome);
    }
  }

  private final class EntityNode {
    private final PeerProcess process;
    private final CommandEnvelopeCodec envelopeCodec;
    private final ActorRef<EntityRegion.Message> region;

    private EntityNode(PeerProcess process) {
      this.process = process;
      this.envelopeCodec =
          new CommandEnvelopeCodec((ExtendedActorSystem) Adapter.toClassic(process.system()));
      var peers = new GroupPeers(process.system(), process.group(), PeerId.sorted(cluster.peers()));
      var raft = TestSettings.of(process.system(), "client.timeout = " + TIMEOUT.toMillis() + "ms");
      var router = new LeaderRouter(peers, raft);
      var settings =
          ShardingSettings.create(process.system())
              .withGroups(1)
              .withMaxActiveEntities(2)
              .withPassivateIdleAfter(Duration.ofMillis(500))
              .withMaxInFlight(4)
              .withMaxWaiting(100);
      var processor =
          spawn(
              "processor",
              GroupProcessor.create(
                  router, id -> handlers(), settings, raft.proposals().maxCommandBytes()));
      var prefix = process.group().substring(0, process.group().length() - 1);
      region =
          spawn(
              "region",
              EntityRegion.create(prefix, List.of(processor), new Router(this), any -> true));
      region.tell(new EntityRegion.Started(Optional.empty()));
    }

    private <T> ActorRef<T> spawn(String name, Behavior<T> behavior) {
      return process.system().systemActorOf(behavior, name, Props.empty());
    }

    private EntityHandlers<NumberedCommand, Added, Numbers> handlers() {
      return new EntityHandlers<>(new Numbers(List.of()), this::decide, Numbers::with);
    }

    private ReplyEffect<Added, Numbers> decide(Numbers numbers, NumberedCommand command) {
      var request = requests.get(command.number());
      return new ReplyEffect<>(
          command.isRead() ? List.of() : List.of(new Added(command.number())),
          after -> process.send(request.sender.process, false, () -> request.replied(after)));
    }

    private Request ask(String entity, boolean isRead) {
      var request = new Request(this, entity, isRead);
      process.record(request.toString());
      process.run(() -> region.tell(new EntityRegion.Route(request.delivery)));
      cluster.later(TIMEOUT, request::timedOut);
      return request;
    }
  }

  /** Sends commands between the processes. */
  private final class Router implements CommandRouter {
    private final EntityNode sender;
    private int inFlight;

    private Router(EntityNode sender) {
      this.sender = sender;
    }

    @Override
    public void start(ActorRef<EntityRegion.Message> region) {}

    @Override
    public List<PeerId> peers(int group) {
      return peers;
    }

    @Override
    public boolean isReachable(PeerId peer) {
      return !peer.equals(sender.process.peer()) && cluster.isRunning(peer);
    }

    @Override
    public boolean hasCapacity(PeerId peer) {
      return inFlight < MAX_IN_FLIGHT;
    }

    @Override
    public Optional<CompletionStage<StatusReply<byte[]>>> send(
        PeerId leader, CommandStream stream, CommandDelivery delivery) {
      var timeout = delivery.remaining();
      if (timeout.isNegative() || !isReachable(leader)) {
        return Optional.empty();
      }
      inFlight++;
      var receiver = nodes.get(leader);
      var reply = new CompletableFuture<StatusReply<byte[]>>();
      reply.whenComplete((status, failure) -> inFlight--);
      var content =
          sender.envelopeCodec.encode(stream, delivery.persistenceId(), delivery.command());
      var inOrder = !((NumberedCommand) delivery.command()).isLarge();
      sender.process.send(
          receiver.process, inOrder, () -> receive(receiver, content, timeout, reply));
      cluster.later(
          timeout,
          () -> sender.process.run(() -> reply.completeExceptionally(new TimeoutException())));
      failOnReceiverCrash(receiver, reply);
      return Optional.of(reply);
    }

    /** Checks periodically whether the receiver has crashed, and then fails the request. */
    private void failOnReceiverCrash(
        EntityNode receiver, CompletableFuture<StatusReply<byte[]>> reply) {
      cluster.later(
          CRASH_CHECK_INTERVAL,
          () -> {
            if (!receiver.process.isAlive()) {
              sender.process.run(
                  () ->
                      reply.complete(
                          StatusReply.error(new OutcomeUnknown("The process has crashed."))));
            } else if (!reply.isDone()) {
              failOnReceiverCrash(receiver, reply);
            }
          });
    }

    private void receive(
        EntityNode receiver,
        byte[] content,
        Duration timeout,
        CompletableFuture<StatusReply<byte[]>> reply) {
      var envelope = receiver.envelopeCodec.decode(content);
      var listener =
          new DeliveryListener() {
            @Override
            public void failed(Throwable reason) {
              reply(StatusReply.error(EntityRegion.asRaftException(reason)));
            }

            @Override
            public void handled() {
              reply(HANDLED);
            }

            private void reply(StatusReply<byte[]> status) {
              receiver.process.send(sender.process, false, () -> reply.complete(status));
            }
          };
      var delivery =
          CommandDelivery.of(
              receiver.process::nanoTime,
              envelope.persistenceId(),
              envelope.command(),
              listener,
              timeout);
      receiver.region.tell(new EntityRegion.FromOtherNode(delivery, envelope.stream()));
    }
  }

  private void chaos() {
    sendRequestsUntil(cluster.time().plus(CHAOS_DURATION));
    // Chaos.run proposes commands of its own. InitGroupCount is used for them, because it affects
    // no entity.
    Chaos.run(cluster, CHAOS_DURATION, number -> new InitGroupCount(number + 1));
    if (!cluster.hasLostQuorumPermanently()) {
      cluster.recover();
      cluster.runFor(TIMEOUT);
      requireReplies();
    }
    cluster.runFor(TIMEOUT);
    checkAllEntities();
  }

  private void transfer() {
    cluster.awaitLeader();
    for (var from : peers) {
      for (var to : peers) {
        cluster.network().slow(from, to, Duration.ofMillis(random.nextInt(1, 10)));
      }
    }
    for (var i = 0; i < TRANSFERS; i++) {
      cluster.lastLeader().ifPresent(leader -> cluster.admin().transfer(leader, Optional.empty()));
      for (var burst = 0; burst < 10; burst++) {
        nodes.values().forEach(this::sendRandomRequest);
        cluster.runFor(Duration.ofMillis(random.nextInt(1, 10)));
      }
    }
    cluster.await(
        "replies to all commands", TIMEOUT, () -> requests.stream().allMatch(Request::isDone));
    checkAllEntities();
  }

  private void start(PeerProcess process) {
    if (!peers.contains(process.peer())) {
      peers.add(process.peer());
    }
    nodes.put(process.peer(), new EntityNode(process));
  }

  private void sendRequestsUntil(Duration end) {
    cluster.later(
        Duration.ofMillis(random.nextInt(1, 200)),
        () -> {
          if (cluster.time().compareTo(end) < 0) {
            var node = nodes.get(peers.get(random.nextInt(peers.size())));
            for (var left = random.nextInt(1, 4); left > 0; left--) {
              sendRandomRequest(node);
            }
            sendRequestsUntil(end);
          }
        });
  }

  private void sendRandomRequest(EntityNode node) {
    node.ask("e" + random.nextInt(ENTITIES), random.nextInt(3) == 0);
  }

  /** Requires that each node gets a reply from each entity, now that the faults have ended. */
  private void requireReplies() {
    for (var node : nodes.values()) {
      for (var i = 0; i < ENTITIES; i++) {
        var last = node.ask("e" + i, true);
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
