package io.pekkoraft.internal.store.client;

import io.pekkoraft.internal.store.RecordOutput;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.apache.pekko.util.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * Collects the outcomes of a list of requests that {@link EventServer} has received from another
 * node, and sends them back in one or more parts.
 *
 * <p>The requests are executed by the <em>writer</em>, the actor on the leader's node that proposes
 * writes to Raft in batches. Usually all writes of a list are committed in the same batch, and the
 * reply has a single part. Otherwise, the outcomes of the completed writes are sent in an earlier
 * part, so that they do not wait for the remaining writes. This class is thread-safe.
 */
final class ListReply {
  final CompletableFuture<ByteString> lastPart = new CompletableFuture<>();

  private final RequestFormat format;
  private final Consumer<byte[]> earlierParts;
  private final Executor afterWriter;
  private int open;
  private @Nullable RecordOutput unsent;

  /**
   * Creates the reply for a list with the given number of requests.
   *
   * @param afterWriter the executor that sends an earlier part. It should run the task only after
   *     the writer actor, which reports the outcomes, has finished processing its current message.
   *     If it runs the task sooner, the only consequence is that the reply may have more parts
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
      // Send the part later, because the other writes of the same batch complete while the writer
      // processes its current message, and their outcomes can then be added to this part.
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
