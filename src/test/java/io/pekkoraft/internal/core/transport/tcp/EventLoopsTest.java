package io.pekkoraft.internal.core.transport.tcp;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.ConnectedNodes;
import io.pekkoraft.FourEventLoops;
import io.pekkoraft.internal.core.common.pekko.MailboxLookup;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import java.util.HashSet;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@FourEventLoops
class EventLoopsTest {
  @Test
  @DisplayName(
      "the nodes of a test with @FourEventLoops have four event loops, and a group has one")
  void followsSetting() {
    try (var nodes = new ConnectedNodes("", "p1")) {
      var loops = EventLoops.acquire(nodes.system("p1").classicSystem().settings());
      loops.release(); // The node still holds them.
      assertThat(loops.group()).hasSize(4);

      var system = nodes.system("p1");
      var used = new HashSet<Thread>();
      for (var number = 0; number < 8; number++) {
        var thread = threadOf(system, MailboxLookup.nameInGroup("peer", "group-" + number));
        assertThat(threadOf(system, MailboxLookup.nameInGroup("writer", "group-" + number)))
            .isSameAs(thread);
        used.add(thread);
      }
      assertThat(used).hasSize(4);
    }
  }

  private static Thread threadOf(ActorSystem<?> system, String actorName) {
    var probe = TestProbe.<Thread>create(system);
    system.systemActorOf(
        Behaviors.setup(context -> {
          probe.ref().tell(Thread.currentThread());
          return Behaviors.empty();
        }),
        actorName,
        RaftDispatchers.PEERS);
    return probe.receiveMessage();
  }
}
