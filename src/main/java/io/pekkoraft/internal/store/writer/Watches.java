package io.pekkoraft.internal.store.writer;

import io.pekkoraft.internal.store.EventRequest.IdRequest;
import io.pekkoraft.internal.store.EventRequest.ProjectionWatch;
import io.pekkoraft.internal.store.EventRequest.ProjectionWrite;
import io.pekkoraft.internal.store.EventRequest.Watch;
import io.pekkoraft.internal.store.GroupProgress;
import io.pekkoraft.internal.store.replica.Mutations;
import io.pekkoraft.internal.store.schema.Topic;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.ToLongFunction;

/**
 * Holds the {@link Watch}es of the reading nodes, and remembers the topics of the latest writes for
 * them. A watch is a request that waits at the writer for the next write, or for a watermark. The
 * number of watches does not depend on the number of queries. A {@link ProjectionWatch} waits here
 * too, for the next write of its projection, and is then read like any other request.
 */
final class Watches {
  /** An answer after this time shows the reader that the leader is still there. */
  static final Duration MAX_HOLD = Duration.ofSeconds(2);

  /** For all groups of a node together. */
  static final int MAX_CHANGES = 32_768;

  private record Change(long offset, int topic) {}

  private final Runnable startTimer;
  private final int maxChanges;
  private final JobQueue jobs;
  private final Watermark watermark;
  private final LongSupplier lastBatch;
  private final Consumer<WriterRequest> read;
  private final Set<WriterRequest> held = new LinkedHashSet<>();

  /** The newest first. */
  private final Deque<Change> changes = new ArrayDeque<>();

  /**
   * The changes above this offset are remembered: none, until a reader asks. It rises when the
   * oldest change is dropped. A reader that is further behind learns no topics, and fetches all its
   * feeds.
   */
  private long rememberedAfter = Long.MAX_VALUE;

  /** The last offset of the earlier sessions, whose writes may have changed anything. */
  private final long begunAt;

  /** The last write of each projection in this session, by its name. */
  private final Map<String, Long> lastOfProjection = new LinkedHashMap<>();

  /**
   * The last write that is not of a projection. A view's commit must not answer the watches of
   * queries: it concerns no reader, so they would pause, and get the next event late.
   */
  private long lastOfEntities;

  private boolean isTimerSet;

  /**
   * @param startTimer has {@link #answerAll} called after {@link #MAX_HOLD}
   * @param read answers a request from the store
   */
  Watches(
      Runnable startTimer,
      int groups,
      JobQueue jobs,
      Watermark watermark,
      LongSupplier lastBatch,
      Consumer<WriterRequest> read) {
    this.startTimer = startTimer;
    this.maxChanges = MAX_CHANGES / groups;
    this.jobs = jobs;
    this.watermark = watermark;
    this.lastBatch = lastBatch;
    this.read = read;
    this.begunAt = watermark.lastCommitted();
    this.lastOfEntities = begunAt;
  }

  void hold(WriterRequest job) {
    held.add(job);
    if (job.request instanceof Watch watch && watch.atLeast() == Watch.NEXT_WRITE) {
      rememberedAfter = Math.min(rememberedAfter, watermark.lastCommitted());
    }
    if (!isTimerSet) {
      isTimerSet = true;
      startTimer.run();
    }
  }

  /** One timer serves all watches, so a watch may be held for less than {@link #MAX_HOLD}. */
  void answerAll() {
    isTimerSet = false;
    drain(this::answer);
  }

  void committed(IdRequest<?> write, long offset) {
    if (write instanceof ProjectionWrite<?> ofProjection) {
      lastOfProjection.put(ofProjection.name(), offset);
      return;
    }
    lastOfEntities = offset;
    if (offset > rememberedAfter) {
      Topic.forEachOf(
          write,
          topic -> {
            changes.addFirst(new Change(offset, topic.hash()));
            if (changes.size() > maxChanges) {
              rememberedAfter = changes.removeLast().offset();
            }
          });
    }
  }

  /**
   * Answers the watches whose condition holds, and raises the watermark for the others.
   *
   * @param propose see {@link Watermark#raiseTo}
   */
  void advance(ToLongFunction<Mutations> propose) {
    for (var waiting = held.iterator(); waiting.hasNext(); ) {
      var job = waiting.next();
      if (job.request instanceof Watch watch) {
        watermark.raiseTo(watch.atLeast(), propose);
      }
      if (isDue(job)) {
        waiting.remove();
        answer(job);
      }
    }
  }

  private boolean isDue(WriterRequest job) {
    if (job.request instanceof ProjectionWatch<?> watch) {
      return lastOfProjection.getOrDefault(watch.name(), begunAt) > watch.after();
    }
    var watch = (Watch) job.request;
    return watch.atLeast() == Watch.NEXT_WRITE
        ? lastOfEntities > watch.after()
        : watermark.promise() >= watch.atLeast();
  }

  GroupProgress progress(Watch watch) {
    return new GroupProgress(
        watermark.promise(),
        watermark.lastCommitted(),
        lastBatch.getAsLong(),
        watermark.boundaryFrom(watch.atLeast()),
        topicsAfter(watch.after()));
  }

  /**
   * Empty if a write above the offset may be forgotten. An incomplete list would make readers skip
   * its entries.
   */
  private Optional<List<Integer>> topicsAfter(long offset) {
    return offset < Math.min(rememberedAfter, watermark.lastCommitted())
        ? Optional.empty()
        : Optional.of(
            changes.stream()
                .takeWhile(change -> change.offset() > offset)
                .map(Change::topic)
                .distinct()
                .toList());
  }

  void drain(Consumer<WriterRequest> action) {
    held.forEach(action);
    held.clear();
  }

  private void answer(WriterRequest job) {
    if (job.request instanceof Watch watch) {
      jobs.end(job, progress(watch), null);
    } else {
      read.accept(job);
    }
  }
}
