package io.pekkoraft.bench.application;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.pekkoraft.RaftException.Overloaded;
import io.pekkoraft.admin.RaftEvent.RoleChanged;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.store.javadsl.RaftStore;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Scanner;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.pekko.actor.setup.ActorSystemSetup;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.eventstream.EventStream;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.sharding.typed.javadsl.ClusterSharding;
import org.apache.pekko.cluster.sharding.typed.javadsl.Entity;
import org.apache.pekko.cluster.sharding.typed.javadsl.EntityTypeKey;
import org.apache.pekko.persistence.jdbc.testkit.javadsl.SchemaUtils;

/**
 * The process of a node. It reads a {@link Request} from each line, and answers with an {@link
 * Outcome}.
 */
public final class Node {
  /** The system property that makes a node count the messages that it sends. */
  static final String COUNT_MESSAGES = "COUNT_MESSAGES";

  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  private Node() {}

  enum Action {
    /** Sends the node's share of the load. */
    LOAD,
    /** Like {@link #LOAD}, but answers at once. */
    BEGIN_LOAD,
    /** Ends that load, and answers when each command has its outcome. */
    END_LOAD,
    /** Reads {@code count} events of the tag, and answers with the nanoseconds. */
    REBUILD,
    FOLLOW,
    /** Follows until {@code count} events have come, and answers with their delay. */
    CATCH_UP,
    /** Runs a task of the benchmark of views. */
    VIEWS,
    /** Answers with the number of the node that leads the first event group, from 0. */
    FIND_LEADER,
    /** Makes the peer with the position {@code count} the leader of the first event group. */
    TRANSFER_LEADERSHIP,
    /** Flushes the event stores of all nodes. */
    FLUSH,
    /** Collects the garbage. */
    COLLECT,
    NOTHING
  }

  /**
   * @param load null unless the action needs one
   * @param task likewise
   */
  record Request(Action action, Load load, long count, Views.Task task) {
    static Request of(Action action, Load load) {
      return new Request(action, load, 0, null);
    }

    static Request of(Views.Task task) {
      return new Request(Action.VIEWS, null, 0, task);
    }

    static Request of(Action action, long count) {
      return new Request(action, null, count, null);
    }
  }

  /**
   * @param micros the compressed histogram of the latencies
   * @param nanos for how long commands were sent
   */
  record Sent(
      byte[] micros,
      long nanos,
      long inTime,
      Map<String, Long> failures,
      long unknown,
      long cents) {}

  /**
   * @param sent null unless the request has ended a load
   * @param ofTask null unless the request had a task
   * @param threads what they have used since the previous outcome
   * @param messages sent to other nodes since then, by their kind
   * @param elections won by the peers of this node since then, including transfers of leadership
   * @param heapBytes in use at the end, including garbage
   */
  record Outcome(
      long pid,
      Sent sent,
      Views.Result ofTask,
      long answer,
      Map<String, ThreadUsage.Used> threads,
      Map<String, Long> messages,
      long elections,
      long heapBytes) {}

  public static void main(String[] arguments) throws Exception {
    var number = Integer.getInteger("NODE") - 1;
    var backend = Backend.valueOf(arguments[0]);
    var messages = new MessageCounts();
    var setup =
        backend.isRaft() && Boolean.getBoolean(COUNT_MESSAGES)
            ? ActorSystemSetup.create(Internals.observedTransport(messages::add))
            : ActorSystemSetup.empty();
    var system = ActorSystem.create(Behaviors.empty(), "bank", setup);
    try {
      serve(system, backend, number, messages);
    } catch (Exception e) {
      e.printStackTrace();
    } finally {
      Runtime.getRuntime().halt(0);
    }
  }

