package io.pekkoraft.bench;

import com.sun.management.OperatingSystemMXBean;
import com.typesafe.config.ConfigFactory;
import io.pekkoraft.RaftEvent;
import io.pekkoraft.RaftSettings;
import io.pekkoraft.RaftStatus;
import io.pekkoraft.demo.TicketOffice;
import io.pekkoraft.sharding.ShardingSettings;
import io.pekkoraft.sharding.javadsl.RaftSharding;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.eventstream.EventStream;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * A node of {@link ShardingBenchmark}, which executes commands from its standard input and prints
 * the results.
 */
final class ShardingNode {
  static final int NODE_COUNT = 3;

  private static final String SYSTEM = "shards";
  private static final int FIRST_PORT = 7450;
  private static final String RESULT_PREFIX = "result: ";
  private static final int IN_FLIGHT = 256;
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  private final ActorSystem<Void> system;
  private final int groups;
  private final Set<String> ledGroups = ConcurrentHashMap.newKeySet();

  private ShardingNode(ActorSystem<Void> system, int groups) {
    this.system = system;
    this.groups = groups;
  }

  /** Sends commands to the process of a node, and reads their results. */
  static final class Remote {
    private static final Duration TIMEOUT = Duration.ofMinutes(10);

    /** Marks the end of the output in {@code results}. */
    private static final String END_OF_OUTPUT = "";

    private final Process process;
    private final PrintStream commands;
    private final BlockingQueue<String> results = new LinkedBlockingQueue<>();

    private Remote(Process process) {
      this.process = process;
      commands = new PrintStream(process.getOutputStream(), true, StandardCharsets.UTF_8);
      var listener = new Thread(this::readOutput, "results of " + process.pid());
      listener.setDaemon(true);
      listener.start();
    }

    void startGroups() {
      ask("start-groups");
    }

    int ledGroupCount() {
      return Integer.parseInt(ask("led"));
    }

    double heapKiB() {
      return Double.parseDouble(ask("heap"));
    }

    double processorSeconds() {
      return Double.parseDouble(ask("processor"));
    }

    /**
     * Starts to create the entities with the numbers from {@code from} to {@code to - 1}. Each
     * entity is a show of the ticket office, and is created by the sale of one seat.
     */
    void createEntities(int from, int to) {
      commands.println("create-entities " + from + " " + to);
    }

    /** Waits until {@link #createEntities} has finished, and returns the number of retries. */
    int awaitEntitiesCreated() {
      return Integer.parseInt(awaitResult());
    }

    void kill() {
      process.destroyForcibly();
    }

    private String ask(String command) {
      commands.println(command);
      return awaitResult();
    }

    private String awaitResult() {
      try {
        var result = results.poll(TIMEOUT.toMinutes(), TimeUnit.MINUTES);
        if (result == null) {
          throw new IllegalStateException(
              "Process "
                  + process.pid()
                  + " has printed no result for "
                  + TIMEOUT.toMinutes()
                  + " min.");
        }
        if (result.equals(END_OF_OUTPUT)) {
          throw new IllegalStateException(
              "Process " + process.pid() + " has ended; its output says why.");
        }
        return result;
      } catch (InterruptedException e) {
        throw new IllegalStateException(e);
      }
    }

    /** Reads output as soon as it is written, because a full pipe would block the node. */
    private void readOutput() {
      var output = process.inputReader(StandardCharsets.UTF_8);
      output
          .lines()
          .forEach(
              line -> {
                if (line.startsWith(RESULT_PREFIX)) {
                  results.add(line.substring(RESULT_PREFIX.length()));
                } else {
                  System.err.println(line);
                }
              });
      results.add(END_OF_OUTPUT);
    }
  }

