package io.pekkoraft.internal.core.common.util;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Sends messages to a local actor in batches, which saves the cost of a mailbox operation for each
 * message. No message waits for a batch to fill: a batch is sent as soon as it has its first
 * message, and it accepts further messages until it is full or the actor calls {@link Batch#take}.
 * Batches therefore grow only while the actor is busy.
 *
 * <p>This class is thread-safe and lock-free. Messages that are sent through the batcher keep their
 * order. However, such a message may overtake messages that were sent to the actor directly. If
 * several threads use the batcher, a direct message may also overtake an earlier message in a
 * batch, because the thread that started that batch may not have sent it yet.
 */
public final class MessageBatcher<T> {
  /**
   * The maximum number of messages in a batch. It limits how long a batch delays the actor's other
   * messages.
   */
  static final int MAX_BATCH_SIZE = 64;

  private final Consumer<Batch<T>> send;
  private final AtomicReference<@Nullable Batch<T>> current = new AtomicReference<>();

  /**
   * Creates a batcher for one actor.
   *
   * @param send the function that sends a batch to the actor. The actor must call {@link
   *     Batch#take} on the batch. Each batch refers to the batch before it, so the messages of a
   *     batch stay in memory until that batch or a later batch is taken
   */
  public MessageBatcher(Consumer<Batch<T>> send) {
    this.send = send;
  }

  public void tell(T message) {
    for (var batch = current.get();
        batch == null || !batch.tryAdd(message);
        batch = current.get()) {
      var next = new Batch<>(message, batch);
      if (current.compareAndSet(batch, next)) {
        send.accept(next);
        return;
      }
    }
  }

  /** A batch of messages that is delivered to the actor as a single mailbox message. */
  public static final class Batch<T> {
    /**
     * The newest message of the batch, which links to the older messages; null after the batch was
     * taken.
     */
    private final AtomicReference<@Nullable Node<T>> newest;

    /**
     * The batch that was started before this batch; null if there is no such batch, or after this
     * batch was taken.
     */
    private volatile @Nullable Batch<T> previous;

    /**
     * An element of the linked list of a batch's messages.
     *
     * @param count the number of messages in the batch up to and including this message
     */
    private record Node<T>(T message, int count, @Nullable Node<T> previous) {}

    private Batch(T first, @Nullable Batch<T> previous) {
      this.newest = new AtomicReference<>(new Node<>(first, 1, null));
      this.previous = previous;
    }

    private boolean tryAdd(T message) {
      while (true) {
        var last = newest.get();
        if (last == null || last.count() == MAX_BATCH_SIZE) {
          return false;
        }
        if (newest.compareAndSet(last, new Node<>(message, last.count() + 1, last))) {
          return true;
        }
      }
    }

    /**
     * Closes the batch to further messages and returns its messages, oldest first. If this batch
     * has overtaken earlier batches of other threads on its way to the mailbox, the result starts
     * with the messages of those batches. Each message is returned only once.
     */
    public List<T> take() {
      var messages = new ArrayList<T>();
      for (var batch = this; batch != null; ) {
        var last = batch.newest.getAndSet(null);
        messages.ensureCapacity(last == null ? 0 : messages.size() + last.count());
        for (var node = last; node != null; node = node.previous()) {
          messages.add(node.message());
        }
        var earlier = batch.previous;
        batch.previous = null;
        batch = earlier;
      }
      Collections.reverse(messages);
      return messages;
    }
  }
}
