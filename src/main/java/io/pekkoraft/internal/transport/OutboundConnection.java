package io.pekkoraft.internal.transport;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * The connection over which this node sends messages to another one. Without a connection, messages
 * are refused instead of queued, so that they do not pile up for a node that is down. Thread-safe.
 */
final class OutboundConnection {
  private static final long MIN_BACKOFF = Duration.ofMillis(50).toNanos();
  private static final long MAX_BACKOFF = Duration.ofSeconds(1).toNanos();
  private static final long WARNING_INTERVAL = Duration.ofMinutes(1).toNanos();

  private final Consumer<OutboundConnection> connector;
  private final Consumer<String> warning;
  private final long maxQueuedBytes;
  private final LongSupplier nanoTime;

  /** Frames that the channel's event loop writes in its next turn, with one flush. */
  private final Queue<ByteBuf> queue = new ConcurrentLinkedQueue<>();

  private final AtomicLong queuedBytes = new AtomicLong();
  private final AtomicBoolean isFlushScheduled = new AtomicBoolean();
  private volatile Channel channel;
  private volatile long sentAt;

  // Guarded by this.
  private boolean isConnecting;
  private boolean isClosed;
  private long backoff = MIN_BACKOFF;
  private long connectAfter;
  private long connectedAt;
  private boolean hasFailed;
  private long nextWarning;

  /**
   * @param connector begins to connect, and later calls {@link #connected} or {@link #failed}
   * @param warning receives the reason once a minute while the node can't be reached
   * @param maxQueuedBytes the maximum number of bytes that wait to be sent, besides those in the
   *     channel's own buffer
   * @param nanoTime a monotonic clock, in nanoseconds
   */
  OutboundConnection(
      Consumer<OutboundConnection> connector,
      Consumer<String> warning,
      long maxQueuedBytes,
      LongSupplier nanoTime) {
    this.connector = connector;
    this.warning = warning;
    this.maxQueuedBytes = maxQueuedBytes;
    this.nanoTime = nanoTime;
    this.connectAfter = nanoTime.getAsLong();
  }

  /**
   * Whether a message can be sent. Without a connection, this method tries to connect.
   *
   * @param isUrgent whether the message may exceed the limit of the channel's buffer
   */
  boolean isReady(boolean isUrgent) {
    var current = channel;
    if (current == null) {
      connect();
      return false;
    }
    var hasRoom =
        current.isWritable() || isUrgent && current.bytesBeforeWritable() < maxQueuedBytes;
    return hasRoom && queuedBytes.get() < maxQueuedBytes;
  }

  boolean isConnected() {
    return channel != null;
  }

  /** Sends a frame after {@link #isReady} has returned true. */
  void send(ByteBuf frame) {
    sentAt = nanoTime.getAsLong();
    queuedBytes.addAndGet(frame.readableBytes());
    queue.add(frame);
    scheduleFlush();
  }

  private void scheduleFlush() {
    var current = channel;
    if (current == null) {
      discard();
    } else if (isFlushScheduled.compareAndSet(false, true)) {
      try {
        current.eventLoop().execute(this::flush);
      } catch (RejectedExecutionException e) { // The actor system is terminating.
        discard();
      }
    }
  }

  private void flush() {
    // Reset before the queue is drained, so that a frame added later schedules another flush.
    isFlushScheduled.set(false);
    var current = channel;
    if (current == null) {
      discard();
      return;
    }
    for (var frame = queue.poll(); frame != null; frame = queue.poll()) {
      queuedBytes.addAndGet(-frame.readableBytes());
      current.write(frame, current.voidPromise());
    }
    current.flush();
  }

  private void discard() {
    for (var frame = queue.poll(); frame != null; frame = queue.poll()) {
      queuedBytes.addAndGet(-frame.readableBytes());
      frame.release();
    }
  }

  private void connect() {
    synchronized (this) {
      if (isClosed || isConnecting || nanoTime.getAsLong() - connectAfter < 0) {
        return;
      }
      isConnecting = true;
    }
    connector.accept(this);
  }

  /** Uses the channel until it is closed. */
  void connected(Channel established) {
    synchronized (this) {
      isConnecting = false;
      if (isClosed) {
        established.close();
        return;
      }
      channel = established;
      connectedAt = nanoTime.getAsLong();
    }
    established.closeFuture().addListener((ChannelFuture closed) -> disconnected(established));
  }

  private void disconnected(Channel before) {
    boolean isShort;
    var isInUse = nanoTime.getAsLong() - sentAt < MAX_BACKOFF;
    synchronized (this) {
      if (channel != before) {
        return;
      }
      channel = null;
      isShort = nanoTime.getAsLong() - connectedAt < MAX_BACKOFF;
      if (isShort) {
        scheduleNext(); // Back off, because the other node may close every connection at once.
      } else {
        connectAfter = nanoTime.getAsLong();
        backoff = MIN_BACKOFF;
        hasFailed = false;
      }
    }
    discard();
    if (isShort) {
      warnIfDue("each connection is closed at once");
    } else if (isInUse) {
      connect(); // To find out early whether the node has stopped.
    }
  }

  /** Records that the node could not be reached. */
  void failed(String reason) {
    synchronized (this) {
      isConnecting = false;
      scheduleNext();
    }
    warnIfDue(reason);
  }

  private void warnIfDue(String reason) {
    synchronized (this) {
      var now = nanoTime.getAsLong();
      if (!hasFailed) {
        hasFailed = true;
        nextWarning = now + WARNING_INTERVAL;
      }
      if (isClosed || now - nextWarning < 0) {
        return;
      }
      nextWarning = now + WARNING_INTERVAL;
    }
    warning.accept(reason);
  }

  private void scheduleNext() {
    connectAfter = nanoTime.getAsLong() + backoff;
    backoff = Math.min(2 * backoff, MAX_BACKOFF);
  }

  /** Closes the channel, so that the next message triggers a new connection. */
  void reset() {
    var current = channel;
    if (current != null) {
      disconnected(current); // With TLS, a stuck channel takes some seconds to close.
      current.close();
    }
  }

  void close() {
    synchronized (this) {
      isClosed = true;
    }
    reset();
  }
}
