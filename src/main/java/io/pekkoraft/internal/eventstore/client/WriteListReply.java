package io.pekkoraft.internal.eventstore.client;

import io.pekkoraft.internal.eventstore.RecordOutput;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Answers a list of a {@link WriteChannel}. Writes that end together share a part. Thread-safe. */
final class WriteListReply {
  final CompletableFuture<byte[]> lastPart = new CompletableFuture<>();

  private final Consumer<byte[]> earlierParts;
  private final Executor host;
  private int open;
  private @Nullable RecordOutput unsent;

  WriteListReply(int writes, Consumer<byte[]> earlierParts, Executor host) {
    this.open = writes;
    this.earlierParts = earlierParts;
    this.host = host;
  }

  /**
   * @param failure null after a success
   */
  synchronized void ended(int position, @Nullable Throwable failure) {
    var isNewPart = unsent == null;
    if (isNewPart) {
      unsent = new RecordOutput();
    }
    RequestFormat.writeOutcome(unsent.number(position), failure);
    if (--open == 0) {
      lastPart.complete(takePart());
    } else if (isNewPart) {
      host.execute(this::sendPart);
    }
  }

  private synchronized void sendPart() {
    if (unsent != null) {
      earlierParts.accept(takePart());
    }
  }

  private byte[] takePart() {
    var part = unsent.toArray();
    unsent = null;
    return part;
  }
}
