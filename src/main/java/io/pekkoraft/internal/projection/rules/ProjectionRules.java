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
import io.pekkoraft.internal.store.EventRequest.ProjectionRequest;
import io.pekkoraft.internal.store.Holds;
import io.pekkoraft.internal.store.replica.ReadHandle;
import io.pekkoraft.internal.store.schema.Decision;
import io.pekkoraft.internal.store.schema.ProjectionDecider;
import java.util.Optional;
import org.apache.pekko.Done;

/**
 * The entry point for the requests of projections. It selects the generation that a request names,
 * and passes the request to the rules of its topic.
 */
public final class ProjectionRules implements ProjectionRequestHandler.OfWrite<Decision<?>> {
  /** These rules in the form in which the writers of the store call them. */
  public static final ProjectionDecider DECIDER = new Decider();

  private final StoredGeneration generation;

  private ProjectionRules(StoredGeneration generation) {
    this.generation = generation;
  }

  private static Decision<?> decide(Write<?> write, ReadHandle store) {
    var generation = new StoredGeneration(write.name(), write.inGeneration(), store);
    var rules = new ProjectionRules(generation);
    return LargeChangeRules.finish(generation).orElseGet(() -> write.decideBy(rules));
  }

  private static Decision<?> decide(Read<?> read, ReadHandle store) {
    var generation = new StoredGeneration(read.name(), read.inGeneration(), store);
    return LargeChangeRules.mustWait(read, generation)
        ? LargeChangeRules::waitForSweep
        : result(read.answerBy(new ProjectionReadRules(generation)));
  }

  /** Continues a large change, or else removes keys of the generations that have ended. */
  private static Decision<?> sweep(String name, ReadHandle store) {
    var served = StoredGeneration.served(name, store);
    return LargeChangeRules.finish(served)
        .orElseGet(() -> new ProjectionRules(served).generations().sweep());
  }

  @Override
  public Decision<?> commit(Commit commit) {
    var instance = commit.transaction().flatMap(Transaction::instance);
    var isPaused = instance.filter(generation::isPaused).isPresent();
    var isFrozen = generation.header().isFrozen() && !commit.offsets().isEmpty();
    if (isPaused || isFrozen || !generation.is(commit.generation())) {
      return result(Outcome.INTERRUPTED);
    }
    var decision = Commits.decide(commit, generation.keys(), generation.view(), generation.store());
    var isOfOperator = commit.offsets().stream().anyMatch(offset -> offset.run() == 0);
    return isOfOperator ? instances().settingOffsets(commit, decision) : decision;
  }

  @Override
  public Decision<?> claimSlices(ClaimSlices request) {
    return generation.is(request.generation())
        ? instances().claim(request.key())
        : result(Done.done());
  }

  @Override
  public Decision<?> retireInstance(RetireInstance request) {
    return generation.is(request.generation())
        ? new RejectionRules(generation).retiring(request.key(), instances().retire(request))
        : result(false);
  }

  @Override
  public Decision<?> backfill(Backfill request) {
    return generation.is(request.generation())
        ? Commits.decide(
            request, generation.keys(), generation.view().orElseThrow(), generation.store())
        : result(false);
  }

  @Override
  public Decision<?> orderSkip(OrderSkip request) {
    return generation.is(request.inGeneration())
        ? new SkipRules(generation.keys(), generation.store())
            .order(request.instance(), request.offset())
        : result(false);
  }

  @Override
  public Decision<?> changeRebuild(ChangeRebuild request) {
    return generations().decide(request);
  }

  @Override
  public Decision<?> clear(Clear request) {
    return generations().clear(request);
  }

  @Override
  public Decision<?> register(Register request) {
    return new RegistrationRules(generation).register(request);
  }

  @Override
  public Decision<?> rollBack(RollBack request) {
    return new RegistrationRules(generation).rollBack(request);
  }

  @Override
  public Decision<?> fixStart(FixStart request) {
    return new GapRules(generation).fixStart(request);
  }

  @Override
  public Decision<?> recordRejection(RecordRejection request) {
    return new RejectionRules(generation).record(request);
  }

  @Override
  public Decision<?> recordGap(RecordGap request) {
    return new GapRules(generation).recordGap(request);
  }

  @Override
  public Decision<?> changeConsent(ChangeConsent request) {
    return new GapRules(generation).changeConsent(request);
  }

  @Override
  public Decision<?> setPaused(SetPaused request) {
    return new PauseRules(generation).setPaused(request);
  }

  @Override
  public Decision<?> importProjection(ImportProjection request) {
    return new ImportRules(generation).importProjection(request);
  }

  private InstanceRules instances() {
    return new InstanceRules(generation.keys(), generation.state(Optional.empty()));
  }

  private Generations generations() {
    return new Generations(generation.name(), generation.servedHeader(), generation.store());
  }

  private static final class Decider implements ProjectionDecider {
    @Override
    public Decision<?> decide(ProjectionRequest<?> request, ReadHandle handle) {
      if (request instanceof Write<?> write) {
        return ProjectionRules.decide(write, handle);
      } else if (request instanceof Read<?> read) {
        return ProjectionRules.decide(read, handle);
      } else if (request instanceof ListProjections) {
        return result(StoredGeneration.list(handle));
      } else if (request instanceof ListUnswept) {
        return result(StoredGeneration.listUnswept(handle));
      }
      throw new IllegalArgumentException("There is no rule for " + request + ".");
    }

    @Override
    public Decision<?> sweep(String projection, ReadHandle handle) {
      return ProjectionRules.sweep(projection, handle);
    }

    @Override
    public Holds holds(ReadHandle handle) {
      return ProjectionHolds.of(StoredGeneration.list(handle));
    }
  }
}
