package io.pekkoraft.internal.entity.region;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Test;

/** A group that answers one ask in each millisecond, in the order of arrival. */
class AskAdmissionTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(4);

  private final AskAdmission admission = new AskAdmission();
  private final Deque<Waiting> queue = new ArrayDeque<>();
  private long millis = -5_000;
  private int sent;
  private int refused;
  private int answered;
  private long longestWaitMillis;

  private record Waiting(String id, long sinceMillis) {}

  @Test
  void atTwiceTheCapacityTheGroupStaysBusyAndNoAskNearsItsTimeout() {
    run(5_000, 2, number -> "e" + number);
    assertThat(longestWaitMillis).isBetween(900L, 1_100L);
    longestWaitMillis = 0;
    run(55_000, 2, number -> "e" + number);

    assertThat(answered).isEqualTo(60_000);
    assertThat(refused).isGreaterThan(58_000);
    assertThat(longestWaitMillis).isBetween(350L, 450L);
  }

  @Test
  void aBriefLullInAnOverloadAdmitsNoFurtherBurst() {
    run(10_000, 2, number -> "e" + number);
    run(450, 0, number -> "");
    assertThat(queue).isEmpty();
    longestWaitMillis = 0;

    run(5_000, 3, number -> "e" + number);

    assertThat(longestWaitMillis).isLessThan(450);
  }

  @Test
  void admitsEverythingAgainWhenTheOverloadHasEnded() {
    run(10_000, 3, number -> "e" + number);
    run(500, 0, number -> "");
    refused = 0;

    run(10_000, 1, number -> "e" + number);

    assertThat(refused).isZero();
  }

  @Test
  void admitsABurst() {
    run(1, 50_000, number -> "e" + number);

    assertThat(refused).isZero();
  }

  @Test
  void aBusyGroupThatKeepsUpAdmitsABurst() {
    run(1, 100, number -> "e" + number);
    run(10_000, 1, number -> "e" + number);

    run(1, 800, number -> "e" + number);

    assertThat(refused).isZero();
  }

  @Test
  void aFewEntitiesWithLongQueuesDoNotShutOutTheOthers() {
    run(10_000, 2, number -> "e" + number % (AskAdmission.BACKLOG_ENTITIES - 1));

    assertThat(admits("other", TIMEOUT)).isTrue();
  }

  @Test
  void aLongerTimeoutAllowsALongerQueue() {
    run(10_000, 2, number -> "e" + number);

    assertThat(admits("hurried", TIMEOUT.dividedBy(2))).isFalse();
    assertThat(admits("patient", TIMEOUT.multipliedBy(2))).isTrue();
  }

  private boolean admits(String id, Duration timeout) {
    return admission.tryAdmit(id, timeout, Duration.ofMillis(millis).toNanos());
  }

  private void run(int durationMillis, int asksPerMilli, IntFunction<String> ids) {
    for (var end = millis + durationMillis; millis < end; millis++) {
      for (var i = 0; i < asksPerMilli; i++) {
        var id = ids.apply(sent++);
        if (admits(id, TIMEOUT)) {
          queue.add(new Waiting(id, millis));
        } else {
          refused++;
        }
      }
      if (!queue.isEmpty()) {
        var first = queue.remove();
        admission.ended(first.id());
        answered++;
        longestWaitMillis = Math.max(longestWaitMillis, millis - first.sinceMillis());
      }
    }
  }
}
