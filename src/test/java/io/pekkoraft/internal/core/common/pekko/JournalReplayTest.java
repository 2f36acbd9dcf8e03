package io.pekkoraft.internal.core.common.pekko;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import org.apache.pekko.actor.AbstractActor;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.ManualTime;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.persistence.JournalProtocol;
import org.apache.pekko.persistence.PersistentRepr;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class JournalReplayTest {
  @AutoClose("shutdownTestKit")
  private static final ActorTestKit KIT =
      ActorTestKit.create(
          ConfigFactory.parseMap(
                  Map.of(
                      "probed.class",
                      ProbedJournal.class.getName(),
                      "probed.recovery-event-timeout",
                      "5 minutes"))
              .withFallback(ManualTime.config())
              .withFallback(ConfigFactory.load()));

  private static final TestProbe<JournalProtocol.ReplayMessages> JOURNAL = KIT.createTestProbe();

  private final TestProbe<Object> outcome = KIT.createTestProbe();

  /** A journal plugin that lets the test answer. */
  static final class ProbedJournal extends AbstractActor {
    @Override
    public Receive createReceive() {
      return receiveBuilder()
          .match(JournalProtocol.ReplayMessages.class, JOURNAL.getRef()::tell)
          .build();
    }
  }

  /** Replays events of 512 KiB through number 120. The events before number 101 are deleted. */
  private void startReplay() {
    var listener =
        new JournalReplay.Listener() {
          private final List<Long> replayed = new ArrayList<>();

          @Override
          public long onEvent(long sequenceNr, Object event) {
            replayed.add(sequenceNr);
            return 512 * 1024;
          }

          @Override
          public void onCompleted() {
            outcome.getRef().tell(replayed);
          }

          @Override
          public void onFailed(Throwable cause) {
            outcome.getRef().tell(cause);
          }
        };
    var props = JournalReplay.props(new JournalReplay.Range("probed", "id", 1, 120), listener);
    KIT.spawn(
        Behaviors.setup(context -> {
          Adapter.actorOf(context, props);
          return Behaviors.empty();
        }));
    assertThat(answerWithEventsOf("a")).isEqualTo(1);
  }

  /** Answers the next request, and returns the number of events in the answer. */
  private int answerWithEventsOf(String writer) {
    var request = JOURNAL.receiveMessage();
    var numbers =
        LongStream.rangeClosed(Math.max(101, request.fromSequenceNr()), request.toSequenceNr())
            .limit(request.max())
            .toArray();
    for (var number : numbers) {
      request
          .persistentActor()
          .tell(
              new JournalProtocol.ReplayedMessage(
                  PersistentRepr.apply("event", number, "id", "", false, null, writer)),
              null);
    }
    request.persistentActor().tell(new JournalProtocol.RecoverySuccess(120), null);
    return numbers.length;
  }

  @Test
  @DisplayName("each event is replayed once, in pages that adapt to the size of the events")
  void pages() {
    startReplay();
    assertThat(List.of("a", "a", "b").stream().map(this::answerWithEventsOf))
        .containsExactly(16, 2, 2);
    outcome.expectMessage(LongStream.rangeClosed(101, 120).boxed().toList());
  }

  @Test
  @DisplayName("two writers that take turns fail the replay, even if each page has only one")
  void twoWriters() {
    startReplay();
    List.of("a", "b", "a").forEach(this::answerWithEventsOf);
    assertThat(outcome.expectMessageClass(IllegalStateException.class))
        .hasMessageContaining("Two processes");
  }

  @Test
  @DisplayName("a page may take as long as the journal's recovery-event-timeout")
  void timeout() {
    var time = ManualTime.get(KIT.system());
    startReplay();
    JOURNAL.receiveMessage();

    time.timePasses(Duration.ofMinutes(4));
    outcome.expectNoMessage();
    time.timePasses(Duration.ofMinutes(1));
    assertThat(outcome.expectMessageClass(IllegalStateException.class))
        .hasMessageContaining("300000 ms")
        .hasMessageContaining("probed.recovery-event-timeout");
  }
}
