package io.pekkoraft.mutants;

import static io.pekkoraft.mutants.Mutant.edit;
import static io.pekkoraft.mutants.Mutant.mutant;

import java.util.stream.Stream;

/**
 * Lists the {@link Mutant}s (deliberate mistakes that a test must detect) in the event store's
 * writer (the actor that validates requests and proposes batches), feeds (the ordered entries that
 * queries read), deletions and backups.
 */
final class JournalMutants {
  private static final String ANSWER = "own: the answer to a request is true";
  private static final String FEED = "own: a feed has each stored event once";
  private static final String DELETION = "own: a deletion removes its data, and no other";
  private static final String HOLE = "own: no write builds on a lost one";
  private static final String CUT = "own: a backup shows one instant";
  private static final String SOUND = "own: a restored group has exactly the data of its backup";
  private static final String SOURCE = "EventGroupFiles";
  private static final String STAGED = "StagedGroups";

  private JournalMutants() {}

  static Stream<Mutant> all() {
    return Stream.of(
        mutant(
            "the writer confirms a read although it is deposed",
            ANSWER,
            JournalScenario.WRITER,
            edit("WriterSession", "fence.epoch() != epoch", "false")),
        mutant(
            "the writer repeats a write whose outcome is unknown",
            ANSWER,
            JournalScenario.WRITER,
            edit(
                "WriterSession",
                "failure instanceof NotLeader ||",
                "failure instanceof RaftException ||")),
        mutant(
            "the writer takes a batch of its successor for its own",
            ANSWER,
            JournalScenario.WRITER,
            edit(
                "BatchPipeline",
                "fence.contains(epoch, sent.getFirst().number())",
                "fence.lastBatch() >= sent.getFirst().number()")),
        mutant(
            "the writer acknowledges a large write with its first batch",
            ANSWER,
            JournalScenario.WRITER,
            edit(
                "BatchPipeline",
                "unsent.getLast().writes.add(write);",
                "unsent.getFirst().writes.add(write);")),
        mutant(
            "a feed skips the entry that did not fit into a page",
            FEED,
            JournalScenario.FEEDS,
            edit("FeedScan", "readTo = entry.offset() - 1;", "readTo = entry.offset();")),
        mutant(
            "a feed skips the rest of a long index",
            FEED,
            JournalScenario.FEEDS,
            edit(
                "FeedScan",
                "readTo = Math.min(readTo, references.pollLastEntry().getKey() - 1);",
                "references.pollLastEntry();")),
        mutant(
            "a feed shows deleted events until they are swept",
            DELETION,
            JournalScenario.FEEDS,
            edit("FeedScan", "reference.number() <= headOf(reference).deletedTo()", "false")),
        mutant(
            "a feed accepts a position of another history",
            FEED,
            JournalScenario.FEEDS,
            edit("FeedScan", "OffsetGaps.contain(handle, seen)", "false")),
        mutant(
            "a deletion leaves the event at which its batch was full",
            DELETION,
            JournalScenario.REQUESTS,
            edit("DeletionRules", "Keys.numberOf(key) - 1", "Keys.numberOf(key)")),
        mutant(
            "a deletion ignores the expected sequence number",
            DELETION,
            JournalScenario.REQUESTS,
            edit("DeletionRules", "head.requireHighest(id, request.expectedSequenceNr());", "")),
        mutant(
            "a deletion leaves no mark for the next writer",
            DELETION,
            JournalScenario.WRITER,
            edit("DeletionRules", "change.put(keys.sweepMark(), new byte[0]);", "")),
        mutant(
            "an event is stored behind a hole",
            HOLE,
            JournalScenario.REQUESTS,
            edit(
                "EntityHead",
                "SequenceConflict.requireReached(persistenceId, highest, expected);",
                "")),
        mutant(
            "a snapshot is stored behind a hole",
            HOLE,
            JournalScenario.REQUESTS,
            edit("SnapshotRules", "request.requiredSequenceNr()", "0")),
        mutant(
            "a durable state is stored behind a hole",
            HOLE,
            JournalScenario.REQUESTS,
            edit("DurableStateRules", "state.revision() == 1", "true")),
        mutant(
            "the writer serves from a store that is ahead of the log",
            ANSWER,
            JournalScenario.WRITER,
            edit("WriterActor", "read.stored() > read.fence().lastBatch()", "false")),
        mutant(
            "the writer takes the batches of its successor for damage",
            ANSWER,
            JournalScenario.WRITER,
            edit("WriterActor", "compared.latest().lastBatch() < compared.stored()", "true")),
        mutant(
            "a backup takes a file with a flipped bit",
            SOUND,
            JournalScenario.BACKUP_FILES,
            edit(SOURCE, "checksum.value() == file.checksum()", "true")),
        mutant(
            "a backup ends at the number of the cut's batch, whatever its history",
            SOUND,
            JournalScenario.BACKUP_FILES,
            edit(SOURCE, "position.equals(end)", "position.batch() >= end.batch()")),
        mutant(
            "a restore takes a file with a flipped bit",
            SOUND,
            JournalScenario.RESTORED_FILES,
            edit(
                "BackupDirectory",
                "pieces.accept(piece); } open.requireMatch();",
                "pieces.accept(piece); }")),
        mutant(
            "a restore does not check the batches after a checkpoint",
            SOUND,
            JournalScenario.RESTORED_FILES,
            edit(STAGED, "!reached.get().equals(end)", "false")),
        mutant(
            "a restore does not sync the files that it has copied",
            SOUND,
            JournalScenario.RESTORED_FILES,
            edit(
                STAGED,
                "syncs.start(() -> copies.forEach(copy -> files.sync(copy.resolve(file.name()))));",
                "")),
        mutant(
            "a backup trusts the pause of the writers",
            CUT,
            JournalScenario.BACKUP_CUT,
            edit("ConsistentCut", "latest.get(group).lastBatch() != handles.get(group)", "false")),
        mutant(
            "a backup checks a view before all views exist",
            CUT,
            JournalScenario.BACKUP_CUT,
            edit(
                "ConsistentCut",
                "return forAll(groups, hold, \"did not pause\")",
                "var early = new java.util.ArrayList<CompletionStage<Fence>>(); return"
                    + " forAll(groups, g -> hold.apply(g).whenComplete((v, f) ->"
                    + " early.add(read.apply(g))), \"\")"),
            edit("ConsistentCut", "forAll(groups, read,", "forAll(groups, early::get,")));
  }
}
