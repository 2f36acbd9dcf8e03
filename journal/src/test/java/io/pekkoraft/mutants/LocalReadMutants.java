package io.pekkoraft.mutants;

import static io.pekkoraft.mutants.Mutant.edit;
import static io.pekkoraft.mutants.Mutant.mutant;

import java.util.stream.Stream;

/**
 * Lists the {@link Mutant}s (deliberate mistakes that a test must detect) in local reads, in which
 * a projection handler reads the rows of its view from the replica on its own node.
 */
final class LocalReadMutants {
  private static final String SERIAL = "own: the instances of a view take effect in a serial order";
  private static final String FAILURES = "own: only linearizable reads can make a handler fail";
  private static final String PROGRESS = "own: each instance of a projection makes progress";
  private static final String COST = "own: a waiting reader causes no needless message";
  private static final String RULE = "LocalReadRule";
  private static final String COMMITS = "CommitRules";
  private static final String WRITER = "ViewWriter";
  private static final String SOURCE = "view.RowSource";
  private static final String READS = "LocalReplicaReads";

  private LocalReadMutants() {}

  static Stream<Mutant> all() {
    return Stream.of(
        mutant(
            "local read: the replica may lack the last commit of the run",
            SERIAL,
            JournalScenario.LOCAL_READS,
            edit(RULE, "stored.revision() >= lastCommit.revision()", "true")),
        mutant(
            "local read: a deposed leader may lack the last commit of the run",
            SERIAL,
            JournalScenario.LOCAL_READS,
            edit(
                "ProjectionReadRules",
                "LocalReadRule.answer(request.rows(), request.lastCommit(), build.store())",
                "Optional.of(readRows(request.rows()))")),
        mutant(
            "local read: the rows of a deposed leader count as linearizable",
            FAILURES,
            JournalScenario.LOCAL_READS,
            edit(SOURCE, "mayBeOutdated = true;", ""),
            edit(SOURCE, "local.isPresent() ?", "local.isPresent() && (mayBeOutdated = true) ?")),
        mutant(
            "local read: the replica may lack the start of the run",
            SERIAL,
            JournalScenario.LOCAL_READS,
            edit(RULE, "stored.run() == lastCommit.run()", "true")),
        mutant(
            "local read: the replica may have half of a large change",
            SERIAL,
            JournalScenario.LOCAL_READS,
            edit(RULE, "!LargeChangeRules.mustWait(read, build)", "true")),
        mutant(
            "local read: a transaction that changes no row is not validated",
            SERIAL,
            JournalScenario.LOCAL_READS,
            edit(
                COMMITS,
                "var isCurrent = validate(transaction, before);",
                "var isCurrent = validate(transaction, before) ||"
                    + " transaction.changes().isEmpty();")),
        mutant(
            "local read: the rows of another writer are not validated",
            SERIAL,
            JournalScenario.LOCAL_READS,
            edit(COMMITS, "run == view.lastWriter()", "view.lastWriter() != 0")),
        mutant(
            "local read: the failure of a handler is not repeated",
            FAILURES,
            JournalScenario.LOCAL_READS,
            edit(WRITER, "buffer.failure().isPresent() && buffer.source.mayBeOutdated()", "false")),
        mutant(
            "local read: a change that is too large is not repeated",
            FAILURES,
            JournalScenario.LOCAL_READS,
            edit(
                WRITER, "buffer.done() > 1 || buffer.source.mayBeOutdated()", "buffer.done() > 1")),
        mutant(
            "local read: a change of a newer release's row is not repeated",
            FAILURES,
            JournalScenario.LOCAL_READS,
            edit(WRITER, "return buffer.source.mayBeOutdated() ?", "return false ?")),
        mutant(
            "local read: a transaction is repeated with the same outdated rows",
            PROGRESS,
            JournalScenario.LOCAL_READS,
            edit(WRITER, "lastCommit = Optional.empty(); attempts++;", "attempts++;")),
        mutant(
            "waiting readers: the leader asks a quorum before it serves a handler",
            COST,
            JournalScenario.LOCAL_READS,
            edit(
                "ProjectionRequests",
                "return rows.inBuild(); } @Override public boolean mayBeStale() { return"
                    + " true;",
                "return rows.inBuild(); } @Override public boolean mayBeStale() { return"
                    + " false;")),
        mutant(
            "waiting readers: each read makes the deferred follower write",
            COST,
            JournalScenario.WAITING_READERS,
            edit("HeartbeatSender", "asked.removeIf(quorumFirst::isDeferred);", "")),
        mutant(
            "local read: an instance waits for a stalled disk",
            PROGRESS,
            JournalScenario.WITHOUT_USABLE_REPLICA,
            edit(READS, "Duration.ofMillis(500)", "Duration.ofHours(1)")),
        mutant(
            "local read: each transaction tries a stalled disk again",
            PROGRESS,
            JournalScenario.WITHOUT_USABLE_REPLICA,
            edit(READS, "stalledReads.get() > 0", "false")),
        mutant(
            "local read: a read that fails ends the run",
            PROGRESS,
            JournalScenario.WITHOUT_USABLE_REPLICA,
            edit(
                READS,
                "result.complete(failure == null ? value : Optional.empty());",
                "LocalAsk.completing(result).accept(value, failure);")));
  }
}
