package io.pekkoraft.internal.core.common.util;

import static io.pekkoraft.Futures.await;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class RaftDispatchersTest {
  @Test
  @DisplayName("a callback that is put off runs after the work, and also if that work waits for it")
  void callbacksTogether() throws Exception {
    var kit = ActorTestKit.create();
    try {
      var callbacks = RaftDispatchers.clients(kit.system());
      var last = new CompletableFuture<Boolean>();

      RaftDispatchers.withCallbacksTogether(() -> {
        var awaited =
            CompletableFuture.supplyAsync(() -> true, callbacks).orTimeout(30, SECONDS).join();
        callbacks.execute(() -> last.complete(awaited));
        return true;
      });

      assertThat(await(last)).isTrue();
    } finally {
      kit.shutdownTestKit();
    }
  }

  @Test
  @DisplayName("tasks on the blocking dispatcher run even while many snapshots are being written")
  void snapshotsDoNotDelayBlockingTasks() throws InterruptedException {
    var kit = ActorTestKit.create();
    var releaseSnapshots = new CompletableFuture<Void>();
    try {
      var snapshotDispatcher = kit.system().dispatchers().lookup(RaftDispatchers.SNAPSHOTS);
      for (var i = 0; i < 100; i++) {
        snapshotDispatcher.execute(releaseSnapshots::join);
      }
      var done = new CountDownLatch(1);
      RaftDispatchers.blocking(kit.system()).execute(done::countDown);
      assertThat(done.await(30, SECONDS)).isTrue();
    } finally {
      releaseSnapshots.complete(null);
      kit.shutdownTestKit();
    }
  }
}
