package io.pekkoraft.internal.eventstore.schema;

import io.pekkoraft.internal.common.util.Slices;
import io.pekkoraft.internal.eventstore.RecordInput;
import io.pekkoraft.internal.eventstore.replica.Mutations;
import java.util.Arrays;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiConsumer;

/**
 * Distributes the keys of all groups over another number of groups. Each key goes to the group of
 * its slice. The offsets of each old group are raised above those of the groups before it, so they
 * stay unique and keep the order of each persistence id. The new groups begin a new timeline, and
 * therefore refuse the positions of all readers.
 */
public final class Regrouping {
  private final int groups;
  private final BiConsumer<Integer, Mutations> target;
  private final Map<Integer, Mutations.Builder> pending = new TreeMap<>();

  /** The sum of the last offsets of the old groups that have ended. */
  private long base;

  private long lastOffset;
  private int formatVersion;

  /**
   * @param target gets the number of a new group, and the next changes of that group
   */
  public Regrouping(int groups, BiConsumer<Integer, Mutations> target) {
    this.groups = groups;
    this.target = target;
  }

  /** Takes the next keys of the current old group, in ascending order. */
  public void add(Mutations puts) {
    puts.forEach(this::move, key -> {});
    pending.forEach((group, changes) -> target.accept(group, changes.build()));
    pending.clear();
  }

  public void endOldGroup() {
    base += lastOffset;
    lastOffset = 0;
  }

  /**
   * @param now in milliseconds since 1970
   */
  public void finish(long now) {
    for (var group = 0; group < groups; group++) {
      var changes = Mutations.builder().addAll(Timelines.begin(1, now));
      WriterHandover.putLastOffset(changes, base);
      if (formatVersion > 0) {
        changes.addAll(WriterHandover.beginFormat(formatVersion));
      }
      target.accept(group, changes.build());
    }
  }

  private void move(byte[] key, byte[] value) {
    switch (key[0]) {
      case 'h' -> put(key, Head.decode(value).withOffsetRaisedBy(base).encode());
      case 'e' -> {
        var stored = Events.Stored.decode(value);
        put(key, new Events.Stored(base + stored.offset(), stored.event()).encode());
      }
      case 'd' -> put(key, States.Stored.decode(value).withOffsetRaisedBy(base).encode());
      // A blob keeps its number: its key has the slice, and new numbers are above all old ones.
      case 's', 'p', 'g' -> put(key, value);
      case 'u' -> {
        var unfinished = Blob.read(new RecordInput(value));
        unfinished.pieceKeys().forEach(changesOf(unfinished.slice())::delete);
      }
      case 'n' -> lastOffset = new RecordInput(value).number();
      case 'v' -> formatVersion = Math.max(formatVersion, WriterHandover.supportedVersion(value));
      case 'l' -> {}
      case 'f' -> {} // The new groups belong to a new cluster, which has other nodes.
      default -> moveIndexEntry(key, value);
    }
  }

  private void moveIndexEntry(byte[] key, byte[] value) {
    if (Arrays.stream(Index.values()).noneMatch(index -> index.kind() == key[0])) {
      throw new IllegalArgumentException("A key has the unknown kind " + key[0] + ".");
    }
    changesOf(Slices.sliceOf(new RecordInput(value).text()))
        .put(Keys.withNumber(key, base + Keys.numberOf(key)), value);
  }

  private void put(byte[] key, byte[] value) {
    changesOf(Keys.sliceOf(key)).put(key, value);
  }

  private Mutations.Builder changesOf(int slice) {
    return pending.computeIfAbsent(
        Slices.groupOfSlice(slice, groups), group -> Mutations.builder());
  }
}
