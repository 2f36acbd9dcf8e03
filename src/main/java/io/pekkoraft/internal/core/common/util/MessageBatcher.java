package io.pekkoraft.internal.core.common.util;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Sends messages to a local actor in batches, which saves the cost of a mailbox operation for each
 * of them. No message waits for a batch to fill: a batch is sent with its first message, and
 * accepts further messages until the actor takes it. So batches grow only while the actor is busy.
 *
 * <p>Thread-safe and lock-free. The messages keep their order among themselves. But a message may
 * overtake those that were sent to the actor directly. With several senders, a direct message may
 * also overtake an earlier message in a batch.
 */
public final class MessageBatcher<T> {
  /** Limits the time for which a batch delays the actor's other messages. */
  static final int MAX_BATCH_SIZE = 64;

  private final Consumer<Batch<T>> send;
  private final AtomicReference<@Nullable Batch<T>> current = new AtomicReference<>();

  /**
   * @param send sends a batch to the actor, which must call {@link Batch#take}. Until a batch or a
   *     later one is taken, its messages stay in memory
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

  /** Messages that share one place in a mailbox. */
  public static final class Batch<T> {
    /** The newest message; null after the batch was taken. */
    private final AtomicReference<@Nullable Node<T>> newest;

    /** The batch that began before this one; null after this batch was taken. */
    private volatile @Nullable Batch<T> previous;

    /**
     * @param count the number of messages in the batch up to this one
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
     * Ends the batch and returns its messages, oldest first. If the batch has overtaken earlier
     * batches of other threads on its way to the mailbox, the result begins with their messages.
     * Each message is returned only once.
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
