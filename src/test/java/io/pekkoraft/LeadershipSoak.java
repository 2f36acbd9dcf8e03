package io.pekkoraft;

import io.pekkoraft.RaftEvent.QuorumLost;
import io.pekkoraft.RaftEvent.RoleChanged;
import io.pekkoraft.SumMachine.Add;
import io.pekkoraft.javadsl.RaftGroup;
import java.io.BufferedReader;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.eventstream.EventStream;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * Detects leaders that step down or are replaced although they and their followers are running.
 * Three processes with journals on disk send commands as fast as possible, so that processor time
 * is scarce. From time to time one of the processes is killed or paused.
 *
 * <pre>
 *   mvn -q test-compile exec:exec -Dexec.classpathScope=test -Dexec.executable=java \
 *     -Dexec.args="-cp %classpath io.pekkoraft.LeadershipSoak 600"
 * </pre>
 *
 * <p>Arguments: the duration in seconds; optionally a seed; optionally {@code false} to run the
 * load without kills and pauses. The exit code is 1 if a leader lost its quorum while a follower
 * ran, if two running peers did not reach each other, or if no command succeeded. The events and
 * the data of each peer are in {@code target/soak*}.
 */
public final class LeadershipSoak {
  private static final List<String> IDS = List.of("p1", "p2", "p3");
  private static final int PORT = Integer.getInteger("soak.port", 42300);

  private static final int IN_FLIGHT = Integer.getInteger("soak.in-flight", 64);

  /**
   * A change of leader within this time after a kill, a pause or a start is expected, and is not
   * reported.
   */
  private static final Duration GRACE_PERIOD = Duration.ofSeconds(5);

  private static final Duration STATUS_TIMEOUT = Duration.ofSeconds(5);

  private static final long STATUS_INTERVAL_NANOS = Duration.ofSeconds(1).toNanos();
  private static final long REPORT_INTERVAL_NANOS = Duration.ofMillis(100).toNanos();

  private final Path data;
  private final long began = System.nanoTime();
  private final Map<String, Process> processes = new HashMap<>();

  /** When the last fault of each running process ended, by {@link System#nanoTime}. */
  private final Map<String, Long> runningSince = new HashMap<>();

  private final List<String> stepDowns = new ArrayList<>();
  private final List<String> replacedLeaders = new ArrayList<>();
  private final List<String> disconnectedPeers = new ArrayList<>();
  private final AtomicLong succeeded = new AtomicLong();
  private final AtomicLong failed = new AtomicLong();
  private String leader = "";
  private long lastSuccess = began;
  private Duration longestTimeWithoutSuccess = Duration.ZERO;

  private LeadershipSoak(Path data) {
    this.data = data;
  }

  public static void main(String[] args) throws Exception {
    if (args[0].startsWith("p")) { // A child process gets a peer id, such as p1.
      runPeer(PeerId.of(args[0]), Path.of(args[1]));
      return;
    }
    var seconds = Integer.parseInt(args[0]);
    var seed = args.length > 1 ? Long.parseLong(args[1]) : System.nanoTime();
    var injectFaults = args.length < 3 || Boolean.parseBoolean(args[2]);
    var data = Files.createTempDirectory(Files.createDirectories(Path.of("target")), "soak");
    var soak = new LeadershipSoak(data);
    try {
      soak.run(Duration.ofSeconds(seconds), new Random(seed), injectFaults);
    } finally {
      soak.killAll();
    }
    System.exit(soak.report(seed) ? 0 : 1);
  }

  // The parent process.

  private void run(Duration duration, Random random, boolean injectFaults) throws Exception {
    for (var id : IDS) {
      start(id);
    }
    while (System.nanoTime() - began < duration.toNanos()) {
      TimeUnit.MILLISECONDS.sleep(5_000 + random.nextInt(15_000));
      if (injectFaults && areAllRunning()) {
        var target =
            random.nextBoolean() ? leaderOrFirstPeer() : IDS.get(random.nextInt(IDS.size()));
        if (random.nextBoolean()) {
          killAndRestart(target, 100 + random.nextInt(5_000));
        } else {
          pause(target, 50 + random.nextInt(3_000));
        }
      }
    }
  }

  private synchronized String leaderOrFirstPeer() {
    return leader.isEmpty() ? IDS.get(0) : leader;
  }

