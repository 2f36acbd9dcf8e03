package io.pekkoraft.internal.eventstore.client;

import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.internal.common.util.Causes;
import io.pekkoraft.internal.eventstore.RecordInput;
import java.io.ByteArrayOutputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.apache.pekko.actor.Address;
import org.jspecify.annotations.Nullable;

/**
 * Sends the small writes of all groups to other nodes in lists. A list is one request, with one
 * frame and one timer. No write waits for a list to fill: it leaves behind the tasks that are
 * queued already. {@link WriteListReply} answers in parts, so a group without a quorum delays no
 * other.
 *
 * <pre>
 * list  := MARK request...      see {@link RequestFormat}
 * part  := (position outcome)...
 * </pre>
 */
final class WriteChannel {
  /** No request of {@link RequestFormat} or {@link MultipartCall} begins with this byte. */
  static final int MARK = 126;

  // A list and its errors fit the smallest max-frame-size.
  static final int MAX_BYTES = 128 << 10;
  static final int MAX_WRITES = 256;

  private static final int TIMEOUT_TOLERANCE_MILLIS = 20;

  private final Link link;
  private final Executor host;
  private final Map<Address, WriteList> unsent = new HashMap<>();

  interface Link {
    /** Sends a list, and returns the last part of the reply. */
    CompletionStage<byte[]> send(
        Address node, byte[] list, Duration timeout, Consumer<byte[]> earlierParts);
  }

  /**
   * @param host runs one task at a time. Only its tasks may call {@link #send}
   */
  WriteChannel(Link link, Executor host) {
    this.link = link;
    this.host = host;
  }

  /**
   * @param request at most {@link #MAX_BYTES}
   * @param callback called once, on any thread, with the failure or with null
   */
  void send(
      Address node, byte[] request, Duration timeout, Consumer<@Nullable Throwable> callback) {
    var list = unsent.get(node);
    if (list == null || !list.hasRoomFor(request, timeout)) {
      list = new WriteList(node, timeout);
      unsent.put(node, list);
      host.execute(list::send);
    }
    list.content.writeBytes(request);
    list.callbacks.add(callback);
  }

  private final class WriteList {
    private final Address node;
    private final Duration timeout;
    private final ByteArrayOutputStream content = new ByteArrayOutputStream();

    /** Null for a write that has ended. */
    private final List<@Nullable Consumer<@Nullable Throwable>> callbacks = new ArrayList<>();

    WriteList(Address node, Duration timeout) {
      this.node = node;
      this.timeout = timeout;
      content.write(MARK);
    }

    boolean hasRoomFor(byte[] request, Duration itsTimeout) {
      return callbacks.size() < MAX_WRITES
          && content.size() + request.length <= MAX_BYTES
          && Math.abs(timeout.toMillis() - itsTimeout.toMillis()) <= TIMEOUT_TOLERANCE_MILLIS;
    }

    void send() {
      unsent.remove(node, this);
      link.send(node, content.toByteArray(), timeout, this::onPart).whenComplete(this::onEnd);
    }

    private synchronized void onPart(byte[] part) {
      try {
        for (var in = new RecordInput(part); in.hasMore(); ) {
          var position = in.integer();
          var failure = RequestFormat.readOutcome(in);
          var callback = callbacks.set(position, null);
          if (callback != null) {
            callback.accept(failure);
          }
        }
      } catch (RuntimeException e) {
        failRest(new OutcomeUnknown("The reply of " + node + " is malformed: " + e));
      }
    }

    private synchronized void onEnd(byte @Nullable [] lastPart, @Nullable Throwable failure) {
      if (failure == null) {
        onPart(lastPart);
      }
      failRest(Causes.unwrapped(failure));
    }

    private void failRest(@Nullable Throwable failure) {
      for (var position = 0; position < callbacks.size(); position++) {
        var callback = callbacks.set(position, null);
        if (callback != null) {
          callback.accept(
              failure != null
                  ? failure
                  : new OutcomeUnknown("A part of the reply of " + node + " was lost."));
        }
      }
    }
  }
}
