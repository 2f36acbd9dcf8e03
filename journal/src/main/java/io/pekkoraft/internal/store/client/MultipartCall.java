package io.pekkoraft.internal.store.client;

import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.store.RecordInput;
import io.pekkoraft.internal.store.RecordOutput;
import io.pekkoraft.internal.store.SizeLimit;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.apache.pekko.util.ByteString;

/**
 * Sends a request to the {@link MultipartServer} of another node and receives the reply, even if
 * either is too large for one frame of the transport. A large request or reply is transferred in
 * parts, one at a time, so that other requests can use the connection between the parts. A small
 * request or reply is sent unchanged.
 *
 * <p>The client sends the following messages for a large transfer. Each message starts with the
 * byte {@link #MARK}. If a reply is large, the server first answers with {@code MARK id size},
 * which contains a transfer id and the size of the reply in bytes.
 *
 * <pre>
 * MARK BEGIN size     starts a large request; the answer is a transfer id
 * MARK PUT id bytes   sends the next part; the answer to the last part is the reply
 * MARK GET id         fetches the next part of a large reply
 * </pre>
 *
 * @param link sends one message to the server, and returns the answer
 * @param executor the executor that allocates large arrays, and completes the result if the reply
 *     is large
 */
record MultipartCall(Function<byte[], CompletionStage<byte[]>> link, Executor executor) {
  /**
   * The maximum size of one part, in bytes. It is large enough that a typical reply with a page of
   * events needs only one message, and is smaller than the lowest allowed {@code max-frame-size}.
   */
  static final int PART_BYTES = 384 << 10;

  /**
   * The first byte of the messages that the client sends for a large transfer, and of the answer
   * that announces a large reply. The requests and replies themselves are encoded by {@link
   * ListFormat} and never start with this byte, so the receiver can tell the two kinds of messages
   * apart.
   */
  static final int MARK = 127;

  static final int BEGIN = 0;
  static final int PUT = 1;
  static final int GET = 2;

  CompletionStage<byte[]> send(ByteString request) {
    var reply =
        request.size() <= PART_BYTES
            ? link.apply(request.toArrayUnsafe())
            : link.apply(message(BEGIN, request.size()).toArray())
                .thenCompose(id -> upload(new RecordInput(id).number(), request));
    return reply.thenCompose(this::receive);
  }

  private CompletionStage<byte[]> upload(long id, ByteString rest) {
    var answer =
        link.apply(
            message(PUT, id).bytes(Bytes.wrap(rest.take(PART_BYTES).toArrayUnsafe())).toArray());
    return rest.size() <= PART_BYTES
        ? answer
        : answer.thenComposeAsync(received -> upload(id, rest.drop(PART_BYTES)), executor);
  }

  private CompletionStage<byte[]> receive(byte[] reply) {
    var in = new RecordInput(reply);
    if (in.number() != MARK) {
      return CompletableFuture.completedStage(reply);
    }
    var id = in.number();
    var size = in.integer();
    SizeLimit.REQUEST.require(size);
    return CompletableFuture.supplyAsync(() -> ByteBuffer.allocate(size), executor)
        .thenCompose(whole -> download(id, whole))
        .exceptionallyCompose(failure -> CompletableFuture.failedStage(lostReply(failure)));
  }

  /**
   * Returns the error for a large reply that could not be fetched. The server has already executed
   * the request, so the caller must not receive an error such as {@code Overloaded}, which promises
   * that the request had no effect.
   */
  private static OutcomeUnknown lostReply(Throwable failure) {
    return new OutcomeUnknown(
        "The request was executed, but its reply could not be fetched. "
            + ExceptionCauses.unwrapped(failure).getMessage());
  }

  private CompletionStage<byte[]> download(long id, ByteBuffer whole) {
    return whole.hasRemaining()
        ? link.apply(message(GET, id).toArray())
            .thenComposeAsync(part -> download(id, whole.put(part)), executor)
        : CompletableFuture.completedStage(whole.array());
  }

  private static RecordOutput message(int kind, long sizeOrId) {
    return new RecordOutput().number(MARK).number(kind).number(sizeOrId);
  }
}
