package io.pekkoraft.internal.util;

import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Sends messages to a local actor in batches, which saves the cost of a mailbox operation for each
 * of them. No message waits for a batch to fill: a batch is sent with its first message, and
 * accepts further messages until the actor takes it. So batches grow only while the actor is busy.
 *
 * <p>Thread-safe. The messages keep their order among themselves. But a message may overtake those
 * that were sent to the actor directly, unless {@link #endBatch} was called after them.
 */
public final class MessageBatcher<T> {
  /** Limits the time for which a batch delays the actor's other messages. */
  static final int MAX_BATCH_SIZE = 64;

  private final Consumer<Batch<T>> send;
  private volatile @Nullable Batch<T> current;

  /**
   * @param send sends a batch to the actor, which must call {@link Batch#take}
   */
  public MessageBatcher(Consumer<Batch<T>> send) {
    this.send = send;
  }

  public void tell(T message) {
    if (!tryAdd(message)) {
      beginBatch(message);
    }
  }

  private boolean tryAdd(T message) {
    var batch = current;
    return batch != null && batch.tryAdd(message);
  }

  /** The lock ensures that {@link #current} is the batch that was sent last. */
  private synchronized void beginBatch(T message) {
    if (!tryAdd(message)) { // Another thread may just have begun a batch.
      var batch = new Batch<>(message);
      send.accept(batch);
      current = batch;
    }
  }

  /** Makes the next message begin a new batch. */
  public synchronized void endBatch() {
    current = null;
  }

  /** Messages that share one place in a mailbox. */
  public static final class Batch<T> {
    /** The newest message; null after the batch was taken. */
    private final AtomicReference<@Nullable Node<T>> newest;

    /**
     * @param position the number of older messages in the batch
     */
    private record Node<T>(T message, int position, @Nullable Node<T> previous) {}

    private Batch(T first) {
      newest = new AtomicReference<>(new Node<>(first, 0, null));
    }

    private boolean tryAdd(T message) {
      while (true) {
        var last = newest.get();
        if (last == null || last.position() + 1 == MAX_BATCH_SIZE) {
          return false;
        }
        if (newest.compareAndSet(last, new Node<>(message, last.position() + 1, last))) {
          return true;
        }
      }
    }

    /** Ends the batch and returns its messages, oldest first. Later calls return no messages. */
    public List<T> take() {
      var last = newest.getAndSet(null);
      @SuppressWarnings("unchecked") // Only the list can reach the array.
      var messages = (T[]) new Object[last == null ? 0 : last.position() + 1];
      for (var node = last; node != null; node = node.previous()) {
        messages[node.position()] = node.message();
      }
      return Arrays.asList(messages);
    }
  }
}
