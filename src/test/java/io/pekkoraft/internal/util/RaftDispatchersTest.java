package io.pekkoraft.internal.util;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.RaftSettings;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class RaftDispatchersTest {
  @Test
  @DisplayName(
      "other blocking tasks do not wait for snapshots, however many snapshots are being written")
  void snapshots() throws InterruptedException {
    var kit = ActorTestKit.create();
    var written = new CompletableFuture<Void>();
    try {
      var settings = RaftSettings.create(kit.system()).snapshots();
      var snapshots =
          kit.system().dispatchers().lookup(DispatcherSelector.fromConfig(settings.dispatcherId()));
      for (var i = 0; i < 100; i++) {
        snapshots.execute(written::join);
      }
      var done = new CountDownLatch(1);
      RaftDispatchers.blocking(kit.system()).execute(done::countDown);
      assertThat(done.await(30, SECONDS)).isTrue();
    } finally {
      written.complete(null);
      kit.shutdownTestKit();
    }
  }
}
