package io.pekkoraft.internal.core.transport.node;

import static java.util.stream.Collectors.joining;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.common.files.ChecksummedFile;
import io.pekkoraft.internal.core.common.util.NodeAddress;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.apache.pekko.actor.Address;
import org.jspecify.annotations.NullMarked;

/**
 * The changes of address that operators have made in one plain group, as one member knows them. Of
 * two changes for the same peer, the one with the higher revision wins, so members that merge each
 * other's changes in any order end up with the same addresses. Thread-safe.
 *
 * <p>The file has one line for each peer: {@code PEER ADDRESS REVISION LISTED}. The last word is
 * the address that the application's map had for the peer, or {@code -}. If the map has a third
 * address at a later start, the change is dropped. Otherwise a group whose disks were all moved or
 * copied to other machines would keep contacting the former machines.
 */
@NullMarked
final class AddressBook {
  /** The limit for the number of peers, including former members. */
  static final int MAX_CHANGES = 1000;

  private static final String UNLISTED = "-";
  private static final Comparator<Change> AGE =
      Comparator.comparingLong(Change::revision).thenComparing(it -> it.node().toString());

  record Change(PeerId peer, Address node, long revision) {
    String text() {
      return peer.value() + " " + node + " " + revision;
    }

    static Change parse(String line) {
      var words = line.split(" ", -1);
      if (words.length < 3) {
        throw new IllegalArgumentException("A change of an address is incomplete.");
      }
      return new Change(PeerId.of(words[0]), NodeAddress.parse(words[1]), Long.parseLong(words[2]));
    }
  }

  private final Optional<ChecksummedFile> file;
  private final Map<PeerId, Address> listed;
  private volatile SortedMap<PeerId, Change> changes = new TreeMap<>();

  private AddressBook(Optional<ChecksummedFile> file, Map<PeerId, Address> listed) {
    this.file = file;
    this.listed = Map.copyOf(listed);
  }

  /**
   * Reads the stored changes. This method blocks.
   *
   * @param file empty if the group itself is not durable
   * @param listed the application's map
   */
  static AddressBook open(Optional<ChecksummedFile> file, Map<PeerId, Address> listed) {
    var book = new AddressBook(file, listed);
    file.ifPresent(book::load);
    return book;
  }

  private void load(ChecksummedFile source) {
    try {
      var stored = source.read().orElse("");
      var kept = new TreeMap<PeerId, Change>();
      for (var line : stored.lines().toList()) {
        var change = Change.parse(line);
        var now = listed.get(change.peer());
        if (now == null || now.equals(change.node()) || line.equals(lineOf(change))) {
          kept.put(change.peer(), change);
        }
      }
      if (!textOf(kept).equals(stored)) {
        source.write(textOf(kept));
      }
      changes = kept;
    } catch (IOException e) {
      throw new UncheckedIOException(
          "The changed addresses in ["
              + source.path()
              + "] can't be used: "
              + e
              + ". Check the disk. You can remove the file if the map of nodes that the application"
              + " passes to RaftGroup has the current addresses.",
          e);
    }
  }

  List<Change> changes() {
    return List.copyOf(changes.values());
  }

  boolean isNews(Change change) {
    var known = changes.get(change.peer());
    return known == null || AGE.compare(change, known) > 0;
  }

  /**
   * Adopts the changes that are newer than the known ones, and blocks until they are durable.
   *
   * @return the adopted changes
   */
  synchronized List<Change> merge(List<Change> received) {
    var news = received.stream().filter(this::isNews).sorted(AGE).toList();
    if (news.isEmpty()) {
      return news;
    }
    var merged = new TreeMap<>(changes);
    news.forEach(change -> merged.put(change.peer(), change));
    if (merged.size() > MAX_CHANGES) {
      throw new IllegalArgumentException(
          "The addresses of at most " + MAX_CHANGES + " peers of a group can be changed.");
    }
    if (file.isPresent()) {
      try {
        file.get().writeWithDirectory(textOf(merged));
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
    changes = merged;
    return news;
  }

  private String textOf(SortedMap<PeerId, Change> all) {
    return all.values().stream().map(this::lineOf).collect(joining("\n"));
  }

  private String lineOf(Change change) {
    var node = listed.get(change.peer());
    return change.text() + " " + (node == null ? UNLISTED : node.toString());
  }
}
