package io.pekkoraft.internal.core.raft.peer;

import static io.pekkoraft.internal.core.raft.role.GivenPeer.given;
import static io.pekkoraft.internal.core.raft.role.PeerUnderTest.UID;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P2;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P3;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.append;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.at;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.index;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.requestVote;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.term;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.internal.core.common.settings.ElectionTimeout;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.PeerDown;
import io.pekkoraft.internal.core.raft.rules.election.MailboxClock;
import io.pekkoraft.protocol.RaftMessage;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.pekko.actor.testkit.typed.Effect.TimerScheduled;
import org.apache.pekko.actor.testkit.typed.javadsl.BehaviorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestInbox;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** Tests when a follower becomes a pre-candidate. The election timeout is 150 ms to 300 ms. */
class ElectionTimerTest {
  private static final Duration JUST_BELOW_MIN_TIMEOUT = Duration.ofMillis(147);

  @Test
  @DisplayName("a refused vote request does not restart the election timer, even in a newer term")
  void refusingDoesNotRestartTheTimer() {
    var voter = given().inTerm(3).withEntriesOfTerms(3).follower();
    voter.receivesNothingFor(Duration.ofMillis(149));
    voter.receives(requestVote(P2, 4, at(term(1), index(1))));
    // 301 ms in total, which is more than the longest election timeout.
    voter.receivesNothingFor(Duration.ofMillis(152));
    assertThat(voter.role()).isEqualTo(RaftStatus.Role.PRE_CANDIDATE);
  }

  @Test
  @DisplayName("a leader's message that waits in the mailbox counts as received in time")
  void messageInTheMailboxRestartsTheTimer() {
    var follower = given().inTerm(1).follower();
    follower.advanceTime(Duration.ofMillis(301));
    follower.receives(new SelfMessage.CheckElectionTimer(), append(1, P2, at(term(0), index(0))));
    assertThat(follower.role()).isEqualTo(RaftStatus.Role.FOLLOWER);
    assertThat(follower.status().leader()).contains(P2);
  }

  @Test
  @DisplayName(
      "after a process pause, a follower waits for delayed messages before its election timer"
          + " expires")
  void waitsAfterAPause() {
    var follower = given().inTerm(3).follower();
    follower.receives(append(3, P3, at(term(0), index(0))));
    follower.advanceTime(Duration.ofMillis(600));
    follower.receives(new SelfMessage.CheckElectionTimer());
    assertThat(follower.role()).isEqualTo(RaftStatus.Role.FOLLOWER);
    // Messages that waited in a socket arrive a little later.
    follower.advanceTime(Duration.ofMillis(100));
    follower.receives(append(3, P3, at(term(0), index(0))), new SelfMessage.CheckElectionTimer());
    assertThat(follower.role()).isEqualTo(RaftStatus.Role.FOLLOWER);
  }

  @Test
  @DisplayName("a follower keeps its leader after a PeerDown report that is outdated")
  void keepsItsLeaderDespiteAnOutdatedReport() {
    var follower = given().inTerm(3).follower();
    follower.receives(append(3, P3, at(term(0), index(0))));
    // This report is outdated: the failure detector has heard from the leader since.
    follower.receives(new PeerDown(P3, UID));
    assertThat(follower.status().leader()).contains(P3);
  }

  @Test
  @DisplayName(
      "a follower whose leader has certainly stopped does not wait for a whole election timeout")
  void stoppedLeaderShortensTheWait() {
    var follower = given().inTerm(3).follower();
    follower.receives(append(3, P3, at(term(0), index(0))));
    follower.receivesEndOf(P3);
    assertThat(follower.status().leader()).isEmpty();
    follower.receivesNothingFor(JUST_BELOW_MIN_TIMEOUT);
    assertThat(follower.role()).isEqualTo(RaftStatus.Role.PRE_CANDIDATE);
  }

  @Test
  @DisplayName(
      "with a long election timeout, a follower whose leader has certainly stopped waits for less"
          + " than half of the timeout")
  void stoppedLeaderLimitsTheInitialWait() {
    var follower =
        given().withSettings("election-timeout { min = 2s, max = 4s }").inTerm(3).follower();
    follower.receives(append(3, P3, at(term(0), index(0))));
    follower.receivesEndOf(P3);
    follower.receivesNothingFor(Duration.ofMillis(99));
    assertThat(follower.role())
        .as("the other follower may not know yet")
        .isEqualTo(RaftStatus.Role.FOLLOWER);
    // The wait also has a random part of up to 250 ms, and 500 ms for an earlier candidate.
    follower.receivesNothingFor(Duration.ofMillis(800));
    assertThat(follower.role()).isEqualTo(RaftStatus.Role.PRE_CANDIDATE);
  }