  private void start(String id) throws IOException {
    var java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    var process =
        new ProcessBuilder(
                java,
                "-Xmx256m",
                "-XX:+UseSerialGC",
                "-Dsoak.port=" + PORT,
                "-Dsoak.in-flight=" + IN_FLIGHT,
                "-cp",
                System.getProperty("java.class.path"),
                LeadershipSoak.class.getName(),
                id,
                data.resolve(id).toString())
            .redirectError(Redirect.appendTo(data.resolve(id + ".log").toFile()))
            .start();
    faultBegan(id);
    processes.put(id, process);
    var reader = new Thread(() -> readChildOutput(id, process.inputReader()), "reader-" + id);
    reader.setDaemon(true);
    reader.start();
  }

  private void killAndRestart(String id, int downtimeMillis) throws Exception {
    print("%s is killed, and restarts after %d ms", id, downtimeMillis);
    faultBegan(id);
    processes.get(id).destroyForcibly().waitFor();
    TimeUnit.MILLISECONDS.sleep(downtimeMillis);
    start(id);
  }

  private void pause(String id, int millis) throws Exception {
    print("%s is paused for %d ms", id, millis);
    faultBegan(id);
    signal(processes.get(id), "STOP");
    TimeUnit.MILLISECONDS.sleep(millis);
    signal(processes.get(id), "CONT");
    faultEnded(id);
  }

  private static void signal(Process process, String signal) throws Exception {
    new ProcessBuilder("sh", "-c", "kill -" + signal + " " + process.pid()).start().waitFor();
  }

  private void killAll() throws InterruptedException {
    for (var process : processes.values()) {
      process.destroyForcibly().waitFor();
    }
  }

  private synchronized void faultBegan(String id) {
    runningSince.remove(id);
  }

  private synchronized void faultEnded(String id) {
    runningSince.put(id, System.nanoTime());
  }

  private synchronized boolean areAllRunning() {
    return runningSince.keySet().containsAll(IDS);
  }

  private boolean isUndisturbed(String id) {
    return hasRunFor(GRACE_PERIOD, id);
  }

  private synchronized boolean hasRunFor(Duration time, String id) {
    return runningSince.containsKey(id)
        && System.nanoTime() - runningSince.get(id) > time.toNanos();
  }

  private void readChildOutput(String id, BufferedReader lines) {
    try (lines) {
      for (var line = lines.readLine(); line != null; line = lines.readLine()) {
        onChildLine(id, line.split(" ", 3));
      }
    } catch (IOException e) {
      print("%s has ended", id);
    }
  }

  /**
   * Handles one line of a child process, which is split into at most three parts:
   *
   * <ul>
   *   <li>{@code leads <term>} or {@code follows <term>}: the peer leads, or knows its leader
   *   <li>{@code lost <term> <details>}: the peer has lost its quorum and steps down
   *   <li>{@code done <succeeded> <failed>}: the numbers of commands since the last such line
   *   <li>{@code reaches <ids>}: the peers that have answered a status request
   * </ul>
   */
  private synchronized void onChildLine(String id, String[] words) {
    switch (words[0]) {
      case "follows" -> runningSince.putIfAbsent(id, System.nanoTime());
      case "done" -> {
        if (!words[1].equals("0")) {
          var now = System.nanoTime();
          var gap = Duration.ofNanos(succeeded.get() == 0 ? 0 : now - lastSuccess);
          longestTimeWithoutSuccess =
              gap.compareTo(longestTimeWithoutSuccess) > 0 ? gap : longestTimeWithoutSuccess;
          lastSuccess = now;
        }
        succeeded.addAndGet(Long.parseLong(words[1]));
        failed.addAndGet(Long.parseLong(words[2]));
      }
      case "leads" -> {
        runningSince.putIfAbsent(id, System.nanoTime());
        print("%s leads term %s", id, words[1]);
        if (!leader.isEmpty() && isUndisturbed(leader) && isUndisturbed(id)) {
          replacedLeaders.add(withElapsedTime("%s by %s in term %s", leader, id, words[1]));
        }
        leader = id;
      }
      case "lost" -> {
        print("%s steps down: %s", id, words[2]);
        if (IDS.stream().anyMatch(other -> !other.equals(id) && isUndisturbed(other))) {
          stepDowns.add(withElapsedTime("%s: %s", id, words[2]));
        }
      }
      case "reaches" -> {
        for (var other : IDS) {
          if (hasRunFor(STATUS_TIMEOUT.plus(GRACE_PERIOD), id)
              && hasRunFor(STATUS_TIMEOUT.plus(GRACE_PERIOD), other)
              && !words[1].contains(other)) {
            disconnectedPeers.add(withElapsedTime("%s does not reach %s", id, other));
          }
        }
      }
      default -> print("%s: %s", id, String.join(" ", words)); // Another log line of the process.
    }
  }

