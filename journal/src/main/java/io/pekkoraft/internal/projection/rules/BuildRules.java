package io.pekkoraft.internal.projection.rules;

import io.pekkoraft.internal.projection.state.ProjectionRequests.ChangeRebuild;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Clear;
import io.pekkoraft.internal.projection.state.ProjectionState.Header;
import io.pekkoraft.internal.projection.state.ProjectionState.Origin;
import io.pekkoraft.internal.projection.state.ProjectionState.Pause;
import io.pekkoraft.internal.projection.state.ProjectionState.Rebuild.Phase;
import io.pekkoraft.internal.projection.state.SourcePositions;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.ProjectionIds;
import io.pekkoraft.internal.store.SweepRequests.Swept;
import io.pekkoraft.internal.store.replica.ReadHandle;
import io.pekkoraft.internal.store.schema.Keys;
import io.pekkoraft.internal.store.schema.KeysToDelete;
import io.pekkoraft.internal.store.schema.MutationBuilder;
import io.pekkoraft.internal.store.schema.RequestDecision;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.List;
import java.util.function.BiPredicate;
import java.util.function.BinaryOperator;
import java.util.stream.Stream;
import org.apache.pekko.Done;

/**
 * Starts, switches and discards the builds of a projection. A <em>build</em> consists of the
 * offsets and rows of a projection since it was created or since a rebuild started.
 *
 * <p>The header record of a projection names at most two builds: the served build, which readers
 * use, and a build with a higher number that a rebuild is filling. The keys that belong to a build
 * contain its build number. A single write of the header can therefore switch readers to the
 * rebuilt view (the tables that the projection fills), or hide any number of rows when the
 * projection is dropped. The keys of discarded builds are deleted afterwards by the <em>sweep</em>,
 * which runs in the background, one batch at a time.
 */
final class BuildRules {
  private static final BinaryOperator<byte[]> LOWER = BinaryOperator.minBy(Arrays::compareUnsigned);
  private static final BinaryOperator<byte[]> HIGHER =
      BinaryOperator.maxBy(Arrays::compareUnsigned);

  private final String name;
  private final Header header;
  private final ReadHandle store;

  /**
   * The key of the record that marks the projection as needing a sweep. The value of that record is
   * the key at which the sweep continues, so that a batch does not have to scan over the keys that
   * earlier batches have deleted.
   */
  private final byte[] sweepMark;

  BuildRules(String name, Header header, ReadHandle store) {
    this.name = name;
    this.header = header;
    this.store = store;
    this.sweepMark = new Keys(ProjectionIds.idOf(name)).sweepMark();
  }

  RequestDecision<Header> decide(ChangeRebuild request) {
    return replaceHeader(after(request));
  }

  private Header after(ChangeRebuild request) {
    var buildNumber = request.buildNumber();
    var isNext = header.exists() && buildNumber == header.nextBuildNumber();
    var rebuild = header.ofRebuild().filter(it -> it.buildNumber() == buildNumber);
    var isCurrent = rebuild.isPresent() && request.thaws() == header.rebuild().thaws();
    var switched = rebuild.map(it -> it.withRebuild(buildNumber, Phase.NONE)).orElse(header);
    return switch (request.step()) {
      case BEGIN -> isNext ? header.withRebuild(buildNumber, Phase.FILLING) : header;
      case FREEZE ->
          isNext || isCurrent ? header.withRebuild(buildNumber, Phase.SWITCHING) : header;
      case SWITCH -> isCurrent && header.isFrozen() ? switched : header;
      case THAW -> isCurrent && header.isFrozen() ? header.thawed() : header;
      case FINISH -> switched;
      case CANCEL -> rebuild.isPresent() ? header.withRebuild(buildNumber, Phase.NONE) : header;
    };
  }

  RequestDecision<Done> clear(Clear request) {
    if (request.buildNumber() != header.buildNumber()) {
      return change -> Done.done();
    }
    var replacement =
        replaceHeader(
            request.drops()
                ? new Header(header.nextBuildNumber(), Origin.NONE, Pause.NEVER)
                : new Header(header.nextBuildNumber(), Origin.REBUILT, header.pause()));
    return change -> {
      replacement.applyTo(change);
      return Done.done();
    };
  }

