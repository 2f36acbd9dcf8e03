package io.pekkoraft.mutants;

import static io.pekkoraft.mutants.Mutant.edit;
import static io.pekkoraft.mutants.Mutant.mutant;

import java.util.stream.Stream;

/**
 * Lists the {@link Mutant}s (deliberate mistakes that a test must detect) in the library's Pekko
 * Persistence plugins. The mutants are detected by scenarios that run the plugins on simulated
 * nodes.
 */
final class PluginMutants {
  private static final String DURABLE = "own: an acknowledged write is stored, once";
  private static final String RECOVERY = "own: a recovery has all acknowledged writes";
  private static final String NO_FAILURE =
      "own: without a fault, the only writer of an id never fails";
  private static final String QUERY = "own: a query has each write once";
  private static final String JOURNAL = "ReplicatedJournal";
  private static final String WRITE = "JournalWrite";
  private static final String SNAPSHOTS = "ReplicatedSnapshotStore";
  private static final String STATES = "ReplicatedDurableStateStore";
  private static final String ENTRIES = "FeedEntries";

  private PluginMutants() {}

  static Stream<Mutant> all() {
    return Stream.of(
        mutant(
            "plugin: a failed write is acknowledged",
            DURABLE,
            JournalScenario.ACTORS,
            edit(
                WRITE,
                "} else { result.completeExceptionally(failure);",
                "} else { result.complete(rejections);")),
        mutant(
            "plugin: a write is rejected although its outcome is a failure",
            DURABLE,
            JournalScenario.ACTORS,
            edit(
                WRITE,
                "{ end(failure); }",
                "{ rejections.set(from, Optional.of((Exception) failure)); end(null); }")),
        mutant(
            "plugin: a rejected event is acknowledged",
            DURABLE,
            JournalScenario.ACTORS,
            edit("DirectJournal", "rejection.isPresent()", "false")),
        mutant(
            "plugin: a write whose reply was lost conflicts with itself",
            NO_FAILURE,
            JournalScenario.LOST_REPLIES,
            edit("EventRules", "!request.events().stream().allMatch(isStored)", "true")),
        mutant(
            "plugin: the gap of a rejected event is forgotten",
            NO_FAILURE,
            JournalScenario.ACTORS,
            edit(
                WRITE,
                "store.gaps().storedAt(id, writer, writes.get(0).lowestSequenceNr() - 1)",
                "writes.get(0).lowestSequenceNr() - 1")),
        mutant(
            "plugin: a recovery does not wait for the write of its predecessor",
            NO_FAILURE,
            JournalScenario.ACTORS,
            edit(
                JOURNAL,
                "order.run(id, new JournalWrite(store, id, writes, repairedAt)::start)",
                "new JournalWrite(store, id, writes, repairedAt).start()")),
        mutant(
            "plugin: a write keeps the events that were read before it",
            NO_FAILURE,
            JournalScenario.ACTORS,
            edit(WRITE, "store.prefetch().discard(id);", "")),
        mutant(
            "plugin: a replay ends after its first page",
            RECOVERY,
            JournalScenario.ACTORS,
            edit("PagedReplay", "!page.hasMore() || left == 0", "true")),
        mutant(
            "plugin: a deletion takes all events",
            RECOVERY,
            JournalScenario.ACTORS,
            edit(JOURNAL, "Math.min(toSequenceNr, highest)", "highest")),
        mutant(
            "plugin: a deletion of snapshots takes the newest too",
            RECOVERY,
            JournalScenario.ACTORS,
            edit(SNAPSHOTS, "bounded(criteria, max)", "SnapshotCriteria.ALL")),
        mutant(
            "plugin: a deleted state forgets its revision",
            RECOVERY,
            JournalScenario.ACTORS,
            edit(
                STATES,
                "state.map(StateRecord::revision)",
                "state.filter(it -> it.payload().isPresent()).map(StateRecord::revision)")),
        mutant(
            "plugin: two writes of a state have the same id",
            DURABLE,
            JournalScenario.ACTORS,
            edit(
                STATES,
                "writer << Integer.SIZE | Integer.toUnsignedLong(writes.incrementAndGet())",
                "7")),
        mutant(
            "plugin: a query ignores its namespace",
            QUERY,
            JournalScenario.ACTORS,
            edit("FeedSources", "store.namespace().qualify(local.name())", "local.name()")),
        mutant(
            "plugin: a query repeats the event at its offset",
            QUERY,
            JournalScenario.ACTORS,
            edit(ENTRIES, "Math.max(0, sequence.value())", "Math.max(0, sequence.value() - 1)")),
        mutant(
            "plugin: a current query misses the states that change meanwhile",
            QUERY,
            JournalScenario.ACTORS,
            edit(ENTRIES, "query.firstFeed().isOfStates() && !query.isLive()", "false")));
  }
}