  @Test
  @DisplayName("a follower that has promised a lease keeps its leader after a PeerDown report")
  void keepsItsLeaderDuringALease() {
    var follower = given().inTerm(3).havingPromised(Duration.ofSeconds(1)).follower();
    follower.receives(append(3, P3, at(term(0), index(0))));
    follower.receivesEndOf(P3);
    assertThat(follower.status().leader()).contains(P3);
  }

  @Test
  @DisplayName("a follower keeps its leader after a PeerDown report about another peer or uid")
  void ignoresUnrelatedReports() {
    var follower = given().inTerm(3).follower();
    follower.receives(append(3, P3, at(term(0), index(0))));
    follower.receives(new PeerDown(P3, UID + 1));
    follower.receivesEndOf(P2);
    assertThat(follower.status().leader()).contains(P3);
  }

  @Test
  @DisplayName("the peer with the lowest leader priority waits longer than an election timeout")
  void lowPriorityWaitsLonger() {
    var lowestPriority =
        given().withSettings("leadership.priorities { p3 = 2, p2 = 1 }").follower();
    lowestPriority.electionTimerExpires();
    assertThat(lowestPriority.role()).isEqualTo(RaftStatus.Role.FOLLOWER);
    lowestPriority.receivesNothingFor(Duration.ofMillis(300));
    assertThat(lowestPriority.role()).isEqualTo(RaftStatus.Role.PRE_CANDIDATE);
  }

  @Test
  @DisplayName("after a process pause, the extra wait is limited by the current election timeout")
  void extraWaitUsesTheCurrentTimeout() {
    var now = new AtomicLong();
    var timeout = new AtomicReference<>(timeoutOfMillis(900));
    var delays =
        delaysOfThePekkoTimer(
            now,
            timeout::get,
            timer -> {
              timer.restart();
              timeout.set(timeoutOfMillis(150));
              timer.restart();
              now.addAndGet(Duration.ofSeconds(2).toNanos());
              assertThat(timer.hasExpired()).isFalse();
            });
    assertThat(delays).last().isEqualTo(Duration.ofMillis(150));
  }

  @Test
  @DisplayName("a restart that draws a shorter timeout than the running one expires earlier")
  void restartShortensTheTimeout() {
    var timeout = new AtomicReference<>(timeoutOfMillis(290));
    var delays =
        delaysOfThePekkoTimer(
            new AtomicLong(),
            timeout::get,
            timer -> {
              timer.restart();
              timeout.set(timeoutOfMillis(160));
              timer.restart();
            });
    assertThat(delays).extracting(Duration::toMillis).containsExactly(290L, 160L);
  }

  @Test
  @DisplayName("10 000 restarts within 100 ms set the Pekko timer only a few times")
  void restartsAreCheap() {
    var now = new AtomicLong();
    var delays =
        delaysOfThePekkoTimer(
            now,
            () -> new ElectionTimeout(Duration.ofMillis(150), Duration.ofMillis(300)),
            timer -> {
              for (var i = 0; i < 10_000; i++) {
                timer.restart();
                now.addAndGet(10_000);
              }
            });
    assertThat(delays).hasSizeLessThan(20);
  }

  private static List<Duration> delaysOfThePekkoTimer(
      AtomicLong now, Supplier<ElectionTimeout> timeout, Consumer<ElectionTimer> steps) {
    var kit =
        BehaviorTestKit.<RaftMessage>create(
            Behaviors.withTimers(timers -> {
              steps.accept(
                  new ElectionTimer(
                      new ElectionAlarm(
                          TestInbox.<RaftMessage>create().getRef(),
                          timers,
                          new MailboxClock(now::get, Duration.ZERO),
                          () -> timeout.get().min()),
                      new Random(1),
                      timeout,
                      () -> 0));
              return Behaviors.empty();
            }));
    return kit.getAllEffects().stream()
        .filter(TimerScheduled.class::isInstance)
        .map(effect -> ((TimerScheduled<?>) effect).duration())
        .toList();
  }

  private static ElectionTimeout timeoutOfMillis(long millis) {
    return new ElectionTimeout(Duration.ofMillis(millis), Duration.ofMillis(millis + 1));
  }
}