  static Remote start(int number, Path data, int groups) throws IOException {
    var command = new ArrayList<String>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(
        List.of("-Xmx1g", "-XX:+UseSerialGC", "-cp", System.getProperty("java.class.path")));
    command.add(ShardingNode.class.getName());
    command.addAll(List.of("" + number, "" + groups, data.toString()));
    return new Remote(
        new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT).start());
  }

  /** Arguments: the number of the node (1 to 3), the number of groups, and the data directory. */
  public static void main(String[] args) throws IOException {
    var number = Integer.parseInt(args[0]);
    var settings =
        Map.<String, Object>of(
            "pekko.remote.artery.canonical.hostname",
            "127.0.0.1",
            "pekko.remote.artery.canonical.port",
            FIRST_PORT + number,
            "pekko.cluster.seed-nodes",
            seeds(),
            "pekko-raft.journal.dir",
            args[2],
            "pekko-raft.sharding.max-active-entities",
            10,
            "pekko-raft.sharding.passivate-idle-after",
            "3s",
            "pekko-raft.quiescence.after",
            "2s");
    var system =
        ActorSystem.<Void>create(
            Behaviors.empty(),
            SYSTEM,
            ConfigFactory.parseMap(settings)
                .withFallback(ConfigFactory.parseResources("pekko-raft-many-groups.conf"))
                .withFallback(ConfigFactory.parseResources("pekko-raft-cluster.conf"))
                .withFallback(ConfigFactory.load("bench.conf"))
                .resolve());
    new ShardingNode(system, Integer.parseInt(args[1])).serve();
  }

  private static List<String> seeds() {
    return IntStream.rangeClosed(1, NODE_COUNT)
        .mapToObj(number -> "pekko://" + SYSTEM + "@127.0.0.1:" + (FIRST_PORT + number))
        .toList();
  }

  private void serve() throws IOException {
    subscribeToRoleChanges();
    var commands = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    for (var line = commands.readLine(); line != null; line = commands.readLine()) {
      var words = line.split(" ");
      var result =
          switch (words[0]) {
            case "start-groups" -> startGroups();
            case "create-entities" ->
                createEntities(Integer.parseInt(words[1]), Integer.parseInt(words[2]));
            case "led" -> ledGroups.size();
            case "heap" -> heapKiB();
            case "processor" -> processorSeconds();
            default -> throw new IllegalArgumentException("Unknown command: " + line);
          };
      System.out.println(RESULT_PREFIX + result);
    }
    system.terminate();
  }

  private void subscribeToRoleChanges() {
    var listener =
        system.systemActorOf(
            Behaviors.<RaftEvent.RoleChanged>receiveMessage(
                changed -> {
                  if (changed.role() == RaftStatus.Role.LEADER) {
                    ledGroups.add(changed.group());
                  } else {
                    ledGroups.remove(changed.group());
                  }
                  return Behaviors.same();
                }),
            "listener",
            Props.empty());
    system.eventStream().tell(new EventStream.Subscribe<>(RaftEvent.RoleChanged.class, listener));
  }

  private String startGroups() {
    var sharding = ShardingSettings.create(system).withReplicas(NODE_COUNT).withGroups(groups);
    RaftSharding.get(system).init(TicketOffice.entity(), sharding, RaftSettings.create(system));
    return "started";
  }

  /**
   * Creates each entity by selling a seat, and returns the number of retries. A failed command can
   * be retried safely, because selling a seat again to the same customer changes nothing.
   */
  private String createEntities(int from, int to) {
    var permits = new Semaphore(IN_FLIGHT);
    var retries = new AtomicInteger();
    for (var number = from; number < to; number++) {
      permits.acquireUninterruptibly();
      sell("show-" + number, permits, retries);
    }
    permits.acquireUninterruptibly(IN_FLIGHT);
    return retries.toString();
  }

  private void sell(String name, Semaphore permits, AtomicInteger retries) {
    RaftSharding.get(system)
        .entityRefFor(TicketOffice.KEY, name)
        .<TicketOffice.Reply>ask(replyTo -> new TicketOffice.Buy("A1", "ann", replyTo), TIMEOUT)
        .whenComplete(
            (sold, failure) -> {
              if (failure == null) {
                permits.release();
              } else {
                if (retries.incrementAndGet() % 1000 == 1) {
                  System.err.println("Selling a seat of " + name + " again after " + failure);
                }
                sell(name, permits, retries);
              }
            });
  }

  private static double heapKiB() {
    for (var i = 0; i < 4; i++) {
      System.gc();
      pause();
    }
    return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed() / 1024.0;
  }

  private static void pause() {
    try {
      TimeUnit.MILLISECONDS.sleep(200);
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  private static double processorSeconds() {
    return ((OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean())
            .getProcessCpuTime()
        / 1e9;
  }
}
