package io.pekkoraft.tool.demo;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FullTier;
import io.pekkoraft.tool.demo.HttpTestClient.Response;
import java.nio.file.Path;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Kills the key-value demo's process during writes, restarts it, and reads all acknowledged writes.
 * {@code -Dkill9.tries=20} sets the number of kills; the default is 2.
 */
@FullTier
class KillNineTest {
  private static final int KILLS = Integer.getInteger("kill9.tries", 2);
  private static final long SEED = Long.getLong("kill9.seed", System.nanoTime());
  private static final int WRITERS = 16;
  private static final int CONCURRENT_READS = 64;
  private static final int MAX_WRITES_BEFORE_KILL = 600;

  @TempDir private Path data;

  /** The ETag of each acknowledged write, by path. */
  private final Map<String, String> acknowledged = new ConcurrentHashMap<>();

  @Test
  @DisplayName("kill -9 during concurrent writes loses no acknowledged write")
  void losesNoAcknowledgedWrite() throws InterruptedException {
    var random = new Random(SEED);
    for (var round = 0; round < KILLS; round++) {
      try (var demo = DemoProcess.start(data, 0, DemoProcess.LONG_TIMEOUTS)) {
        var http = demo.http();
        requireAllStored(http, prefix(round - 1));
        var writesBeforeKill = new CountDownLatch(1 + random.nextInt(MAX_WRITES_BEFORE_KILL));
        var writers =
            Writers.start(
                http,
                WRITERS,
                prefix(round),
                (path, etag) -> {
                  acknowledged.put(path, etag);
                  writesBeforeKill.countDown();
                });
        assertThat(writesBeforeKill.await(60, TimeUnit.SECONDS))
            .describedAs("the writes before the kill are acknowledged within 60 s, seed %d", SEED)
            .isTrue();
        demo.kill();
        writers.awaitEnd();
      }
    }
    try (var server = DemoServer.start(data)) {
      requireAllStored(server.http(), "");
    }
  }

  private static String prefix(int round) {
    return "/kv/try-" + round + "-";
  }

  private void requireAllStored(HttpTestClient http, String prefix) {
    var paths = acknowledged.keySet().stream().filter(path -> path.startsWith(prefix)).toList();
    for (var from = 0; from < paths.size(); from += CONCURRENT_READS) {
      var batch = paths.subList(from, Math.min(from + CONCURRENT_READS, paths.size()));
      var responses = batch.stream().map(http::getAsync).toList();
      for (var i = 0; i < batch.size(); i++) {
        requireStored(batch.get(i), responses.get(i).join());
      }
    }
  }

  private void requireStored(String path, Response response) {
    assertThat(response.status()).describedAs("%s, seed %d", path, SEED).isEqualTo(200);
    assertThat(response.text()).isEqualTo(path);
    assertThat(response.etag())
        .describedAs("the ETag of %s", path)
        .isEqualTo(acknowledged.get(path));
  }
}
