package io.pekkoraft.mutants;

import static io.pekkoraft.mutants.Mutant.edit;
import static io.pekkoraft.mutants.Mutant.mutant;

import java.util.stream.Stream;

final class EntityMutants {
  private static final String LINEARIZABLE = "entities are linearizable";
  private static final String ORDER = "commands of one sender to one entity keep their order";

  private EntityMutants() {}

  static Stream<Mutant> all() {
    return Stream.of(
        mutant(
            "events are added to another version of the entity than they were decided on",
            LINEARIZABLE,
            Story.ENTITIES,
            edit(
                "internal/sharding/EntityStateMachine.java",
                "current.version().equals(change.base())",
                "true")),
        mutant(
            "an entity's read is answered although the events that it saw are lost",
            LINEARIZABLE,
            Story.ENTITIES,
            edit(
                "internal/sharding/EntityProcessor.java",
                "isUnconfirmed |= i > lastCommittedWrite && next.outcome != Outcome.DONE; if"
                    + " (!isUnconfirmed) {",
                "if (i < lastCommittedWrite || next.outcome == Outcome.DONE) {")),
        mutant(
            "a command to an entity overtakes earlier ones that another node has not answered",
            ORDER,
            Story.ENTITIES,
            edit(
                "internal/sharding/EntityRegion.java",
                "if (!inFlightCommands.allows(delivery.entityId(), stream.id())) {",
                "if (false) {")),
        mutant(
            "a command to an entity overtakes earlier ones that a former leader still decides",
            ORDER,
            Story.ENTITIES,
            edit("internal/sharding/EntityRegion.java", "if (group.isBusy(id)) {", "if (false) {")),
        mutant(
            "a command to an entity is sent before a former leader has returned earlier ones",
            ORDER,
            Story.ENTITIES,
            edit(
                "internal/sharding/EntityRegion.java",
                "if (group.isChangingLeader()) {",
                "if (false) {")));
  }
}
