package io.pekkoraft.internal.projection.rules;

import io.pekkoraft.internal.core.common.util.PrintableText;
import io.pekkoraft.internal.projection.state.ProjectionRequests.AwaitView;
import io.pekkoraft.internal.projection.state.ProjectionRequests.WaitReply;
import io.pekkoraft.internal.projection.state.ProjectionState;
import io.pekkoraft.internal.projection.state.SourceStarts;
import io.pekkoraft.internal.projection.state.UnprocessedEvents;
import io.pekkoraft.internal.projection.state.WaitGoal;
import io.pekkoraft.internal.store.Feed.Position;
import io.pekkoraft.internal.store.FeedRequests.FindBacklog;
import io.pekkoraft.internal.store.FeedRequests.FindDeletions;
import io.pekkoraft.internal.store.FeedRequests.LocateEvent;
import io.pekkoraft.internal.store.WaitRequests.InstanceOffset;
import io.pekkoraft.internal.store.WaitRequests.Obstacle;
import io.pekkoraft.internal.store.schema.GroupReads;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Decides whether a view (a set of tables that a projection fills) includes the writes that a
 * reader is waiting for. The reader's {@link WaitGoal} is either a particular event or everything
 * that was acknowledged when the wait started. A <em>build</em> is one set of the view's rows and
 * offsets. During a rebuild, a view has two builds. This class examines only the <em>served</em>
 * build, which is the one that readers use.
 *
 * <p>Each instance of the projection reads the <em>entries</em> (events or durable states) of one
 * or more <em>feeds</em>, such as a tag or a slice range of an entity type. It would be wrong to
 * require that the offset of each instance has reached the offset of the goal, because a feed may
 * be idle. This class therefore looks for the last entry of the feed up to the goal. For example,
 * suppose that the goal is offset 900 and an instance is at 700. If its feed has no entry from 701
 * to 900, the instance is not behind. If the last such entry is 820, the reader waits until the
 * instance has committed 820. In a feed of durable states, entries after the goal count too,
 * because a state moves to a new offset with each change.
 *
 * <p>This class sees only the data of the Raft group that stores the view. If other Raft groups
 * would have to be searched for unprocessed entries, this class leaves the decision to the reader's
 * node. It can also do so if the view is not behind, but may lack events. For example, the
 * projection may have <em>skipped</em> the awaited event because its handler failed, or an event
 * may have been deleted before the projection read it.
 */
final class WaitRules {
  /**
   * A feed in which the view has not reached the goal.
   *
   * @param part the feed, and the offset up to which the view has processed it
   * @param neededTo the offset up to which the view must process the feed
   */
  private record Behind(Position part, long neededTo) {}

  private final AwaitView request;
  private final StoredBuild build;
  private final GroupReads source;
  private final long asOf;
  private final ProjectionState state;
  private final WaitGoal goal;

  private WaitRules(AwaitView request, StoredBuild build) {
    this.request = request;
    this.build = build;
    this.source = new GroupReads(build.store());
    this.asOf = build.progress().asOf();
    this.state = build.progress().state();
    this.goal = request.isOnlyGroup() ? withOffset(request.goal()) : request.goal();
  }

  static WaitReply answer(AwaitView request, StoredBuild served) {
    return new WaitRules(request, served).answer();
  }

  private WaitGoal withOffset(WaitGoal wanted) {
    if (wanted instanceof WaitGoal.Event event) {
      return event.place().isPresent()
          ? event
          : event.at(
              source.locateEvent(new LocateEvent(event.persistenceId(), event.sequenceNr())));
    }
    return ((WaitGoal.Current) wanted).endingAt(asOf);
  }

  private WaitReply answer() {
    if (goal instanceof WaitGoal.Event event && !event.wasWritten()) {
      return WaitReply.undecided(goal, state, /* hasSkipped= */ false);
    }
    var positions = build.progress().positions();
    var unread = goal.unreadSource(positions);
    if (unread.isPresent()) {
      return WaitGoal.hasForeignSource(state)
          ? WaitReply.undecided(goal, state, /* hasSkipped= */ false)
          : WaitReply.blocked(goal, notStarted(unread.get(), positions));
    }
    var open = goal.openParts(positions);
    var behind = knownToBeBehind(open).or(() -> foundToBeBehind(open));
    if (behind.isPresent()) {
      return WaitReply.blocked(goal, obstacleOf(behind.get()));
    }
    var hasSkipped = hasSkipped();
    var isCertain = !hasSkipped && !mayBeIncomplete() && hasNothingLeft(open);
    return isCertain ? WaitReply.included(goal) : WaitReply.undecided(goal, state, hasSkipped);
  }

