package io.pekkoraft.internal.projection.rules;

import static io.pekkoraft.internal.store.schema.RequestRules.result;

import io.pekkoraft.internal.projection.state.ProjectionHolds;
import io.pekkoraft.internal.projection.state.ProjectionRequestHandler;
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
import java.util.Optional;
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
public final class ProjectionRules implements ProjectionRequestHandler.OfWrite<RequestDecision<?>> {
  /** The interface through which the writers of the event store call these rules. */
  public static final ProjectionDecider DECIDER = new Decider();

  private final StoredBuild build;

  private ProjectionRules(StoredBuild build) {
    this.build = build;
  }

  private static RequestDecision<?> decide(Write<?> write, ReadHandle store) {
    var build = new StoredBuild(write.name(), write.inBuild(), store);
    var rules = new ProjectionRules(build);
    return LargeChangeRules.finish(build).orElseGet(() -> write.decideBy(rules));
  }

  private static RequestDecision<?> decide(Read<?> read, ReadHandle store) {
    var build = new StoredBuild(read.name(), read.inBuild(), store);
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

  @Override
  public RequestDecision<?> commit(Commit commit) {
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

  @Override
  public RequestDecision<?> claimSlices(ClaimSlices request) {
    return build.is(request.buildNumber()) ? instances().claim(request.key()) : result(Done.done());
  }

  @Override
  public RequestDecision<?> retireInstance(RetireInstance request) {
    return build.is(request.buildNumber())
        ? new RejectionRules(build).retiring(request.key(), instances().retire(request))
        : result(false);
  }

  @Override
  public RequestDecision<?> backfill(Backfill request) {
    return build.is(request.buildNumber())
        ? CommitRules.decide(request, build.keys(), build.view().orElseThrow(), build.store())
        : result(false);
  }

  @Override
  public RequestDecision<?> orderSkip(OrderSkip request) {
    return build.is(request.inBuild())
        ? new SkipRules(build.keys(), build.store()).order(request.instance(), request.offset())
        : result(false);
  }

  @Override
  public RequestDecision<?> changeRebuild(ChangeRebuild request) {
    return builds().decide(request);
  }

  @Override
  public RequestDecision<?> clear(Clear request) {
    return builds().clear(request);
  }

  @Override
  public RequestDecision<?> register(Register request) {
    return new RegistrationRules(build).register(request);
  }

  @Override
  public RequestDecision<?> rollBack(RollBack request) {
    return new RegistrationRules(build).rollBack(request);
  }

  @Override
  public RequestDecision<?> fixStart(FixStart request) {
    return new GapRules(build).fixStart(request);
  }

  @Override
  public RequestDecision<?> recordRejection(RecordRejection request) {
    return new RejectionRules(build).record(request);
  }

  @Override
  public RequestDecision<?> recordGap(RecordGap request) {
    return new GapRules(build).recordGap(request);
  }

  @Override
  public RequestDecision<?> changeConsent(ChangeConsent request) {
    return new GapRules(build).changeConsent(request);
  }

  @Override
  public RequestDecision<?> setPaused(SetPaused request) {
    return new PauseRules(build).setPaused(request);
  }

  @Override
  public RequestDecision<?> importProjection(ImportProjection request) {
    return new ImportRules(build).importProjection(request);
  }

  private InstanceRules instances() {
    return new InstanceRules(build.keys(), build.state(Optional.empty()));
  }

  private BuildRules builds() {
    return new BuildRules(build.name(), build.servedHeader(), build.store());
  }

  private static final class Decider implements ProjectionDecider {
    @Override
    public RequestDecision<?> decide(ProjectionRequest<?> request, ReadHandle handle) {
      if (request instanceof Write<?> write) {
        return ProjectionRules.decide(write, handle);
      } else if (request instanceof Read<?> read) {
        return ProjectionRules.decide(read, handle);
      } else if (request instanceof ListProjections) {
        return result(StoredBuild.list(handle));
      } else if (request instanceof ListUnswept) {
        return result(StoredBuild.listUnswept(handle));
      }
      throw new IllegalArgumentException("There is no rule for " + request + ".");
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
