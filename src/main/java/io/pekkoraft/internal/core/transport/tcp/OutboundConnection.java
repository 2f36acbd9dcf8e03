package io.pekkoraft.internal.core.transport.tcp;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * The connection over which {@link TcpTransport} sends messages to one other node. The connection
 * is opened on demand, and failed attempts are retried with exponential backoff. While there is no
 * connection, messages are dropped instead of queued, so that they do not pile up for a node that
 * is down. Thread-safe.
 */
final class OutboundConnection {
  static final String CLOSED_AT_ONCE = "each connection is closed at once";

  private static final long MIN_BACKOFF_NANOS = Duration.ofMillis(50).toNanos();
  private static final long MAX_BACKOFF_NANOS = Duration.ofSeconds(1).toNanos();
  private static final long WARNING_INTERVAL_NANOS = Duration.ofMinutes(1).toNanos();

  /** How long a node that has never been reached may fail in a suspicious way without a warning. */
  private static final long FIRST_START_PATIENCE_NANOS = Duration.ofSeconds(5).toNanos();

  private final Consumer<OutboundConnection> connector;
  private final Consumer<String> onWarning;

  private final LongSupplier nanoTime;

  private volatile ChannelWriter writer;
  private volatile long lastSentAt;

  // The following fields are guarded by this object's monitor. Times are nanoseconds of the
  // nanoTime clock.
  private boolean isConnecting;
  private boolean isClosed;
  private long backoffNanos = MIN_BACKOFF_NANOS;
  private long nextConnectAt;
  private long connectedAt;
  private boolean hasFailed;
  private long nextWarningAt;
  private boolean hasWorked;
  private boolean hasWarned;
  private OptionalLong suspiciousSince = OptionalLong.empty();

  /** Why the latest connection failed, or null if it has not failed. */
  private String failure;

  /**
   * Creates an instance that is not connected yet.
   *
   * @param connector starts a connection attempt, and later calls {@link #connected} or {@link
   *     #failed}
   * @param onWarning called with the reason for the last failure, at most once a minute while the
   *     node cannot be reached
   * @param nanoTime a monotonic clock, in nanoseconds
   */
  OutboundConnection(
      Consumer<OutboundConnection> connector, Consumer<String> onWarning, LongSupplier nanoTime) {

    this.connector = connector;
    this.onWarning = onWarning;
    this.nanoTime = nanoTime;
    this.nextConnectAt = nanoTime.getAsLong();
  }

  /**
   * Returns true if there is a connection and its queue accepts a message of the given stream. A
   * stream is a sequence of messages that keep their order within the connection, such as the log
   * replication of one Raft group. If there is no connection, this method returns false, and may
   * start a connection attempt.
   *
   * @param isUrgent whether the message should be sent ahead of other streams; see {@link
   *     SendQueue}
   */
  boolean isReady(MessageStream stream, boolean isUrgent) {
    var current = writer;
    if (current == null) {
      connect();
      return false;
    }
    return current.admit(stream, isUrgent);
  }

  boolean isConnected() {
    return writer != null;
  }

  /**
   * Queues a frame for sending, and takes ownership of its buffer. Call this method only after
   * {@link #isReady} has returned true. If there is no longer a connection, the frame is dropped.
   */
  void send(MessageStream stream, boolean isUrgent, ByteBuf frame) {
    lastSentAt = nanoTime.getAsLong();
    var current = writer;
    if (current == null) {
      frame.release();
    } else {
      current.send(stream, isUrgent, frame);
    }
  }

  private void connect() {
    synchronized (this) {
      // Check isConnected() again, because another thread may have connected since the caller's
      // check.
      if (isClosed || isConnecting || isConnected() || nanoTime.getAsLong() - nextConnectAt < 0) {
        return;
      }
      isConnecting = true;
    }
    connector.accept(this);
  }

