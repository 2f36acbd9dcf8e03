package io.pekkoraft.internal.core.transport.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.internal.core.common.files.ChecksummedFile;
import io.pekkoraft.internal.core.transport.node.AddressBook.Change;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.stream.IntStream;
import org.apache.pekko.actor.Address;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AddressBookTest {
  private static final PeerId N3 = PeerId.of("n3");
  private static final Change MOVE = new Change(N3, at(2), 17);

  @TempDir Path directory;

  private static Address at(int port) {
    return new Address("raft", "shop", "127.0.0.1", port);
  }

  private ChecksummedFile file() {
    return new ChecksummedFile(directory.resolve("snapshots/g@addresses"));
  }

  private AddressBook openWithListedPort(int port) {
    return AddressBook.open(Optional.of(file()), Map.of(N3, at(port)));
  }

  @Test
  @DisplayName("the formats of the file and of the request do not change")
  void formats() throws Exception {
    openWithListedPort(1).merge(List.of(MOVE, new Change(PeerId.of("n4"), at(4), 5)));

    assertThat(file().read())
        .contains(
            """
            n3 raft://shop@127.0.0.1:2 17 raft://shop@127.0.0.1:1
            n4 raft://shop@127.0.0.1:4 5 -\
            """);
    assertThat(new String(AddressExchange.requestOf("g", GroupId.of(9), List.of(MOVE)), UTF_8))
        .isEqualTo("g 9\nn3 raft://shop@127.0.0.1:2 17");
  }

  @Test
  @DisplayName("a change survives restarts until the application's map names another address")
  void newerMapWins() {
    openWithListedPort(1).merge(List.of(MOVE));

    assertThat(openWithListedPort(1).changes()).containsExactly(MOVE);
    assertThat(openWithListedPort(2).changes()).containsExactly(MOVE);
    assertThat(openWithListedPort(1).changes()).as("the map has moved it back").isEmpty();
    assertThat(openWithListedPort(2).changes()).isEmpty();
  }

  @Test
  @DisplayName("members that receive the same changes in any order agree")
  void converges() {
    var random = new Random(1);
    var changes = new ArrayList<Change>();
    for (var i = 0; i < 30; i++) {
      changes.add(new Change(PeerId.of("n" + i % 3), at(1 + i), random.nextInt(3)));
    }
    var atOnce = AddressBook.open(Optional.empty(), Map.of());
    atOnce.merge(changes);
    assertThat(atOnce.changes()).hasSize(3).allMatch(change -> change.revision() == 2);

    for (var round = 0; round < 20; round++) {
      Collections.shuffle(changes, random);
      var book = AddressBook.open(Optional.empty(), Map.of());
      changes.forEach(change -> book.merge(List.of(change)));
      assertThat(book.changes()).isEqualTo(atOnce.changes());
    }
  }

  @Test
  @DisplayName("too many changes and a damaged file are rejected, and change nothing")
  void rejects() throws Exception {
    var book = openWithListedPort(1);
    book.merge(List.of(MOVE));
    var many =
        IntStream.range(0, AddressBook.MAX_CHANGES)
            .mapToObj(i -> new Change(PeerId.of("p" + i), at(1), 1))
            .toList();

    assertThatThrownBy(() -> book.merge(many)).hasMessageContaining("at most 1000");
    assertThat(book.changes()).containsExactly(MOVE);
    Files.writeString(file().path(), Files.readString(file().path()).replace(":2 ", ":3 "));
    assertThatThrownBy(() -> openWithListedPort(1))
        .hasMessageContainingAll("g@addresses", "damaged");
  }
}
