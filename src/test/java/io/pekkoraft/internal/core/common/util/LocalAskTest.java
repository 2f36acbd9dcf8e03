package io.pekkoraft.internal.core.common.util;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.ArrayList;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class LocalAskTest {
  private static final Duration LONG_TIMEOUT = Duration.ofMinutes(1);

  @AutoClose("shutdownTestKit")
  private final ActorTestKit kit = ActorTestKit.create();

  private record Request(ActorRef<String> replyTo) {}

  private CompletableFuture<String> ask(ActorRef<Request> actor, Duration timeout) {
    return LocalAsk.ask(kit.system(), actor, Request::new, timeout);
  }

  private static Behavior<Request> replyingTwice() {
    return Behaviors.receiveMessage(request -> {
      request.replyTo().tell("first");
      request.replyTo().tell("second");
      return Behaviors.same();
    });
  }

  @Test
  @DisplayName("a request completes with the first reply, and later replies are ignored")
  void completesWithFirstReply() throws Exception {
    assertThat(ask(kit.spawn(replyingTwice()), LONG_TIMEOUT).get()).isEqualTo("first");
  }

  @Test
  @DisplayName("a callback is called once, even if two replies and the timeout coincide")
  void callbackIsCalledOnce() {
    var count = 20_000;
    var calls = new AtomicIntegerArray(count);
    var replyFunctions = new ArrayList<BiConsumer<String, Throwable>>();
    for (var i = 0; i < count; i++) {
      var number = i;
      replyFunctions.add(
          LocalAsk.in(kit.system())
              .expect(
                  Duration.ofMillis(50),
                  Runnable::run,
                  (reply, failure) -> calls.incrementAndGet(number)));
    }
    while (IntStream.range(0, count).allMatch(number -> calls.get(number) == 0)) {
      Thread.onSpinWait(); // Waits for the first timeout.
    }
    replyFunctions.forEach(function -> function.accept("first", null));
    replyFunctions.forEach(function -> function.accept("second", null));
    while (IntStream.range(0, count).anyMatch(number -> calls.get(number) == 0)) {
      Thread.onSpinWait(); // The timer thread may still be running a callback.
    }
    assertThat(IntStream.range(0, count).map(calls::get)).containsOnly(1);
  }

  @Test
  @DisplayName("each request has its own timeout, even if an earlier request has a longer one")
  void eachRequestHasOwnTimeout() throws Exception {
    var silent = kit.spawn(Behaviors.<Request>ignore());
    var withLongTimeout = ask(silent, LONG_TIMEOUT);
    assertThatThrownBy(() -> ask(silent, Duration.ofMillis(50)).get())
        .isInstanceOf(ExecutionException.class)
        .hasCauseInstanceOf(TimeoutException.class);
    assertThatThrownBy(() -> ask(silent, Duration.ofMillis(60)).get())
        .hasCauseInstanceOf(TimeoutException.class);
    assertThat(withLongTimeout).isNotDone();
  }

  @Test
  @DisplayName("a request to an actor that has stopped fails at once")
  void failsIfActorHasStopped() throws Exception {
    var actor = kit.spawn(replyingTwice());
    kit.stop(actor);
    assertThatThrownBy(() -> ask(actor, LONG_TIMEOUT).get(30, SECONDS))
        .hasCauseInstanceOf(TimeoutException.class);
  }

  @Test
  @DisplayName("a callback may wait for the reply to another request")
  void callbackMayAskAgain() throws Exception {
    var actor = kit.spawn(replyingTwice());
    var both =
        ask(actor, LONG_TIMEOUT)
            .thenApply(first -> first + " " + ask(actor, LONG_TIMEOUT).join() + " again");
    assertThat(both.get()).isEqualTo("first first again");
  }

  @Test
  @DisplayName(
      "pending requests fail when the actor system terminates, and later requests fail at once")
  void failsAfterTermination() throws Exception {
    var silent = kit.spawn(Behaviors.<Request>ignore());
    var before = ask(silent, LONG_TIMEOUT);
    kit.shutdownTestKit();
    assertThatThrownBy(() -> before.get(30, SECONDS)).hasCauseInstanceOf(TimeoutException.class);
    assertThatThrownBy(() -> ask(silent, LONG_TIMEOUT).get(30, SECONDS))
        .hasCauseInstanceOf(TimeoutException.class);
  }

  @Test
  @DisplayName("callbacks run while earlier ones block, and after one has failed")
  void blockedCallbackDoesNotStallOthers() throws Exception {
    var clients = RaftDispatchers.clients(kit.system());
    var released = new CompletableFuture<Void>();
    var done = new CountDownLatch(4);
    clients.execute(() -> {
      throw new IllegalStateException("expected by this test");
    });
    for (var i = 0; i < 3; i++) {
      clients.execute(() -> {
        released.join();
        done.countDown();
      });
    }
    clients.execute(() -> {
      released.complete(null);
      done.countDown();
    });
    assertThat(done.await(30, SECONDS)).isTrue();
  }
}
