package io.pekkoraft.internal.eventstore.writer;

import io.pekkoraft.internal.eventstore.EventRequest.LimitWrites;
import io.pekkoraft.internal.eventstore.writer.WriterMessage.WritesDue;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Delays the writes beyond the bytes that a regrouping allows with {@link LimitWrites}, and lets
 * them pass in their order. They are not decided yet, so no reader waits for their offsets.
 */
final class WriteLimit {
  /** Well below the 5 s after which a client gives up an attempt. */
  static final Duration MAX_DELAY = Duration.ofSeconds(2);

  /** The limit ends unless it is renewed within this time. */
  static final Duration EXPIRES_AFTER = Duration.ofSeconds(10);

  private final LongSupplier nanoTime;
  private final WriterMailbox mailbox;
  private final Deque<Delayed> delayed = new ArrayDeque<>();
  private boolean isActive;
  private long renewedNanos;

  /** The bytes that batches may still have. A debt is taken from the next allowance. */
  private long batchBytes;

  /** The same for requests, because many of them pass before their batch has a size. */
  private long requestBytes;

  private record Delayed(WriterRequest job, long dueNanos) {}

  WriteLimit(LongSupplier nanoTime, WriterMailbox mailbox) {
    this.nanoTime = nanoTime;
    this.mailbox = mailbox;
  }

  void allow(long bytes) {
    batchBytes = bytes + (isActive ? Math.min(0, batchBytes) : 0);
    requestBytes = batchBytes;
    renewedNanos = nanoTime.getAsLong();
    isActive = true;
  }

  void lift() {
    isActive = false;
  }

  void proposed(int bytes) {
    batchBytes -= bytes;
  }

  /** Returns whether it has taken the request, to pass it on in {@link #release}. */
  boolean delays(WriterRequest job) {
    return isActive
        && job.request.addsData()
        && delayed.add(new Delayed(job, nanoTime.getAsLong() + MAX_DELAY.toNanos()));
  }

  void release(Consumer<WriterRequest> action) {
    while (!delayed.isEmpty()) {
      var now = nanoTime.getAsLong();
      isActive &= now - renewedNanos < EXPIRES_AFTER.toNanos();
      var wait = delayed.getFirst().dueNanos() - now;
      if (isActive && Math.min(batchBytes, requestBytes) <= 0 && wait > 0) {
        mailbox.schedule(Duration.ofNanos(wait), new WritesDue());
        return;
      }
      var job = delayed.remove().job();
      requestBytes -= job.bytes;
      action.accept(job);
    }
  }
}
