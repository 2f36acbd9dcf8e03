package io.pekkoraft.process;

import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.process.SchedulerProcess.Report;
import io.pekkoraft.process.SchedulerProcess.Step;
import io.pekkoraft.tool.cli.Shell;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.LocalTime;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests the operational procedures of the user guide on the scheduler sample, which uses replicated
 * state machines but not the event store. The sample runs in three processes that have neither the
 * replicated journal nor RocksDB. Its workers run jobs continuously, so a lost command would show
 * up as a job that is finished twice.
 */
@Processes
class WithoutJournalTest {
  private static final Path DIRECTORY = Jvm.DIRECTORY.resolve("without-journal");
  private static final Path BACKUP = DIRECTORY.resolve("data/backup");
  private static final HttpClient HTTP =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  private final List<SchedulerProcess> nodes =
      Stream.of(1, 2, 3).map(number -> new SchedulerProcess(DIRECTORY, number)).toList();
  private final Thread killAtExit = new Thread(() -> nodes.forEach(SchedulerProcess::kill));

  @AfterAll
  void stop() {
    nodes.forEach(SchedulerProcess::kill);
    Runtime.getRuntime().removeShutdownHook(killAtExit);
    Host.run("rm", "-rf", DIRECTORY.resolve("data").toString());
  }

  @Test
  @DisplayName(
      "without RocksDB, no acknowledged command is lost by a lost disk, a killed leader or a"
          + " restore, and the health checks, ctl and the console answer")
  void operations() throws Exception {
    Runtime.getRuntime().addShutdownHook(killAtExit);
    Host.run("rm", "-rf", DIRECTORY.toString());
    Files.createDirectories(DIRECTORY);
    start(nodes);
    checkConsole();

    var replaced = loseDiskOfFollower();
    killLeaderOtherThan(replaced);
    var acknowledged = backUp();
    nodes.forEach(SchedulerProcess::kill);
    checkHistory();

    restoreAndCheck(acknowledged);
    checkHistory();
  }

  private void checkConsole() throws Exception {
    var node = nodes.get(0);
    assertThat(get(node, "/health/alive")).isPresent();
    assertThat(get(node, "/console").orElseThrow()).contains("<title>");
    assertThat(ctl(node, "groups")).contains("jobs", "locks");
  }

  /** Follows "Replace a lost disk" in docs/operations/deployment.md. */
  private SchedulerProcess loseDiskOfFollower() throws Exception {
    var victim = othersThan(latestReport().node()).get(0);
    victim.kill();
    Host.run("rm", "-rf", victim.dataDirectory().toString());
    report("%s has lost its disk", victim);
    start(List.of(victim));
    await(() -> Shell.run("ctl", "placement", "--wait", "-e", victim.endpoint()).exitCode() == 0);
    awaitFullyReplicated();
    return victim;
  }

  /** Afterwards, the groups have a quorum only if the replaced node has got its replicas. */
  private void killLeaderOtherThan(SchedulerProcess replaced) throws Exception {
    var old = latestReport();
    var victim = old.node() == replaced ? othersThan(replaced).get(0) : old.node();
    if (victim != old.node()) {
      killAndRestart(replaced);
    }
    killAndRestart(victim);
    assertThat(latestReport().term()).isGreaterThan(old.term());
  }

  private void killAndRestart(SchedulerProcess victim) throws Exception {
    victim.kill();
    report("%s is killed", victim);
    awaitJobsOf(othersThan(victim));
    start(List.of(victim));
  }

  /**
   * Follows "Make a backup" in docs/operations/backup.md.
   *
   * @return the number of jobs whose end was acknowledged before the backup began
   */
  private long backUp() throws Exception {
    var acknowledged = steps("Finished").count();
    assertThat(ctl(nodes.get(0), "backup", BACKUP.toString())).contains("is complete");
    assertThat(run("backup", "verify", BACKUP.toString())).contains("is intact");
    return acknowledged;
  }

