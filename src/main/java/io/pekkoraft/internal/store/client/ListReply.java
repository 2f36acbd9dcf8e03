package io.pekkoraft.internal.store.client;

import io.pekkoraft.internal.store.RecordOutput;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.apache.pekko.util.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * Answers a list of another node. Usually one batch commits all its writes, and the reply has one
 * part. Otherwise the writes that have ended do not wait for the others. Thread-safe.
 */
final class ListReply {
  final CompletableFuture<ByteString> lastPart = new CompletableFuture<>();

  private final RequestFormat format;
  private final Consumer<byte[]> earlierParts;
  private final Executor afterWriter;
  private int open;
  private @Nullable RecordOutput unsent;

  /**
   * @param afterWriter runs a task when the writer has ended its turn
   */
  ListReply(
      RequestFormat format, int requests, Consumer<byte[]> earlierParts, Executor afterWriter) {
    this.format = format;
    this.open = requests;
    this.earlierParts = earlierParts;
    this.afterWriter = afterWriter;
  }

  synchronized void ended(
      ListFormat.Entry entry, @Nullable Object result, @Nullable Throwable failure) {
    var isNewPart = unsent == null;
    if (isNewPart) {
      unsent = ListFormat.newPart();
    }
    ListFormat.writeOutcome(format, unsent, entry, result, failure);
    if (--open == 0) {
      lastPart.complete(takePart());
    } else if (isNewPart) {
      // Not at once: the other writes of the same batch end in this turn, and join the part.
      afterWriter.execute(this::sendPart);
    }
  }

  private synchronized void sendPart() {
    if (unsent != null) {
      earlierParts.accept(takePart().toArrayUnsafe());
    }
  }

  private ByteString takePart() {
    var part = unsent.toByteString();
    unsent = null;
    return part;
  }
}
