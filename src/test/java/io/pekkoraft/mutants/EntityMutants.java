package io.pekkoraft.mutants;

import static io.pekkoraft.mutants.Mutant.edit;
import static io.pekkoraft.mutants.Mutant.mutant;

import java.util.stream.Stream;

/**
 * Mutants (deliberate mistakes) in the routing and processing of commands to entities. The prefix
 * {@code own:} marks a guarantee of this library that is not in the paper or the thesis.
 */
final class EntityMutants {
  private static final String LINEARIZABLE = "own: entities are linearizable";
  private static final String COMMAND_ORDER =
      "own: commands of one sender to one entity keep their order";

  private EntityMutants() {}

  static Stream<Mutant> all() {
    return Stream.of(
        mutant(
            "a read of an entity is answered without confirming that its state is current",
            LINEARIZABLE,
            Story.ENTITY_AT_DEPOSED_LEADER,
            edit(
                "internal/entity/EntityProcessor.java",
                "if (attempt.number() <= confirmedThrough) {",
                "if (true) {")),
        mutant(
            "an entity keeps its state after a command has failed",
            LINEARIZABLE,
            Story.ENTITY_CHAOS,
            edit(
                "internal/entity/EntityProcessor.java",
                "instance = null; finish(failure);",
                "finish(failure);")),
        mutant(
            "a command to an entity overtakes earlier ones that another node has not answered",
            COMMAND_ORDER,
            Story.ENTITIES,
            edit(
                "internal/entity/region/CommandChannel.java",
                "if (earlier != null && earlier.streamId() != stream.id()) {",
                "if (false) {")),
        mutant(
            "a command to an entity overtakes earlier ones that a former leader is still"
                + " processing",
            COMMAND_ORDER,
            Story.ENTITIES,
            edit(
                "internal/entity/region/CommandChannel.java",
                "if (local.isLedHere()) { countInFlight(command, stream);",
                "if (local.isLedHere()) {")),
        mutant(
            "a command to an entity that a former leader returns loses its place in the queue",
            COMMAND_ORDER,
            Story.ENTITIES,
            edit(
                "internal/entity/region/CommandChannel.java",
                "enqueue(command, /* waitsForLeader= */ true);",
                "enqueue(new Numbered(++shared.lastNumber, command.delivery()), true);")),
        mutant(
            "a command to an entity overtakes earlier ones that a replaced group has not answered",
            COMMAND_ORDER,
            Story.ENTITY_REGROUPING,
            edit(
                "internal/entity/region/CommandChannel.java",
                "isReplaced = true;",
                "isReplaced = true; shared.inFlightByEntity.clear();")));
  }
}
