package io.pekkoraft.testkit;

import io.pekkoraft.PeerId;
import io.pekkoraft.Term;
import io.pekkoraft.javadsl.RaftGroup;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * Registers an actor (a "job") with {@code RaftGroup.spawnWhileLeader} in each simulated process,
 * and checks three rules whenever a job starts. Two jobs never run in one process at the same time,
 * two peers never start a job in the same term, and the peer has already applied the commands of
 * earlier terms.
 */
final class LeaderJobs {
  /** A job that has started and has not stopped. Its process may have crashed. */
  private record Job(PeerProcess process, Term term) {}

  private final Cluster cluster;
  private final List<Job> jobs = new ArrayList<>();
  private final Map<Term, PeerId> owners = new TreeMap<>();

  /** For each term with a job, the most commands that its peer had applied at a start. */
  private final TreeMap<Term, Integer> applied = new TreeMap<>();

  private final List<String> violations = new ArrayList<>();

  /** Restarts all processes. */
  LeaderJobs(Cluster cluster) {
    this.cluster = cluster;
    cluster.runInEachProcess(process ->
        RaftGroup.of(process.system(), process.group(), Set.of(process.peer()))
            .spawnWhileLeader("job", term -> start(new Job(process, term))));
  }

  private Behavior<Void> start(Job job) {
    var peer = job.process().peer();
    var commands = cluster.applied(peer).size();
    var earlier = applied.lowerEntry(job.term());
    require(!running().containsKey(peer), "two jobs overlap on " + peer);
    require(owners.computeIfAbsent(job.term(), term -> peer).equals(peer), "a term has two owners");
    require(earlier == null || commands >= earlier.getValue(), peer + " has not applied its log");
    applied.merge(job.term(), commands, Math::max);
    jobs.add(job);
    return Behaviors.receive(Void.class)
        .onSignal(
            PostStop.class,
            stopped -> {
              jobs.remove(job);
              return Behaviors.same();
            })
        .build();
  }

  private void require(boolean holds, String violation) {
    if (!holds) {
      violations.add(violation);
    }
  }

  /** The term of the job that runs on each peer. */
  Map<PeerId, Term> running() {
    var running = new TreeMap<PeerId, Term>();
    jobs.stream()
        .filter(job -> job.process().isAlive())
        .forEach(job -> running.put(job.process().peer(), job.term()));
    return running;
  }

  /** Waits until only the leader runs a job, with its term, and returns the leader. */
  PeerId awaitOneOnLeader() {
    cluster.await(
        "only the leader runs a job",
        () ->
            cluster
                .leaderStatus()
                .filter(leader -> running().equals(Map.of(leader.id(), leader.term())))
                .isPresent());
    if (!violations.isEmpty()) {
      throw new AssertionError("The leader's actor has broken its rules: " + violations);
    }
    return running().keySet().iterator().next();
  }
}
