package io.pekkoraft.internal.core.common.util;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.pekkoraft.Interleavings;
import io.pekkoraft.ModelChecked;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@ModelChecked
class MessageBatcherLincheckTest {
  private static final class Actor {
    private final Queue<Runnable> mailbox = new ConcurrentLinkedQueue<>();
    private final List<Integer> received = new ArrayList<>();
    private final MessageBatcher<Integer> batcher =
        new MessageBatcher<>(batch -> mailbox.add(() -> received.addAll(batch.take())));

    void tellTwo(int first) {
      batcher.tell(first);
      batcher.tell(first + 1);
    }
  }

  @Test
  @DisplayName("the actor gets each message once, in the order of its sender")
  void concurrentSenders() {
    Interleavings.check(
        100,
        threads -> {
          var actor = new Actor();
          threads.run(() -> actor.tellTwo(0), () -> actor.tellTwo(2));
          Interleavings.runAll(actor.mailbox);
          assertEquals(4, actor.received.size());
          assertTrue(actor.received.containsAll(List.of(0, 1, 2, 3)));
          assertTrue(actor.received.indexOf(0) < actor.received.indexOf(1));
          assertTrue(actor.received.indexOf(2) < actor.received.indexOf(3));
        });
  }

  @Test
  @DisplayName("messages that are sent while the actor takes a batch arrive once and in order")
  void sendWhileTaken() {
    Interleavings.check(
        100,
        threads -> {
          var actor = new Actor();
          actor.batcher.tell(0);
          threads.run(actor.mailbox.remove(), () -> actor.tellTwo(1));
          Interleavings.runAll(actor.mailbox);
          assertEquals(List.of(0, 1, 2), actor.received);
        });
  }
}
