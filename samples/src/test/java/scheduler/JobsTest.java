package scheduler;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.testkit.PeerProcess;
import io.pekkoraft.testkit.Simulation;
import io.pekkoraft.testkit.StateMachineTestKit;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;

/** Tests the rules of the scheduler in the test kit, and its reports in the simulator. */
class JobsTest {
  private static final ActorTestKit ACTORS = ActorTestKit.create(ConfigFactory.empty());
  private static final Jobs.Submit SUBMIT = new Jobs.Submit(Duration.ofSeconds(5));

  private final StateMachineTestKit<Jobs.State> jobs =
      StateMachineTestKit.create(ACTORS.system(), new Jobs());

  @AfterAll
  static void stop() {
    ACTORS.shutdownTestKit();
  }

  @Test
  void aWorkerThatHasLostTheLockCanNeitherFinishNorStartAJob() {
    long id = jobs.run(SUBMIT).result();
    jobs.run(new Jobs.StartNext(7));
    assertEquals(Optional.of(id), jobs.run(new Jobs.StartNext(8)).result());

    assertFalse(jobs.run(new Jobs.Finish(id, 7)).result());
    assertEquals(Optional.empty(), jobs.run(new Jobs.StartNext(7)).result());
    assertTrue(jobs.run(new Jobs.Finish(id, 8)).result());
  }

  @Test
  void aJobExpiresUnlessItHasStartedAndBothAppearInTheReport() {
    long started = jobs.run(SUBMIT).result();
    long waiting = jobs.run(SUBMIT).result();
    jobs.run(new Jobs.StartNext(1));

    jobs.advance(Duration.ofSeconds(5));
    jobs.restart();
    assertInstanceOf(Jobs.Running.class, jobs.state().jobs().get(started));
    assertInstanceOf(Jobs.Expired.class, jobs.state().jobs().get(waiting));

    jobs.run(new Jobs.Finish(started, 1));
    jobs.advance(Duration.ofSeconds(5));
    var report = new Jobs.Report(Instant.ofEpochSecond(10), List.of(started), List.of(waiting));
    assertEquals(Optional.of(report), jobs.query(new Jobs.GetOverview()).nextReport());
    assertTrue(jobs.run(new Jobs.ConfirmReport(report.periodEnd())).result());
    assertFalse(jobs.run(new Jobs.ConfirmReport(report.periodEnd())).result());
  }

  @Test
  void aClockThatJumpsRepeatsNoPeriodAndExpiresNoJob() {
    long id = jobs.run(SUBMIT).result();
    for (var second : List.of(3605, 0, 3610)) {
      jobs.setWallClock(Instant.ofEpochSecond(second));
      jobs.advance(Duration.ZERO);
    }

    assertEquals(
        List.of(10L, 3610L),
        jobs.state().unsent().stream().map(it -> it.periodEnd().getEpochSecond()).toList());
    assertInstanceOf(Jobs.Waiting.class, jobs.state().jobs().get(id));
  }

  @Test
  void eachPeriodIsReportedOnceAlthoughTheLeaderCrashesEveryFewSeconds() {
    Simulation.of(Jobs::new)
        .overSeeds(
            2,
            cluster -> {
              cluster.runInEachProcess(process -> startReporter(process, Reporter::log));
              cluster.replicate(SUBMIT, 3);
              while (cluster.time().toSeconds() < 60) {
                var leader = cluster.awaitLeader();
                cluster.crash(leader);
                cluster.runFor(Duration.ofMillis(cluster.random().nextInt(500, 3000)));
                cluster.start(leader);
              }
              cluster.runFor(Duration.ofSeconds(3));

              var applied = cluster.applied(cluster.awaitLeader());
              var ends =
                  applied.stream()
                      .filter(Jobs.EndPeriod.class::isInstance)
                      .map(it -> ((Jobs.EndPeriod) it).end())
                      .toList();
              var expected =
                  LongStream.range(0, 6)
                      .mapToObj(i -> ends.get(0).plus(Jobs.PERIOD.multipliedBy(i)))
                      .toList();
              assertEquals(expected, ends);
              ends.forEach(end -> assertTrue(applied.contains(new Jobs.ConfirmReport(end))));
            });
  }

  @Test
  void anotherNodeTakesOverIfTheLeaderCannotSendItsReports() {
    Simulation.of(Jobs::new)
        .overSeeds(
            2,
            cluster -> {
              var broken = cluster.awaitLeader();
              Reporter.Receiver unreachable =
                  report -> CompletableFuture.failedStage(new IOException("no mail server"));
              cluster.runInEachProcess(
                  process ->
                      startReporter(
                          process, process.peer().equals(broken) ? unreachable : Reporter::log));
              cluster.replicate(SUBMIT, 3);

              cluster.await(
                  "a report is confirmed",
                  Duration.ofSeconds(30),
                  () ->
                      cluster.applied(broken).stream()
                          .anyMatch(Jobs.ConfirmReport.class::isInstance));
              assertNotEquals(broken, cluster.awaitLeader());
            });
  }

  private static void startReporter(PeerProcess process, Reporter.Receiver receiver) {
    var group = RaftGroup.of(process.system(), process.group(), Set.of(process.peer()));
    group.spawnWhileLeader("reporter", term -> Reporter.create(term, group, receiver));
  }
}
