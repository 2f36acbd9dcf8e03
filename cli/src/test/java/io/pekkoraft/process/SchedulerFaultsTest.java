package io.pekkoraft.process;

import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.Programs;
import io.pekkoraft.process.SchedulerProcess.Report;
import io.pekkoraft.process.SchedulerProcess.Step;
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
import scheduler.SchedulerNode;

/**
 * Runs the sample {@link SchedulerNode} in three processes, injects kills, pauses and clock jumps,
 * and checks the outcome in the logs of the processes. {@code -Dprocess.rounds=10} runs the faults
 * ten times.
 */
@Processes
class SchedulerFaultsTest {
  private static final Path DIRECTORY = Jvm.DIRECTORY.resolve("scheduler");
  private static final int ROUNDS = Integer.getInteger("process.rounds", 1);

  private static final Pattern OWN_LOCK =
      Pattern.compile("Holding node-\\d|The lock \"node-\\d\" is lost");
  private static final Pattern REPLICA =
      Pattern.compile("move of a replica of (locks|jobs) .* is complete");
  private static final Pattern TIME = Pattern.compile("(?m)^\\d\\d:\\d\\d:\\d\\d");

  private final List<Node> nodes = List.of(new Node(1), new Node(2), new Node(3));
  private final Thread killAtExit = new Thread(() -> nodes.forEach(Node::kill));

  private final class Node extends SchedulerProcess {
    private Duration clockAhead;
    private boolean hasJumped;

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
      hasJumped |= !ahead.isZero();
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
      "with kills, pauses and a clock that jumps, no job is finished twice or by a former"
          + " holder, no period is reported twice, and an election ends no lock")
  void faults() throws Exception {
    Runtime.getRuntime().addShutdownHook(killAtExit);
    Host.run("rm", "-rf", DIRECTORY.toString());
    Files.createDirectories(DIRECTORY);
    for (var node : nodes) {
      node.setWallClock(Duration.ZERO);
      node.start();
    }
    awaitJobsOf(nodes);
    await(() -> nodes.stream().allMatch(Node::holdsOwnLock));
    // Each of the two groups begins with one replica.
    await(() -> nodes.stream().mapToInt(node -> node.logged(REPLICA).size()).sum() >= 4);

    for (var round = 1; round <= ROUNDS; round++) {
      killReporter();
      letLeadersClockJump();
      pauseLeader();
      pauseHolder();
      killLeaderAndHolder();
    }

    checkHistory();
  }

  /**
   * The schedule goes on, which is checked only while no clock has jumped. After a jump, the next
   * period may end in an hour.
   */
  private void killReporter() throws Exception {
    var isOnSchedule = nodes.stream().noneMatch(node -> node.hasJumped);
    await(() -> !periods().isEmpty());
    var old = latestReport();
    var victim = (Node) old.node();
    var announcements = victim.logged(OWN_LOCK).size();
    victim.kill();
    var periods = periods().size();
    report("the reporter's node %s is killed", victim);
    await(() -> latestReport().term() > old.term());
    await(() -> !isOnSchedule || periods().size() > periods);
    victim.start();
    await(() -> victim.logged(OWN_LOCK).size() > announcements);
    awaitJobsOf(nodes);
  }

  private void letLeadersClockJump() throws Exception {
    var leader = leaderOfLocks();
    var losses = lossesOfOwnLocks(nodes);
    var before = loggedTime(leader);
    leader.setWallClock(leader.clockAhead.isZero() ? Duration.ofHours(1) : Duration.ZERO);
    report("the wall clock of the leader %s is %d h ahead", leader, leader.clockAhead.toHours());
    await(() -> Math.abs(Duration.between(before, loggedTime(leader)).toMinutes()) >= 55);
    awaitJobsOf(nodes);
    assertThat(lossesOfOwnLocks(nodes)).as("locks lost by a jump").isEqualTo(losses);
  }

  private void pauseLeader() throws Exception {
    var old = leaderOfLocks();
    var others = othersThan(old);
    var losses = lossesOfOwnLocks(others);
    report("the leader %s is paused", old);
    old.pause();
    await(() -> leaderOfLocks() != old);
    awaitJobsOf(others);
    old.resume();
    awaitJobsOf(nodes);
    assertThat(lossesOfOwnLocks(others)).as("locks lost by an election").isEqualTo(losses);
  }

  /** Repeats the pause until it has come between the start and the end of the holder's job. */
  private void pauseHolder() throws Exception {
    var refused = count("Refused");
    while (count("Refused") == refused) {
      var holder = nodes.get((int) (count("Finished") % 3));
      awaitStart(holder);
      holder.pause();
      report("the holder %s is paused", holder);
      awaitJobsOf(othersThan(holder));
      holder.resume();
      awaitJobsOf(List.of(holder));
    }
  }

  private void killLeaderAndHolder() throws Exception {
    await(() -> nodes.stream().allMatch(Node::holdsOwnLock));
    var victim = leaderOfLocks();
    var others = othersThan(victim);
    var losses = lossesOfOwnLocks(others);
    var announcements = victim.logged(OWN_LOCK).size();
    awaitStart(victim);
    victim.kill();
    report("the leader and holder %s is killed", victim);
    await(() -> leaderOfLocks() != victim);
    awaitJobsOf(others);
    victim.start();
    // The former process's lock must expire first, so the others' locks have had to be renewed.
    await(() -> victim.logged(OWN_LOCK).size() > announcements);
    awaitJobsOf(nodes);
    assertThat(lossesOfOwnLocks(others)).as("locks lost by an election").isEqualTo(losses);
  }

  private void checkHistory() throws Exception {
    var finished =
        steps()
            .filter(step -> step.action().equals("Finished"))
            .sorted(Comparator.comparingLong(Step::job))
            .toList();
    await(() -> latestReport().finished() >= finished.size());

    assertThat(periods()).doesNotHaveDuplicates();
    assertThat(finished).extracting(Step::job).doesNotHaveDuplicates();
    assertThat(finished).extracting(Step::token).isSorted();
    assertThat(steps().filter(step -> step.action().equals("Started")))
        .extracting(Step::token)
        .doesNotHaveDuplicates();
    report(
        "%d jobs finished, %d late results refused; the last report is %s",
        finished.size(), count("Refused"), latestReport());
  }

  private void awaitStart(Node node) throws Exception {
    var starts = node.count("Started");
    await(() -> node.count("Started") > starts);
  }

  private void awaitJobsOf(List<Node> workers) throws Exception {
    var before = workers.stream().map(node -> node.count("Finished")).toList();
    for (var node : workers) {
      await(() -> node.count("Finished") > before.get(workers.indexOf(node)));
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
    reports.sort(Comparator.comparingLong(Report::term).thenComparingLong(Report::finished));
    return reports;
  }

  private List<String> periods() {
    return nodes.stream().flatMap(node -> node.periods().stream()).toList();
  }

  private Node leaderOfLocks() {
    var leader = nodes.stream().max(Comparator.comparingLong(Node::lastTermAsLeaderOfLocks));
    return leader.filter(node -> node.lastTermAsLeaderOfLocks() > 0).orElseThrow();
  }

  private Report latestReport() throws Exception {
    await(() -> !reports().isEmpty());
    return last(reports()).orElseThrow();
  }

  private List<Node> othersThan(SchedulerProcess one) {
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
    System.out.printf("%tT scheduler: %s%n", LocalTime.now(), format.formatted(arguments));
  }
}
