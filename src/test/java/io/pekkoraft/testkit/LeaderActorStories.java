package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.CborSerializable;
import io.pekkoraft.Command;
import io.pekkoraft.CommandHandler;
import io.pekkoraft.PublishingMachine;
import io.pekkoraft.PublishingMachine.Post;
import io.pekkoraft.QueryHandler;
import io.pekkoraft.StateMachine;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;

/** Stories of the actor that runs while its peer leads. {@link LeaderJobs} checks each start. */
public final class LeaderActorStories {
  private LeaderActorStories() {}

  private static Simulation simulation(long seed) {
    return Simulation.of(PublishingMachine::new).seed(seed);
  }

  /** After a restart of all peers, the new leader needs a while to apply its log. */
  public static void startsAfterReplay(long seed) {
    simulation(seed)
        .settings("max-apply-batch = 1")
        .run(
            cluster -> {
              var jobs = new LeaderJobs(cluster);
              var leader = jobs.awaitOneOnLeader();
              for (var i = 0; i < 20; i++) {
                cluster.replicate(new Post(i, List.of()), 3);
              }
              cluster.admin().transfer(leader, Optional.empty());
              cluster.await("the job has moved", () -> !jobs.running().containsKey(leader));
              jobs.awaitOneOnLeader();

              cluster.peers().forEach(peer -> cluster.slowHandler(peer, Duration.ofMillis(2)));
              cluster.peers().forEach(cluster::restart);

              jobs.awaitOneOnLeader();
            });
  }

  /** A leader that is cut off stops its job within an election timeout, 300 ms, and a heartbeat. */
  public static void lostQuorum(long seed) {
    cutOff(simulation(seed), Duration.ofMillis(360));
  }

  private static void cutOff(Simulation simulation, Duration limit) {
    simulation.run(
        cluster -> {
          var jobs = new LeaderJobs(cluster);
          var old = jobs.awaitOneOnLeader();
          var oldTerm = jobs.running().get(old);
          cluster.runFor(Duration.ofSeconds(2));

          cluster.isolate(old);

          cluster.await("the job stops", limit, () -> !jobs.running().containsKey(old));
          assertThat(jobs.running().get(jobs.awaitOneOnLeader())).isGreaterThan(oldTerm);
        });
  }

  /** The only peer stays leader while it can't apply a command. */
  public static void cannotApply(long seed) {
    var isBroken = new AtomicBoolean();
    Simulation.of(() -> new Fragile(isBroken))
        .peers(1)
        .seed(seed)
        .run(
            cluster -> {
              var jobs = new LeaderJobs(cluster);
              var leader = jobs.awaitOneOnLeader();

              isBroken.set(true);
              cluster.propose(leader, new Fragile.Touch());
              cluster.await("the job stops", () -> jobs.running().isEmpty());
              assertThat(cluster.leader()).contains(leader);

              isBroken.set(false);
              jobs.awaitOneOnLeader();
            });
  }

  /** A machine that lacks a class while it is broken. */
  private static final class Fragile extends StateMachine<Long> {
    record Touch() implements Command<Long>, CborSerializable {}

    private final AtomicBoolean isBroken;

    private Fragile(AtomicBoolean isBroken) {
      this.isBroken = isBroken;
    }

    @Override
    public Long emptyState() {
      return 0L;
    }

    @Override
    public CommandHandler<Long> commandHandler() {
      return (context, state, command) -> {
        if (isBroken.get()) {
          throw new NoClassDefFoundError("on purpose");
        }
        return Effect().reply(state);
      };
    }

    @Override
    public QueryHandler<Long> queryHandler() {
      return (state, query) -> state;
    }
  }
}
