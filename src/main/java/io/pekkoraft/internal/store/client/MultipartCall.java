package io.pekkoraft.internal.store.client;

import io.pekkoraft.internal.core.common.util.Bytes;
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
 * Sends a request of any size to a {@link MultipartServer}, and receives its reply. A large one
 * travels in parts, one at a time, so that other requests pass between them. A small one is sent as
 * it is.
 *
 * <pre>
 * MARK BEGIN size     answered with an id
 * MARK PUT id bytes   the last one is answered like a small request
 * MARK GET id         answered with the next part of a reply that was announced as MARK id size
 * </pre>
 *
 * @param link sends one message, and returns the answer
 * @param executor allocates large arrays, and completes the result of a large reply
 */
record MultipartCall(Function<byte[], CompletionStage<byte[]>> link, Executor executor) {
  /** Above the usual pages, and below the smallest {@code max-frame-size}. */
  static final int PART_BYTES = 384 << 10;

  /** No message of {@link ListFormat} begins with this byte. */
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
        .thenCompose(whole -> download(id, whole));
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