  private static void serve(
      ActorSystem<?> system, Backend backend, int number, MessageCounts messages) throws Exception {
    var elections = countElections(system);
    var bank = limitAsks(start(system, backend, number));
    while (bank.ask("first", Account.Get::new)
        .handle((balance, failure) -> failure != null)
        .toCompletableFuture()
        .join()) {
      TimeUnit.MILLISECONDS.sleep(100);
    }

    var json = new ObjectMapper();
    var projections = new Projections(system, backend);
    var memory = ManagementFactory.getMemoryMXBean();
    var usage = ThreadUsage.now();
    Views views = null;
    LoadGenerator running = null;
    FutureTask<Sent> result = null;
    for (var lines = new Scanner(System.in); lines.hasNextLine(); ) {
      var request = json.readValue(lines.nextLine(), Request.class);
      Sent sent = null;
      Views.Result ofTask = null;
      var answer = 0L;
      switch (request.action()) {
        case LOAD -> {
          var used =
              switch (request.load().kind()) {
                case WRITE_AND_READ -> new RaftViewStore(system).readingAfter(bank);
                case WRITE_AND_READ_BALANCE -> new RaftViewStore(system).readingBalanceAfter(bank);
                default -> bank;
              };
          sent = send(new LoadGenerator(used, request.load(), number));
        }
        case BEGIN_LOAD -> {
          var generator = new LoadGenerator(bank, request.load(), number);
          running = generator;
          result = new FutureTask<>(() -> send(generator));
          new Thread(result, "load").start();
        }
        case END_LOAD -> {
          running.end();
          sent = result.get();
        }
        case REBUILD -> answer = projections.rebuild(request.count());
        case FOLLOW -> projections.follow();
        case CATCH_UP -> answer = projections.catchUp(request.count());
        case VIEWS -> {
          views = views == null ? new Views(system, backend) : views;
          ofTask = request.task().runOn(views);
        }
        case FIND_LEADER -> answer = leader(system);
        case TRANSFER_LEADERSHIP -> transferLeadership(system, (int) request.count());
        case FLUSH -> flushStateStores(system);
        case COLLECT -> memory.gc();
        case NOTHING -> {}
      }
      var earlier = usage;
      usage = ThreadUsage.now();
      System.out.println(
          json.writeValueAsString(
              new Outcome(
                  ProcessHandle.current().pid(),
                  sent,
                  ofTask,
                  answer,
                  usage.since(earlier),
                  messages.drain(),
                  elections.getAndSet(0),
                  memory.getHeapMemoryUsage().getUsed())));
    }
  }

  private static Sent send(LoadGenerator generator) throws InterruptedException {
    generator.run();
    var micros = ByteBuffer.allocate(generator.micros.getNeededByteBufferCapacity());
    var length = generator.micros.encodeIntoCompressedByteBuffer(micros);
    return new Sent(
        Arrays.copyOf(micros.array(), length),
        generator.nanos(),
        generator.inTime.sum(),
        generator.failures,
        generator.unknown.sum(),
        generator.cents.sum());
  }

  private static LoadGenerator.Bank start(ActorSystem<?> system, Backend backend, int number) {
    if (backend.isPostgres() && number == 0) {
      SchemaUtils.createIfNotExists(system).toCompletableFuture().join();
    }
    var key = EntityTypeKey.create(Account.Command.class, Account.TYPE);
    var sharding = ClusterSharding.get(system);
    sharding.init(Entity.of(key, context -> new Account.EventSourced(context.getEntityId())));
    return (id, command) -> sharding.entityRefFor(key, id).ask(command::apply, TIMEOUT);
  }

  /** With {@code -DMAX_ASKS}, the application itself refuses commands, as the guide advises. */
  private static LoadGenerator.Bank limitAsks(LoadGenerator.Bank bank) {
    var limit = Integer.getInteger("MAX_ASKS");
    if (limit == null) {
      return bank;
    }
    var permits = new Semaphore(limit);
    return (id, command) ->
        permits.tryAcquire()
            ? bank.ask(id, command).whenComplete((balance, failure) -> permits.release())
            : CompletableFuture.failedFuture(new Overloaded("MAX_ASKS are in flight."));
  }

  /** A node's name ends with its port, whose last digit is the node's number, from 1. */
  private static int leader(ActorSystem<?> system)
      throws InterruptedException, ReflectiveOperationException {
    for (var attempt = 0; attempt < 300; attempt++) {
      for (var group : Internals.clusterStatus(system).get("groups")) {
        if (group.get("name").asText().equals(RaftStore.groupName(0))) {
          for (var replica : group.get("replicas")) {
            if (replica.get("leader").asBoolean()) {
              var name = replica.get("node").asText();
              return Integer.parseInt(name.substring(name.length() - 1)) - 1;
            }
          }
        }
      }

      TimeUnit.MILLISECONDS.sleep(100);
    }
    throw new IllegalStateException("The first event group has no leader.");
  }

  /** Ignores a failed transfer, because the benchmark looks for the leader afterwards. */
  private static void transferLeadership(ActorSystem<?> system, int peer) {
    var admin = RaftStore.get(system).groups().get(0).admin();
    admin
        .transferLeadership(List.copyOf(admin.peers()).get(peer))
        .exceptionally(failure -> null)
        .toCompletableFuture()
        .join();
  }

  /** A snapshot of any group flushes the whole event store of its node. */
  private static void flushStateStores(ActorSystem<?> system) {
    var admin = RaftStore.get(system).groups().get(0).admin();
    admin
        .peers()
        .forEach(
            peer -> admin.takeSnapshot(peer, Duration.ofMinutes(1)).toCompletableFuture().join());
  }

  private static AtomicLong countElections(ActorSystem<?> system) {
    var elections = new AtomicLong();
    var listener =
        system.systemActorOf(
            Behaviors.<RoleChanged>receiveMessage(change -> {
              if (change.role() == RaftStatus.Role.LEADER) {
                elections.incrementAndGet();
              }
              return Behaviors.same();
            }),
            "elections",
            Props.empty());
    system.eventStream().tell(new EventStream.Subscribe<>(RoleChanged.class, listener));
    return elections;
  }
}
