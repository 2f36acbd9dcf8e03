package io.pekkoraft.bench.peers;

import io.pekkoraft.Keys;
import io.pekkoraft.LogIndex;
import io.pekkoraft.Notification;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.stream.KillSwitches;
import org.apache.pekko.stream.javadsl.Keep;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.stream.javadsl.Source;

/** Subscribers to a {@link CommandCounter}, which exist during one load. */
final class Subscribers {
  private static final int COUNT = 1000;

  private Subscribers() {}

  /**
   * Starts watchers of keys that the load does not write. Closing the result publishes a value for
   * each watcher, and fails unless each receives its own.
   */
  static AutoCloseable idle(GroupCaller caller) throws Exception {
    var opened = new ArrayList<CompletionStage<LogIndex>>();
    var received = new ArrayList<CompletionStage<Notification<Long>>>();
    for (var i = 0; i < COUNT; i++) {
      var watcher =
          subscribe(caller, Keys.prefix("/quiet/" + i + "/"))
              .toMat(Sink.head(), Keep.both())
              .run(caller.system());
      opened.add(watcher.first());
      received.add(watcher.second());
    }
    awaitAll(opened);
    return () -> {
      var published = new ArrayList<CompletionStage<Long>>();
      for (var i = 0; i < COUNT; i++) {
        published.add(caller.propose(new CommandCounter.Publish("/quiet/" + i + "/", new byte[0])));
      }
      var values = awaitAll(received).stream().flatMap(each -> each.values().stream()).toList();
      if (!values.equals(awaitAll(published))) {
        throw new IllegalStateException("A watcher has received a value of another key.");
      }
    };
  }

  /** Starts subscribers to all keys that read nothing. */
  static AutoCloseable stalled(GroupCaller caller) throws Exception {
    var end = KillSwitches.shared("subscribers");
    var opened = new ArrayList<CompletionStage<LogIndex>>();
    for (var i = 0; i < COUNT; i++) {
      opened.add(
          subscribe(caller, Keys.all()).via(end.flow()).to(Sink.never()).run(caller.system()));
    }
    awaitAll(opened);
    return end::shutdown;
  }

  private static Source<Notification<Long>, CompletionStage<LogIndex>> subscribe(
      GroupCaller caller, Keys keys) {
    return switch (caller) {
      case GroupCaller.ByGroup by -> by.group().subscribe(Long.class, keys);
      case GroupCaller.ByActor by -> by.group().subscribe(Long.class, keys);
      case GroupCaller.ByClient by -> by.client().subscribe(Long.class, keys);
    };
  }

  private static <T> List<T> awaitAll(List<CompletionStage<T>> stages) throws Exception {
    var results = new ArrayList<T>();
    for (var stage : stages) {
      results.add(stage.toCompletableFuture().get(1, TimeUnit.MINUTES));
    }
    return results;
  }
}
