package io.pekkoraft.internal.store.client;

import static io.pekkoraft.internal.store.TestEvents.failureOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FullTier;
import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.RaftException.Overloaded;
import io.pekkoraft.internal.store.ManualHost;
import io.pekkoraft.internal.store.TestEvents;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.util.ByteString;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@FullTier
class MultipartTest {
  private static final int PART = MultipartCall.PART_BYTES;
  private final ManualHost host = new ManualHost();
  private final List<ByteString> handled = new ArrayList<>();
  private CompletableFuture<ByteString> reply = CompletableFuture.completedFuture(body(1));
  private int messagesUntilCut = Integer.MAX_VALUE;
  private int messagesUntilStall = Integer.MAX_VALUE;
  private final MultipartServer server =
      new MultipartServer(
          (request, reserve, earlierParts) -> {
            reserve.accept(reply.getNow(body(1)).size());
            handled.add(ByteString.fromArray(request));
            return reply;
          },
          PART,
          host::execute,
          host::schedule);

  private static ByteString body(int size) {
    var bytes = TestEvents.payload(size).bytes().array();
    bytes[0] = 1;
    return ByteString.fromArray(bytes);
  }

  private CompletableFuture<ByteString> send(int size) {
    var result =
        new MultipartCall(this::transmit, host::execute)
            .send(body(size))
            .thenApply(ByteString::fromArray)
            .toCompletableFuture();
    host.runTasks();
    return result;
  }

  private CompletionStage<byte[]> transmit(byte[] message) {
    assertThat(message.length).isLessThan(PART + 32);
    if (messagesUntilStall-- == 0) {
      host.pass(MultipartServer.PATIENCE.multipliedBy(2));
    }
    return messagesUntilCut-- == 0
        ? new CompletableFuture<>()
        : server
            .answer(message, part -> {})
            .thenApply(answer -> {
              assertThat(answer.length).isLessThanOrEqualTo(PART);
              return answer;
            });
  }

  @Test
  @DisplayName("requests and replies of any size arrive whole, in messages of bounded size")
  void sizes() {
    for (var size : List.of(1, PART, PART + 1, 2 * PART, 5 * PART + 7)) {
      handled.clear();
      reply = CompletableFuture.completedFuture(body(size));
      assertThat(send(size)).isCompletedWithValue(body(size));
      assertThat(handled).containsExactly(body(size));
    }
  }

  @Test
  @DisplayName("a large request holds its memory until it has ended, and small ones pass")
  void boundedRequests() {
    var slow = new CompletableFuture<ByteString>();
    reply = slow;
    send(2 * PART);
    host.pass(MultipartServer.PATIENCE.multipliedBy(3));
    reply = CompletableFuture.completedFuture(body(1));

    assertThat(failureOf(send(2 * PART))).isInstanceOf(Overloaded.class);
    assertThat(send(1)).isCompletedWithValue(body(1));
    slow.completeExceptionally(new NotLeader(Optional.empty()));
    assertThat(send(2 * PART)).isCompletedWithValue(body(1));
  }

  @Test
  @DisplayName("a stalled transfer claims to have had no effect only if the request has not run")
  void stalledTransfer() {
    reply = CompletableFuture.completedFuture(body(3 * PART));

    messagesUntilStall = 2;
    assertThat(failureOf(send(3 * PART))).isInstanceOf(Overloaded.class);
    assertThat(handled).isEmpty();

    messagesUntilStall = 2;
    assertThat(failureOf(send(1))).isInstanceOf(OutcomeUnknown.class);
    assertThat(handled).hasSize(1);
  }

  @Test
  @DisplayName("a caller that vanishes during its request or its reply holds memory only briefly")
  void vanishedCaller() {
    reply = CompletableFuture.completedFuture(body(3 * PART));
    for (var size : List.of(3 * PART, 1)) {
      messagesUntilCut = 2;
      send(size);
      assertThat(failureOf(send(1))).isInstanceOf(Overloaded.class);
      host.pass(MultipartServer.PATIENCE.multipliedBy(2));
      assertThat(send(1)).isCompletedWithValue(body(3 * PART));
    }
    assertThat(handled).containsOnly(body(1));
  }
}
