package io.pekkoraft.mutants;

import static io.pekkoraft.mutants.Mutant.edit;
import static io.pekkoraft.mutants.Mutant.mutant;

import java.util.stream.Stream;

/** Mutants of the lists in which commands and reads travel between processes. */
final class RequestListMutants {
  private static final String UPGRADE = "own: a rolling upgrade works";
  private static final String SAME_GROUP = "own: a request stays with its group";
  private static final String BOUNDED = "own: other nodes cannot exhaust a node";
  private static final String SAME_REPLAY = "own: a replay applies the same command";

  private RequestListMutants() {}

  static Stream<Mutant> all() {
    return Stream.of(
        mutant(
            "lists: a node of 0.4.0 receives a list",
            UPGRADE,
            Scenario.REQUEST_LISTS,
            edit("OutboundLists", "if (readsLists(to.node())) {", "if (true) {")),
        mutant(
            "lists: a node serves a list for another group",
            SAME_GROUP,
            Scenario.REQUEST_LISTS,
            edit(
                "InboundRequests",
                "var refusal = refusalOf(list);",
                "var refusal = refusalOf(list).filter(_ -> false);")),
        mutant(
            "lists: the requests of a list bypass the node's limit",
            BOUNDED,
            Scenario.REQUEST_LISTS,
            edit("InboundList", "if (!inbound.begin()) {", "if (!inbound.begin() && false) {")),
        mutant(
            "lists: the log stores fields that the leader does not know",
            SAME_REPLAY,
            Scenario.UNKNOWN_FIELDS,
            edit("PekkoCommandCodec", "var own = encode(command);", "var own = received;")));
  }
}
