package io.pekkoraft.internal.projection.rules;

import static io.pekkoraft.internal.store.schema.RequestRules.result;

import io.pekkoraft.internal.projection.state.ProjectionHolds;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Backfill;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ChangeConsent;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ChangeRebuild;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ClaimSlices;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Clear;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Commit;
import io.pekkoraft.internal.projection.state.ProjectionRequests.FixStart;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ImportProjection;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ListProjections;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ListUnswept;
import io.pekkoraft.internal.projection.state.ProjectionRequests.OrderSkip;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Outcome;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Read;
import io.pekkoraft.internal.projection.state.ProjectionRequests.RecordGap;
import io.pekkoraft.internal.projection.state.ProjectionRequests.RecordRejection;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Register;
import io.pekkoraft.internal.projection.state.ProjectionRequests.RetireInstance;
import io.pekkoraft.internal.projection.state.ProjectionRequests.RollBack;
import io.pekkoraft.internal.projection.state.ProjectionRequests.SetPaused;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Transaction;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Write;
import io.pekkoraft.internal.store.DeletionHolds;
import io.pekkoraft.internal.store.EventRequest.ProjectionRequest;
import io.pekkoraft.internal.store.replica.ReadHandle;
import io.pekkoraft.internal.store.schema.ProjectionDecider;
import io.pekkoraft.internal.store.schema.RequestDecision;
import java.util.LinkedHashMap;
import java.util.Optional;
import java.util.function.BiFunction;
import org.apache.pekko.Done;

/**
 * The entry point through which the writer of an event group handles projection requests. An event
 * group is a Raft group of the event store, and its writer is the actor that validates requests on
 * the group's leader.
 *
 * <p>This class selects the build that a request names, and passes the request to the rules class
 * that is responsible for it. A projection can fill tables in the event store. A <em>build</em>
 * consists of the offsets and table rows that a projection has stored since it was created or since
 * a rebuild started.
 *
 * <p>A projection stores its changed rows and its new offsets together, in a <em>commit</em>. A
 * commit that is too large for one Raft command is normally applied in several batches. Its
 * remaining batches are applied before any other write to the same projection: see {@link
 * LargeChangeRules}.
 */
public final class ProjectionRules {
  /** The interface through which the writers of the event store call these rules. */
  public static final ProjectionDecider DECIDER =
      new Decider((read, store) -> new StoredBuild(read.name(), read.inBuild(), store));

  private final StoredBuild build;

  private ProjectionRules(StoredBuild build) {
    this.build = build;
  }

  private static RequestDecision<?> decide(Write<?> write, ReadHandle store) {
    var build = new StoredBuild(write.name(), write.inBuild(), store);
    var rules = new ProjectionRules(build);
    return LargeChangeRules.finish(build).orElseGet(() -> rules.decideWrite(write));
  }

  private static RequestDecision<?> decide(Read<?> read, StoredBuild build) {
    return LargeChangeRules.mustWait(read, build)
        ? LargeChangeRules::waitForSweep
        : result(read.answerBy(new ProjectionReadRules(build)));
  }

  /**
   * Performs one step of a projection's background work. The step applies the next batch of an
   * unfinished large commit if there is one. Otherwise it deletes stored data of builds that are no
   * longer needed, for example because a rebuild has replaced them.
   */
  private static RequestDecision<?> sweep(String name, ReadHandle store) {
    var served = StoredBuild.served(name, store);
    return LargeChangeRules.finish(served)
        .orElseGet(() -> new ProjectionRules(served).builds().sweep());
  }

  private RequestDecision<?> decideWrite(Write<?> request) {
    return switch (request) {
      case Commit commit -> commit(commit);
      case ClaimSlices claim ->
          build.is(claim.buildNumber()) ? instances().claim(claim.key()) : result(Done.done());
      case RetireInstance retire -> retireInstance(retire);
      case Backfill backfill -> backfill(backfill);
      case OrderSkip skip -> orderSkip(skip);
      case ChangeRebuild change -> builds().decide(change);
      case Clear clear -> builds().clear(clear);
      case Register register -> new RegistrationRules(build).register(register);
      case RollBack rollBack -> new RegistrationRules(build).rollBack(rollBack);
      case FixStart start -> new GapRules(build).fixStart(start);
      case RecordRejection rejection -> new RejectionRules(build).record(rejection);
      case RecordGap gap -> new GapRules(build).recordGap(gap);
      case ChangeConsent change -> new GapRules(build).changeConsent(change);
      case SetPaused pause -> new PauseRules(build).setPaused(pause);
      case ImportProjection imported -> new ImportRules(build).importProjection(imported);
    };
  }

  private RequestDecision<?> commit(Commit commit) {
    var instance = commit.transaction().flatMap(Transaction::instance);
    var isPaused = instance.filter(build::isPaused).isPresent();
    var isFrozen = build.header().isFrozen() && !commit.offsets().isEmpty();
    if (isPaused || isFrozen || !build.is(commit.buildNumber())) {
      return result(Outcome.INTERRUPTED);
    }
    var decision = CommitRules.decide(commit, build.keys(), build.view(), build.store());
    var isOfOperator = commit.offsets().stream().anyMatch(offset -> offset.run() == 0);
    return isOfOperator ? instances().settingOffsets(commit, decision) : decision;
  }

  private RequestDecision<?> retireInstance(RetireInstance request) {
    return build.is(request.buildNumber())
        ? new RejectionRules(build).retiring(request.key(), instances().retire(request))
        : result(false);
  }

  private RequestDecision<?> backfill(Backfill request) {
    return build.is(request.buildNumber())
        ? CommitRules.decide(request, build.keys(), build.view().orElseThrow(), build.store())
        : result(false);
  }

  private RequestDecision<?> orderSkip(OrderSkip request) {
    return build.is(request.inBuild())
        ? new SkipRules(build.keys(), build.store()).order(request.instance(), request.offset())
        : result(false);
  }

  private InstanceRules instances() {
    return new InstanceRules(build.keys(), build.state(Optional.empty()));
  }

  private BuildRules builds() {
    return new BuildRules(build.name(), build.servedHeader(), build.store());
  }

  private record BuildId(String name, long number) {}

  private record Decider(BiFunction<Read<?>, ReadHandle, StoredBuild> buildOf)
      implements ProjectionDecider {
    /** Lets the reads share their builds. A commit often releases many waiting readers at once. */
    @Override
    public ProjectionDecider forOneHandle() {
      var builds = new LinkedHashMap<BuildId, StoredBuild>();
      return new Decider((read, store) ->
          builds.computeIfAbsent(
              new BuildId(read.name(), read.inBuild()), _ -> buildOf.apply(read, store)));
    }

    @Override
    public RequestDecision<?> decide(ProjectionRequest<?> request, ReadHandle handle) {
      return switch (request) {
        case Write<?> write -> ProjectionRules.decide(write, handle);
        case Read<?> read -> ProjectionRules.decide(read, buildOf.apply(read, handle));
        case ListProjections _ -> result(StoredBuild.list(handle));
        case ListUnswept _ -> result(StoredBuild.listUnswept(handle));
        default -> throw new IllegalArgumentException("There is no rule for " + request + ".");
      };
    }

    @Override
    public RequestDecision<?> sweep(String projection, ReadHandle handle) {
      return ProjectionRules.sweep(projection, handle);
    }

    @Override
    public DeletionHolds holds(ReadHandle handle) {
      return ProjectionHolds.of(StoredBuild.list(handle));
    }
  }
}
