package io.pekkoraft.javadsl;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitUntil;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigValueFactory;
import io.pekkoraft.LogIndex;
import io.pekkoraft.Notification;
import io.pekkoraft.PeerId;
import io.pekkoraft.PublishingMachine;
import io.pekkoraft.PublishingMachine.Count;
import io.pekkoraft.PublishingMachine.GetCount;
import io.pekkoraft.PublishingMachine.Post;
import io.pekkoraft.PublishingMachine.PostUnserializable;
import io.pekkoraft.PublishingMachine.Posted;
import io.pekkoraft.RaftException.SubscriptionFailed;
import io.pekkoraft.RaftException.SubscriptionFailed.Reason;
import io.pekkoraft.TestSettings;
import io.pekkoraft.internal.core.common.util.CompletionStages;
import io.pekkoraft.internal.core.raft.RaftMetrics;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.IntStream;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.stream.Attributes;
import org.apache.pekko.stream.KillSwitches;
import org.apache.pekko.stream.javadsl.Keep;
import org.apache.pekko.stream.javadsl.Sink;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/**
 * Tests the stream of a subscription to the values that a state machine publishes, with Jackson
 * serialization. The simulation tests cover faults of the Raft group.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
public class SubscribeTest {
  @AutoClose("shutdownTestKit")
  private final ActorTestKit kit = newKit();

  private final ActorSystem<?> system = kit.system();

  /** Counts the polls that the group {@code idle} answers. */
  public static final class IdlePolls implements RaftMetrics.Factory {
    static final LongAdder ANSWERED = new LongAdder();

    @Override
    public RaftMetrics of(ActorSystem<?> system, String group, PeerId peer) {
      return !group.equals("idle")
          ? RaftMetrics.NONE
          : new RaftMetrics() {
            @Override
            public void notified(int count) {
              ANSWERED.increment();
            }
          };
    }
  }

  private static ActorTestKit newKit() {
    return ActorTestKit.create(
        ConfigFactory.parseString("pekko-raft.client.timeout = 40s")
            .withValue(
                "pekko-raft.monitoring.metrics",
                ConfigValueFactory.fromAnyRef(IdlePolls.class.getName()))
            .withFallback(ConfigFactory.load("in-memory-long-timeouts.conf")));
  }

  private RaftGroup spawn(String name, String settings) throws Exception {
    return spawn(system, name, settings);
  }

  private static RaftGroup spawn(ActorSystem<?> system, String name, String settings)
      throws Exception {
    var group =
        RaftGroup.spawn(
            system,
            name,
            PeerId.setOf("p1"),
            PublishingMachine::new,
            TestSettings.of(system, settings));
    await(group.read(new GetCount()));
    return group;
  }

  private static void assertFails(CompletionStage<?> stream, Reason reason, String advice) {
    assertThatThrownBy(() -> await(stream))
        .cause()
        .hasMessageContaining(advice)
        .isInstanceOfSatisfying(
            SubscriptionFailed.class, failure -> assertThat(failure.reason()).isEqualTo(reason));
  }

  @Test
  @DisplayName(
      "a subscription from now on has the command that is proposed right after run, and none"
          + " before")
  void fromNow() throws Exception {
    var group = spawn("now", "");
    var client = RaftClient.start(group);
    var source = group.subscribe(Posted.class);
    for (var i = 0; i < 50; i++) {
      var post = Post.of("text " + i);

      var first = source.runWith(Sink.head(), system);
      await(i % 2 == 0 ? group.propose(post) : client.propose(post));

      assertThat(await(first).values()).containsExactly(new Posted("text " + i));
    }
  }

  @Test
  @DisplayName("a subscriber gets the values of its type by command, and can resume after an index")
  void typesAndResuming() throws Exception {
    var group = spawn("types", "");
    await(group.propose(Post.of("a", "b")));
    await(group.propose(Post.of()));
    await(group.propose(Post.of("c")));

    var all =
        await(group.subscribe(Object.class, LogIndex.ZERO).take(2).runWith(Sink.seq(), system));
    var resumed = group.subscribe(Count.class, all.get(0).index()).runWith(Sink.head(), system);
    var now = group.subscribe(Count.class).to(Sink.head()).run(system);

    assertThat(all)
        .extracting(Notification::values)
        .containsExactly(
            List.of(new Posted("a"), new Posted("b"), new Count(2)),
            List.of(new Posted("c"), new Count(3)));
    assertThat(await(resumed))
        .isEqualTo(new Notification<>(all.get(1).index(), List.of(new Count(3))));
    assertThat(await(now)).isEqualTo(await(group.readWithIndex(new GetCount())).index());
  }

  @Test
  @DisplayName("if values can't be serialized, or are too large, only the subscribers fail")
  void lostValues() throws Exception {
    var group = spawn("lost", "");
    var many = IntStream.range(0, 8192).mapToObj(String::valueOf).toArray(String[]::new);

    await(group.propose(new PostUnserializable()));
    assertThatThrownBy(
            () -> await(group.subscribe(Posted.class, LogIndex.ZERO).runWith(Sink.head(), system)))
        .cause()
        .isInstanceOf(SubscriptionFailed.class)
        .hasMessageContaining("Unserializable can't be serialized");

    var afterLoss = await(group.readWithIndex(new GetCount())).index();
    await(group.propose(Post.of(many)));
    assertThatThrownBy(
            () -> await(group.subscribe(Posted.class, afterLoss).runWith(Sink.head(), system)))
        .cause()
        .isInstanceOf(SubscriptionFailed.class)
        .hasMessageContaining("the limit is 524288");
  }

  @Test
  @DisplayName("a subscriber without demand does not hold the group back, and is told of its gap")
  void tooSlow() throws Exception {
    var group = spawn("slow", "notifications.buffer-size = 1 KiB");
    var queue =
        group
            .subscribe(Count.class)
            .runWith(
                Sink.<Notification<Count>>queue().withAttributes(Attributes.inputBuffer(1, 1)),
                system);
    await(group.propose(Post.of("first")));
    assertThat(await(queue.pull())).isPresent();
    for (var i = 0; i < 100; i++) {
      await(group.propose(Post.of("more")));
    }

    // The stream may have fetched some values ahead.
    var next = queue.pull();
    for (var count = 2; await(next.handle((value, failure) -> failure == null)); count++) {
      assertThat(await(next).map(Notification::values))
          .isEqualTo(Optional.of(List.of(new Count(count))));
      next = queue.pull();
    }
    assertFails(next, Reason.VALUES_DISCARDED, "readWithIndex");
  }

  @Test
  @DisplayName("a peer sends nothing to a thousand subscribers that read nothing")
  void idleSubscribers() throws Exception {
    var group = spawn("idle", "");
    var idle = group.subscribe(Posted.class).to(Sink.never());
    await(CompletionStages.all(IntStream.range(0, 1000).mapToObj(i -> idle.run(system)).toList()));

    await(group.propose(Post.of("a")));
    await(group.subscribe(Posted.class, LogIndex.ZERO).runWith(Sink.head(), system));

    assertThat(IdlePolls.ANSWERED.sum()).as("the poll of the one reader").isEqualTo(1);
  }

  @Test
  @DisplayName("a subscription after an index that the group has not reached fails")
  void futureIndex() throws Exception {
    var group = spawn("future", "");
    var stream = group.subscribe(Posted.class, LogIndex.of(1000)).runWith(Sink.head(), system);
    assertFails(stream, Reason.NO_SUCH_INDEX, "has not committed index 1000");
  }

  @Test
  @DisplayName("a subscription to a stopped group fails after its timeout, and says how to resume")
  void stoppedGroup() throws Exception {
    var group = spawn("stopped", "notifications.timeout = 200ms");
    var stream = group.subscribe(Posted.class).toMat(Sink.head(), Keep.both()).run(system);
    var index = await(stream.first());

    await(group.stop());

    assertFails(stream.second(), Reason.UNAVAILABLE, "subscribe again after index " + index);
  }

  @Test
  @DisplayName("a subscriber beyond the limit is refused, and a cancellation makes room again")
  void tooMany() throws Exception {
    var own = newKit(); // The limit counts the subscriptions of the whole actor system.
    try {
      var group = spawn(own.system(), "many", "notifications.max-subscribers = 2");
      var source = group.subscribe(Posted.class);
      var cancelled =
          source.viaMat(KillSwitches.single(), Keep.right()).to(Sink.ignore()).run(own.system());
      var admitted = source.runWith(Sink.head(), own.system());

      assertFails(
          source.runWith(Sink.head(), own.system()),
          Reason.TOO_MANY_SUBSCRIBERS,
          "2 subscriptions, which is its limit");
      cancelled.shutdown();
      awaitUntil(
          () -> await(source.to(Sink.head()).run(own.system()).handle((at, e) -> e == null)));
      await(group.propose(Post.of("a")));

      assertThat(await(admitted).values()).containsExactly(new Posted("a"));
    } finally {
      own.shutdownTestKit();
    }
  }
}
