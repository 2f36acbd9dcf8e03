package io.pekkoraft.mutants;

import static io.pekkoraft.mutants.Mutant.edit;
import static io.pekkoraft.mutants.Mutant.mutant;

import java.util.stream.Stream;

/** Mutants of outside clients, and of the node that serves them. */
final class OutsideClientMutants {
  private static final String ONCE = "own: an error says truly whether a command may take effect";
  private static final String RESUMES = "own: an outside client finds its group again";
  private static final String SAME_GROUP = "own: an outside client stays with its group";
  private static final String NO_PEER = "own: an outside client cannot act as a node";
  private static final String BOUNDED = "own: an outside client cannot exhaust a node";

  private OutsideClientMutants() {}

  static Stream<Mutant> all() {
    return Stream.of(
        mutant(
            "outside: a broken connection counts as a refusal",
            ONCE,
            Scenario.BROKEN_CONNECTIONS,
            edit(
                "NodeLink",
                "new OutcomeUnknown(\"The connection to \"",
                "new RaftException.CommandRefused(RaftException.CommandRefused.Reason.EVICTED,"
                    + " \"The connection to \"")),
        mutant(
            "outside: a dropped reply counts as a refusal",
            ONCE,
            Scenario.SERVED_WHILE_BUSY,
            edit("ServedRequests", "busy(number, changesState)", "busy(number, false)")),
        mutant(
            "outside: a node without memory refuses a page of notifications instead of halving it",
            RESUMES,
            Scenario.WATCHERS_WITHOUT_MEMORY,
            edit("ServedRequests", "next = firstHalfOf(next);", "next = null;")),
        mutant(
            "outside: a halved page skips the rest of its notifications",
            RESUMES,
            Scenario.WATCHERS_WITHOUT_MEMORY,
            edit("KeyPage", "half.notifications().getLast().index()", "through")),
        mutant(
            "outside: a client ignores the addresses that nodes report",
            RESUMES,
            Scenario.ALL_ADDRESSES_CHANGE,
            edit("GroupRoutes", "if (!routes.containsKey(peer)) {", "if (false) {")),
        mutant(
            "outside: a client waits forever for a silent node",
            RESUMES,
            Scenario.ALL_ADDRESSES_CHANGE,
            edit("NodeLink", "closed(\"The node does not answer.\");", "")),
        mutant(
            "outside: a client forgets the members while it reaches none",
            RESUMES,
            Scenario.SEED_NEVER_RETURNS,
            edit("GroupConnections", "ticks++; if (hasLeaderAnswered) {", "ticks++; if (true) {")),
        mutant(
            "outside: a client adopts the group that has replaced its own",
            SAME_GROUP,
            Scenario.CLIENT_CONNECTIONS,
            edit(
                "GroupRoutes",
                "if (groupId.equals(GroupId.NONE)) {",
                "if (groupId.equals(GroupId.NONE) || replacement().isPresent()) {")),
        mutant(
            "outside: a client gives up for any group at the address of a member",
            RESUMES,
            Scenario.CLIENT_CONNECTIONS,
            edit("GroupRoutes", ".filter(this::isVouched)", "")),
        mutant(
            "outside: a node serves a request for another group",
            SAME_GROUP,
            Scenario.SERVED_GROUPS,
            edit("ServedRequests", "|| !isOfGroup(header, served.groupId())", "")),
        mutant(
            "outside: a node accepts the requests of an operator",
            NO_PEER,
            Scenario.SERVED_REQUESTS,
            edit(
                "ControlMessageFormat",
                "|| !PERMITTED.contains(new String(bytes, 1, length, US_ASCII))",
                "")),
        mutant(
            "outside: a node deserializes any class that has a binding",
            NO_PEER,
            Scenario.SERVED_CLASSES,
            edit("RequestPayloads", "!kind.isAssignableFrom(type)", "false")),
        mutant(
            "outside: a node runs any of its serializers",
            NO_PEER,
            Scenario.SERVED_CLASSES,
            edit("RequestPayloads", "name.startsWith(\"org.apache.pekko.\")", "false")),
        mutant(
            "outside: one client gets the memory of all",
            BOUNDED,
            Scenario.UNREAD_REPLIES,
            edit("ByteBudget", "used < limit / 4 &&", "")),
        mutant(
            "outside: a client that never reads stays connected",
            BOUNDED,
            Scenario.UNREAD_REPLIES,
            edit("ServedConnection", "|| writer.tick() > MAX_IDLE_TICKS", "")));
  }
}
