package io.pekkoraft.bench.application;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.sun.management.ThreadMXBean;
import io.pekkoraft.RaftEvent.RoleChanged;
import io.pekkoraft.RaftException.Overloaded;
import io.pekkoraft.RaftStatus;
import io.pekkoraft.sharding.Entity;
import io.pekkoraft.sharding.EntityTypeKey;
import io.pekkoraft.sharding.javadsl.RaftSharding;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Scanner;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.eventstream.EventStream;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.sharding.typed.javadsl.ClusterSharding;
import org.apache.pekko.persistence.jdbc.testkit.javadsl.SchemaUtils;

/** The process of a node. It reads a {@link Load} from each line, and answers with an outcome. */
public final class Node {
  /** The line that makes a node flush the event stores of all nodes. */
  static final String FLUSH = "flush";

  /** The line that makes a node collect its garbage, and answer with the bytes that remain. */
  static final String LIVE_HEAP = "live heap";

  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  private Node() {}

  /**
   * @param micros the compressed histogram of the latencies
   * @param elections won by the peers of this node, including transfers of leadership
   * @param heapBytes in use at the end, including garbage
   */
  record Outcome(
      byte[] micros,
      long inTime,
      Map<String, Long> failures,
      long unknown,
      long cents,
      long allocatedBytes,
      long elections,
      long heapBytes) {}

  public static void main(String[] arguments) throws Exception {
    var number = Integer.getInteger("NODE") - 1;
    var system = ActorSystem.create(Behaviors.empty(), "bank");
    var elections = countElections(system);
    var bank = limitAsks(start(system, Backend.valueOf(arguments[0]), number));
    while (bank.ask("first", Account.Get::new)
        .handle((balance, failure) -> failure != null)
        .toCompletableFuture()
        .join()) {
      TimeUnit.MILLISECONDS.sleep(100);
    }
    System.out.println("{}");

    var json = new ObjectMapper();
    for (var lines = new Scanner(System.in); lines.hasNextLine(); ) {
      var line = lines.nextLine();
      if (line.equals(FLUSH)) {
        flushStateStores(system);
        System.out.println("{}");
        continue;
      }
      if (line.equals(LIVE_HEAP)) {
        var memory = ManagementFactory.getMemoryMXBean();
        memory.gc();
        System.out.println("{\"bytes\":" + memory.getHeapMemoryUsage().getUsed() + "}");
        continue;
      }
      var load = json.readValue(line, Load.class);
      var allocatedBefore = allocatedByThread();
      elections.set(0);
      var generator = new LoadGenerator(bank, load, number);
      generator.run();
      var allocated =
          allocatedByThread().entrySet().stream()
              .mapToLong(
                  thread -> thread.getValue() - allocatedBefore.getOrDefault(thread.getKey(), 0L))
              .sum();
      var micros = ByteBuffer.allocate(generator.micros.getNeededByteBufferCapacity());
      var length = generator.micros.encodeIntoCompressedByteBuffer(micros);
      System.out.println(
          json.writeValueAsString(
              new Outcome(
                  Arrays.copyOf(micros.array(), length),
                  generator.inTime.sum(),
                  generator.failures,
                  generator.unknown.sum(),
                  generator.cents.sum(),
                  allocated,
                  elections.get(),
                  ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed())));
    }
    Runtime.getRuntime().halt(0);
  }

  private static LoadGenerator.Bank start(ActorSystem<?> system, Backend backend, int number) {
    if (backend == Backend.RAFT_ENTITY) {
      var key = EntityTypeKey.create(Account.Command.class, "Account");
      var sharding = RaftSharding.get(system);
      sharding
          .init(Entity.of(key, context -> new Account.Replicated()))
          .toCompletableFuture()
          .join();
      return (id, command) -> sharding.entityRefFor(key, id).ask(command::apply, TIMEOUT);
    }
    if (backend == Backend.POSTGRES && number == 0) {
      SchemaUtils.createIfNotExists(system).toCompletableFuture().join();
    }
    var key =
        org.apache.pekko.cluster.sharding.typed.javadsl.EntityTypeKey.create(
            Account.Command.class, "Account");
    var sharding = ClusterSharding.get(system);
    sharding.init(
        org.apache.pekko.cluster.sharding.typed.javadsl.Entity.of(
            key, context -> new Account.EventSourced(context.getEntityId())));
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

  /** A snapshot of any group flushes the whole event store of its node. */
  private static void flushStateStores(ActorSystem<?> system) {
    var admin = RaftSharding.get(system).groups().get(0).admin();
    admin
        .peers()
        .forEach(
            peer -> admin.takeSnapshot(peer, Duration.ofMinutes(1)).toCompletableFuture().join());
  }

  private static AtomicLong countElections(ActorSystem<?> system) {
    var elections = new AtomicLong();
    var listener =
        system.systemActorOf(
            Behaviors.<RoleChanged>receiveMessage(
                change -> {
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

  private static Map<Long, Long> allocatedByThread() {
    var threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    var allocated = new HashMap<Long, Long>();
    for (var id : threads.getAllThreadIds()) {
      allocated.put(id, threads.getThreadAllocatedBytes(id));
    }
    allocated.values().removeIf(bytes -> bytes < 0); // The thread has ended.
    return allocated;
  }
}
