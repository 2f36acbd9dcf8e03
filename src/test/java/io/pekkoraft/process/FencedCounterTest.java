package io.pekkoraft.process;

import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;

import counter.CounterNode;
import io.pekkoraft.Programs;
import io.pekkoraft.process.CounterProcess.Report;
import io.pekkoraft.process.CounterProcess.Step;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.LocalTime;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Runs the sample {@link CounterNode} in three processes, and reads their logs. {@code
 * -Dprocess.rounds=10} repeats the faults.
 */
@Processes
class FencedCounterTest {
  private static final Path DIRECTORY = Jvm.DIRECTORY.resolve("counter");
  private static final int ROUNDS = Integer.getInteger("process.rounds", 1);

  private static final Pattern OWN_LOCK =
      Pattern.compile("Holding node-\\d|The lock \"node-\\d\" is lost");
  private static final Pattern REPLICA =
      Pattern.compile("move of a replica of (locks|counter) .* is complete");
  private static final Pattern TIME = Pattern.compile("(?m)^\\d\\d:\\d\\d:\\d\\d");

  private final List<Node> nodes = List.of(new Node(1), new Node(2), new Node(3));
  private final Thread killAtExit = new Thread(() -> nodes.forEach(Node::kill));

  private final class Node extends CounterProcess {
    private Duration clockAhead;

    Node(int number) {
      super(DIRECTORY, number);
    }

    void start() throws IOException {
      var environment = new HashMap<String, String>();
      environment.put("LD_PRELOAD", libfaketime().toString());
      environment.put("FAKETIME_TIMESTAMP_FILE", file(".clock").toString());
      environment.put("FAKETIME_CACHE_DURATION", "1");
      environment.put("FAKETIME_DONT_FAKE_MONOTONIC", "1");
      environment.put("FAKETIME_FORCE_MONOTONIC_FIX", "0"); // It would make the JVM's waits spin.
      start(nodes, environment);
    }

    void setWallClock(Duration ahead) throws IOException {
      clockAhead = ahead;
      var next = Files.writeString(file(".next"), "%+d%n".formatted(ahead.toSeconds()));
      Files.move(next, file(".clock"), StandardCopyOption.ATOMIC_MOVE);
    }

    boolean holdsOwnLock() {
      return last(logged(OWN_LOCK)).filter(it -> it.group().startsWith("Holding")).isPresent();
    }
  }

  @AfterAll
  void stop() {
    nodes.forEach(Node::kill);
    Runtime.getRuntime().removeShutdownHook(killAtExit);
    Host.run("rm", "-rf", DIRECTORY.resolve("data").toString());
  }

  @Test
  @DisplayName(
      "with kills, pauses and a clock that jumps, no increment is lost or accepted from a former"
          + " holder, and an election ends no lock")
  void faults() throws Exception {
    Runtime.getRuntime().addShutdownHook(killAtExit);
    Host.run("rm", "-rf", DIRECTORY.toString());
    Files.createDirectories(DIRECTORY);
    for (var node : nodes) {
      node.setWallClock(Duration.ZERO);
      node.start();
    }
    awaitWritesOf(nodes);
    await(() -> nodes.stream().allMatch(Node::holdsOwnLock));
    // Each of the two groups begins with one replica.
    await(() -> nodes.stream().mapToInt(node -> node.logged(REPLICA).size()).sum() >= 4);

    for (var round = 1; round <= ROUNDS; round++) {
      letLeadersClockJump();
      pauseLeader();
      pauseHolder();
      killLeaderAndHolder();
    }

    checkHistory();
  }

  private void letLeadersClockJump() throws Exception {
    var leader = (Node) latestReport().node();
    var losses = lossesOfOwnLocks(nodes);
    var before = loggedTime(leader);
    leader.setWallClock(leader.clockAhead.isZero() ? Duration.ofHours(1) : Duration.ZERO);
    report("the wall clock of the leader %s is %d h ahead", leader, leader.clockAhead.toHours());
    await(() -> Math.abs(Duration.between(before, loggedTime(leader)).toMinutes()) >= 55);
    awaitWritesOf(nodes);
    assertThat(lossesOfOwnLocks(nodes)).as("locks lost by a jump").isEqualTo(losses);
  }

  private void pauseLeader() throws Exception {
    var old = latestReport();
    var others = othersThan(old.node());
    var losses = lossesOfOwnLocks(others);
    report("the leader %s is paused", old.node());
    old.node().pause();
    await(() -> latestReport().term() > old.term());
    awaitWritesOf(others);
    old.node().resume();
    awaitWritesOf(nodes);
    assertThat(lossesOfOwnLocks(others)).as("locks lost by an election").isEqualTo(losses);
  }

