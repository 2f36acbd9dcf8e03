package io.pekkoraft.internal.core.common.util;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.core.common.util.MessageBatcher.Batch;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class MessageBatcherTest {
  private final BlockingQueue<Batch<Integer>> mailbox = new LinkedBlockingQueue<>();
  private final MessageBatcher<Integer> batcher = new MessageBatcher<>(mailbox::add);

  private List<List<Integer>> takeAll() {
    var batches = mailbox.stream().map(Batch::take).toList();
    mailbox.clear();
    return batches;
  }

  @Test
  @DisplayName("a batch is sent with its first message, and grows until the actor takes it")
  void growsUntilTaken() {
    batcher.tell(1);
    assertThat(mailbox).hasSize(1);
    batcher.tell(2);
    batcher.tell(3);
    assertThat(takeAll()).containsExactly(List.of(1, 2, 3));

    batcher.tell(4);

    assertThat(takeAll()).containsExactly(List.of(4));
  }

  @Test
  @DisplayName("a full batch accepts no further message")
  void limitsSize() {
    var messages = IntStream.rangeClosed(0, MessageBatcher.MAX_BATCH_SIZE).boxed().toList();

    messages.forEach(batcher::tell);

    assertThat(takeAll())
        .containsExactly(
            messages.subList(0, MessageBatcher.MAX_BATCH_SIZE),
            List.of(MessageBatcher.MAX_BATCH_SIZE));
  }

  @Test
  @DisplayName("the messages of a batch can be taken only once")
  void takesOnce() {
    batcher.tell(1);

    assertThat(mailbox.element().take()).containsExactly(1);
    assertThat(mailbox.element().take()).isEmpty();
  }

  @Test
  @DisplayName("a batch that overtakes an earlier batch delivers the messages of that batch first")
  void keepsOrderOfBatches() {
    var messages = IntStream.rangeClosed(0, MessageBatcher.MAX_BATCH_SIZE).boxed().toList();
    messages.forEach(batcher::tell);

    mailbox.add(mailbox.remove());

    assertThat(takeAll()).containsExactly(messages, List.of());
  }

  @Test
  @DisplayName("the messages of each of several threads arrive once and in order")
  void keepsOrderOfEachSender() throws InterruptedException {
    var senders = 4;
    var perSender = 200_000;
    for (var sender = 0; sender < senders; sender++) {
      var messages = IntStream.range(sender * perSender, (sender + 1) * perSender);
      new Thread(() -> messages.forEach(batcher::tell)).start();
    }

    var counts = new int[senders];
    for (var received = 0; received < senders * perSender; ) {
      var batch = mailbox.poll(10, TimeUnit.SECONDS);
      assertThat(batch).as("a batch after %d messages", received).isNotNull();
      for (var message : batch.take()) {
        assertThat(message % perSender).isEqualTo(counts[message / perSender]++);
        received++;
      }
    }
  }
}
