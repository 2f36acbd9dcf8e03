package io.pekkoraft.mutants;

import static io.pekkoraft.mutants.Mutant.edit;
import static io.pekkoraft.mutants.Mutant.mutant;

import java.util.stream.Stream;

/** Mutants of the change of a peer's address. */
final class AddressMutants {
  private static final String KEPT = "own: a changed address is neither lost nor undone";
  private static final String FOLLOWED = "own: a client follows a member that has moved";

  private AddressMutants() {}

  static Stream<Mutant> all() {
    return Stream.of(
        mutant(
            "address: the change that arrives last wins",
            KEPT,
            Scenario.ADDRESS_BOOK,
            edit("AddressBook", "AGE.compare(change, known) > 0", "true")),
        mutant(
            "address: a change is not stored",
            KEPT,
            Scenario.ADDRESS_BOOK,
            edit("AddressBook", "writeWithDirectory(textOf(merged))", "writeWithDirectory(\"\")")),
        mutant(
            "address: a restart with the former map drops a change",
            KEPT,
            Scenario.ADDRESS_BOOK,
            edit("AddressBook", "|| line.equals(lineOf(change))", "")),
        mutant(
            "address: the report of an old member undoes a change",
            KEPT,
            Scenario.CHANGED_ADDRESS,
            edit("PeerAddresses", "|| contradictsChange(group, peer, node)", "")),
        mutant(
            "address: the peer's former process undoes a change",
            KEPT,
            Scenario.CHANGED_ADDRESS,
            edit("PeerAddresses", "if (contradictsChange(group, peer, node)) {", "if (false) {")),
        mutant(
            "address: a client keeps an address that another member has taken",
            FOLLOWED,
            Scenario.FOLLOWED_ADDRESS,
            edit("PeerAddresses", "|| members.containsValue(known)", "")));
  }
}