  /** Repeats the pause until it has come between the holder's read and its write. */
  private void pauseHolder() throws Exception {
    var refused = count("Refused");
    while (count("Refused") == refused) {
      var holder = nodes.get((int) (count("Wrote") % 3));
      awaitRead(holder);
      holder.pause();
      report("the holder %s is paused", holder);
      awaitWritesOf(othersThan(holder));
      holder.resume();
      awaitWritesOf(List.of(holder));
    }
  }

  private void killLeaderAndHolder() throws Exception {
    await(() -> nodes.stream().allMatch(Node::holdsOwnLock));
    var old = latestReport();
    var victim = (Node) old.node();
    var others = othersThan(victim);
    var losses = lossesOfOwnLocks(others);
    var announcements = victim.logged(OWN_LOCK).size();
    awaitRead(victim);
    victim.kill();
    report("the leader and holder %s is killed", victim);
    await(() -> latestReport().term() > old.term());
    awaitWritesOf(others);
    victim.start();
    // The former process's lock must expire first, so the others' locks have had to be renewed.
    await(() -> victim.logged(OWN_LOCK).size() > announcements);
    awaitWritesOf(nodes);
    assertThat(lossesOfOwnLocks(others)).as("locks lost by an election").isEqualTo(losses);
  }

  private void checkHistory() throws Exception {
    var written =
        steps()
            .filter(step -> step.action().equals("Wrote"))
            .sorted(Comparator.comparingLong(Step::value))
            .toList();
    await(() -> latestReport().value() >= last(written).orElseThrow().value());

    assertThat(reports()).allMatch(it -> it.value() == it.writes(), "has lost no increment");
    assertThat(written).extracting(Step::value).doesNotHaveDuplicates();
    assertThat(written).extracting(Step::token).isSorted();
    assertThat(steps().filter(step -> step.action().equals("Read")))
        .extracting(Step::token)
        .doesNotHaveDuplicates();
    report(
        "%d increments acknowledged, %d late writes refused; the last report is %s",
        written.size(), count("Refused"), latestReport());
  }

  private void awaitRead(Node node) throws Exception {
    var reads = node.count("Read");
    await(() -> node.count("Read") > reads);
  }

  private void awaitWritesOf(List<Node> writers) throws Exception {
    var before = writers.stream().map(node -> node.count("Wrote")).toList();
    for (var node : writers) {
      await(() -> node.count("Wrote") > before.get(writers.indexOf(node)));
    }
  }

  private void await(Callable<Boolean> condition) throws Exception {
    awaitValue(
        Duration.ofMinutes(3),
        () -> {
          assertThat(nodes)
              .as("the processes, whose logs are in %s", DIRECTORY)
              .noneMatch(Node::hasFailed);
          return condition.call();
        },
        Boolean::booleanValue);
  }

  private long lossesOfOwnLocks(List<Node> holders) {
    return holders.stream()
        .flatMap(node -> node.logged(OWN_LOCK).stream())
        .filter(line -> line.group().endsWith("lost"))
        .count();
  }

  private Stream<Step> steps() {
    return nodes.stream().flatMap(node -> node.steps().stream());
  }

  private long count(String action) {
    return nodes.stream().mapToLong(node -> node.count(action)).sum();
  }

  private List<Report> reports() {
    var reports = new ArrayList<Report>();
    nodes.forEach(node -> reports.addAll(node.reports()));
    reports.sort(Comparator.comparingLong(Report::term).thenComparingLong(Report::writes));
    return reports;
  }

  private Report latestReport() throws Exception {
    await(() -> !reports().isEmpty());
    return last(reports()).orElseThrow();
  }

  private List<Node> othersThan(CounterProcess one) {
    return nodes.stream().filter(node -> node != one).toList();
  }

  private static LocalTime loggedTime(Node node) {
    return LocalTime.parse(last(node.logged(TIME)).orElseThrow().group());
  }

  private static <T> Optional<T> last(List<T> list) {
    return list.isEmpty() ? Optional.empty() : Optional.of(list.get(list.size() - 1));
  }

  private static Path libfaketime() {
    var machine = Host.run("uname", "-m");
    return Programs.requireFile(
        Path.of("/usr/lib", machine + "-linux-gnu", "faketime", "libfaketimeMT.so.1"),
        "apt-get install libfaketime");
  }

  private static void report(String format, Object... arguments) {
    System.out.printf("%tT counter: %s%n", LocalTime.now(), format.formatted(arguments));
  }
}