  /** Prints the results, and returns whether the run has passed. */
  private synchronized boolean report(long seed) {
    System.out.printf(
        "%d s, seed %d: %d commands succeeded, %d failed; at most %.1f s without a success%n",
        (System.nanoTime() - began) / 1_000_000_000,
        seed,
        succeeded.get(),
        failed.get(),
        longestTimeWithoutSuccess.toMillis() / 1e3);
    System.out.println("leaders that stepped down while a follower ran: " + stepDowns);
    System.out.println("leaders that were replaced while they ran: " + replacedLeaders);
    System.out.println("peers that did not reach each other while they ran: " + disconnectedPeers);
    return stepDowns.isEmpty() && disconnectedPeers.isEmpty() && succeeded.get() > 0;
  }

  private String withElapsedTime(String format, Object... values) {
    return String.format(
        "%.1f s %s", (System.nanoTime() - began) / 1e9, String.format(format, values));
  }

  private void print(String format, Object... values) {
    System.out.println(withElapsedTime(format, values));
  }

  // The child processes.

  private static void runPeer(PeerId id, Path data) throws Exception {
    var addresses =
        IDS.stream()
            .collect(
                Collectors.toMap(
                    PeerId::of, each -> new Address("pekko", "nodes", "127.0.0.1", port(each))));
    var nodes =
        new ConnectedNodes(
            """
            pekko-raft.journal.dir = "%s"
            pekko-raft.store.journal-plugin-id = "pekko-raft.local-journal"
            """
                .formatted(data));
    var system = nodes.start(id, port(id.value()));
    var reporter =
        system.systemActorOf(
            Behaviors.<RaftEvent>receiveMessage(
                event -> {
                  reportToParent(event);
                  return Behaviors.same();
                }),
            "event-reporter",
            Props.empty());
    system.eventStream().tell(new EventStream.Subscribe<>(RaftEvent.class, reporter));
    RaftGroup group =
        RaftGroup.spawn(system, "sum", id, addresses, SumMachine::new, RaftSettings.create(system));
    proposeForever(group);
  }

  private static int port(String id) {
    return PORT + Integer.parseInt(id.substring(1));
  }

  private static void reportToParent(RaftEvent event) {
    System.err.println(Instant.now() + " " + event);
    if (event instanceof RoleChanged changed && changed.role() == RaftStatus.Role.LEADER) {
      System.out.println("leads " + changed.term());
    } else if (event instanceof RoleChanged changed && changed.leader().isPresent()) {
      System.out.println("follows " + changed.term());
    } else if (event instanceof QuorumLost lost) {
      System.out.println(
          "lost " + lost.term() + " " + lost.silent() + " silent for " + lost.timeWithoutQuorum());
    }
  }

  /** Sends commands until the parent ends the process. */
  private static void proposeForever(RaftGroup group) throws InterruptedException {
    var permits = new Semaphore(IN_FLIGHT);
    var succeeded = new AtomicLong();
    var failed = new AtomicLong();
    for (long lastReport = System.nanoTime(), lastStatusRequest = lastReport; ; ) {
      if (System.nanoTime() - lastStatusRequest > STATUS_INTERVAL_NANOS) {
        lastStatusRequest = System.nanoTime();
        group
            .admin()
            .status()
            .thenAccept(
                status -> {
                  System.err.println(Instant.now() + " " + status);
                  System.out.println(
                      "reaches "
                          + status.keySet().stream()
                              .map(PeerId::value)
                              .collect(Collectors.joining(",")));
                });
      }
      if (permits.tryAcquire(10, TimeUnit.MILLISECONDS)) {
        group
            .propose(new Add(1))
            .whenComplete(
                (sum, failure) -> {
                  (failure == null ? succeeded : failed).incrementAndGet();
                  permits.release();
                });
      }
      if (System.nanoTime() - lastReport > REPORT_INTERVAL_NANOS
          && succeeded.get() + failed.get() > 0) {
        lastReport = System.nanoTime();
        System.out.println("done " + succeeded.getAndSet(0) + " " + failed.getAndSet(0));
      }
    }
  }
}
