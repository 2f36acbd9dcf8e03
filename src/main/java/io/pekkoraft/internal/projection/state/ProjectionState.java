package io.pekkoraft.internal.projection.state;

import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.Feed.Share;
import io.pekkoraft.internal.store.Payload;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * What the store has of one projection, apart from its rows. A projection is known by its name, and
 * has an instance for each key of its {@code ProjectionId}s. Its rows and offsets belong to a
 * <em>generation</em>. Readers get the <em>served</em> one, and a rebuild fills the next beside it.
 *
 * @param view empty if the projection stores only offsets, or has not started in this generation
 * @param formerSources what the generation before it has read, if this one was served before any
 *     instance had started in it
 * @param rebuilding the state of the generation that a rebuild is filling beside this one
 */
public record ProjectionState(
    String name,
    Header header,
    Optional<ViewState> view,
    List<Instance> instances,
    List<StoredOffset> offsets,
    SkipSummary skips,
    ProjectionGap gap,
    List<Feed> formerSources,
    Optional<ProjectionState> rebuilding) {

  public ProjectionState(
      String name,
      Header header,
      Optional<ViewState> view,
      List<Instance> instances,
      List<StoredOffset> offsets) {
    this(
        name,
        header,
        view,
        instances,
        offsets,
        SkipSummary.NONE,
        ProjectionGap.NONE,
        List.of(),
        Optional.empty());
  }

  /**
   * The part that outlasts a rebuild.
   *
   * @param buildNumber is part of all other keys, so raising it clears any number of them at once
   * @param pause of all instances
   * @param clearedIn the last generation that has been served empty. A query may go on across the
   *     switch of a rebuild, but not across a drop
   */
  public record Header(
      long buildNumber, Origin origin, Pause pause, long clearedIn, Rebuild rebuild) {
    public static final Header NONE = new Header(0, Origin.NONE, Pause.NEVER);

    /** Of a generation that is served from its beginning. */
    public Header(long buildNumber, Origin origin, Pause pause) {
      this(buildNumber, origin, pause, buildNumber, Rebuild.NEVER);
    }

    public boolean exists() {
      return origin != Origin.NONE;
    }

    /**
     * The number of a cancelled rebuild is not used again, because its commits may be late. Of two
     * live generations, one is even and one is odd, which lets two actors divide them.
     */
    public long nextBuildNumber() {
      var unused = Math.max(buildNumber, rebuild.buildNumber()) + 1;
      return unused % 2 == buildNumber % 2 ? unused + 1 : unused;
    }

    /** Whether a rebuild is filling this generation. */
    public boolean isOfRebuild() {
      return rebuild.phase() != Rebuild.Phase.NONE && rebuild.buildNumber() == buildNumber;
    }

    /** Whether this generation takes no more envelopes, so that a rebuild can pass it. */
    public boolean isFrozen() {
      return rebuild.phase() == Rebuild.Phase.SWITCHING && rebuild.buildNumber() != buildNumber;
    }

    /** The header as the generation that is being filled has it, if there is one. */
    public Optional<Header> ofRebuild() {
      return rebuild.phase() == Rebuild.Phase.NONE || rebuild.buildNumber() == buildNumber
          ? Optional.empty()
          : Optional.of(
              new Header(rebuild.buildNumber(), Origin.REBUILT, pause, clearedIn, rebuild));
    }

    public Header withOrigin(Origin next) {
      return new Header(buildNumber, next, pause, clearedIn, rebuild);
    }

    public Header withPause(Pause next) {
      return new Header(buildNumber, origin, next, clearedIn, rebuild);
    }

    public Header withRebuild(long filled, Rebuild.Phase phase) {
      var continues = filled == rebuild.buildNumber() && phase != Rebuild.Phase.NONE;
      return with(new Rebuild(filled, phase, continues ? rebuild.thaws() : 0));
    }

    /** Undoes the freeze of the served generation. The rebuild goes on. */
    public Header thawed() {
      return with(new Rebuild(rebuild.buildNumber(), Rebuild.Phase.FILLING, rebuild.thaws() + 1));
    }

    private Header with(Rebuild next) {
      return new Header(buildNumber, origin, pause, clearedIn, next);
    }
  }

  /**
   * The latest rebuild of a view.
   *
   * @param buildNumber that it fills
   * @param thaws how often the served generation was frozen for a switch that was then abandoned
   */
  public record Rebuild(long buildNumber, Phase phase, int thaws) {
    public static final Rebuild NEVER = new Rebuild(0, Phase.NONE, 0);

    /** The ordinals are part of the format on disk. */
    public enum Phase {
      /** Both generations take envelopes. */
      FILLING,
      /** The served generation is frozen. */
      SWITCHING,
      /** Its generation is served, or it was cancelled. */
      NONE
    }
  }

  /** How the generation has begun. The ordinals are part of the format on disk. */
  public enum Origin {
    /** The projection has never started, or was dropped. */
    NONE,
    CREATED,
    REBUILT,
    /**
     * Version 0.3.0 has imported the projection with an edited source. It can't run until it is
     * rebuilt.
     */
    OUTDATED
  }

  /**
   * The last order to pause or to resume.
   *
   * @param at the offset of its write
   */
  public record Pause(boolean isPaused, long at) {
    public static final Pause NEVER = new Pause(false, 0);
  }

  /**
   * @param sources the queries of this store that it reads; none if it has another source
   * @param isGivenUp whether an operator has retired the instance with {@code ctl retire}. It keeps
   *     its sources and its offset, so that it repeats no event if it starts again
   */
  public record Instance(
      String key, Pause pause, List<Feed> sources, SliceOwnership ownership, boolean isGivenUp) {
    public Instance(String key, Pause pause, List<Feed> sources, SliceOwnership ownership) {
      this(key, pause, sources, ownership, false);
    }

    public Instance withGivenUp(boolean next) {
      return new Instance(key, pause, sources, ownership, next);
    }

    /** An instance that has had no {@link SliceHandover}. */
    public Instance(String key, Pause pause, List<Feed> sources) {
      this(key, pause, sources, SliceOwnership.of(sources));
    }

    public Instance withPause(Pause next) {
      return new Instance(key, next, sources, ownership, isGivenUp);
    }

    public Instance withShares(List<Share> next) {
      return withOwnership(ownership.withShares(next));
    }

    public Instance withOwnership(SliceOwnership next) {
      return new Instance(key, pause, sources, next, isGivenUp);
    }

    /** Whether one of its shares lies within its sources, so that its offset counts for it. */
    public boolean reads(Share share) {
      return share.feed().without(sources).isEmpty();
    }

    public List<Share> readShares() {
      return ownership.shares().stream().filter(this::reads).toList();
    }

    /** Its slices of one query. A source with too many queries to record has all of them. */
    public List<Share> sharesOf(Feed query) {
      return sources.contains(query)
          ? readShares().stream().flatMap(it -> it.within(List.of(query)).stream()).toList()
          : List.of(new Share(query, 0));
    }

    /** The slices of its sources that other instances own. */
    public List<Feed> missingSlices() {
      return Feed.without(sources.stream().filter(Feed::isBySlices).toList(), ownership.feeds());
    }

    /**
     * Whether others have taken over all its work. It stays recorded, so that the revisions of its
     * offset never repeat.
     */
    public boolean isRetired() {
      return !sources.isEmpty()
          && sources.stream().allMatch(Feed::isBySlices)
          && readShares().isEmpty();
    }
  }

  /**
   * How far a source is processed.
   *
   * @param key of the instance or the partition
   * @param isOfPartition whether it is an entry of a {@code MergeableOffset}. All instances share
   *     those, because a partition of Kafka moves between them
   * @param revision rises by one with each commit; 0 before the first
   * @param run identifies the run of the instance that has committed it
   * @param value empty before the first envelope
   */
  public record StoredOffset(
      String key, boolean isOfPartition, long revision, long run, Optional<Payload> value) {
    public static StoredOffset initial(String key, boolean isOfPartition) {
      return new StoredOffset(key, isOfPartition, 0, 0, Optional.empty());
    }

    public StoredOffset next(long byRun, Optional<Payload> newValue) {
      return new StoredOffset(key, isOfPartition, revision + 1, byRun, newValue);
    }
  }

  /** This generation, and the one that a rebuild is filling. */
  public List<ProjectionState> live() {
    return rebuilding.map(next -> List.of(this, next)).orElse(List.of(this));
  }

  /** The state of a generation, unless that has ended. */
  public Optional<ProjectionState> in(long buildNumber) {
    return live().stream().filter(it -> it.header.buildNumber() == buildNumber).findFirst();
  }

  public Optional<Instance> instance(String key) {
    return instances.stream().filter(instance -> instance.key().equals(key)).findFirst();
  }

  public Instance instanceOrNew(String key) {
    return instance(key).orElse(new Instance(key, Pause.NEVER, List.of()));
  }

  /** Adds an instance, or replaces the one with its key. */
  public ProjectionState with(Instance instance) {
    var others = instances.stream().filter(it -> !it.key().equals(instance.key()));
    return with(Stream.concat(others, Stream.of(instance)).toList(), offsets);
  }

  /** Adds the offset of an instance, or replaces it. */
  ProjectionState with(StoredOffset offset) {
    var others = offsets.stream().filter(it -> !it.equals(offsetOf(offset.key())));
    return with(instances, Stream.concat(others, Stream.of(offset)).toList());
  }

  private ProjectionState with(List<Instance> nextInstances, List<StoredOffset> nextOffsets) {
    return new ProjectionState(
        name, header, view, nextInstances, nextOffsets, skips, gap, formerSources, rebuilding);
  }

  /** The offset of an instance, as opposed to those of partitions. */
  public StoredOffset offsetOf(String key) {
    return offsets.stream()
        .filter(it -> it.key().equals(key) && !it.isOfPartition())
        .findFirst()
        .orElse(StoredOffset.initial(key, false));
  }

  /** Whether it has this revision of an offset, or a later one. */
  public boolean hasReached(StoredOffset offset) {
    return offsets.stream()
        .filter(it -> it.key().equals(offset.key()) && it.isOfPartition() == offset.isOfPartition())
        .anyMatch(it -> it.revision() >= offset.revision());
  }

  /** Of the order to an instance and the order to all instances, the later one counts. */
  public Pause pauseOf(Optional<String> key) {
    return key.flatMap(this::instance)
        .map(Instance::pause)
        .filter(own -> own.at() > header.pause().at())
        .orElse(header.pause());
  }
}
