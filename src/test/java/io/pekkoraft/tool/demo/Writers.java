package io.pekkoraft.tool.demo;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/**
 * Concurrent clients of the key-value demo. Each client creates one key after the other until the
 * server has stopped.
 */
final class Writers {
  private static final int TIMEOUT_SECONDS = 60;

  private final HttpTestClient http;
  private final Consumer<String> onAcknowledged;
  private final List<CompletableFuture<Void>> writers;

  private Writers(HttpTestClient http, int count, String prefix, Consumer<String> onAcknowledged) {
    this.http = http;
    this.onAcknowledged = onAcknowledged;
    this.writers =
        IntStream.range(0, count)
            .mapToObj(i -> writeFrom(prefix + "writer-" + i + "-", 0))
            .toList();
  }

  /**
   * @param prefix the prefix of the keys' URL paths; the value of each key is its path
   * @param onAcknowledged receives the path of each acknowledged write
   */
  static Writers start(
      HttpTestClient http, int count, String prefix, Consumer<String> onAcknowledged) {
    return new Writers(http, count, prefix, onAcknowledged);
  }

  private CompletableFuture<Void> writeFrom(String prefix, int number) {
    var path = prefix + number;
    return http.putAsync(path, path)
        .handle(
            (response, failure) -> {
              if (failure != null) {
                // Without a response, the client assumes that the server has stopped.
                return CompletableFuture.<Void>completedFuture(null);
              }
              if (response.status() < 503) {
                response.is(201);
                onAcknowledged.accept(path);
              }
              return writeFrom(prefix, number + 1);
            })
        .thenCompose(next -> next);
  }

  /** Waits for all clients, and fails if one of them received an unexpected response. */
  void awaitEnd() {
    writers.forEach(writer -> writer.orTimeout(TIMEOUT_SECONDS, TimeUnit.SECONDS).join());
  }
}