  private RequestDecision<Header> replaceHeader(Header next) {
    var ended =
        live(header)
            .filter(buildNumber -> live(next).noneMatch(buildNumber::equals))
            .map(buildNumber -> new ProjectionKeys(name, buildNumber))
            .toList();
    var sweepFrom =
        Stream.concat(store.get(sweepMark).stream(), ended.stream().map(keys -> keys.prefix))
            .reduce(LOWER);
    var formerSources = formerSourcesOf(next);
    return change -> {
      if (!next.equals(header)) {
        change.put(ProjectionKeys.header(name), ProjectionRecords.encode(next));
      }
      if (!formerSources.isEmpty()) {
        var key = new ProjectionKeys(name, next.buildNumber()).formerSources();
        change.put(key, ProjectionRecords.encodeFeeds(formerSources));
      }
      if (!ended.isEmpty()) {
        // Delete one key of each discarded build immediately, instead of leaving all keys to the
        // sweep. A replica must erase deleted data from its files by a deadline. It has one
        // deadline for all its data, which counts from the oldest deletion that it has not erased
        // yet. Deleting one key now therefore starts the clock, even if the sweep begins much
        // later.
        ended.forEach(keys -> change.delete(keys.view()));
        change.put(sweepMark, sweepFrom.orElseThrow());
        change.followWith(MutationBuilder.FollowUp.SWEEP);
      }
      return next;
    };
  }

  /**
   * Returns the sources (tags and entity types) of the currently served build if {@code next}
   * replaces it with a build that has no recorded sources yet, for example because no instance has
   * started. Otherwise, or if the projection is being dropped, the list is empty. An instance is
   * the part of a projection that has one {@code ProjectionId}.
   *
   * <p>These sources are stored with the new build, so that the store knows which sources that
   * build still has to read. When an entity deletes events that a projection still has to read, the
   * store keeps them for that projection for a limited time. The stored sources make this work
   * before the first instance has started. They also let the projection's status report the sources
   * that no instance reads yet.
   */
  private List<Feed> formerSourcesOf(Header next) {
    if (!next.exists() || next.buildNumber() == header.buildNumber()) {
      return List.of();
    }
    var before = StoredBuild.stateOf(name, store);
    var hasStarted = before.in(next.buildNumber()).filter(it -> !SourcePositions.of(it).isEmpty());
    return hasStarted.isPresent() ? List.of() : SourcePositions.sourcesOf(before);
  }

  private static Stream<Long> live(Header header) {
    return Stream.concat(Stream.of(header), header.ofRebuild().stream()).map(Header::buildNumber);
  }

  /**
   * Deletes the next batch of keys of discarded builds. These keys sort either below the served
   * build, or between the served build and the build that a rebuild is filling (or would fill
   * next).
   */
  RequestDecision<Swept> sweep() {
    var garbage = new KeysToDelete();
    var visited = new ArrayDeque<byte[]>();
    BiPredicate<byte[], byte[]> collect =
        (key, value) -> {
          visited.add(key);
          return garbage.offer(key, value.length, List.of());
        };
    long end = header.ofRebuild().map(Header::buildNumber).orElse(header.nextBuildNumber());
    var mark = store.get(sweepMark).orElse(prefixOf(end));
    scan(mark, prefixOf(header.buildNumber()), collect);
    if (!garbage.hasMore()) {
      scan(HIGHER.apply(mark, prefixOf(header.buildNumber() + 1)), prefixOf(end), collect);
    }
    return change -> {
      garbage.deleteIn(change);
      if (garbage.hasMore()) {
        change.put(sweepMark, visited.getLast());
        change.followWith(MutationBuilder.FollowUp.SWEEP);
      } else {
        change.delete(sweepMark);
      }
      return new Swept(!garbage.hasMore(), List.of());
    };
  }

  private void scan(byte[] from, byte[] to, BiPredicate<byte[], byte[]> visitor) {
    if (Arrays.compareUnsigned(from, to) < 0) {
      store.scan(from, to, visitor);
    }
  }

  private byte[] prefixOf(long buildNumber) {
    return new ProjectionKeys(name, buildNumber).prefix;
  }
}