  private Optional<Behind> knownToBeBehind(List<Position> open) {
    for (var part : open) {
      if (goal.endsIn(part.feed())) {
        return Optional.of(new Behind(part, goal.upTo()));
      }
      for (var entry : request.entries()) {
        if (entry.position().feed().equals(part.feed())
            && part.processedTo() < entry.lastOffset()) {
          return Optional.of(new Behind(part, entry.lastOffset()));
        }
      }
    }
    return Optional.empty();
  }

  /**
   * Searches the group's data for a feed that has unprocessed entries up to the goal, so that the
   * reader can wait for that feed. If there are several, the method chooses the feed that is
   * furthest behind, because the others will probably have caught up by the end of that wait.
   * Returns empty without a search if other Raft groups store events too.
   */
  private Optional<Behind> foundToBeBehind(List<Position> open) {
    if (!request.isOnlyGroup()) {
      return Optional.empty();
    }
    for (var part : open.stream().sorted(Comparator.comparing(Position::processedTo)).toList()) {
      var backlog = source.findBacklog(new FindBacklog(0, List.of(part), goal.upTo(), false));
      if (!backlog.isEmpty()) {
        return Optional.of(new Behind(part, backlog.waiting().get(0).lastOffset()));
      }
    }
    return Optional.empty();
  }

  /**
   * Returns true if nothing is left for the view to process in the given feeds. The caller has
   * already found no unprocessed entries in these feeds. That alone is not sufficient, because an
   * event may have been deleted, and have disappeared from its feed, before the view read it. The
   * result is false if the method cannot be certain.
   */
  private boolean hasNothingLeft(List<Position> open) {
    var needed = SourceStarts.neededAfter(state, open);
    return request.isOnlyGroup()
        ? source.findDeletions(new FindDeletions(0, needed, false)).isEmpty()
        : open.isEmpty();
  }

  private boolean mayBeIncomplete() {
    return UnprocessedEvents.ofAnyEntity(state).isPresent()
        || state.gap().acceptedTo() > 0
        || goal instanceof WaitGoal.Event event
            && (event.wasGone() || !event.givenUpParts(state).isEmpty());
  }

  /**
   * Returns true if the goal is an event, and the projection's list of skips has a record that may
   * refer to that event or to an earlier event of its entity. The reader's node then fails the
   * wait. A record in that list does not always identify the skipped event exactly.
   *
   * <p>The list is ignored for {@link WaitGoal.Current}. That goal covers all earlier writes, so a
   * single skip would otherwise make every later wait of that kind fail.
   */
  private boolean hasSkipped() {
    return goal instanceof WaitGoal.Event event
        && state.skips().count() > 0
        && new SkipRules(build.keys(), build.store()).list().stream().anyMatch(event::mayLack);
  }

  private Obstacle notStarted(String source, List<Position> positions) {
    var read = positions.stream().map(it -> it.feed().name()).distinct().limit(10).toList();
    var text =
        "No instance has begun to read "
            + source
            + " from this event store: it has not started, or the view has another source. So far,"
            + " the view reads "
            + (read.isEmpty() ? "nothing" : read)
            + ".";
    return new Obstacle(text, asOf, Optional.empty());
  }

  private Obstacle obstacleOf(Behind behind) {
    var served = state.header().buildNumber();
    var awaited =
        behind.part().instance().map(key -> new InstanceOffset(served, key, behind.neededTo()));
    return new Obstacle(describe(behind.part(), behind.neededTo()), asOf, awaited);
  }

  private String describe(Position position, long neededTo) {
    var feed = position.feed();
    if (position.instance().isEmpty()) {
      var slices = "slices " + feed.minSlice() + " to " + feed.maxSlice() + " of ";
      return "No instance reads " + (feed.isBySlices() ? slices : "") + "\"" + feed.name() + "\".";
    }
    var isPaused = state.pauseOf(position.instance()).isPaused();
    var place =
        position.offset().isPresent()
            ? "was at offset " + position.processedTo() + ", and must reach " + neededTo
            : "has an offset that is not a Sequence offset of this event store";
    var key = position.instance().get();
    return isPaused
        ? "Instance " + PrintableText.line(key) + " is paused. It " + place + "."
        : "Instance "
            + PrintableText.line(key)
            + " "
            + place
            + ". It is behind, or its handler keeps failing.";
  }
}
