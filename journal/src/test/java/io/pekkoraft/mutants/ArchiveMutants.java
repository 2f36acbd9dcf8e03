package io.pekkoraft.mutants;

import static io.pekkoraft.mutants.Mutant.edit;
import static io.pekkoraft.mutants.Mutant.mutant;

import java.util.stream.Stream;

/**
 * Lists the {@link Mutant}s (deliberate mistakes that a test must detect) in the archive, which is
 * the continuous backup for point-in-time recovery.
 */
final class ArchiveMutants {
  private static final String PREFIX = "own: a trusted instant restores the writes before it";
  private static final String STAYS = "own: an offered instant stays for its retention";
  private static final String RECOVERS = "own: new instants are trusted soon after a fault";
  private static final String HISTORY = "own: a copy does not write the archive unnoticed";
  private static final String CAUGHT_UP = "own: an answered request is in the archive";
  private static final String DRILL = "own: the drill finds what a restore would lack";

  private ArchiveMutants() {}

  static Stream<Mutant> all() {
    return Stream.of(
        mutant(
            "the archive trusts all times",
            PREFIX,
            JournalScenario.ARCHIVE,
            edit("TrustedTimes", "if (!write.time().isTrusted() ||", "if ("),
            edit("TrustedTimes", "if (!began.isTrusted())", "if (false)")),
        mutant(
            "a machine set takes the first folder that seems unused",
            PREFIX,
            JournalScenario.MACHINE_SETS,
            edit("MachineSetUploader", "!countedIn.equals(Optional.of(generation))", "true")),
        mutant(
            "a machine set that has failed leaves a gap",
            PREFIX,
            JournalScenario.MACHINE_SETS,
            edit("MachineSetUploader", "unconfirmedManifest = Optional.of(manifest);", "")),
        mutant(
            "a machine set under a missing mount counts as stored",
            PREFIX,
            JournalScenario.MACHINE_SETS,
            edit("MachineSetUploader", "!archive.has(generation)", "false")),
        mutant(
            "the archive ignores the uncertain time of a write",
            PREFIX,
            JournalScenario.ARCHIVE_TIMES,
            edit("TrustedTimes", "if (!write.time().isTrusted() ||", "if (")),
        mutant(
            "a restore to a time takes the rest of its segment",
            PREFIX,
            JournalScenario.ARCHIVE,
            edit(
                "RestorePlanner",
                "|| write.time().millis() > millis + TrustedTimes.SKEW_MILLIS",
                ""),
            edit("RestorePlanner", "else if (write.time().millis() <= millis)", "else")),
        mutant(
            "a restore to a time stops before its segment",
            PREFIX,
            JournalScenario.ARCHIVE,
            edit("RestorePlanner", "else if (write.time().millis() <= millis)", "else if (false)")),
        mutant(
            "a restore lacks an event at its own timestamp",
            PREFIX,
            JournalScenario.ARCHIVE_TIMES,
            edit(
                "RestorePlanner",
                "write.time().millis() <= millis",
                "write.time().millis() < millis")),
        mutant(
            "the time in which no node ran is trusted",
            PREFIX,
            JournalScenario.ARCHIVE_TIMES,
            edit("TrustedTimes", "return wasObserved ||", "return true ||")),
        mutant(
            "a revoked time range stays trusted",
            PREFIX,
            JournalScenario.ARCHIVE_TIMES,
            edit("UploadPlanner", "clock.revokedRange()", "Optional.empty()")),
        mutant(
            "a write that commits slowly counts as a step back",
            RECOVERS,
            JournalScenario.ARCHIVE,
            edit(
                "TrustedTimes",
                "isBeforeEndOfOpenRange(millis + MAX_COMMIT_MILLIS)",
                "isBeforeEndOfOpenRange(millis + SKEW_MILLIS)")),
        mutant(
            "expiry goes by the wall clock",
            STAYS,
            JournalScenario.ARCHIVE,
            edit(
                "UploadPlanner",
                "times, elapsed.take())",
                "times, Math.max(0, clock.read().millis() - before.end().millis()))")),
        mutant(
            "expiry trusts a leap of the monotonic clock",
            STAYS,
            JournalScenario.ARCHIVE_TIMES,
            edit("ElapsedTime", "Math.min(now - tickedNanos, maxTickNanos)", "now - tickedNanos")),
        mutant(
            "an empty location is taken for a new archive",
            STAYS,
            JournalScenario.ARCHIVE,
            edit(
                "OwnershipCheck",
                "checkNothingLost(found, lastSeen).or(() -> foreignHistory)",
                "foreignHistory")),
        mutant(
            "a deposed archiver offers its segment",
            STAYS,
            JournalScenario.ARCHIVE_LOCATION,
            edit("Archiver", "!archive.isNewest(own.generation)", "false")),
        mutant(
            "a failed upload is repeated with other content",
            STAYS,
            JournalScenario.ARCHIVE,
            edit("Archiver", "own.unconfirmed = Optional.of(upload);", "")),
        mutant(
            "a segment is not read back",
            STAYS,
            JournalScenario.ARCHIVE_LOCATION,
            edit("Archiver", "() -> readBack(upload.catalog(), own.catalog)", "() -> {}")),
        mutant(
            "a base backup is not read back",
            STAYS,
            JournalScenario.ARCHIVE_REQUESTS,
            edit("BaseUpload", "return size < 0 ? addToCatalog()", "return true ? addToCatalog()")),
        mutant(
            "a repeated upload counts as caught up",
            CAUGHT_UP,
            JournalScenario.ARCHIVE_REQUESTS,
            edit("Archiver", "!isRetry && !upload.isPartial()", "!upload.isPartial()")),
        mutant(
            "a round that is under way counts as caught up",
            CAUGHT_UP,
            JournalScenario.ARCHIVE_REQUESTS,
            edit("Archiver", "awaitingNextRound.add(result);", "awaitingThisRound.add(result);")),
        mutant(
            "a change of the catalog counts as recorded with any segment",
            CAUGHT_UP,
            JournalScenario.ARCHIVE_REQUESTS,
            edit("Archiver", "for (; plannedChanges > 0;", "for (; !changes.isEmpty();")),
        mutant(
            "a node trims its backlog without a confirmed segment",
            STAYS,
            JournalScenario.ARCHIVE_FAILOVER,
            edit(
                "Archiver",
                "followArchiver(all);",
                "cluster.survey().thenAccept(it -> cluster.trimBacklog(it.stream().map("
                    + "ArchivedCluster.Survey::newest).toList())); followArchiver(all);")),
        mutant(
            "a survey takes the replica that has applied least",
            PREFIX,
            JournalScenario.ARCHIVE_REQUESTS,
            edit("RunningCluster", "Collections.max(positions,", "Collections.min(positions,")),
        mutant(
            "expiry does not wait for the retention",
            STAYS,
            JournalScenario.ARCHIVE_EXPIRY,
            edit("ArchiveExpiry", ">= retention.toMillis()", ">= 0")),
        mutant(
            "a listing proves that a segment is missing",
            STAYS,
            JournalScenario.ARCHIVE,
            edit(
                "Archive",
                "return store.size(object).isPresent();",
                "return object.contains(\"segment\") ? store.list(object.replaceFirst(\"[^/]*$\","
                    + " \"\")).containsKey(object) : store.size(object).isPresent();")),
        mutant(
            "a copy under other paths needs no override",
            HISTORY,
            JournalScenario.ARCHIVE_LOCATION,
            edit("OwnershipCheck", "moved == 0 || moved < stayed", "true")),
        mutant(
            "a copy does not wait for the original",
            HISTORY,
            JournalScenario.ARCHIVE_LOCATION,
            edit("OwnershipCheck", "if (newest.isEmpty() ||", "if (true ||")),
        mutant(
            "the drill does not read the restored records",
            DRILL,
            JournalScenario.DRILL,
            edit("ScratchRestore", "Exporter.readAll(handle, share -> advance(0));", "")),
        mutant(
            "an interrupted drill stores its result",
            DRILL,
            JournalScenario.DRILL,
            edit("ScratchRestore", "advance(0);\n    store(report", "store(report")),
        mutant(
            "a failed drill requests no base backup",
            DRILL,
            JournalScenario.DRILL,
            edit("DrillReportTask", "recorded.withBaseRequestedIn(own.number())", "recorded")),
        mutant(
            "the archiver reads only the newest report of a drill",
            DRILL,
            JournalScenario.DRILL,
            edit("DrillReportTask", "number > 0;", "number > 0 && number == last;")),
        mutant(
            "a base that has failed its drill replaces the older ones",
            DRILL,
            JournalScenario.DRILL,
            edit("ArchiveExpiry", "it.drill() != BaseBackup.DrillResult.FAILED", "true")));
  }
}
