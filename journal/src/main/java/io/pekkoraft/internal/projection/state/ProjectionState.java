package io.pekkoraft.internal.projection.state;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.Feed.Share;
import io.pekkoraft.internal.store.Payload;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The state that the event store keeps for one projection. It does not include the rows of its view
 * (the read model that the projection fills), nor the list of its skipped envelopes. A projection
 * is identified by its name, and has one instance for each key of its {@code ProjectionId}s.
 *
 * <p>The offsets and rows of a projection belong to a <em>build</em>, which starts when the
 * projection is created or rebuilt. Readers see the <em>served</em> build. The rebuild of a view
 * fills a second build next to the served build, and the readers switch to the second build when
 * the rebuild finishes. An object of this class describes one build, and refers to the second build
 * through {@code rebuilding}.
 *
 * <p>A {@link Feed} describes what one query of the store reads, such as a tag or a slice range of
 * an entity type.
 *
 * @param view the state of the view, or empty if the projection stores only offsets or has not
 *     started in this build
 * @param skips the summary of the envelopes that the build has skipped, that is, passed without
 *     processing them
 * @param gap the information about events that the build has missed, for example deleted events
 *     that were physically removed before the build had read them
 * @param formerSources the tags and entity types that the previous build read. They tell the store
 *     what this build has to read, even before its instances have started. They are recorded only
 *     if this build became the served build before any of its instances had started to read from
 *     this store. For example, the rebuild of a projection without a view replaces the served build
 *     at once
 * @param rebuilding the state of the build that a rebuild is filling next to this build, or empty
 *     if there is no such build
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
   * The number and origin of a build, together with the state that all builds of the projection
   * share. The store keeps one header per projection, that of the served build. {@link #ofRebuild}
   * derives the header of the second build from it.
   *
   * @param buildNumber the number of the build. It is part of the stored keys of the build's
   *     offsets and rows, so increasing it discards all of them at once
   * @param pause the latest request to pause or resume all instances
   * @param clearedIn the number of the latest build that was served from its start. The number
   *     changes when the projection is cleared, which means that an empty build replaces the served
   *     build at once. For example, dropping (deleting) a projection clears it. A query that reads
   *     a view page by page fails if this number changes between two pages. The switch to a rebuild
   *     does not change the number, so the query can continue across that switch
   */
  public record Header(
      @JsonProperty("generation") long buildNumber,
      Origin origin,
      Pause pause,
      long clearedIn,
      Rebuild rebuild) {
    public static final Header NONE = new Header(0, Origin.NONE, Pause.NEVER);

    /** Creates the header of a build that is served from its start, while it is still empty. */
    public Header(long buildNumber, Origin origin, Pause pause) {
      this(buildNumber, origin, pause, buildNumber, Rebuild.NEVER);
    }

    public boolean exists() {
      return origin != Origin.NONE;
    }

    /**
     * Returns the number for the next build. The number of a canceled rebuild is not reused,
     * because writes of that rebuild may still arrive at the store.
     *
     * <p>The result is odd if this build's number is even, and vice versa. Each instance of a
     * projection with a view runs two actors: one for the builds with even numbers, and one for the
     * builds with odd numbers. During a rebuild, each of the two builds therefore has its own
     * actor, and the actors need no coordination.
     */
    public long nextBuildNumber() {
      var unused = Math.max(buildNumber, rebuild.buildNumber()) + 1;
      return unused % 2 == buildNumber % 2 ? unused + 1 : unused;
    }

    /** Returns true if a rebuild is filling this build. */
    public boolean isOfRebuild() {
      return rebuild.phase() != Rebuild.Phase.NONE && rebuild.buildNumber() == buildNumber;
    }

    /**
     * Returns true if this build is frozen: it commits no further envelopes, so that a rebuild can
     * catch up with it.
     */
    public boolean isFrozen() {
      return rebuild.phase() == Rebuild.Phase.SWITCHING && rebuild.buildNumber() != buildNumber;
    }

    /**
     * Returns the header of the build that a rebuild is filling, or empty if no rebuild is in
     * progress or this is already that build's header.
     */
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

    /** Returns a header in which the served build is no longer frozen. The rebuild continues. */
    public Header thawed() {
      return with(new Rebuild(rebuild.buildNumber(), Rebuild.Phase.FILLING, rebuild.thaws() + 1));
    }

    private Header with(Rebuild next) {
      return new Header(buildNumber, origin, pause, clearedIn, next);
    }
  }

  /**
   * The state of the latest rebuild of a view.
   *
   * @param buildNumber the number of the build that the rebuild fills
   * @param thaws the number of times that this rebuild has returned from {@link Phase#SWITCHING} to
   *     {@link Phase#FILLING}, or 0 once the rebuild has ended. A request to switch includes this
   *     number, so that the store can ignore a delayed request from an abandoned attempt
   */
  public record Rebuild(@JsonProperty("generation") long buildNumber, Phase phase, int thaws) {
    public static final Rebuild NEVER = new Rebuild(0, Phase.NONE, 0);

    /** The phase of a rebuild. The ordinals are part of the on-disk format. */
    public enum Phase {
      /** Both the served build and the new build process envelopes. */
      FILLING,
      /**
       * The served build is frozen, normally so that the new build can catch up before the readers
       * switch to it.
       */
      SWITCHING,
      /**
       * No rebuild is in progress. The latest rebuild, if there was one, has finished or was
       * canceled.
       */
      NONE
    }
  }

  /** How a build was started. The ordinals are part of the on-disk format. */
  public enum Origin {
    /** The projection has never started, or was dropped. */
    NONE,
    CREATED,
    REBUILT,
    /**
     * The projection was imported by version 0.3.0 from an export in which the events or durable
     * states of its source had been edited. The projection cannot run until it is rebuilt.
     */
    OUTDATED
  }

  /**
   * The latest request to pause or resume a projection or an instance.
   *
   * @param at the position of the write that stored the request, in the order of all writes to the
   *     event store, or 0 if there has been no request. An import from an export file sets the
   *     value to 1 or 2 instead. Of two requests, the later has the higher value
   */
  public record Pause(boolean isPaused, long at) {
    public static final Pause NEVER = new Pause(false, 0);
  }

  /**
   * The stored state of one projection instance.
   *
   * <p>When the application changes the slice ranges of its instances, slices move from one
   * instance to another in a <em>handover</em> ({@link SliceHandover}). An instance that has
   * stopped reading a slice still owns it until another instance takes it over, so that the next
   * owner knows where to continue.
   *
   * @param key the key of the instance's {@code ProjectionId}
   * @param sources the queries of this store that the instance reads, such as tags or slice ranges.
   *     Only a limited number of queries is listed individually. An external source, such as Kafka,
   *     is not listed
   * @param ownership the slices that the instance <em>owns</em>, which means that it records how
   *     far they are processed. The instance has one {@link Share} for each such range of slices
   * @param isGivenUp true if the instance has been declared to no longer run, for example with
   *     {@code ctl retire}. The instance keeps its sources and its offset, so that it repeats no
   *     event if it starts again. The flag is cleared when the instance registers with the store
   *     again, for example when it starts
   */
  public record Instance(
      String key, Pause pause, List<Feed> sources, SliceOwnership ownership, boolean isGivenUp) {
    public Instance(String key, Pause pause, List<Feed> sources, SliceOwnership ownership) {
      this(key, pause, sources, ownership, false);
    }

    public Instance withGivenUp(boolean next) {
      return new Instance(key, pause, sources, ownership, next);
    }

    /**
     * Creates an instance that owns exactly the slices that it reads, because it has not taken part
     * in a handover.
     */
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

    /**
     * Returns true if the given share (a slice range that the instance owns) is within the
     * instance's sources, so that the instance's offset applies to it. Returns false for a share
     * that the instance has stopped reading, but that no other instance has taken over yet.
     */
    public boolean reads(Share share) {
      return share.feed().without(sources).isEmpty();
    }

    public List<Share> readShares() {
      return ownership.shares().stream().filter(this::reads).toList();
    }

    /**
     * Returns the slice ranges of a query that this instance owns. The store records only a limited
     * number of an instance's queries in {@link #sources}. For a query that is not recorded there,
     * the result covers all slices of the query.
     */
    public List<Share> sharesOf(Feed query) {
      return sources.contains(query)
          ? readShares().stream().flatMap(it -> it.within(List.of(query)).stream()).toList()
          : List.of(new Share(query, 0));
    }

    /** Returns the slice ranges of this instance's sources that other instances still own. */
    public List<Feed> missingSlices() {
      return Feed.without(sources.stream().filter(Feed::isBySlices).toList(), ownership.feeds());
    }

    /**
     * Returns true if the instance reads only slice ranges but owns none of their slices, normally
     * because other instances have taken them all over in a {@link SliceHandover}. Such an instance
     * stays in the store, so that the {@linkplain StoredOffset#revision revisions} of its offset
     * never repeat. Despite its name, this method is unrelated to the command {@code ctl retire},
     * which sets {@link #isGivenUp}.
     */
    public boolean isRetired() {
      return !sources.isEmpty()
          && sources.stream().allMatch(Feed::isBySlices)
          && readShares().isEmpty();
    }
  }

  /**
   * The stored offset of an instance, or of one partition of an external source such as a Kafka
   * topic. The offset records how far the source has been processed.
   *
   * @param key the key of the instance or the partition
   * @param isOfPartition true if this is an entry of a {@code MergeableOffset}. All instances share
   *     such entries, because a Kafka partition can move between instances
   * @param revision a number that increases by one with each write of this offset, and is 0 before
   *     the first write
   * @param run the number of the run that committed the offset. A run lasts from a start of the
   *     instance until its next restart. The value is 0 if the offset was set manually or imported.
   *     It is {@link SliceHandover#RUN} if the store itself wrote the offset, for example when it
   *     moved slices between instances
   * @param value the serialized offset, or empty if there is none, for example because it was
   *     cleared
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

  /** Returns this build, followed by the build that a rebuild is filling, if there is one. */
  public List<ProjectionState> live() {
    return rebuilding.map(next -> List.of(this, next)).orElse(List.of(this));
  }

  /**
   * Returns the state of the build with the given number, or empty if it is neither this build nor
   * the build that a rebuild is filling.
   */
  public Optional<ProjectionState> in(long buildNumber) {
    return live().stream().filter(it -> it.header.buildNumber() == buildNumber).findFirst();
  }

  public Optional<Instance> instance(String key) {
    return instances.stream().filter(instance -> instance.key().equals(key)).findFirst();
  }

  public Instance instanceOrNew(String key) {
    return instance(key).orElse(new Instance(key, Pause.NEVER, List.of()));
  }

  /** Returns a copy with the given instance, which replaces any instance with the same key. */
  public ProjectionState with(Instance instance) {
    var others = instances.stream().filter(it -> !it.key().equals(instance.key()));
    return with(Stream.concat(others, Stream.of(instance)).toList(), offsets);
  }

  /**
   * Returns a copy with the given offset, which replaces any previous offset of the same instance.
   */
  ProjectionState with(StoredOffset offset) {
    var others = offsets.stream().filter(it -> !it.equals(offsetOf(offset.key())));
    return with(instances, Stream.concat(others, Stream.of(offset)).toList());
  }

  private ProjectionState with(List<Instance> nextInstances, List<StoredOffset> nextOffsets) {
    return new ProjectionState(
        name, header, view, nextInstances, nextOffsets, skips, gap, formerSources, rebuilding);
  }

  /**
   * Returns the offset of the instance with the given key, or an initial offset if none is stored.
   * The offsets of partitions are ignored.
   */
  public StoredOffset offsetOf(String key) {
    return offsets.stream()
        .filter(it -> it.key().equals(key) && !it.isOfPartition())
        .findFirst()
        .orElse(StoredOffset.initial(key, false));
  }

  /** Returns true if this state contains the given offset's revision or a later revision. */
  public boolean hasReached(StoredOffset offset) {
    return offsets.stream()
        .filter(it -> it.key().equals(offset.key()) && it.isOfPartition() == offset.isOfPartition())
        .anyMatch(it -> it.revision() >= offset.revision());
  }

  /**
   * Returns the pause state that is in effect for an instance, or for the whole projection if the
   * key is empty. If there is both a request for the instance and a request for all instances, the
   * later request applies.
   */
  public Pause pauseOf(Optional<String> key) {
    return key.flatMap(this::instance)
        .map(Instance::pause)
        .filter(own -> own.at() > header.pause().at())
        .orElse(header.pause());
  }
}
