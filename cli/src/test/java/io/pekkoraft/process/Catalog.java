package io.pekkoraft.process;

import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.Base64;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.IntStream;

/**
 * A set of products that a test writes to the sample shop, so that the event store holds a given
 * amount of data. Each product receives one stock delivery with a large random note.
 */
record Catalog(ShopCluster cluster, int products) {
  /** 4 MB, or {@code -Dprocess.megabytes}. */
  static final long BYTES = Long.getLong("process.megabytes", 4) * 1_000_000;

  private static final int NOTE_BYTES = 40_000;

  private interface Request {
    Object send(String path) throws Exception;
  }

  static Catalog write(ShopCluster cluster) throws Exception {
    var catalog = new Catalog(cluster, (int) (BYTES / NOTE_BYTES));
    catalog.forEach(
        8,
        path ->
            awaitValue(
                () -> cluster.anyNode().post(path + "/receive/1", note()),
                ShopNode.Response::isOk));
    return catalog;
  }

  private static String note() {
    var bytes = new byte[NOTE_BYTES * 3 / 4];
    ThreadLocalRandom.current().nextBytes(bytes);
    return Base64.getEncoder().encodeToString(bytes);
  }

  /** Requires that each product has its delivery. Up to 200 products recover at once. */
  void audit() throws Exception {
    forEach(
        200,
        path -> {
          var response = awaitValue(() -> cluster.anyNode().get(path), ShopNode.Response::isOk);
          return assertThat(response.json().get("units").asLong()).as(path).isPositive();
        });
    cluster.report("audited %d products", products);
  }

  private void forEach(int inFlight, Request request) throws Exception {
    var threads = Executors.newFixedThreadPool(inFlight);
    try {
      var results =
          IntStream.range(0, products)
              .mapToObj(i -> threads.submit(() -> request.send("/products/" + i + "-in-catalog")))
              .toList();
      for (var result : results) {
        result.get();
      }
    } finally {
      threads.shutdownNow();
    }
  }
}
