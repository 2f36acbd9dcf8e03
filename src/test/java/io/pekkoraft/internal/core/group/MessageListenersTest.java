package io.pekkoraft.internal.core.group;

import static io.pekkoraft.Futures.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.PeerId;
import io.pekkoraft.SumMachine;
import io.pekkoraft.SumMachine.Add;
import io.pekkoraft.internal.core.group.MessageListeners.ObservedMetrics;
import io.pekkoraft.internal.core.raft.RaftMetrics;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendEntries;
import io.pekkoraft.javadsl.RaftGroup;
import java.time.Duration;
import java.util.Arrays;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class MessageListenersTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(20);

  @AutoClose("shutdownTestKit")
  private final ActorTestKit kit =
      ActorTestKit.create("listeners", ConfigFactory.load("in-memory-long-timeouts.conf"));

  private final TestProbe<Void> probe = kit.createTestProbe();

  private record Sent(String group, PeerId from, PeerMessage message) {}

  private static final class Recorder implements MessageListeners.Listener {
    private final Queue<Sent> sent = new ConcurrentLinkedQueue<>();
    private final AtomicLong appliedEntries = new AtomicLong();

    @Override
    public void sent(String group, PeerId from, PeerId to, PeerMessage message) {
      sent.add(new Sent(group, from, message));
    }

    @Override
    public void applied(String group, PeerId leader, int entries, long nanos) {
      if (group.equals("observed")) {
        appliedEntries.addAndGet(entries);
      }
    }
  }

  @Test
  @DisplayName("a listener is notified of sent messages and applied entries until it is removed")
  void notifiesUntilRemoved() throws Exception {
    var group =
        RaftGroup.spawn(kit.system(), "observed", PeerId.setOf("p1", "p2", "p3"), SumMachine::new);
    await(group.propose(new Add(1)));
    var recorder = new Recorder();
    var listeners = MessageListeners.get(kit.system());

    listeners.add(recorder);
    listeners.add(recorder); // Adding it again has no effect, so one removal is enough.
    await(group.propose(new Add(1)));

    var leader = await(group.admin().leader()).orElseThrow().id();
    probe.awaitAssert(TIMEOUT, () -> assertThat(recorder.appliedEntries.get()).isPositive());
    assertThat(recorder.sent)
        .anyMatch(message ->
            message.group().equals("observed")
                && message.from().equals(leader)
                && message.message() instanceof AppendEntries append
                && append.entries().size() == 1);

    listeners.remove(recorder);
    await(group.propose(new Add(1)));
    // Calls to the listener that were in progress at its removal have completed by now.
    var appliedAfterRemoval = recorder.appliedEntries.get();
    await(group.propose(new Add(1)));

    assertThat(recorder.appliedEntries.get()).isEqualTo(appliedAfterRemoval);
    await(group.stop());
  }

  @Test
  @DisplayName("ObservedMetrics overrides all methods of RaftMetrics, so that no call is lost")
  void forwardsAllMetrics() {
    for (var method : RaftMetrics.class.getMethods()) {
      assertThat(Arrays.asList(ObservedMetrics.class.getDeclaredMethods()))
          .as(method.toString())
          .anyMatch(own ->
              own.getName().equals(method.getName())
                  && Arrays.equals(own.getParameterTypes(), method.getParameterTypes()));
    }
  }

  @Test
  @DisplayName("the observer of a peer's metrics passes on each kind of measurement")
  void passesOnAllMetrics() throws Exception {
    var observer = Class.forName(MessageListeners.class.getName() + "$ObservedMetrics");
    assertThat(observer.getMethods())
        .noneMatch(method -> method.getDeclaringClass() == RaftMetrics.class);
  }
}
