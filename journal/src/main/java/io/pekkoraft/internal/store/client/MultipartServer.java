package io.pekkoraft.internal.store.client;

import static io.pekkoraft.internal.store.client.MultipartCall.MARK;
import static io.pekkoraft.internal.store.client.MultipartCall.PART_BYTES;

import io.pekkoraft.RaftException.Overloaded;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.store.RecordInput;
import io.pekkoraft.internal.store.RecordOutput;
import io.pekkoraft.internal.store.SizeLimit;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.apache.pekko.util.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * Answers the {@link MultipartCall}s of other nodes. A request or reply is <em>large</em> if it
 * exceeds {@link MultipartCall#PART_BYTES}. It then travels in <em>parts</em> of at most that size,
 * which together form a <em>transfer</em>. This class assembles large requests from their parts,
 * hands out large replies in parts, and limits the memory that these requests and replies use. A
 * reply counts toward the limit only with the memory that the {@link Handler} has reserved for it.
 *
 * <p>A large call is admitted as long as any of that memory is free, even if the call needs more
 * than is left, so that smaller calls cannot starve a larger call. The memory in use can therefore
 * exceed the limit. This class is thread-safe.
 */
final class MultipartServer {
  /**
   * The interval at which transfers are checked for progress. A transfer that has made no progress
   * for a whole interval is dropped, which releases its memory.
   */
  static final Duration PATIENCE = Duration.ofSeconds(5);

  private final Handler handler;
  private final long maxBytes;
  private final Executor executor;
  private final BiConsumer<Duration, Runnable> timer;
  private final AtomicLong usedBytes = new AtomicLong();

  /**
   * The transfers that are waiting for their caller to send or fetch the next part, by transfer id.
   */
  private final Map<Long, Transfer> waiting = new ConcurrentHashMap<>();

  /**
   * The last transfer id that was assigned. The ids start at a random value, so that an id from
   * before a restart of this node is not mistaken for a current transfer.
   */
  private final AtomicLong lastId = new AtomicLong(ThreadLocalRandom.current().nextLong());

  interface Handler {
    /**
     * Executes a complete request, and returns the reply. The server splits the returned bytes into
     * parts if they are large.
     *
     * @param reserve reserves memory for a stored value of the given size in bytes, such as a
     *     snapshot that the reply will contain. The handler normally calls this function before
     *     reading a large value. The function may throw {@link Overloaded} if the value is larger
     *     than one part and no memory is free
     * @param earlierParts sends results that are ready early to the caller, ahead of the returned
     *     reply, which then contains only the remaining results. These messages are not parts of a
     *     transfer. They are never split, so they must be small
     */
    CompletionStage<ByteString> handle(
        byte[] request, LongConsumer reserve, Consumer<byte[]> earlierParts);
  }

  /**
   * Creates a server whose large requests and replies share {@code maxBytes} of memory.
   *
   * @param executor the executor that allocates the buffers for large requests, and runs the
   *     handler for them
   */
  MultipartServer(
      Handler handler, long maxBytes, Executor executor, BiConsumer<Duration, Runnable> timer) {
    this.handler = handler;
    this.maxBytes = maxBytes;
    this.executor = executor;
    this.timer = timer;
  }

  CompletionStage<byte[]> answer(byte[] message, Consumer<byte[]> earlierParts) {
    var in = new RecordInput(message);
    if (in.number() != MARK) {
      return new Transfer().execute(message, earlierParts);
    }
    var kind = in.number();
    if (kind == MultipartCall.BEGIN) {
      var size = in.integer();
      return CompletableFuture.supplyAsync(() -> new Transfer().begin(size), executor);
    }
    var transfer = waiting.get(in.number());
    if (transfer == null) {
      return CompletableFuture.failedStage(expired());
    }
    return kind == MultipartCall.PUT ? transfer.put(in.bytes(), earlierParts) : transfer.nextPart();
  }

  /**
   * Returns the error for a transfer that has been dropped. {@code Overloaded} promises that the
   * request had no effect. This holds for an incomplete request, which has not been executed. If
   * the transfer was that of a reply, {@link MultipartCall} replaces the error with {@code
   * OutcomeUnknown}.
   */
  private static Overloaded expired() {
    return new Overloaded("The transfer of a large value has stalled. Send the request again.");
  }

  private final class Transfer {
    private long id;
    private long reservedBytes;
    private @Nullable ByteBuffer request;
    private ByteString reply = ByteString.emptyByteString();
    private boolean hasProgressed;
    private boolean isClosed;

    synchronized void reserve(long bytes) {
      if (bytes <= PART_BYTES || isClosed) {
        return;
      }
      // Do not apply the limit to a call that has already reserved memory. Otherwise two calls
      // could each reserve a part of what they need, and repeatedly cause each other to be
      // rejected.
      var limit = reservedBytes > 0 ? Long.MAX_VALUE : maxBytes;
      if (usedBytes.getAndUpdate(used -> used < limit ? used + bytes : used) >= limit) {
        throw new Overloaded(
            "Other large values fill the leader's share of pekko-raft.memory-budget. Try again"
                + " later.");
      }
      reservedBytes += bytes;
    }

    synchronized byte[] begin(int size) {
      SizeLimit.REQUEST.require(size);
      reserve(size);
      awaitCaller();
      request = ByteBuffer.allocate(size);
      return new RecordOutput().number(id).toArray();
    }

    synchronized CompletionStage<byte[]> put(Bytes part, Consumer<byte[]> earlierParts) {
      if (request == null) {
        return CompletableFuture.failedStage(expired());
      }
      hasProgressed = true;
      part.copyTo(request);
      if (request.hasRemaining()) {
        return CompletableFuture.completedStage(new byte[0]);
      }
      var whole = CompletableFuture.completedStage(request.array());
      request = null;
      // Exempt the transfer from the progress check, because the handler may take a long time. The
      // memory stays reserved while the handler runs.
      waiting.remove(id);
      return whole.thenComposeAsync(bytes -> execute(bytes, earlierParts), executor);
    }

    CompletionStage<byte[]> execute(byte[] whole, Consumer<byte[]> earlierParts) {
      return CompletableFuture.completedStage(whole)
          .thenCompose(bytes -> handler.handle(bytes, this::reserve, earlierParts))
          .whenComplete((result, failure) -> {
            if (failure != null || result.size() <= PART_BYTES) {
              close();
            }
          })
          .thenApply(
              result -> result.size() <= PART_BYTES ? result.toArrayUnsafe() : announce(result));
    }

    private synchronized byte[] announce(ByteString result) {
      reply = result;
      awaitCaller();
      return new RecordOutput().number(MARK).number(id).number(result.size()).toArray();
    }

    synchronized CompletionStage<byte[]> nextPart() {
      if (reply.isEmpty()) {
        return CompletableFuture.failedStage(expired());
      }
      hasProgressed = true;
      var part = reply.take(PART_BYTES).toArrayUnsafe();
      reply = reply.drop(PART_BYTES);
      if (reply.isEmpty()) {
        close();
      }
      return CompletableFuture.completedStage(part);
    }

    private void awaitCaller() {
      id = lastId.incrementAndGet();
      waiting.put(id, this);
      timer.accept(PATIENCE, this::checkProgress);
    }

    private synchronized void checkProgress() {
      if (hasProgressed) {
        hasProgressed = false;
        timer.accept(PATIENCE, this::checkProgress);
      } else if (waiting.containsKey(id)) {
        close();
      }
    }

    private synchronized void close() {
      waiting.remove(id, this);
      usedBytes.addAndGet(-reservedBytes);
      reservedBytes = 0;
      request = null;
      reply = ByteString.emptyByteString();
      isClosed = true;
    }
  }
}
