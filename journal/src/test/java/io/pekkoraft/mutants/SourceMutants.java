package io.pekkoraft.mutants;

import static io.pekkoraft.mutants.Mutant.edit;
import static io.pekkoraft.mutants.Mutant.mutant;

import java.util.stream.Stream;

/**
 * Lists the {@link Mutant}s (deliberate mistakes that a test must detect) in the checks that a
 * projection's source delivers its envelopes in order, and in the rules for the entity types that a
 * projection reads.
 */
final class SourceMutants {
  private static final String OFFSET =
      "own: a stored offset passes no event that was not delivered";
  private static final String ONCE = "own: an envelope changes a view once";
  private static final String TYPES =
      "own: one source has all events of its types, in commit order";
  private static final String ORDER = "SourceOrder";
  private static final String RULES = "EntityTypeRules";
  private static final String INSTANCES = "InstanceRules";

  private SourceMutants() {}

  static Stream<Mutant> all() {
    return Stream.of(
        mutant(
            "source: a merge is accepted while its offsets rise",
            OFFSET,
            JournalScenario.SOURCE_ORDER,
            edit(ORDER, "requireNoQueryBehind(offset); var last", "var last")),
        mutant(
            "source: the offset of a split event may be stored",
            OFFSET,
            JournalScenario.SOURCE_ORDER,
            edit(ORDER, "barred = offset::equals;", "")),
        mutant(
            "source: commits go on after an overtaken envelope",
            OFFSET,
            JournalScenario.SOURCE_ORDER,
            edit(ORDER, "barred = any -> true;", "")),
        mutant(
            "source: an envelope that a commit has passed is not reported",
            OFFSET,
            JournalScenario.SOURCE_ORDER,
            edit(ORDER, "committing != null && !isBefore(committing, offset)", "false")),
        mutant(
            "source: a view gets the envelopes before its stored offset",
            ONCE,
            JournalScenario.SOURCE_ORDER,
            edit(ORDER, "previous == null ? start :", "previous == null ? null :")),
        mutant(
            "source: an overtaken record of a partition counts as a repetition",
            OFFSET,
            JournalScenario.PARTITIONS,
            edit("KnownOffsets", "rememberJump(name, offset);", "")),
        mutant(
            "source: a query reads only its first entity type",
            TYPES,
            JournalScenario.SEVERAL_FEEDS,
            edit("FeedReader", "query.feeds().stream()", "query.feeds().stream().limit(1)")),
        mutant(
            "source: all entity types continue at one offset after a handover",
            TYPES,
            JournalScenario.OWN_SLICES,
            edit(
                "OwnSlices",
                "processedTo.get(FeedIndex.typeOf(id))",
                "processedTo.values().iterator().next()")),
        mutant(
            "source: an instance may leave out one of its entity types",
            TYPES,
            JournalScenario.ENTITY_TYPES,
            edit(INSTANCES, "types.requireSameTypes();", "")),
        mutant(
            "source: a waiting instance takes slices without one of their types",
            TYPES,
            JournalScenario.ENTITY_TYPES,
            edit(INSTANCES, "new EntityTypeRules(state, key, sources).requireSameTypes();", "")),
        mutant(
            "source: a type is added during a handover",
            TYPES,
            JournalScenario.ENTITY_TYPES,
            edit(RULES, "!owner.key().equals(key) &&", "false &&")),
        mutant(
            "source: a type is added after an outdated check",
            TYPES,
            JournalScenario.ENTITY_TYPES,
            edit(RULES, "> checkedTo", "< 0")),
        mutant(
            "source: an older release commits after a type was added",
            TYPES,
            JournalScenario.ENTITY_TYPES,
            edit("SliceHandover", "&& !addsType(state, before.key(), sources)", "")));
  }
}
