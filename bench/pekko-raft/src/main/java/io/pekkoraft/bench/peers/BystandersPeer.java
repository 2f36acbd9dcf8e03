package io.pekkoraft.bench.peers;

import io.pekkoraft.LogIndex;
import org.apache.pekko.Done;
import scala.util.Try;
import io.pekkoraft.Keys;
import io.pekkoraft.CborSerializable;
import io.pekkoraft.Command;
import io.pekkoraft.CommandHandler;
import io.pekkoraft.StateMachine;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.stream.javadsl.Sink;

/**
 * Pekko Raft with timers that wait and subscribers that read nothing. The leader's process adds
 * them before its first load, as many as the system properties {@code bench.timers} and {@code
 * bench.subscribers} say. With {@code bench.publish}, each command publishes the count. With {@code
 * bench.keys}, it does so under one of that many keys, and each of {@code bench.watchers}
 * subscribers waits for a prefix that no command writes.
 */
public final class BystandersPeer extends PekkoRaftPeer {
  private static final int TIMERS = Integer.getInteger("bench.timers", 0);
  private static final int SUBSCRIBERS = Integer.getInteger("bench.subscribers", 0);
  private static final int WATCHERS = Integer.getInteger("bench.watchers", 0);
  private static final int KEYS = Integer.getInteger("bench.keys", 0);
  private static final boolean PUBLISHES = Boolean.getBoolean("bench.publish");

  private boolean hasBystanders;

  record StartTimer(int number) implements Command<Long>, CborSerializable {}

  record Expire(int number) implements Command<Long>, CborSerializable {}

  @Override
  StateMachine<?> stateMachine() {
    return new CommandCounter() {
      @Override
      public CommandHandler<Long> commandHandler() {
        return (context, count, command) -> {
          var effect = Effect().persist(count + 1);
          if (command instanceof StartTimer start) {
            var number = start.number();
            effect = effect.thenStartTimer("key-" + number, Duration.ofDays(1), new Expire(number));
          }
          var key = KEYS == 0 ? "" : "/busy/" + count % KEYS;
          return (PUBLISHES ? effect.thenPublish(key, count + 1) : effect).thenReply(count + 1);
        };
      }
    };
  }

  @Override
  public synchronized boolean isLeader() {
    var isLeader = super.isLeader();
    if (isLeader && !hasBystanders) {
      hasBystanders = true;
      startTimers();
      for (var i = 0; i < SUBSCRIBERS; i++) {
        group()
            .subscribe(Long.class)
            .to(Sink.never())
            .run(actorSystem())
            .toCompletableFuture()
            .join();
      }
      // A subscription after an index opens without a round trip to a quorum.
      for (var i = 0; i < WATCHERS; i++) {
        group()
            .subscribe(Long.class, Keys.prefix("/quiet/" + i + "/"), LogIndex.ZERO)
            .to(Sink.onComplete(BystandersPeer::onWatcherEnd))
            .run(actorSystem());
      }
    }
    return isLeader;
  }

  private static void onWatcherEnd(Try<Done> result) {
    System.err.println("A watcher has ended, which invalidates later measurements: " + result);
  }

  private void startTimers() {
    var inFlight = 1000;
    for (var first = 0; first < TIMERS; first += inFlight) {
      var replies = new CompletableFuture<?>[Math.min(inFlight, TIMERS - first)];
      for (var i = 0; i < replies.length; i++) {
        replies[i] = group().propose(new StartTimer(first + i)).toCompletableFuture();
      }
      CompletableFuture.allOf(replies).join();
    }
  }
}