  /** Records that a connection was established. Its channel is used until it is closed. */
  void connected(Channel newChannel) {
    synchronized (this) {
      isConnecting = false;
      if (isClosed) {
        newChannel.close();
        return;
      }
      writer = new ChannelWriter(newChannel);
      connectedAt = nanoTime.getAsLong();
    }
    newChannel.closeFuture().addListener((ChannelFuture closed) -> disconnected(newChannel));
  }

  private void disconnected(Channel closedChannel) {
    boolean wasShortLived;
    var wasRecentlyUsed = nanoTime.getAsLong() - lastSentAt < MAX_BACKOFF_NANOS;
    synchronized (this) {
      if (writer == null || writer.channel() != closedChannel) {
        return;
      }
      writer = null;
      wasShortLived = nanoTime.getAsLong() - connectedAt < MAX_BACKOFF_NANOS;
      if (wasShortLived) {
        // Delay the next attempt, because the other node may be closing every connection
        // immediately.
        backOff();
      } else {
        nextConnectAt = nanoTime.getAsLong();
        backoffNanos = MIN_BACKOFF_NANOS;
        hasFailed = false;
        hasWorked = true;
        failure = null;
      }
    }
    if (wasShortLived) {
      warnIfDue(CLOSED_AT_ONCE, /* isSuspicious= */ true);
    } else if (wasRecentlyUsed) {
      // Reconnect immediately, because a refused attempt can reveal early that the other node has
      // stopped.
      connect();
    }
  }

  /** Records that a connection attempt has failed, and delays the next attempt by the backoff. */
  void failed(String reason) {
    failed(reason, /* isSuspicious= */ false);
  }

  /**
   * Like {@link #failed(String)}.
   *
   * @param isSuspicious true if a node that merely has not started yet would fail in another way
   */
  void failed(String reason, boolean isSuspicious) {
    synchronized (this) {
      isConnecting = false;
      backOff();
    }
    warnIfDue(reason, isSuspicious);
  }

  /** Returns why the latest attempt failed, unless a connection has lasted since then. */
  synchronized Optional<String> failure() {
    return isConnected() && nanoTime.getAsLong() - connectedAt >= MAX_BACKOFF_NANOS
        ? Optional.empty()
        : Optional.ofNullable(failure);
  }

  private void warnIfDue(String reason, boolean isSuspicious) {
    synchronized (this) {
      var now = nanoTime.getAsLong();
      failure = reason;
      suspiciousSince =
          isSuspicious ? OptionalLong.of(suspiciousSince.orElse(now)) : OptionalLong.empty();
      if (!hasFailed) {
        hasFailed = true;
        nextWarningAt = now + WARNING_INTERVAL_NANOS;
      }
      var isBadStart =
          !hasWorked
              && !hasWarned
              && now - suspiciousSince.orElse(now) >= FIRST_START_PATIENCE_NANOS;
      if (isClosed || (now - nextWarningAt < 0 && !isBadStart)) {
        return;
      }
      hasWarned = true;
      nextWarningAt = now + WARNING_INTERVAL_NANOS;
    }
    onWarning.accept(reason);
  }

  /**
   * Allows the next connection attempt to start immediately. The transport calls this method when
   * it answers a ping that came directly from the other node, because the ping shows that the node
   * is running.
   */
  synchronized void skipBackoff() {
    nextConnectAt = nanoTime.getAsLong();
  }

  private void backOff() {
    nextConnectAt = nanoTime.getAsLong() + backoffNanos;
    backoffNanos = Math.min(2 * backoffNanos, MAX_BACKOFF_NANOS);
  }

  /**
   * Closes the current channel and discards its unsent data, so that later messages use a new
   * connection.
   */
  void reset() {
    var current = writer;
    if (current != null) {
      current.discardUnsent();
      // Record the disconnect now instead of waiting for the close listener, because a stalled TLS
      // channel takes several seconds to close.
      disconnected(current.channel());
      current.channel().close();
    }
  }

  void close() {
    synchronized (this) {
      isClosed = true;
    }
    var current = writer;
    if (current != null) {
      disconnected(current.channel());
      current.channel().close();
    }
  }
}