  /** Follows docs/operations/backup.md, after the loss of all disks. */
  private void restoreAndCheck(long acknowledged) throws Exception {
    var formerToken = steps("Started").mapToLong(Step::token).max().orElseThrow();
    var formerTerm = reports().stream().mapToLong(Report::term).max().orElseThrow();
    var command = new ArrayList<>(List.of("backup", "restore", BACKUP.toString()));
    for (var node : nodes) {
      Host.run("rm", "-rf", node.dataDirectory().toString());
      Files.move(node.file(".log"), node.file("-before-restore.log"));
      command.add(node.dataDirectory().toString());
    }
    run(command.toArray(String[]::new));

    startUntilReady(nodes);

    assertThat(latestReport().term()).isGreaterThan(formerTerm);
    assertThat(reports()).allMatch(it -> it.finished() >= acknowledged, "has the backup's jobs");
    // The timer of the schedule is restored too.
    await(() -> nodes.stream().anyMatch(node -> !node.periods().isEmpty()));
    // After a restore, no lock is granted for 2 minutes. The short form does not wait for that.
    if (!Boolean.getBoolean("tests.short")) {
      awaitJobsOf(nodes);
      assertThat(steps("Started")).allMatch(step -> step.token() > formerToken, "has a new token");
    }
  }

  private void checkHistory() {
    var finished = steps("Finished").sorted(Comparator.comparingLong(Step::job)).toList();
    assertThat(finished).extracting(Step::job).doesNotHaveDuplicates();
    assertThat(finished).extracting(Step::token).isSorted();
    assertThat(nodes).flatMap(SchedulerProcess::periods).doesNotHaveDuplicates();
    for (var node : nodes) {
      assertThat(node.logged(Pattern.compile(".*(NoClassDefFound|ClassNotFound).*")))
          .map(line -> line.group())
          .isEmpty();
    }
  }

  private void start(List<SchedulerProcess> starting) throws Exception {
    startUntilReady(starting);
    awaitJobsOf(starting);
  }

  /** Starts nodes, and waits until they are ready and all groups have their replicas. */
  private void startUntilReady(List<SchedulerProcess> starting) throws Exception {
    for (var node : starting) {
      node.start(nodes, Map.of());
    }
    for (var node : starting) {
      await(() -> get(node, "/health/ready").isPresent());
    }
    awaitFullyReplicated();
    report("%s ready", starting);
  }

  private void awaitFullyReplicated() throws Exception {
    await(() ->
        Shell.run("ctl", "status", "-e", nodes.get(0).endpoint())
            .out()
            .contains("All groups are available and fully replicated."));
  }

  private void awaitJobsOf(List<SchedulerProcess> workers) throws Exception {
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
              .noneMatch(SchedulerProcess::hasFailed);
          return condition.call();
        },
        Boolean::booleanValue);
  }

  private Stream<Step> steps(String action) {
    return nodes.stream()
        .flatMap(node -> node.steps().stream())
        .filter(step -> step.action().equals(action));
  }

  private List<Report> reports() {
    return nodes.stream().flatMap(node -> node.reports().stream()).toList();
  }

  /** Waits for a new report, so that the result names the current leader of the jobs. */
  private Report latestReport() throws Exception {
    var before = reports().size();
    await(() -> reports().size() > before);
    return reports().stream().max(Comparator.comparingLong(Report::term)).orElseThrow();
  }

  private List<SchedulerProcess> othersThan(SchedulerProcess one) {
    return nodes.stream().filter(node -> node != one).toList();
  }

  /** The body of the response; empty unless the node answers with status 200. */
  private static Optional<String> get(SchedulerProcess node, String path)
      throws InterruptedException {
    var request =
        HttpRequest.newBuilder(URI.create(node.endpoint() + path)).timeout(Duration.ofMinutes(1));
    try {
      var response = HTTP.send(request.build(), HttpResponse.BodyHandlers.ofString());
      return response.statusCode() == 200 ? Optional.of(response.body()) : Optional.empty();
    } catch (IOException notListening) {
      return Optional.empty();
    }
  }

  private static String ctl(SchedulerProcess node, String... arguments) {
    var command = new ArrayList<>(List.of("ctl", "-e", node.endpoint()));
    command.addAll(List.of(arguments));
    return run(command.toArray(String[]::new));
  }

  private static String run(String... command) {
    var outcome = Shell.run(command);
    assertThat(outcome.exitCode()).as("%s", outcome).isZero();
    report("%s", outcome.out().strip());
    return outcome.out();
  }

  private static void report(String format, Object... arguments) {
    System.out.printf("%tT scheduler: %s%n", LocalTime.now(), format.formatted(arguments));
  }
}
