package io.pekkoraft.mutants;

import static io.pekkoraft.mutants.Mutant.edit;
import static io.pekkoraft.mutants.Mutant.mutant;

import java.util.stream.Stream;

/**
 * Lists the {@link Mutant}s (deliberate mistakes that a test must detect) in the serialization of
 * ordinary Java values, and in the check that a value is read back as it was written.
 */
final class ValueMutants {
  private static final String SAME = "own: a value is read back as it was written";
  private static final String FOUND = "own: a state that does not survive serialization is found";
  private static final String MODULE = "PlainValuesModule";
  private static final String COMPARISON = "ReadBackComparison";

  private ValueMutants() {}

  static Stream<Mutant> all() {
    return Stream.of(
        mutant(
            "serialized once: the bytes after a value are read as the next value",
            SAME,
            Scenario.REUSED_PARSER,
            edit("CborStreams", "&& parser.releaseBuffered(DISCARD) == 0", "")),
        mutant(
            "serialized once: a value is written into the unclosed object of the previous value",
            SAME,
            Scenario.REUSED_PARSER,
            edit("CborStreams", "&& generator.getOutputContext().inRoot()", "")),
        mutant(
            "serialized once: two leaders apply the same copy of a command",
            SAME,
            Scenario.REQUEST_BATCH,
            edit("SerializedCommand", "copy = null;", "")),
        mutant(
            "serialized once: a command enters the log although nobody has read it back",
            SAME,
            Scenario.REQUEST_BATCH,
            edit("SerializedCommand", "taken == null ? codec.readBack(bytes) : taken", "taken")),
        mutant(
            "a value of a sealed type is written without the name of its subtype",
            SAME,
            Scenario.SEALED_TYPE,
            edit(MODULE, "context.appendAnnotationIntrospector(new SealedTypes());", "")),
        mutant(
            "a record is written without the getter that is its type id",
            SAME,
            Scenario.STORED_VALUES,
            edit("RecordGetters", "ofClass.includes(writer)", "false")),
        mutant(
            "a renamed field is read as its default value",
            SAME,
            Scenario.STORED_VALUES,
            edit(MODULE, "RenamedFields.addTo(context, written);", "")),
        mutant(
            "a value of the type Set is read back as a HashSet",
            SAME,
            Scenario.ORDER_OF_SETS,
            edit(MODULE, "context.addAbstractTypeResolver(new OrderedCollections());", "")),
        mutant(
            "a value that is read back in another order passes the comparison",
            FOUND,
            Scenario.CHANGED_ORDER,
            edit(
                COMPARISON,
                "compareElements(original, copy, original.isOrdered())",
                "compareElements(original, copy, false)")),
        mutant(
            "a value that is read back as a collection without an order passes the comparison",
            FOUND,
            Scenario.ROUND_TRIP,
            edit(COMPARISON, ".or(() -> lostOrder(written, original, read, copy))", "")),
        mutant(
            "a value in a large state stays unchecked while the group is quiet",
            FOUND,
            Scenario.ROUND_TRIP_SCHEDULE,
            edit("StateRoundTrips", "snapshots.renew();", "")));
  }
}
