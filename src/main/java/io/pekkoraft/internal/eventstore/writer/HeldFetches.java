package io.pekkoraft.internal.eventstore.writer;

import io.pekkoraft.internal.eventstore.EventRequest.Fetch;
import io.pekkoraft.internal.eventstore.EventRequest.IdRequest;
import io.pekkoraft.internal.eventstore.Feed;
import io.pekkoraft.internal.eventstore.FeedPage;
import io.pekkoraft.internal.eventstore.schema.Topic;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Holds the fetches of live queries until a commit adds to their feeds. A fetch watches its topic
 * from before its read, so it also notices a commit during that read.
 */
final class HeldFetches {
  /** An empty page after this time shows the reader that the leader is still there. */
  static final Duration MAX_HOLD = Duration.ofSeconds(2);

  private final WriterHost host;
  private final JobQueue jobs;
  private final Map<Topic, Set<WriterRequest>> watching = new LinkedHashMap<>();

  /** The watching fetches whose read has found nothing. */
  private final Set<WriterRequest> held = new LinkedHashSet<>();

  HeldFetches(WriterHost host, JobQueue jobs) {
    this.host = host;
    this.jobs = jobs;
  }

  void watch(WriterRequest job) {
    watching.computeIfAbsent(Topic.of(feedOf(job)), topic -> new LinkedHashSet<>()).add(job);
  }

  /** Returns whether the fetch was still watching. */
  boolean unwatch(WriterRequest job) {
    var topic = Topic.of(feedOf(job));
    var watchers = watching.get(topic);
    if (watchers == null || !watchers.remove(job)) {
      return false;
    }
    if (watchers.isEmpty()) {
      watching.remove(topic);
    }
    return true;
  }

  /** For a fetch whose feed has not changed since its read began. */
  void answerOrHold(WriterRequest job, FeedPage page) {
    var isExhausted =
        page.entries().isEmpty() && page.isAtEnd() && page.end() < ((Fetch) job.request).to();
    if (isExhausted) {
      watch(job);
      held.add(job);
      host.schedule(
          MAX_HOLD,
          () -> {
            if (held.remove(job)) {
              unwatch(job);
              jobs.end(job, page, null);
            }
          });
    } else {
      jobs.end(job, page, null);
    }
  }

  /** Releases the fetches that a committed write concerns. */
  void committed(IdRequest<?> write, Consumer<WriterRequest> readAgain) {
    if (watching.isEmpty()) {
      return;
    }
    Topic.forEachOf(
        write,
        topic -> {
          for (var job : List.copyOf(watching.getOrDefault(topic, Set.of()))) {
            if (feedOf(job).contains(write.slice()) && unwatch(job) && held.remove(job)) {
              readAgain.accept(job);
            }
          }
        });
  }

  void drain(Consumer<WriterRequest> action) {
    held.forEach(action);
    held.clear();
    watching.clear();
  }

  private static Feed feedOf(WriterRequest job) {
    return ((Fetch) job.request).feed();
  }
}
