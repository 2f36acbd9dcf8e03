package io.pekkoraft.mutants;

import static io.pekkoraft.mutants.Mutant.edit;
import static io.pekkoraft.mutants.Mutant.mutant;

import java.util.stream.Stream;

/**
 * Lists the {@link Mutant}s (deliberate mistakes that a test must detect) in the code that closes a
 * cluster. A closed cluster acknowledges no further writes, so that a standby cluster can take over
 * without losing data.
 */
final class StopMutants {
  private static final String FINAL = "own: no write is acknowledged after a final segment";
  private static final String ONE = "own: a cluster and its promoted standby never both serve";

  private StopMutants() {}

  static Stream<Mutant> all() {
    return Stream.of(
        mutant(
            "a closed peer votes for a node that is open",
            FINAL,
            JournalScenario.ABSENT_AT_CLOSING,
            edit("PeerFactory", "gate.maySendTo(to)", "true")),
        mutant(
            "a closed machine group accepts commands",
            FINAL,
            JournalScenario.CLOSED_MACHINE,
            edit(
                "PeerFactory",
                "isMachineGroup ? gate::refusal : Optional::empty",
                "Optional::empty")),
        mutant(
            "a closed writer is drained while it has a write in flight",
            FINAL,
            JournalScenario.WRITER,
            edit(
                "WriterSession",
                "isWrite || job.request instanceof Watch && !isDrained",
                "isWrite")),
        mutant(
            "half of a group's nodes suffice for a final segment",
            FINAL,
            JournalScenario.STOP_ATTEMPT,
            edit("ClosingNodes", "<= group.getValue().size()", "< group.getValue().size()")),
        mutant(
            "a node forgets at its restart that it is closed",
            FINAL,
            JournalScenario.CLOSURE,
            edit("DurableWriteGate", "storage.accept(mark);", "")),
        mutant(
            "a node follows a stop of another location",
            FINAL,
            JournalScenario.CLOSURE,
            edit("DurableWriteGate", "if (!archived.has(stop))", "if (false)")),
        mutant(
            "a node that resumes trusts the absence of a promotion",
            ONE,
            JournalScenario.CLOSURE,
            edit("ArchivedStops", "endOrThrow(stop.number());", "")),
        mutant(
            "a promotion trusts the absence of `ctl open`",
            ONE,
            JournalScenario.CLOSURE,
            edit(
                "ArchivedStops",
                "decide(outcomeOf(end.stop()), recorded).equals(recorded)",
                "decide(outcomeOf(end.stop()), recorded) != null")),
        mutant(
            "a new stop leaves the final segment of the previous one usable",
            ONE,
            JournalScenario.CLOSURE,
            edit("ArchivedStops", "endOrThrow(stop.number() - 1);", "")),
        mutant(
            "the end of a promotion also ends the stop",
            FINAL,
            JournalScenario.CLOSURE,
            edit(
                "DurableWriteGate",
                "PROMOTION_REVOKED, State.CLOSED)",
                "PROMOTION_REVOKED, State.OPEN)")),
        mutant(
            "a failed write of the mark is not repeated",
            ONE,
            JournalScenario.CLOSURE,
            edit(
                "DurableWriteGate",
                "storage.accept(mark);",
                "isUnsaved = false; storage.accept(mark);")),
        mutant(
            "a promotion does not look for a resumed cluster again",
            ONE,
            JournalScenario.CLOSURE,
            edit("ArchivedStops", "hasWon = isStillTheEnd(end) &&", "hasWon =")));
  }
}
