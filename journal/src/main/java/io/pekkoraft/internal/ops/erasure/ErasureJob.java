package io.pekkoraft.internal.ops.erasure;

import io.pekkoraft.internal.core.common.util.BackgroundJob;
import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.ops.adminapi.ErasureApi.Progress;
import io.pekkoraft.internal.ops.adminapi.ErasureApi.State;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The background job that decides when this node erases deleted data from its files, and that runs
 * the {@link ErasurePass} that does so. Deleted data must be erased within {@code
 * pekko-raft.event-store.erase-within}. A pass normally starts when half of that time has elapsed
 * since the oldest deletion (see {@link ErasureSchedule}), or when an operator or the application
 * requests an erasure (see {@link ClusterErasure}).
 *
 * <p>For example, with the default of 7 days, a deletion on Monday at 00:00 causes a pass on
 * Thursday at 12:00, which also erases the deletions of Tuesday and Wednesday. A step that fails is
 * retried. If the pass has not completed by the next Monday, the node is {@link #overdue}, which
 * raises an alert.
 */
final class ErasureJob implements BackgroundJob {
  private static final Logger LOG = LoggerFactory.getLogger(NodeErasure.class);
  private static final Duration MIN_PAUSE = Duration.ofMillis(100);
  private static final Duration MAX_PAUSE = Duration.ofSeconds(5);
  private static final int MAX_REQUESTS = 1000;

  private final ErasingNode node;
  private final ErasureSchedule schedule;

  /**
   * The most recent erasure requests by request id, oldest first. They are kept only in memory, so
   * a restart of the node loses them.
   */
  private final Map<String, Request> requests = new LinkedHashMap<>();

  private Optional<Running> running = Optional.empty();

  /**
   * The estimated time of the oldest deletion that had not been erased at the last step. The field
   * is volatile because other threads read it through {@link #overdue}.
   */
  private volatile Optional<DeletionAge> oldestDeletion = Optional.empty();

  /**
   * The start time of the last completed pass, which {@link ErasureSchedule#isTooSoon} uses to keep
   * scheduled passes apart. Empty if no pass has completed, or if the last pass served a request,
   * because such a pass does not delay the next one.
   */
  private Optional<Instant> lastPass = Optional.empty();

  /**
   * True until the first pass since the start of this process has completed. The first pass may be
   * due earlier than usual, because the node may have missed deletions while it was down (see
   * {@link ErasureSchedule#isDue}).
   */
  private boolean isFirstPass = true;

  /**
   * The delay before the next step if a pass has to check again later or a step has failed. The
   * delay doubles each time, up to a limit, and is reset when the pass makes progress.
   */
  private Duration pause = MIN_PAUSE;

  /** A sentence for the operator that describes what this node is doing or waiting for. */
  private String activity = "It is starting.";

  /**
   * The reason for the delay that was logged in the last warning. It is kept so that the same
   * reason is not logged twice in a row.
   */
  private String lastWarning = "";

  /** The views for which requests waited at the last step. Other threads read this field. */
  private volatile List<String> awaitedViews = List.of();

  private static final class Request {
    final ProjectionWait projections;

    /**
     * The names of the databases that the pass for this request has covered, including unfinished
     * copies of replicas from other nodes (see {@link ErasurePass#holdings}). Empty until a pass
     * has served the request, and cleared if {@link ErasureJob#progress} finds that another pass is
     * needed.
     */
    Optional<Set<String>> erased = Optional.empty();

    Request(ProjectionWait projections) {
      this.projections = projections;
    }

    boolean awaitsPass() {
      return erased.isEmpty() && projections.isOver();
    }
  }

  /**
   * The erasure pass that is in progress, with the facts that were recorded when it started.
   *
   * @param oldest the estimated time of the oldest deletion that the pass erases
   * @param serves the requests that were waiting for a pass when this pass started
   */
  private record Running(
      ErasurePass pass,
      Instant began,
      Instant oldest,
      List<Request> serves,
      Set<String> holdings) {}

  ErasureJob(ErasingNode node) {
    this.node = node;
    this.schedule = node.schedule();
  }

  /**
   * Returns how long ago this node missed the deadline for erasing its oldest deletion, or zero if
   * no erasure is currently overdue. This method may be called from any thread.
   */
  Duration overdue() {
    return oldestDeletion
        .map(it -> schedule.overdue(it.deletedAt(), node.now()))
        .orElse(Duration.ZERO);
  }

  List<String> awaitedViews() {
    return awaitedViews;
  }

  Progress request(String id, ProjectionWait projections) {
    requests.values().forEach(it -> it.projections.onLaterRequest(projections));
    requests.putIfAbsent(id, new Request(projections));
    if (requests.size() > MAX_REQUESTS) {
      requests.remove(requests.keySet().iterator().next());
    }
    return progress(id);
  }

  Progress progress(String id) {
    var request = requests.get(id);
    if (request == null) {
      return Progress.absent("It has not received the erasure request, or has restarted since.");
    }
    // Require another pass if the node has received a replica since the pass started, because that
    // replica may have been copied from a node that had not yet erased the deleted data.
    request.erased = request.erased.filter(it -> it.containsAll(ErasurePass.holdings(node)));
    return request.erased.isPresent()
        ? Progress.ERASED
        : new Progress(State.ERASING, request.projections.obstacle().orElse(activity));
  }

  @Override
  public Next step() {
    try {
      readOldestDeletion();
      requests.values().forEach(it -> it.projections.check(node.client(), node.wake()));
      awaitedViews =
          requests.values().stream()
              .flatMap(it -> it.projections.awaitedView().stream())
              .distinct()
              .toList();
      return running.map(this::advance).orElseGet(this::beginIfDue);
    } catch (RuntimeException e) {
      LOG.debug("A step of an erasure has failed, and will be repeated.", e);
      return waitBecause(ExceptionCauses.reasonOf(e), schedule.checkInterval());
    }
  }

  private void readOldestDeletion() {
    oldestDeletion =
        node.store()
            .pendingErasure()
            .map(
                it -> DeletionAge.of(it, oldestDeletion, schedule, node.clock().now(), node.now()));
  }

  private Next beginIfDue() {
    var now = node.now();
    var open = openRequests();
    if (open.isEmpty() && oldestDeletion.filter(it -> isDue(it, now)).isEmpty()) {
      return Next.after(schedule.checkInterval());
    }
    var oldest = oldestDeletion.map(DeletionAge::earliestDeletedAt).orElse(now);
    var holdings = ErasurePass.holdings(node);
    running = Optional.of(new Running(new ErasurePass(node), now, oldest, open, holdings));
    return Next.NOW;
  }

  private List<Request> openRequests() {
    return requests.values().stream().filter(Request::awaitsPass).toList();
  }

  private boolean isDue(DeletionAge age, Instant now) {
    var deletedAt = age.earliestDeletedAt();
    return schedule.isDue(deletedAt, age.pending().hasDroppedReplica(), isFirstPass, now)
        && lastPass.filter(it -> schedule.isTooSoon(deletedAt, it, now)).isEmpty();
  }

  private Next advance(Running current) {
    var isRequested = !openRequests().isEmpty();
    var patience = schedule.patience(current.oldest(), current.began(), isRequested, node.now());
    var next = current.pass().step(patience);
    if (next.equals(Next.END)) {
      end(current);
      return Next.NOW;
    } else if (next.equals(Next.IDLE)) {
      var longest = Collections.min(List.of(MAX_PAUSE, schedule.checkInterval()));
      return waitBecause(current.pass().activity(patience), longest);
    } else if (next.equals(Next.NOW)) {
      pause = MIN_PAUSE;
    }
    return next;
  }

  private void end(Running ended) {
    LOG.info(
        "This node has erased its deleted data, in {} ms.",
        Duration.between(ended.began(), node.now()).toMillis());
    ended.serves().forEach(request -> request.erased = Optional.of(ended.holdings()));
    running = Optional.empty();
    oldestDeletion = Optional.empty();
    lastPass = Optional.of(ended.began()).filter(it -> ended.serves().isEmpty());
    isFirstPass = false;
    pause = MIN_PAUSE;
    lastWarning = "";
  }

  private Next waitBecause(String obstacle, Duration longest) {
    activity = obstacle;
    if (!overdue().isZero() && !obstacle.equals(lastWarning)) {
      lastWarning = obstacle;
      LOG.warn(
          "This node is {} s late with erasing deleted data. {}", overdue().toSeconds(), obstacle);
    }
    var current = Collections.min(List.of(pause, longest));
    pause = current.multipliedBy(2);
    return Next.after(current);
  }
}
